// Simulates the application around a consumer, with a poll loop like that of Apache Kafka's Java
// client. It spends time on each record, commits before processing, after processing or
// periodically, and leaves its group if it exceeds max.poll.interval.ms. LabConsumer handles
// joining and fetching.
import type { Client } from '../../client/client.ts'
import type { ConsumedRecord } from '../../client/consume.ts'
import { KafkaError } from '../../client/errors.ts'
import { type Act, type Pace, USUAL_PACE } from './acts.ts'
import { type ConsumerState, LabConsumer } from '../../simulation/clients/consumer-client.ts'
import { shownText } from '../../simulation/shown-text.ts'
import type { ClientRow } from './tables.ts'
import type { WorkTally } from './work-tally.ts'

/** The default of auto.commit.interval.ms in Kafka's clients. */
const COMMIT_INTERVAL_MS = 5000
export const SESSION_TIMEOUT_MS = 3000
const MOST_SEEN = 50
/** The limit of records queued for asynchronous processing. At the limit, the poll loop waits. */
const MOST_ASIDE = 100

type Consume = Extract<Act, { readonly do: 'consume' }>

export interface ApplicationOptions {
  readonly client: Client
  readonly act: Consume
  /** The member ID for the consumer protocol, or undefined for the classic protocol. */
  readonly memberId: string | undefined
  readonly tally: WorkTally
  changed(what: Partial<ClientRow>): void
}

export class Application {
  readonly #options: ApplicationOptions
  readonly #consumer: LabConsumer
  #settings: Consume & Pace
  #member: ConsumerState = { state: 'joining', reads: {}, seen: [] }
  /**
   * `thrown out` means that it exceeded the poll interval and left the group, but is still
   * processing.
   */
  #state: 'idle' | 'polling' | 'thrown out' | 'left' = 'idle'
  #inWork = 0
  #seen: readonly string[] = []
  /** For each partition, the offset after the last record processed in the current poll. */
  readonly #progress = new Map<number, number>()
  /** For each partition, the offset after the last completed poll, pending the next auto commit. */
  readonly #uncommitted = new Map<number, number>()
  #isCommitDue = false
  /** The unfinished asynchronous work, one promise per record, oldest first. */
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

  /** Leaves the group. Like close() in Kafka's clients, it first commits if auto commit is on. */
  async leave(): Promise<void> {
    this.#state = 'left'
    this.#tell()
    // The loop stops between two records, so the processed part of the poll is committed too.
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

  /** Runs `work` to completion, and leaves the group if it exceeds max.poll.interval.ms. */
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

  /** Runs the auto commit timer. The commit happens between polls, never during processing. */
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
    // As in Kafka's clients, a failed auto commit is not retried, because the next one supersedes
    // it.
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
