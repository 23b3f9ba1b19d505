// Writes the SendRecordings of one cluster.
import type { DecodedRecord } from '../../../../protocol/records/index.ts'
import { maskedTopic } from '../../output/masking.ts'
import { type ClusterView, MAX_TRACKED } from '../behavior.ts'
import type { Commit } from '../commits.ts'
import { countIn, type HeldRange, type HeldRecords, uncommitted } from '../held-records.ts'
import type { PartitionRead } from '../partition-read.ts'
import type { PartitionWrite } from '../partition-write.ts'
import type { Output } from './output-finder.ts'
import { type Fingerprints, fingerprintsOf, isDeadLetterTopic, stemOf } from './rescues.ts'
import type { Checkpoint, SendRecording, StoredRecord } from './send-recording.ts'
import { StoredWrites } from './stored-writes.ts'

const MAX_RECORDS = 1000
const MAX_CHECKPOINTS = 100

interface Written extends Fingerprints {
  readonly topic: string
  readonly partition: number
  readonly clientId: string
}

/** The input that a group has received in one test. */
interface Episode {
  readonly time: number
  readonly firstInput: string
  /** The number of records that all clients had stored when it began. */
  readonly start: number
  inputs: number
}

interface OpenRecording {
  readonly recording: SendRecording
  readonly input: HeldRange
  readonly write: Pick<Written, 'topic' | 'clientId'>
  readonly time: number
  /** The possible inputs of the write that have not been committed. */
  held: readonly HeldRange[]
  /** Present while the group holds nothing. */
  checkpoint?: Checkpoint | undefined
}

export class SendRecorder {
  readonly writes = new StoredWrites()
  readonly #cluster: ClusterView
  readonly #held: HeldRecords
  readonly #episodes = new Map<string, Episode>()
  readonly #open = new Set<OpenRecording>()
  /** The indexes of the outputs that have been recorded. */
  readonly #recorded = new Set<number>()
  /** The last MAX_RECORDS of the `#total` stored records. */
  readonly #latest: Written[] = []
  #total = 0
  #latestEpisodeStart = -Infinity

  constructor(cluster: ClusterView, held: HeldRecords) {
    this.#cluster = cluster
    this.#held = held
  }

  /** Starts a recording, unless this cluster already has one for the output. */
  start(
    { write, held, commits }: Output,
    input: HeldRange,
    index: number,
  ): SendRecording | undefined {
    const episode = this.#episodes.get(input.group)
    if (episode === undefined || this.#recorded.has(index)) return undefined
    this.#recorded.add(index)
    const storedBefore = Math.min(this.#total - episode.start, MAX_RECORDS)
    const sent = write.records()
    const recording: SendRecording = {
      input: maskedTopic(input.topic),
      output: maskedTopic(write.topic),
      index,
      firstInput: episode.firstInput,
      sent: sent.slice(0, MAX_RECORDS).map(fingerprintsOf),
      stored: [],
      storedBefore,
      inputs: episode.inputs,
      checkpoints: [],
      isCommitted: false,
    }
    if (storedBefore + sent.length > MAX_RECORDS) return { ...recording, isTruncated: true }
    const { topic, clientId } = write
    const time = this.#cluster.realTime()
    const open = {
      recording,
      input,
      write: { topic, clientId },
      time,
      held,
    }
    this.#open.add(open)
    this.#append(open, this.#latest.slice(this.#latest.length - storedBefore))
    for (const commit of commits) this.committed(commit)
    return recording
  }

  /** Called with the records that a group receives for the first time. */
  delivered(group: string, records: readonly DecodedRecord[]): void {
    const testStart = this.#closeFinishedTests()
    if ((this.#episodes.get(group)?.time ?? -1) < testStart && this.#episodes.size < MAX_TRACKED) {
      const firstInput = fingerprintsOf(records[0]!).likeness
      const time = this.#cluster.realTime()
      this.#latestEpisodeStart = this.#total
      this.#episodes.set(group, { time, firstInput, start: this.#total, inputs: 0 })
    }
    const episode = this.#episodes.get(group)
    if (episode !== undefined) episode.inputs += records.length
    for (const open of this.#openOf(group)) {
      open.recording.inputs += records.length
      open.checkpoint = undefined
      open.recording.storedBeforeNextInput ??= open.recording.stored.length
      if (open.recording.checkpoints.length >= MAX_CHECKPOINTS) this.#open.delete(open)
    }
  }

  redelivered(group: string, read: PartitionRead): void {
    for (const { held, recording } of this.#open) {
      if (countIn(held, group, read) > 0) recording.isReread = true
    }
  }

  written(write: PartitionWrite): void {
    // No recording could include these records, and fingerprints are expensive.
    if (this.#total - this.#latestEpisodeStart > MAX_RECORDS) return
    const { topic, partition, clientId } = write
    const records = write
      .records()
      .map((one) => ({ ...fingerprintsOf(one), topic, partition, clientId }))
    const stored = (): void => {
      if (this.#open.size > 0) this.#closeFinishedTests()
      for (const open of this.#open) this.#append(open, records)
      this.#total += records.length
      for (const record of records) this.#latest.push(record)
      this.#latest.splice(0, this.#latest.length - MAX_RECORDS)
    }
    this.writes.whenStored(write, stored, () => this.#discarded(records))
  }

  #discarded(records: readonly Written[]): void {
    const isRetry = records.every(({ exact, topic, partition }) =>
      this.#latest.some(
        (one) => one.exact === exact && one.topic === topic && one.partition === partition,
      ),
    )
    if (!isRetry) for (const { recording } of this.#open) recording.hasDiscardedRecord = true
  }

  committed(commit: Commit): void {
    const { group } = commit
    for (const open of this.#open) {
      open.held = uncommitted(open.held, commit)
      open.recording.isCommitted = open.held.length === 0
    }
    for (const open of this.#openOf(group)) {
      if (open.checkpoint || this.#held.all().some((one) => one.group === group)) continue
      open.checkpoint = { inputs: open.recording.inputs, stored: open.recording.stored.length }
      open.recording.checkpoints.push(open.checkpoint)
    }
  }

  /** Called when the last member of a group has left. Its producer may still flush. */
  left(group: string): void {
    for (const open of this.#openOf(group)) if (!open.checkpoint) this.#open.delete(open)
  }

  end(): void {
    this.#open.clear()
  }

  /** The tests after a failed one cannot be compared. Returns when the current test started. */
  #closeFinishedTests(): number {
    const testStart = this.#cluster.tests()?.latestStart ?? 0
    for (const open of this.#open)
      if (open.checkpoint && open.time < testStart) this.#open.delete(open)
    return testStart
  }

  #openOf(group: string): OpenRecording[] {
    return [...this.#open].filter(({ input }) => input.group === group)
  }

  #append(open: OpenRecording, records: readonly Written[]): void {
    const { stored } = open.recording
    if (stored.length + records.length > MAX_RECORDS) return this.#truncate(open)
    for (const { clientId, partition: _, ...record } of records) {
      stored.push({ ...record, role: this.#roleOf(record.topic, clientId, open) })
    }
    if (open.checkpoint) open.checkpoint.stored = stored.length
  }

  /** Ends a recording at a limit, and keeps only its complete checkpoints. */
  #truncate(open: OpenRecording): void {
    open.recording.isTruncated = true
    if (open.checkpoint) open.recording.checkpoints.pop()
    this.#open.delete(open)
  }

  #roleOf(topic: string, clientId: string, open: OpenRecording): StoredRecord['role'] {
    const { write, input } = open
    if (topic === write.topic) return 'output'
    // Another service may write a dead letter because the output is missing.
    const isOwn = stemOf(clientId) === stemOf(write.clientId)
    if (isOwn && isDeadLetterTopic(topic, input.topic)) return 'dead-letter'
    return this.#cluster.members.topicsOf(input.group).has(topic) ? 'input' : 'other'
  }
}
