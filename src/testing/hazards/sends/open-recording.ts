// Keeps one SendRecording up to date, from its write until later requests can no longer be
// attributed to the same test.
import { maskedTopic } from '../../records/masking.ts'
import type { ClusterView } from '../behavior.ts'
import type { Commit } from '../commits.ts'
import { countIn, type HeldRange, recordsIn, uncommitted } from '../held-records.ts'
import type { PartitionRead } from '../partition-read.ts'
import type { OwnInput } from './own-input.ts'
import { type Fingerprints, isDeadLetterTopic, stemOf } from './rescues.ts'
import type { SendRecording, StoredRecord, Writer } from './send-recording.ts'

export const MAX_RECORDS = 1000
const MAX_PERIODS = 200
/** Clients fetch ahead, and take time to close. A consumer past both limits has not stopped. */
const STOPPING_MS = 1000
const MAX_LATE_FETCHES = 2

export interface WrittenRecord extends Fingerprints {
  readonly topic: string
  readonly partition: number
  readonly clientId: string
  /** The number of its Produce request. */
  readonly request: number
  /** The real time of its arrival. */
  readonly time: number
}

export interface RecordedWrite extends Pick<WrittenRecord, 'topic' | 'clientId' | 'request'> {
  readonly keyTexts: readonly string[]
  /** One for each of the recording's writers. */
  readonly inputs: readonly OwnInput[]
  /** For each writer, the topics of its group that do not count as its input. */
  readonly ignored: readonly ReadonlySet<string>[]
}

interface TrackedWriter {
  readonly writer: Writer
  readonly input: readonly HeldRange[]
  readonly ignored: ReadonlySet<string>
  uncommitted: readonly HeldRange[]
  lateFetches: number
  /** The real time at which the current period began. */
  since: number
}

export class OpenRecording {
  readonly recording: SendRecording
  isClosed = false
  /** Called after the recording may have changed. */
  onChange: (() => void) | undefined
  readonly #cluster: ClusterView
  readonly #write: RecordedWrite
  readonly #trackedWriters: readonly TrackedWriter[]
  readonly #stopDeadline: number
  readonly #checksums: { readonly keys: Set<string>; readonly values: Set<string> }
  #testStart = 0

  constructor(cluster: ClusterView, recording: SendRecording, write: RecordedWrite) {
    this.recording = recording
    this.#cluster = cluster
    this.#write = write
    this.#stopDeadline = cluster.now() + STOPPING_MS
    this.#trackedWriters = recording.writers.map((writer, index) => {
      const input = write.inputs[index]!.ranges
      return {
        writer,
        input,
        ignored: write.ignored[index]!,
        uncommitted: input,
        lateFetches: 0,
        since: cluster.realTime(),
      }
    })
    const { sent } = recording
    const values = [...sent.map(({ value }) => value), ...write.inputs.flatMap((it) => it.values)]
    this.#checksums = {
      keys: new Set(sent.map(({ key }) => key).filter(Boolean)),
      values: new Set(values.filter(Boolean)),
    }
  }

  /** Must be called before the other methods, with the real time at which the latest test began. */
  advance(testStart: number): void {
    this.#testStart = testStart
    for (const { writer } of this.#trackedWriters) {
      if (this.#cluster.members.inGroup(writer.group).length === 0) writer.isGone = true
    }
    // A rejection changes what the later tests do. They matter only if they bring the commit.
    const hasEnded = ({ writer, since }: TrackedWriter): boolean =>
      since < testStart && (writer.isGone === true || writer.commit !== undefined)
    if (this.recording.rejectedAt !== undefined && this.#trackedWriters.every(hasEnded))
      this.isClosed = true
  }

  fetched(groups: readonly string[]): void {
    if (this.#cluster.now() <= this.#stopDeadline) return
    for (const tracked of this.#trackedWriters.filter(({ writer }) =>
      groups.includes(writer.group),
    )) {
      if (++tracked.lateFetches > MAX_LATE_FETCHES) tracked.writer.hasContinued = true
    }
  }

  /** `keys` has an entry for each record that the group did not hold already. */
  delivered(group: string, read: PartitionRead, keys: readonly string[]): void {
    for (const tracked of this.#trackedWriters) {
      const { writer } = tracked
      const isSuccessor =
        writer.group === group ||
        (maskedTopic(read.topic) === maskedTopic(writer.topic) &&
          !this.#trackedWriters.some((other) => other.writer.group === group))
      // The next consumer may belong to another test, so it says nothing about this write.
      if (writer.isGone && isSuccessor) {
        writer.hasContinued = true
        this.isClosed = true
      }
      if (writer.group !== group || this.isClosed) continue
      if (countIn(tracked.input, group, read) > 0) writer.isReread = true
      if (keys.length === 0 || tracked.ignored.has(read.topic)) continue
      if (writer.periods.length >= MAX_PERIODS) return this.#truncate()
      const inputs = writer.periods.at(-1)!.inputs + keys.length
      writer.periods.push({ inputs, stored: this.recording.stored.length, isCommitted: false })
      tracked.since = this.#cluster.realTime()
      const room = writer.keys.length === 0 ? 0 : Math.max(0, MAX_RECORDS - writer.keys.length)
      for (const key of keys.slice(0, room)) writer.keys.push(key)
    }
  }

  /** `held` has the records that the group still holds. */
  committed(commit: Commit, held: readonly HeldRange[]): void {
    const tracked = this.#trackedWriters.find(({ writer }) => writer.group === commit.group)
    if (tracked === undefined) return
    const { writer } = tracked
    // A commit can move backwards, as when a consumer seeks and then auto-commits on close.
    const isSamePartition = ({ topic, partition }: HeldRange): boolean =>
      topic === commit.topic && partition === commit.partition
    tracked.uncommitted = [
      ...tracked.uncommitted.filter((range) => !isSamePartition(range)),
      ...uncommitted(tracked.input.filter(isSamePartition), commit),
    ]
    if (recordsIn(tracked.uncommitted) < recordsIn(tracked.input)) writer.hasContinued = true
    if (tracked.uncommitted.length > 0) delete writer.commit
    else
      writer.commit ??= { period: writer.periods.length - 1, stored: this.recording.stored.length }
    if (held.every(({ topic }) => tracked.ignored.has(topic)))
      writer.periods.at(-1)!.isCommitted = tracked.uncommitted.length === 0
  }

  /** Called for the writes of all clients, including the fixture. */
  offered(topic: string): void {
    for (const { writer } of this.#trackedWriters) {
      if (writer.isGone && writer.topic === topic) writer.hasMissedInput = true
    }
  }

  /** `texts` has the values of the records, if they arrived after the write. */
  stored(records: readonly WrittenRecord[], texts: readonly string[] = []): void {
    const { stored } = this.recording
    if (stored.length + records.length > MAX_RECORDS) return this.#truncate()
    const { keys, values } = this.#checksums
    for (const [index, record] of records.entries()) {
      const { topic, exact, likeness, isBinary, key, value } = record
      const role = this.#roleOf(topic)
      stored.push({
        topic,
        exact,
        likeness,
        isBinary,
        key,
        value,
        role,
        isLater: record.request > this.#write.request,
        isOwn: stemOf(record.clientId) === stemOf(this.#write.clientId),
        // One record may wrap a whole batch, so a key counts inside a value too.
        isRelated:
          keys.has(key) ||
          (role !== 'output' && values.has(value)) ||
          this.#write.keyTexts.some((one) => texts[index]?.includes(one)),
      })
    }
    for (const { writer, since } of this.#trackedWriters) {
      const period = writer.periods.at(-1)!
      const isOver = since < this.#testStart && (period.isCommitted || writer.isGone)
      if (!isOver) period.stored = stored.length
    }
  }

  #roleOf(topic: string): StoredRecord['role'] {
    const { group, topic: input } = this.recording.writers[0]!
    if (topic === this.#write.topic) return 'output'
    if (isDeadLetterTopic(topic, input)) return 'dead-letter'
    const isRead = this.#cluster.members.topicsOf(group).has(topic)
    return isRead && !this.#trackedWriters[0]!.ignored.has(topic) ? 'input' : 'other'
  }

  /** The records of the current period are incomplete, so it proves nothing. */
  #truncate(): void {
    this.isClosed = true
    this.recording.isTruncated = true
    for (const { writer } of this.#trackedWriters) {
      writer.periods.at(-1)!.isCommitted = false
      if (writer.commit?.period === writer.periods.length - 1) delete writer.commit
    }
  }
}
