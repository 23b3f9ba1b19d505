// The program around a consumer of the lab, with a poll loop as on Apache Kafka's Java client: it
// needs time for each record, commits before the work, after it or by time, and leaves its group
// when a poll takes longer than max.poll.interval.ms. Joining and fetching are the consumer's.
import type { Client } from '../../client/client.ts'
import type { ConsumedRecord } from '../../client/consume.ts'
import { KafkaError } from '../../client/errors.ts'
import { type Act, type Pace, USUAL_PACE } from './acts.ts'
import { type ConsumerState, LabConsumer } from '../../simulation/clients/consumer-client.ts'
import { shownText } from '../../simulation/shown-text.ts'
import type { ClientRow } from './tables.ts'
import type { WorkTally } from './work-tally.ts'

/** auto.commit.interval.ms, as Kafka's clients have it. */
const COMMIT_INTERVAL_MS = 5000
export const SESSION_TIMEOUT_MS = 3000
const MOST_SEEN = 50
/** Records that wait for the other thread; above it the poll loop waits for one of them. */
const MOST_ASIDE = 100

type Consume = Extract<Act, { readonly do: 'consume' }>

export interface ApplicationOptions {
  readonly client: Client
  readonly act: Consume
  /** In the consumer protocol. */
  readonly memberId: string | undefined
  readonly tally: WorkTally
  changed(what: Partial<ClientRow>): void
}

export class Application {
  readonly #options: ApplicationOptions
  readonly #consumer: LabConsumer
  #settings: Consume & Pace
  #member: ConsumerState = { state: 'joining', reads: {}, seen: [] }
  /** `thrown out`: it works on its poll, and is no member any more. */
  #state: 'idle' | 'polling' | 'thrown out' | 'left' = 'idle'
  #inWork = 0
  #seen: readonly string[] = []
  /** By partition: the offset behind the last record that was finished in the running poll. */
  readonly #progress = new Map<number, number>()
  /** By partition: the offset behind the last poll that is over, until it is committed by time. */
  readonly #uncommitted = new Map<number, number>()
  #isCommitDue = false
  /** The work on each record that the other thread has not finished, oldest first. */
  readonly #aside: Promise<void>[] = []
  #overruns = 0
  #refusedCommits = 0

  constructor(options: ApplicationOptions) {
    const { client, act, memberId } = options
    this.#options = options
    this.#settings = { ...USUAL_PACE, ...act }
    this.#consumer = new LabConsumer({
      ...(memberId !== undefined && { memberId }),
      client,
      group: act.group,
      topic: act.topic,
      startsAt: act.startsAt ?? 'earliest',
      onlyCommitted: act.onlyCommitted,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      commits: 'never',
      workMs: 0,
      polls: {
        mostRecords: () => this.#settings.pollRecords,
        take: (records) => this.#take(records),
        beforeJoin: () => this.#commitPolled(),
      },
      changed: (member) => {
        this.#member = member
        this.#progress.clear()
        this.#tell()
      },
    })
    this.#tell()
    if (act.commits === 'by time') void this.#commitByTime()
  }

  tune(pace: Partial<Pace>): void {
    const { workMs, pollRecords, pollIntervalMs } = { ...this.#settings, ...pace }
    this.#settings = { ...this.#settings, workMs, pollRecords, pollIntervalMs }
    this.#tell()
  }

  refresh(): void {
    this.#consumer.refresh()
  }

  /** As close() of Kafka's clients: a consumer that commits by time does so once more. */
  async leave(): Promise<void> {
    this.#state = 'left'
    this.#tell()
    // The loop ends between two records, so the finished part of a poll counts too.
    if (this.#settings.commits === 'by time') {
      for (const [partition, next] of this.#progress) this.#uncommitted.set(partition, next)
    }
    await this.#commitPolled()
    await this.#consumer.leave()
  }

  get #hasLeft(): boolean {
    return this.#state === 'left'
  }

  async #take(records: readonly ConsumedRecord[]): Promise<void> {
    if (this.#hasLeft) return
    const { commits, worksAside, name } = this.#settings
    const offsets = new Map(records.map(({ partition, offset }) => [partition, offset + 1]))
    this.#state = 'polling'
    try {
      for (const record of records) this.#options.tally.hold(record, name)
      if (commits === 'before') await this.#commit(offsets)
      await this.#within(() => (worksAside ? this.#putAside(records) : this.#workOn(records)))
      if (this.#hasLeft) return
      if (commits === 'after') await this.#commit(offsets)
      if (commits !== 'by time') return
      for (const [partition, next] of offsets) this.#uncommitted.set(partition, next)
      if (this.#isCommitDue) await this.#commitPolled()
    } finally {
      if (!this.#hasLeft) this.#state = 'idle'
    }
  }

  /** Leaves the group when the work takes longer than max.poll.interval.ms, and lets it go on. */
  async #within(work: () => Promise<void>): Promise<void> {
    const { clock } = this.#options.client
    const alarm = clock.at(clock.monotonic() + this.#settings.pollIntervalMs + 1, () => {
      if (this.#hasLeft) return
      this.#state = 'thrown out'
      this.#overruns++
      this.#tell()
      void this.#consumer.stepOut()
    })
    await work()
    alarm.cancel()
  }

  async #workOn(records: readonly ConsumedRecord[]): Promise<void> {
    for (const record of records) {
      await this.#work(record)
      if (this.#hasLeft) return
      this.#progress.set(record.partition, record.offset + 1)
      this.#tell()
    }
  }

  async #putAside(records: readonly ConsumedRecord[]): Promise<void> {
    if (this.#aside.length >= MOST_ASIDE) await this.#aside.at(-MOST_ASIDE)
    for (const record of records) {
      const before = this.#aside.at(-1) ?? Promise.resolve()
      this.#aside.push(
        before.then(async () => {
          await this.#work(record)
          void this.#aside.shift()
          this.#tell()
        }),
      )
    }
  }

  async #work(record: ConsumedRecord): Promise<void> {
    if (this.#hasLeft) return
    this.#inWork++
    this.#tell()
    await this.#options.client.sleep(this.#settings.workMs)
    this.#inWork--
    if (this.#hasLeft) return
    const text = record.value === null ? 'tombstone' : shownText(record.value)
    this.#seen = [...this.#seen, text].slice(-MOST_SEEN)
    this.#options.tally.finish(record, this.#settings.name)
  }

  /** A commit by time happens between two polls, never during the work on one. */
  async #commitByTime(): Promise<void> {
    while (!this.#hasLeft) {
      await this.#options.client.sleep(COMMIT_INTERVAL_MS)
      this.#isCommitDue = true
      if (this.#state === 'idle') await this.#commitPolled()
    }
  }

  async #commitPolled(): Promise<void> {
    const offsets = new Map(this.#uncommitted)
    this.#uncommitted.clear()
    this.#isCommitDue = false
    // As in Kafka's clients, a failed commit by time is dropped: the next one says more.
    if (offsets.size > 0) await this.#commit(offsets).catch(() => undefined)
  }

  async #commit(offsets: ReadonlyMap<number, number>): Promise<void> {
    try {
      await this.#consumer.commit(offsets)
    } catch (error) {
      if (error instanceof KafkaError && error.code === 'UNKNOWN_MEMBER_ID') this.#refusedCommits++
      this.#tell()
      throw error
    }
  }

  #tell(): void {
    const isOut = this.#state === 'thrown out' || this.#state === 'left'
    const reads = isOut ? {} : { ...this.#member.reads }
    for (const [partition, next] of this.#progress) {
      const name = `${this.#settings.topic}-${partition}`
      if (name in reads) reads[name] = next
    }
    const isWorking = this.#inWork > 0 && this.#member.state === 'reading'
    this.#options.changed({
      state: isOut ? this.#state : isWorking ? 'working' : this.#member.state,
      reads,
      seen: this.#seen,
      settings: this.#settings,
      overruns: this.#overruns,
      refusedCommits: this.#refusedCommits,
    })
  }
}
