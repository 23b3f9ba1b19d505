// The hazards that insert batches into the log: 'gaps', 'tombstones' and 'duplicates'. They apply
// to the writes of every client, including the fixture, because their target is the consumer. They
// fire when a consumer receives an inserted batch.
//
// Tombstones and duplicates go before the producer's batch. A test that waits for its last record
// has then seen them, and the latest value of each key stays the same.
import { BatchView, buildBatch, type DecodedRecord } from '../../../protocol/records/index.ts'
import { txnMarkerBatch } from '../../../storage/producers/txn-marker.ts'
import type { Partition } from '../../broker/partition/partition.ts'
import { readerKey } from '../groups/consumer-positions.ts'
import type { Behavior, HazardContext } from './behavior.ts'
import type { PartitionRead } from './partition-read.ts'
import type { PartitionWrite } from './partition-write.ts'

/**
 * The producer IDs that identify inserted batches. They are far above those that the controller
 * allocates, so inserted batches never affect a real producer's sequence or transaction.
 */
const PRODUCER_IDS = { gaps: 2 ** 50, tombstones: 2 ** 50 + 1, duplicates: 2 ** 50 + 2 } as const

/** Appends the abort marker of an empty transaction after each batch. */
export class Gaps implements Behavior {
  readonly #context: HazardContext
  readonly #deliveries: Deliveries
  /** The log end offset of each partition after its latest marker. */
  readonly #markedTo = new WeakMap<Partition, number>()

  constructor(context: HazardContext) {
    this.#context = context
    this.#deliveries = new Deliveries(context, PRODUCER_IDS.gaps)
  }

  write(write: PartitionWrite): void {
    if (!this.#context.selectsTopic(write.topic)) return
    const { broker, target } = write.source
    const endBefore = target.log.logEndOffset
    // A marker with the current time after a batch with old timestamps would roll the segment,
    // delay retention, and be the result of a search by timestamp.
    const batch = write.batch()
    const timestamp = batch && Math.max(batch.baseTimestamp, batch.maxTimestamp)
    const mark = (): void => {
      const end = target.log.logEndOffset
      if (this.#context.cluster.isEnding()) return
      if (end <= endBefore || end === this.#markedTo.get(target)) return
      write.append(abortMarker(PRODUCER_IDS.gaps, timestamp ?? broker.clock.now()))
      this.#markedTo.set(target, target.log.logEndOffset)
    }
    // Most batches are appended in this tick, so the marker is written together with them. Large
    // and transactional batches may be appended later.
    broker.clock.endOfTurn(mark)
    write.onAcknowledged(mark)
  }

  served(read: PartitionRead): void {
    this.#deliveries.observe(read)
  }
}

/**
 * Inserts a tombstone or a duplicate before each non-transactional batch. A tombstone requires a
 * record with a key.
 */
export class ExtraRecords implements Behavior {
  readonly #context: HazardContext
  readonly #kind: 'tombstones' | 'duplicates'
  readonly #deliveries: Deliveries

  constructor(context: HazardContext, kind: 'tombstones' | 'duplicates') {
    this.#context = context
    this.#kind = kind
    this.#deliveries = new Deliveries(context, PRODUCER_IDS[kind])
  }

  write(write: PartitionWrite): void {
    const context = this.#context
    const { topic } = write
    if (!context.selectsTopic(topic) || context.cluster.isEnding()) return
    if (write.batch()?.isTransactional === true) {
      const message =
        `Cannot inject ${this.#kind} into transactional writes to ${topic}, because the ` +
        'injected records would remain even if the transaction were aborted.'
      context.skip({ reason: 'transactional', topic, message })
      return
    }
    if (!write.willBeAppended()) return
    const records = write.records()
    const record = this.#kind === 'duplicates' ? records[0] : this.#tombstoneFor(topic, records)
    if (record === undefined) return
    const producerId = PRODUCER_IDS[this.#kind]
    // Continue this producer's sequence numbers, because a real Kafka log never has two batches
    // with the same producer ID, epoch and sequence number.
    const previous = write.source.target.log.producers.get(producerId)?.batches.at(-1)
    const baseSequence = (previous?.lastSequence ?? -1) + 1
    write.append(buildBatch([record], { producerId, producerEpoch: 0, baseSequence }))
  }

  #tombstoneFor(topic: string, records: readonly DecodedRecord[]): DecodedRecord | undefined {
    const keyed = records.find(({ key }) => key !== null)
    if (keyed !== undefined) return { ...keyed, value: null }
    const message =
      `Cannot inject a tombstone into ${topic}, because a tombstone needs a key ` +
      'and the records have none.'
    this.#context.skip({ reason: 'no-key', topic, message })
    return undefined
  }

  /** Exempt consumers get a marker in place of an inserted record, so they see only a gap. */
  filter(read: PartitionRead): void {
    const context = this.#context
    if (read.isEmpty || !context.selectsTopic(read.topic) || context.selectsReader(read)) return
    if (read.source.shareGroup !== undefined) return
    const producerId = PRODUCER_IDS[this.#kind]
    read.replace((batch) => (batch.producerId === producerId ? markerAt(batch) : undefined))
  }

  served(read: PartitionRead): void {
    this.#deliveries.observe(read)
  }
}

/** Fires an event when a selected consumer receives an inserted batch for the first time. */
class Deliveries {
  readonly #context: HazardContext
  readonly #producerId: number
  /** The last inserted offset that each consumer has received from each partition. */
  readonly #delivered = new Map<string, number>()

  constructor(context: HazardContext, producerId: number) {
    this.#context = context
    this.#producerId = producerId
  }

  observe(read: PartitionRead): void {
    const context = this.#context
    const { topic, partition, clientId } = read
    if (read.isEmpty || !context.selectsTopic(topic) || !context.selectsReader(read)) return
    const about = { topic, partition, clientId, ...context.groupOf(read) }
    const key = JSON.stringify([readerKey(clientId, topic, partition), about.group])
    if (!this.#delivered.has(key) && !context.hasRoom(this.#delivered)) return
    for (const { producerId, baseOffset: offset } of read.batches()) {
      if (producerId !== this.#producerId || offset <= (this.#delivered.get(key) ?? -1)) continue
      this.#delivered.set(key, offset)
      context.fire({ ...about, offset, outcome: 'delivered' })
    }
  }
}

function abortMarker(producerId: number, timestampMs: number): Buffer {
  const marker = { producerId, producerEpoch: 0, coordinatorEpoch: 0, isCommit: false }
  return txnMarkerBatch(marker, timestampMs)
}

/** Returns an abort marker that replaces a single-record batch at the same offset. */
function markerAt(batch: BatchView): Uint8Array {
  const bytes = abortMarker(PRODUCER_IDS.gaps, batch.maxTimestamp)
  const marker = new BatchView(bytes)
  marker.setBaseOffset(batch.baseOffset)
  marker.setPartitionLeaderEpoch(batch.partitionLeaderEpoch)
  return bytes
}
