// The producer's record queues for each topic and partition, and the code that builds batches from
// them. The counterpart in the Java client is RecordAccumulator.
import { assert } from '../../../base/assert.ts'
import type { Clock } from '../../../base/clock.ts'
import { Backoff } from '../../../base/retry.ts'
import { maxSizeOf } from '../../../protocol/records/builder.ts'
import { BatchView, COMPRESSION_TYPES } from '../../../protocol/records/index.ts'
import type { Codecs, CompressionType } from '../../../protocol/records/index.ts'
import type { TopicMetadata } from '../client.ts'
import type { Link } from '../connection/link.ts'
import type { Partitioning } from '../partitioner.ts'
import { ProducerBatch, type ProducerRecord, type QueuedRecord } from './producer-batch.ts'
import type { RecordBuffer } from './record-buffer.ts'
import type { Staleness } from '../connection/stale-metadata.ts'

/**
 * The maximum number of bytes by which a record grows when it moves to another batch, where its
 * offset delta, timestamp delta and length may need longer varints.
 */
const MAX_DELTA_GROWTH = 12
/** The estimated memory for the callback of a pending record. */
const CALLBACK_BYTES = 128

/** The id and epoch by which brokers track the sequence numbers of an idempotent producer. */
export interface ProducerIdAndEpoch {
  readonly producerId: number
  readonly producerEpoch: number
}

/**
 * The producer id and epoch of a non-idempotent producer, whose records the broker does not
 * deduplicate.
 */
export const NO_PRODUCER_ID: ProducerIdAndEpoch = { producerId: -1, producerEpoch: -1 }

export interface Batch {
  readonly bytes: Buffer
  readonly records: ProducerBatch
  /**
   * Whether an earlier attempt may have been appended. If so, the broker recognizes a retry only if
   * the batch is unchanged.
   */
  isInDoubt: boolean
  /**
   * Whether an attempt identified the topic by name instead of by id, and so may have reached a
   * recreated topic.
   */
  wasSentByName: boolean
  /**
   * The number of consecutive attempts after which the broker closed the connection without a
   * response.
   */
  drops: number
  /** The number of requests that have carried the batch. */
  attempts: number
}

/**
 * The state of one partition: its queued records and the batch that has not been acknowledged yet.
 */
export interface PartitionQueue {
  readonly topic: TopicState
  readonly partition: number
  queue: ProducerBatch[]
  batch: Batch | null
  /**
   * Whether a request for this partition is in flight. No other batch may be sent until it
   * completes.
   */
  isSent: boolean
  identity: ProducerIdAndEpoch | null
  sequence: number
  /**
   * The maximum number of records in the next batch. After an error that a single record may have
   * caused, it is set to half the record count of the failed batch.
   */
  most: number
  /** The uncompressed size of the last batch, which predicts that of the next. */
  lastBatchBytes: number
  readonly backoff: Backoff
  /** With acks=0, the connection that carried the last batch. */
  link: Link | null
}

export interface TopicState extends Partitioning {
  readonly name: string
  readonly batchBytes: number
  /** The topic's metadata, or null if it needs to be fetched. */
  found: TopicMetadata | null
  /** The topic id and partition count that were used to partition the queued records. */
  placedBy: { readonly topicId: string; readonly count: number } | null
  /**
   * Increases whenever the partition count changes. A key may then move to another queue, so only
   * this number shows which of its records were queued first.
   */
  partitioningEpoch: number
  /** The id that the topic had before it was last recreated. */
  formerId: string | null
  /** For how long the metadata has lacked a partition that has pending records. */
  readonly missingPartitions: Staleness
  /** Whether that has lasted so long that those records must move to other partitions. */
  hasLostPartitions: boolean
  /** When the metadata was last fetched, in monotonic time. */
  foundAt: number
  isRequested: boolean
  /** Records whose partition is not known yet. */
  unplaced: (QueuedRecord | RecordBuffer)[]
  /** The memory of the single records among them. */
  unplacedBytes: number
  readonly partitionQueues: Map<number, PartitionQueue>
}

/** Returns the queue of a partition, and creates it if necessary. */
export function queueOf(topic: TopicState, partition: number, clock: Clock): PartitionQueue {
  let partitionQueue = topic.partitionQueues.get(partition)
  if (partitionQueue === undefined) {
    const backoff = new Backoff(clock, { initialMs: 20 })
    partitionQueue = {
      topic,
      partition,
      queue: [],
      batch: null,
      isSent: false,
      identity: null,
      link: null,
      sequence: 0,
      backoff,
      most: Infinity,
      lastBatchBytes: 0,
    }
    topic.partitionQueues.set(partition, partitionQueue)
  }
  return partitionQueue
}

/** Estimates the memory that a record takes until it is delivered. */
export function memoryOf(record: ProducerRecord): number {
  return maxSizeOf(record) + CALLBACK_BYTES
}

/** Estimates the memory of all pending records. */
export function pendingBytesOf(topics: Iterable<TopicState>): number {
  const sizeOf = ({ builder, runs }: ProducerBatch): number =>
    builder.size + runs.length * CALLBACK_BYTES
  let bytes = 0
  for (const { unplacedBytes, partitionQueues } of topics) {
    bytes += unplacedBytes
    for (const { queue, batch } of partitionQueues.values()) {
      if (batch !== null) bytes += sizeOf(batch.records)
      for (const queued of queue) bytes += sizeOf(queued)
    }
  }
  return bytes
}

export function takeUnpartitioned(topic: TopicState): (QueuedRecord | RecordBuffer)[] {
  topic.unplacedBytes = 0
  return topic.unplaced.splice(0)
}

export function nextBatch(
  partitionQueue: PartitionQueue,
  identity: ProducerIdAndEpoch,
  { compression = 'none', codecs }: { compression?: CompressionType; codecs?: Codecs },
  transactional: boolean,
): Batch {
  if (partitionQueue.identity !== identity) {
    partitionQueue.identity = identity
    partitionQueue.sequence = 0
  }
  const records = takeFirst(partitionQueue)
  partitionQueue.lastBatchBytes = records.builder.size
  const { producerId, producerEpoch } = identity
  const baseSequence = identity === NO_PRODUCER_ID ? -1 : partitionQueue.sequence
  const codec = COMPRESSION_TYPES.indexOf(compression)
  const fields = { producerId, producerEpoch, baseSequence, codec, transactional }
  return {
    bytes: records.builder.build(fields, codecs),
    records,
    isInDoubt: false,
    wasSentByName: false,
    drops: 0,
    attempts: 0,
  }
}

/**
 * Asserts that the encoded batch continues the partition's sequence. The broker would acknowledge a
 * batch with used sequence numbers without appending it.
 */
export function assertInSequence({ batch, identity, sequence }: PartitionQueue): void {
  const header = new BatchView(batch!.bytes)
  assert(
    header.producerId === identity?.producerId && header.producerEpoch === identity.producerEpoch,
    'A batch must have the producer id and epoch of its sequence',
  )
  assert(
    header.baseSequence === (identity === NO_PRODUCER_ID ? -1 : sequence),
    'A batch must start at the sequence number after the last acknowledged record',
  )
  assert(
    header.lastOffsetDelta + 1 === batch!.records.count,
    'A batch must use one sequence number for each record',
  )
}

/**
 * Removes the records for the next batch from a queue. A queue can hold several small batches, for
 * example from different RecordBuffers. They are combined, because each batch takes a round trip.
 */
function takeFirst({ queue, most, topic }: PartitionQueue): ProducerBatch {
  const first = queue.shift()!
  if (first.count > most) {
    const head = new ProducerBatch(first.partitioningEpoch)
    const rest = new ProducerBatch(first.partitioningEpoch)
    for (const { record, delivered } of first.records()) {
      const half = head.count < most ? head : rest
      half.append(record, delivered)
    }
    queue.unshift(rest)
    return head
  }
  for (let next = queue[0]; next?.partitioningEpoch === first.partitioningEpoch; next = queue[0]) {
    const size = first.builder.size + next.builder.size + MAX_DELTA_GROWTH * next.count
    if (size > topic.batchBytes || first.count + next.count > most) break
    first.appendAll(queue.shift()!)
  }
  return first
}

/** Moves the records of a batch that was not appended back to the front of the queue. */
export function requeueBatch(partitionQueue: PartitionQueue): void {
  // Copy the records, because a connection may still refer to the bytes of an earlier attempt.
  const { records } = partitionQueue.batch!
  const copy = new ProducerBatch(records.partitioningEpoch)
  copy.appendAll(records)
  partitionQueue.queue.unshift(copy)
  partitionQueue.batch = null
}

/** Flattens batches, buffers and single records into one list of records. */
export function recordsOf(
  items: readonly (QueuedRecord | ProducerBatch | RecordBuffer)[],
): QueuedRecord[] {
  return items.flatMap((item) => ('record' in item ? [item] : [...item.records()]))
}

/** Returns the distinct `mayCreate` callbacks of the topic's pending records. */
export function mayCreateCallbacksOf({
  unplaced,
  partitionQueues,
}: TopicState): Set<ProducerRecord['mayCreate']> {
  const creators = new Set<ProducerRecord['mayCreate']>()
  const addAll = (batches: readonly ProducerBatch[]): void => {
    for (const { runs } of batches) for (const { mayCreate } of runs) creators.add(mayCreate)
  }
  for (const item of unplaced) {
    if ('record' in item) creators.add(item.record.mayCreate)
    else for (const queue of item.queues.values()) addAll(queue)
  }
  for (const { queue, batch } of partitionQueues.values()) {
    addAll(batch === null ? queue : [...queue, batch.records])
  }
  return creators
}

export async function mayBeCreated(topic: TopicState): Promise<boolean> {
  const rejecting = new Set<ProducerRecord['mayCreate']>()
  // Loop, because records with other callbacks may arrive while a callback is being awaited.
  for (;;) {
    const untried = [...mayCreateCallbacksOf(topic)].filter(
      (mayCreate) => !rejecting.has(mayCreate),
    )
    if (untried.length === 0) return false
    for (const mayCreate of untried) {
      if (mayCreate === undefined || (await mayCreate(topic.name))) return true
      rejecting.add(mayCreate)
    }
  }
}
