// The producer's record queues for each topic and partition, and the code that builds batches from
// them. The counterpart in the Java client is RecordAccumulator.
import { buildBatch, COMPRESSION_TYPES } from '../../protocol/records/index.ts'
import type { Codecs, CompressionType, NewRecord } from '../../protocol/records/index.ts'
import type { TopicMetadata } from './client.ts'

/** The approximate maximum size of a batch before compression. */
export const BATCH_BYTES = 512 * 1024
const RECORD_OVERHEAD = 32

/**
 * Called once for each record, with null if Kafka has accepted it or with the error if delivery has
 * failed. The offset is -1 or undefined if the broker did not report one.
 */
export type Delivered = (error: Error | null, offset?: number, partition?: number) => void

export interface ProducerRecord extends NewRecord {
  /** The target partition. Default: chosen by the key's hash, or round-robin if there is no key. */
  readonly partition?: number | null
  /**
   * Called if the topic does not exist. Return false to prevent this record from auto-creating it.
   * A rejected promise is treated as a failed topic lookup.
   */
  readonly mayCreate?: ((topic: string) => boolean | Promise<boolean>) | undefined
}

export interface QueuedRecord {
  readonly record: ProducerRecord
  readonly delivered: Delivered
}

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
  readonly records: readonly QueuedRecord[]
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
}

/**
 * The state of one partition: its queued records and the batch that has not been acknowledged yet.
 */
export interface PartitionQueue {
  readonly topic: TopicState
  readonly partition: number
  queue: QueuedRecord[]
  batch: Batch | null
  /**
   * Whether a request for this partition is in flight. No other batch may be sent until it
   * completes.
   */
  isSent: boolean
  identity: ProducerIdAndEpoch | null
  sequence: number
  /**
   * The maximum number of records in the next batch. It is halved after an error that a single
   * record may have caused.
   */
  most: number
  failures: number
}

export interface TopicState {
  readonly name: string
  /** The topic's metadata, or null if it needs to be fetched. */
  found: TopicMetadata | null
  /** The topic id and partition count that were used to partition the queued records. */
  placedBy: { readonly topicId: string; readonly count: number } | null
  /** The id that the topic had before it was last recreated. */
  formerId: string | null
  /** When the metadata was last fetched, in monotonic time. */
  foundAt: number
  isAsked: boolean
  /** The round-robin counter for records without a key. */
  roundRobin: number
  /** Records whose partition is not known yet. */
  unplaced: QueuedRecord[]
  readonly partitionQueues: Map<number, PartitionQueue>
}

/**
 * Returns the next partition in round-robin order for a record without a key. Partitions without a
 * leader are skipped, unless none has a leader.
 */
export function nextRoundRobinPartition(topic: TopicState, { partitions }: TopicMetadata): number {
  for (let left = partitions.length; ; left--) {
    const { partitionIndex, leaderId } = partitions[topic.roundRobin++ % partitions.length]!
    if (leaderId >= 0 || left === 1) return partitionIndex
  }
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
  const { queue } = partitionQueue
  let bytes = 0
  let count = 0
  while (count < queue.length && count < partitionQueue.most) {
    bytes += sizeOf(queue[count]!.record)
    if (count > 0 && bytes > BATCH_BYTES) break
    count++
  }
  const records = count === queue.length ? queue : queue.splice(0, count)
  if (records === queue) partitionQueue.queue = []
  const { producerId, producerEpoch } = identity
  const baseSequence = identity === NO_PRODUCER_ID ? -1 : partitionQueue.sequence
  const codec = COMPRESSION_TYPES.indexOf(compression)
  const fields = { producerId, producerEpoch, baseSequence, codec, transactional }
  return {
    bytes: buildBatch(
      records.map(({ record }) => record),
      fields,
      codecs,
    ),
    records,
    isInDoubt: false,
    wasSentByName: false,
    drops: 0,
  }
}

/** Moves the records of a batch that was not appended back to the front of the queue. */
export function unbatch(partitionQueue: PartitionQueue): void {
  partitionQueue.queue = [...partitionQueue.batch!.records, ...partitionQueue.queue]
  partitionQueue.batch = null
}

function sizeOf({ key, value, headers }: NewRecord): number {
  let bytes = RECORD_OVERHEAD + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers ?? []) bytes += header.key.length + (header.value?.length ?? 0) + 8
  return bytes
}

/** Returns the distinct `mayCreate` callbacks of the topic's pending records. */
export function creatorsOf({
  unplaced,
  partitionQueues,
}: TopicState): Set<ProducerRecord['mayCreate']> {
  const placed = [...partitionQueues.values()].flatMap(({ queue, batch }) => [
    queue,
    batch?.records ?? [],
  ])
  return new Set([unplaced, ...placed].flat().map(({ record }) => record.mayCreate))
}

export async function mayBeCreated(topic: TopicState): Promise<boolean> {
  const refusing = new Set<ProducerRecord['mayCreate']>()
  // Loop, because records with other callbacks may arrive while a callback is being awaited.
  for (;;) {
    const unasked = [...creatorsOf(topic)].filter((may) => !refusing.has(may))
    if (unasked.length === 0) return false
    for (const may of unasked) {
      if (may === undefined || (await may(topic.name))) return true
      refusing.add(may)
    }
  }
}
