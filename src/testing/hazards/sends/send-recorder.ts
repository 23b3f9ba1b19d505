// Starts the SendRecordings of one cluster, and passes the clients' requests on to them.
//
// A single test cannot tell a retry from an equal record that the application would have written
// anyway. A chaos run therefore compares with an undisturbed execution.
import type { DecodedRecord } from '../../../../protocol/records/index.ts'
import type { ArrivedRequest } from '../../../broker/handlers/dispatch/interceptor.ts'
import { latin1 } from '../../records/fingerprint.ts'
import { maskedTopic } from '../../records/masking.ts'
import { type ClusterView, MAX_TRACKED } from '../behavior.ts'
import type { Commit } from '../commits.ts'
import { type HeldRange, type HeldRecords, recordsIn } from '../held-records.ts'
import type { PartitionRead } from '../partition-read.ts'
import type { PartitionWrite } from '../partition-write.ts'
import { MAX_RECORDS, OpenRecording, type WrittenRecord } from './open-recording.ts'
import type { Output } from './output-finder.ts'
import { keyTextsOf, type OwnInput, OwnInputs } from './own-input.ts'
import { checksumOf, fingerprintsOf } from './rescues.ts'
import type { GroupHistory, SendRecording, Writer } from './send-recording.ts'
import { StoredWrites } from './stored-writes.ts'
import { topicsOfOtherMembers } from './subscriptions.ts'

const NO_BYTES = new Uint8Array(0)
/** If a test has stored more records before a write, the recording leaves them out. */
const MAX_EARLIER_RECORDS = 800

/** The input that a group has received in one test. */
interface GroupInput {
  readonly time: number
  readonly firstInput: string
  /** The number of records, by topic. */
  readonly inputs: Map<string, number>
}

export class SendRecorder {
  readonly #cluster: ClusterView
  readonly #heldRecords: HeldRecords
  readonly #ownInputs: OwnInputs
  readonly #writes = new StoredWrites()
  readonly #groupInputs = new Map<string, GroupInput>()
  readonly #histories = new Map<string, GroupHistory>()
  #openRecordings: OpenRecording[] = []
  /** The latest records of the current test. */
  #testRecords: WrittenRecord[] = []
  #latestRequest: { readonly arrived?: ArrivedRequest; readonly request: number } = { request: 0 }

  constructor(cluster: ClusterView, held: HeldRecords) {
    this.#cluster = cluster
    this.#heldRecords = held
    this.#ownInputs = new OwnInputs(cluster)
  }

  /** Starts a recording of the write that was last passed to `written`. */
  start(output: Output, input: HeldRange, index: number, hasUngrouped: boolean): OpenRecording {
    const { write, held, commits, producer } = output
    const { topic, clientId } = write
    const sent = write.records()
    const rank = ({ group }: OwnInput): number => Number(group !== input.group)
    const inputs = this.#ownInputs.of(clientId, sent, held).sort((a, b) => rank(a) - rank(b))
    const ignored = inputs.map(({ group }) =>
      topicsOfOtherMembers(
        this.#cluster.members,
        held.filter((one) => one.group === group),
        topic,
      ),
    )
    const isPartial = this.#testRecords.length > MAX_EARLIER_RECORDS
    const recording: SendRecording = {
      input: maskedTopic(input.topic),
      output: maskedTopic(topic),
      index,
      firstInput: this.#groupInputs.get(input.group)?.firstInput ?? '',
      sent: sent.slice(0, MAX_RECORDS + 1).map(fingerprintsOf),
      isTransactional: write.batch()?.isTransactional === true,
      sharesData: inputs.some(({ sharesData }) => sharesData),
      producer,
      followsUnprompted: producer.writesUnprompted,
      writers: inputs.map((one, at) => this.#writerOf(one, output, ignored[at]!)),
      stored: [],
      ...(isPartial && { isPartial }),
      ...(hasUngrouped && !inputs.some(({ isNamed }) => isNamed) && { hasUngroupedReader: true }),
    }
    const { request } = this.#latestRequest
    const facts = { topic, clientId, request, keyTexts: keyTextsOf(sent), inputs, ignored }
    const open = new OpenRecording(this.#cluster, recording, facts)
    if (!isPartial) open.stored(this.#testRecords)
    for (const commit of commits) open.committed(commit, this.#rangesHeldBy(commit.group))
    this.#openRecordings.push(open)
    // A consumer that exits sends no further request.
    for (const { connection } of inputs.flatMap((it) => this.#cluster.members.inGroup(it.group))) {
      connection.whenClosed(() => this.#update())
    }
    return open
  }

  fetched(groups: readonly string[]): void {
    for (const open of this.#openRecordings) open.fetched(groups)
  }

  /** `fresh` has the records that the group did not hold already. */
  delivered(group: string, read: PartitionRead, fresh: readonly DecodedRecord[]): void {
    this.#ownInputs.add(read, fresh)
    const keys = this.#openRecordings.length === 0 ? [] : fresh.map(({ key }) => checksumOf(key))
    this.#update((open) => open.delivered(group, read, keys))
    if (fresh.length === 0) return
    const testStart = this.#testStart()
    if (
      (this.#groupInputs.get(group)?.time ?? -1) < testStart &&
      this.#groupInputs.size < MAX_TRACKED
    ) {
      const firstInput = fingerprintsOf(fresh[0]!).likeness
      this.#groupInputs.set(group, {
        time: this.#cluster.realTime(),
        firstInput,
        inputs: new Map(),
      })
    }
    const episode = this.#groupInputs.get(group)
    episode?.inputs.set(read.topic, (episode.inputs.get(read.topic) ?? 0) + fresh.length)
  }

  /** Must be called for every write. The records of a spared client are not recorded. */
  written(write: PartitionWrite, isSpared: boolean): void {
    const { topic, partition, clientId, source } = write
    const { arrived } = source
    if (arrived !== this.#latestRequest.arrived)
      this.#latestRequest = { arrived, request: this.#latestRequest.request + 1 }
    this.#update((open) => open.offered(topic))
    const testStart = this.#testStart()
    this.#testRecords = this.#testRecords.filter(({ time }) => time >= testStart)
    // No recording could include these records, and fingerprints are expensive.
    if (
      isSpared ||
      (this.#openRecordings.length === 0 && this.#testRecords.length > MAX_EARLIER_RECORDS)
    )
      return
    const origin = { topic, partition, clientId, time: this.#cluster.realTime() }
    const { request } = this.#latestRequest
    const decoded = write.records().slice(0, MAX_RECORDS + 1)
    const records = decoded.map((one) => ({ ...fingerprintsOf(one), ...origin, request }))
    const texts =
      this.#openRecordings.length === 0 ? [] : decoded.map((it) => latin1(it.value ?? NO_BYTES))
    const stored = (): void => {
      this.#testRecords = [...this.#testRecords, ...records].slice(-MAX_RECORDS)
      this.#update((open) => open.stored(records, texts))
    }
    this.#writes.whenStored(write, stored, () => this.#onDiscarded(records))
    write.onAcknowledged(() => this.#update())
  }

  /** Must be called after HeldRecords has seen the commit. */
  committed(commit: Commit): void {
    if (commit.offset > 0) this.#historyOf(commit.group).hasCommitted = true
    if (this.#openRecordings.length === 0) return
    const held = this.#rangesHeldBy(commit.group)
    this.#update((open) => open.committed(commit, held))
  }

  transactionEnded(id: string, isCommitted: boolean): void {
    this.#writes.transactionEnded(id, isCommitted)
    this.#update()
  }

  /** Called when the last member of a group has left. Its producer may still flush. */
  left(group: string): void {
    this.#historyOf(group).hasClosed = true
    this.#update()
  }

  end(): void {
    this.#openRecordings = []
    this.#testRecords = []
    this.#ownInputs.clear()
  }

  /** Applies a change to each open recording. */
  #update(change?: (open: OpenRecording) => void): void {
    if (this.#openRecordings.length === 0) return
    const testStart = this.#testStart()
    for (const open of this.#openRecordings) {
      if (!open.isClosed) open.advance(testStart)
      if (!open.isClosed) change?.(open)
      open.recording.hasPendingWrites = this.#writes.isIncomplete
      open.onChange?.()
    }
    this.#openRecordings = this.#openRecordings.filter(({ isClosed }) => !isClosed)
  }

  #testStart(): number {
    return this.#cluster.tests()?.latestStart ?? 0
  }

  #onDiscarded(records: readonly WrittenRecord[]): void {
    const isRetry = records.every(({ exact, topic, partition }) =>
      this.#testRecords.some(
        (one) => one.exact === exact && one.topic === topic && one.partition === partition,
      ),
    )
    if (!isRetry)
      for (const { recording } of this.#openRecordings) recording.hasDiscardedRecord = true
  }

  #writerOf(
    { group, ranges, keys }: OwnInput,
    { held, otherOutputs }: Output,
    ignored: ReadonlySet<string>,
  ): Writer {
    const testStart = this.#testStart()
    const { topic, partition, offset } = ranges.find(({ time }) => time >= testStart) ?? ranges[0]!
    const inputs = [...(this.#groupInputs.get(group)?.inputs ?? [])].reduce(
      (sum, [name, count]) => sum + (ignored.has(name) ? 0 : count),
      0,
    )
    return {
      group,
      topic,
      partition,
      offset,
      history: this.#historyOf(group),
      readsOutput: ranges.every((one) => otherOutputs.has(one.topic)),
      held: recordsIn(held.filter((one) => one.group === group)),
      keys: [...keys],
      periods: [{ inputs, stored: 0, isCommitted: false }],
    }
  }

  #historyOf(group: string): GroupHistory {
    const history = this.#histories.get(group) ?? { hasCommitted: false, hasClosed: false }
    if (this.#histories.size < MAX_TRACKED) this.#histories.set(group, history)
    return history
  }

  #rangesHeldBy(group: string): HeldRange[] {
    return this.#heldRecords.all().filter((one) => one.group === group)
  }
}
