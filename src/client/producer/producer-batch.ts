// The records of one partition that the producer has not delivered yet, together with their
// callbacks. A record is encoded as soon as it is added, so a waiting record is only bytes and
// costs the garbage collector nothing. The counterpart in the Java client is ProducerBatch.
import { BatchBuilder, type BinaryRecord, maxSizeOf } from '../../../protocol/records/builder.ts'
import { decodeHeaders, slice } from '../../../protocol/records/decode.ts'
import type { NewRecord } from '../../../protocol/records/index.ts'

/** The maximum size of a batch before compression, unless it has only one record. */
export const BATCH_BYTES = 512 * 1024
const DEFAULT_BATCHING = {
  topic: { partitioningEpoch: 0, batchBytes: BATCH_BYTES },
  lastBatchBytes: 0,
}
const INITIAL_BYTES = 1024
const INITIAL_TAGS = 512

/**
 * Called once for each record, with null if Kafka has accepted it or with the error if delivery has
 * failed. The offset is -1 or undefined if the broker did not report one. `rejectedTag` is the
 * record's `tag` if the broker has rejected this very record for its size, timestamp or validity.
 */
export interface DeliveryCallback {
  (error: Error | null, offset?: number, partition?: number, rejectedTag?: number): void
  /** If present, one call of this replaces the calls for consecutive accepted records. */
  readonly accepted?: (count: number, lastOffset: number, partition: number) => void
  /** If present, this replaces the call for a record that has failed. */
  readonly failed?: (error: Error, record: ProducerRecord) => void
  /** Called before a retry. `isQueued` means that the failed attempt had only earlier records. */
  readonly retrying?: ((error: Error, isQueued: boolean) => void) | undefined
}

export interface Routing {
  /** The target partition. Default: chosen by the key's hash, or round-robin if there is no key. */
  readonly partition?: number | null
  /** The number of bytes at the end of the key that are left out of its hash. Default: 0. */
  readonly keySuffixBytes?: number
  /**
   * Called if the topic does not exist. Return false to prevent this record from auto-creating it.
   * A rejected promise is treated as a failed topic lookup.
   */
  readonly mayCreate?: ((topic: string) => boolean | Promise<boolean>) | undefined
  /**
   * A 32-bit integer that identifies the record among those that share a callback. A record with a
   * tag can be reported as rejected before the records ahead of it are acknowledged.
   */
  readonly tag?: number | undefined
}

export interface ProducerRecord extends NewRecord, Routing {}

/** A record that is not in a batch. */
export interface QueuedRecord {
  readonly record: ProducerRecord
  readonly delivered: DeliveryCallback
}

/** Consecutive records of a batch that have the same callback and routing. */
interface Run extends Required<Omit<Routing, 'tag'>> {
  /** The tag of the first record. Undefined if the records have no tags. */
  readonly firstTag: number | undefined
  /** The tag of each record, followed by spare room. Null as long as the tags are consecutive. */
  tags: Int32Array | null
  readonly delivered: DeliveryCallback
  count: number
}

export class ProducerBatch {
  readonly builder: BatchBuilder
  readonly runs: Run[] = []
  /** The topic's `partitioningEpoch` when the records were queued. */
  partitioningEpoch: number

  constructor(partitioningEpoch: number, capacity = INITIAL_BYTES) {
    this.partitioningEpoch = partitioningEpoch
    this.builder = new BatchBuilder(capacity)
  }

  get count(): number {
    return this.builder.count
  }

  append(record: BinaryRecord & Routing, delivered: DeliveryCallback): void {
    const { partition = null, keySuffixBytes = 0, mayCreate, tag } = record
    this.builder.append(record)
    const last = this.runs.length === 0 ? undefined : this.runs[this.runs.length - 1]
    const isSame =
      last?.delivered === delivered &&
      last.partition === partition &&
      last.keySuffixBytes === keySuffixBytes &&
      last.mayCreate === mayCreate &&
      (last.firstTag === undefined) === (tag === undefined)
    if (!isSame) return this.#startRun(record, delivered)
    const isImplied =
      tag === undefined || (last.tags === null && tag === last.firstTag! + last.count)
    if (!isImplied) storeTag(last, tag)
    last.count++
  }

  #startRun(routing: Routing, delivered: DeliveryCallback): void {
    const { partition = null, keySuffixBytes = 0, mayCreate, tag: firstTag } = routing
    this.runs.push({
      delivered,
      partition,
      keySuffixBytes,
      mayCreate,
      firstTag,
      tags: null,
      count: 1,
    })
  }

  get isTagged(): boolean {
    return this.runs.every(({ firstTag }) => firstTag !== undefined)
  }

  appendAll(other: ProducerBatch): void {
    this.builder.appendAll(other.builder)
    for (const run of other.runs)
      this.runs.push({ ...run, tags: run.tags?.slice(0, run.count) ?? null })
  }

  /** Decodes the records, so that they can be put into other batches. */
  *records(): IterableIterator<QueuedRecord> {
    const cursor = this.builder.cursor()
    for (const run of this.runs) {
      const { delivered, partition, keySuffixBytes, mayCreate, firstTag, tags, count } = run
      for (let i = 0; i < count && cursor.next(); i++) {
        const record = {
          timestamp: this.builder.timestampAt(cursor),
          key: slice(cursor.bytes, cursor.keyStart, cursor.keyLength),
          value: slice(cursor.bytes, cursor.valueStart, cursor.valueLength),
          headers: decodeHeaders(cursor),
          partition,
          keySuffixBytes,
          mayCreate,
          tag: firstTag === undefined ? undefined : (tags?.[i] ?? firstTag + i),
        }
        yield { record, delivered }
      }
    }
  }

  /** Returns the records at these indexes, and a new batch with all others. */
  without(indexes: Pick<ReadonlySet<number>, 'has'>): {
    removed: Map<number, QueuedRecord>
    rest: ProducerBatch
  } {
    const removed = new Map<number, QueuedRecord>()
    const rest = new ProducerBatch(this.partitioningEpoch)
    for (const queued of this.records()) {
      const index = removed.size + rest.count
      if (indexes.has(index)) removed.set(index, queued)
      else rest.append(queued.record, queued.delivered)
    }
    return { removed, rest }
  }

  /** Reports that Kafka has accepted the records. `baseOffset` is -1 if it is unknown. */
  complete(baseOffset: number, partition: number): void {
    let offset = baseOffset
    for (const { delivered, count } of this.runs) {
      if (delivered.accepted !== undefined) {
        offset += count
        delivered.accepted(count, baseOffset < 0 ? -1 : offset - 1, partition)
        continue
      }
      for (let i = 0; i < count; i++) delivered(null, baseOffset < 0 ? -1 : offset++, partition)
    }
  }
}

/** Reports that a record has failed. `partition` is that of its batch, if it has been sent. */
export function fail(
  { record, delivered }: QueuedRecord,
  error: Error,
  partition?: number,
  rejectedTag?: number,
): void {
  if (delivered.failed !== undefined) delivered.failed(error, record)
  else if (partition === undefined) delivered(error)
  else delivered(error, -1, partition, rejectedTag)
}

/** Stores the tag of a run's next record. */
function storeTag(run: Run, tag: number): void {
  if (run.tags === null || run.count === run.tags.length) run.tags = grownTags(run)
  run.tags[run.count] = tag
}

function grownTags({ firstTag = 0, tags, count }: Run): Int32Array {
  // Allocating a typed array is slow, so it grows in few steps.
  const larger = new Int32Array(Math.max(INITIAL_TAGS, 4 * count))
  if (tags !== null) larger.set(tags)
  else for (let i = 0; i < count; i++) larger[i] = firstTag + i
  return larger
}

/**
 * Appends a record to the last batch of a queue, or to a new batch if the last one is full or has
 * another partitioning epoch.
 */
export function appendTo(
  queue: ProducerBatch[],
  record: BinaryRecord & Routing,
  delivered: DeliveryCallback,
  { topic: { partitioningEpoch, batchBytes }, lastBatchBytes } = DEFAULT_BATCHING,
): void {
  const last = queue.length === 0 ? undefined : queue[queue.length - 1]
  if (
    last?.partitioningEpoch === partitioningEpoch &&
    last.builder.size + maxSizeOf(record) <= batchBytes
  ) {
    return last.append(record, delivered)
  }
  // A batch that follows a full one is likely to be filled too.
  const capacity = INITIAL_BYTES + (last === undefined ? lastBatchBytes : batchBytes)
  const batch = new ProducerBatch(partitioningEpoch, Math.min(capacity, BATCH_BYTES))
  batch.append(record, delivered)
  queue.push(batch)
}
