// Simulates the application around a consumer, with a poll loop like that of Apache Kafka's Java
// client. It spends time on each record, commits before processing, after processing or
// periodically, and leaves its group if it exceeds max.poll.interval.ms. LabConsumer handles
// joining and fetching.
import type { Client } from '../../client/client.ts'
import type { ConsumedRecord } from '../../client/readers/consume.ts'
import { KafkaError } from '../../client/errors.ts'
import { type Action, type PollSettings, DEFAULT_POLL_SETTINGS } from './acts.ts'
import { type ConsumerState, LabConsumer } from '../../simulation/clients/consumer-client.ts'
import { displayText } from '../../simulation/shown-text.ts'
import { isAfterLastRecord, readSeekTarget } from './seek.ts'
import type { ClientRow, SeekRow, View } from './tables.ts'
import type { ProcessingTracker } from './processing-tracker.ts'

/** The default of auto.commit.interval.ms in Kafka's clients. */
const COMMIT_INTERVAL_MS = 5000
export const SESSION_TIMEOUT_MS = 3000
const MAX_SEEN = 50
/** The limit of records queued for asynchronous processing. At the limit, the poll loop waits. */
const MAX_ASYNC_RECORDS = 100

type Consume = Extract<Action, { readonly do: 'consume' }>

export interface ApplicationOptions {
  readonly client: Client
  readonly act: Consume
  /** The member ID for the consumer protocol, or undefined for the classic protocol. */
  readonly memberId: string | undefined
  readonly view: View
  readonly tally: ProcessingTracker
  changed(what: Partial<ClientRow>): void
}

export class Application {
  readonly #options: ApplicationOptions
  readonly #consumer: LabConsumer
  #settings: Consume & PollSettings
  #member: ConsumerState = { state: 'joining', reads: {}, seen: [] }
  /**
   * `thrown out` means that the consumer exceeded max.poll.interval.ms and left the group, but is
   * still processing records.
   */
  #state: 'idle' | 'polling' | 'thrown out' | 'left' = 'idle'
  #activeRecords = 0
  #seen: readonly string[] = []
  /** For each partition, the offset after the last record processed in the current poll. */
  readonly #progress = new Map<number, number>()
  /** For each partition, the offset after the last completed poll, pending the next auto commit. */
  readonly #uncommitted = new Map<number, number>()
  #isCommitDue = false
  /** The unfinished asynchronous work, one promise per record, oldest first. */
  readonly #asyncWork: Promise<void>[] = []
  /** The deadline for the next poll, while the records of a poll are being processed. */
  #poll: { readonly deadline: number; readonly ms: number } | undefined
  #seeks: Readonly<Record<string, SeekRow>> = {}
  #overruns = 0
  #rejectedCommits = 0

  constructor(options: ApplicationOptions) {
    const { client, act, memberId, view } = options
    this.#options = options
    this.#settings = { ...DEFAULT_POLL_SETTINGS, ...act }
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
        maxRecords: () => this.#settings.pollRecords,
        take: (records) => this.#handlePoll(records),
        beforeJoin: () => this.#commitPolled(),
        moved: (partition, seek) => {
          // Auto commit stores the position, even if no record was read there.
          if (act.commits === 'by time')
            this.#uncommitted.set(partition, seek.resetTo ?? seek.offset)
          const name = `${act.topic}-${partition}`
          this.#setSeek(name, {
            ...seek,
            at: client.clock.now(),
            isAfterLastRecord: isAfterLastRecord(view, name, seek),
          })
        },
      },
      changed: (member) => {
        this.#member = member
        this.#progress.clear()
        for (const [name, seek] of Object.entries(this.#seeks)) {
          if (!(name in member.reads)) this.#setSeek(name, { ...seek, isRevoked: true })
        }
        this.#publishState()
      },
    })
    this.#publishState()
    if (act.commits === 'by time') void this.#runAutoCommit()
  }

  tune(pace: Partial<PollSettings>): void {
    const { workMs, pollRecords, pollIntervalMs } = { ...this.#settings, ...pace }
    this.#settings = { ...this.#settings, workMs, pollRecords, pollIntervalMs }
    this.#publishState()
  }

  seek(to: string, partition?: string): void {
    this.#consumer.seek(readSeekTarget(to, this.#options.client.clock.now()), partition)
  }

  refresh(): void {
    this.#consumer.refresh()
  }

  /** Leaves the group. Like close() in Kafka's clients, it first commits if auto commit is on. */
  async leave(): Promise<void> {
    this.#state = 'left'
    this.#publishState()
    // The loop stops between two records, so the processed part of the poll is committed too.
    if (this.#settings.commits === 'by time') {
      for (const [partition, next] of this.#progress) this.#uncommitted.set(partition, next)
    }
    await this.#commitPolled()
    await this.#consumer.leave()
  }

  /** The running poll timeout, if a full poll takes at least half of max.poll.interval.ms. */
  get slowPoll(): { readonly leftMs: number; readonly ms: number } | undefined {
    const { pollRecords, workMs, worksAside } = this.#settings
    if (this.#poll === undefined || worksAside === true) return undefined
    const { deadline, ms } = this.#poll
    if (pollRecords * workMs < ms / 2) return undefined
    return { leftMs: deadline - this.#options.client.clock.monotonic(), ms }
  }

  get #hasLeft(): boolean {
    return this.#state === 'left'
  }

  async #handlePoll(records: readonly ConsumedRecord[]): Promise<void> {
    if (this.#hasLeft) return
    const { commits, worksAside, name } = this.#settings
    const offsets = new Map(records.map(({ partition, offset }) => [partition, offset + 1]))
    this.#state = 'polling'
    try {
      for (const record of records) this.#options.tally.hold(record, name)
      if (commits === 'before') await this.#commit(offsets)
      await this.#withPollTimeout(() =>
        worksAside ? this.#processAsync(records) : this.#processRecords(records),
      )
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
  async #withPollTimeout(work: () => Promise<void>): Promise<void> {
    const { clock } = this.#options.client
    const { pollIntervalMs } = this.#settings
    this.#poll = { deadline: clock.monotonic() + pollIntervalMs, ms: pollIntervalMs }
    const alarm = clock.at(this.#poll.deadline + 1, () => {
      if (this.#hasLeft) return
      this.#state = 'thrown out'
      this.#overruns++
      this.#options.changed({ exceededMs: pollIntervalMs })
      this.#publishState()
      void this.#consumer.stepOut()
    })
    await work()
    alarm.cancel()
    this.#poll = undefined
  }

  async #processRecords(records: readonly ConsumedRecord[]): Promise<void> {
    for (const record of records) {
      await this.#processRecord(record)
      if (this.#hasLeft) return
      this.#progress.set(record.partition, record.offset + 1)
      this.#publishState()
    }
  }

  async #processAsync(records: readonly ConsumedRecord[]): Promise<void> {
    if (this.#asyncWork.length >= MAX_ASYNC_RECORDS) await this.#asyncWork.at(-MAX_ASYNC_RECORDS)
    for (const record of records) {
      const before = this.#asyncWork.at(-1) ?? Promise.resolve()
      this.#asyncWork.push(
        before.then(async () => {
          await this.#processRecord(record)
          void this.#asyncWork.shift()
          this.#publishState()
        }),
      )
    }
  }

  async #processRecord(record: ConsumedRecord): Promise<void> {
    if (this.#hasLeft) return
    this.#activeRecords++
    this.#publishState()
    await this.#options.client.sleep(this.#settings.workMs)
    this.#activeRecords--
    if (this.#hasLeft) return
    const text = record.value === null ? 'tombstone' : displayText(record.value)
    this.#seen = [...this.#seen, text].slice(-MAX_SEEN)
    this.#options.tally.finish(record, this.#settings.name)
  }

  /**
   * Runs the auto commit timer. The commit happens between polls, so it overlaps with processing
   * only if records are processed asynchronously (`worksAside`).
   */
  async #runAutoCommit(): Promise<void> {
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
      if (error instanceof KafkaError && error.code === 'UNKNOWN_MEMBER_ID') this.#rejectedCommits++
      this.#publishState()
      throw error
    }
  }

  #setSeek(partition: string, seek: SeekRow): void {
    this.#seeks = { ...this.#seeks, [partition]: seek }
    this.#options.changed({ seeks: this.#seeks })
  }

  #publishState(): void {
    const isOut = this.#state === 'thrown out' || this.#state === 'left'
    const reads = isOut ? {} : { ...this.#member.reads }
    for (const [partition, next] of this.#progress) {
      const name = `${this.#settings.topic}-${partition}`
      if (name in reads) reads[name] = next
    }
    const isWorking = this.#activeRecords > 0 && this.#member.state === 'reading'
    this.#options.changed({
      state: isOut ? this.#state : isWorking ? 'working' : this.#member.state,
      reads,
      committed: this.#member.committed,
      seen: this.#seen,
      settings: this.#settings,
      overruns: this.#overruns,
      refusedCommits: this.#rejectedCommits,
    })
  }
}
