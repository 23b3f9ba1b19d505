// The records that a producer holds, by topic and partition, and how they become batches.
import { buildBatch, COMPRESSION_TYPES } from '../../protocol/records/index.ts'
import type { Codecs, CompressionType, NewRecord } from '../../protocol/records/index.ts'
import type { TopicMetadata } from './client.ts'

/** Records of one batch are at most about this many bytes. */
export const BATCH_BYTES = 512 * 1024
const RECORD_OVERHEAD = 32

/** Told once for each record: null when Kafka has it, or why it never will. The offset is -1
 * where Kafka has not said it. */
export type Delivered = (error: Error | null, offset?: number, partition?: number) => void

export interface ProducerRecord extends NewRecord {
  /** Default: by the key, or in turn without one. */
  readonly partition?: number | null
  /** Asked when the topic is not there. False: it is not created for the sake of this record. A
   * rejection counts as a failure to find the topic. */
  readonly mayCreate?: ((topic: string) => boolean | Promise<boolean>) | undefined
}

export interface Queued {
  readonly record: ProducerRecord
  readonly delivered: Delivered
}

/** The id and epoch by which brokers track the sequence numbers of an idempotent producer. */
export interface Identity {
  readonly producerId: number
  readonly producerEpoch: number
}

/** Of records that Kafka does not compare with earlier ones. */
export const ANONYMOUS: Identity = { producerId: -1, producerEpoch: -1 }

export interface Batch {
  readonly bytes: Buffer
  readonly records: readonly Queued[]
  /** An attempt may have been appended. Only the same bytes are then recognised as a retry. */
  isInDoubt: boolean
  /** An attempt named the topic without its id, so it may have reached a recreated topic. */
  wasSentByName: boolean
  /** Consecutive attempts after which the broker closed the connection without a response. */
  drops: number
}

/** One partition: the records that wait, and the batch that has no answer yet. */
export interface Lane {
  readonly topic: Topic
  readonly partition: number
  queue: Queued[]
  batch: Batch | null
  /** A request with a batch of this lane has no answer yet: no other may leave before it. */
  isSent: boolean
  identity: Identity | null
  sequence: number
  /** Records of the next batch at most; less after a refusal that one of many may have caused. */
  most: number
  failures: number
}

export interface Topic {
  readonly name: string
  /** null: has to be asked for. */
  found: TopicMetadata | null
  /** The id and partition count by which the records in the lanes were placed. */
  placedBy: { readonly topicId: string; readonly count: number } | null
  /** The id that the topic had before it was last recreated. */
  formerId: string | null
  /** When `found` was last set, in monotonic time. */
  foundAt: number
  isAsked: boolean
  /** Counts records without a key. */
  turn: number
  /** Records whose partition is not known yet. */
  unplaced: Queued[]
  readonly lanes: Map<number, Lane>
}

/** For a record without a key: the next partition that has a leader, where any has. */
export function inTurn(topic: Topic, { partitions }: TopicMetadata): number {
  for (let left = partitions.length; ; left--) {
    const { partitionIndex, leaderId } = partitions[topic.turn++ % partitions.length]!
    if (leaderId >= 0 || left === 1) return partitionIndex
  }
}

export function nextBatch(
  lane: Lane,
  identity: Identity,
  { compression = 'none', codecs }: { compression?: CompressionType; codecs?: Codecs },
  transactional: boolean,
): Batch {
  if (lane.identity !== identity) {
    lane.identity = identity
    lane.sequence = 0
  }
  const { queue } = lane
  let bytes = 0
  let count = 0
  while (count < queue.length && count < lane.most) {
    bytes += sizeOf(queue[count]!.record)
    if (count > 0 && bytes > BATCH_BYTES) break
    count++
  }
  const records = count === queue.length ? queue : queue.splice(0, count)
  if (records === queue) lane.queue = []
  const { producerId, producerEpoch } = identity
  const baseSequence = identity === ANONYMOUS ? -1 : lane.sequence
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

/** Returns the records of a batch that was not appended to the front of the queue. */
export function unbatch(lane: Lane): void {
  lane.queue = [...lane.batch!.records, ...lane.queue]
  lane.batch = null
}

function sizeOf({ key, value, headers }: NewRecord): number {
  let bytes = RECORD_OVERHEAD + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers ?? []) bytes += header.key.length + (header.value?.length ?? 0) + 8
  return bytes
}

/** Each `mayCreate` of the records that wait, once. */
export function creatorsOf({ unplaced, lanes }: Topic): Set<ProducerRecord['mayCreate']> {
  const placed = [...lanes.values()].flatMap(({ queue, batch }) => [queue, batch?.records ?? []])
  return new Set([unplaced, ...placed].flat().map(({ record }) => record.mayCreate))
}

export async function mayBeCreated(topic: Topic): Promise<boolean> {
  const refusing = new Set<ProducerRecord['mayCreate']>()
  // Records of others may come while one is asked.
  for (;;) {
    const unasked = [...creatorsOf(topic)].filter((may) => !refusing.has(may))
    if (unasked.length === 0) return false
    for (const may of unasked) {
      if (may === undefined || (await may(topic.name))) return true
      refusing.add(may)
    }
  }
}
