// Adapts a partition of an internal topic, such as __consumer_offsets, as the log of a coordinator
// shard. Appends go through the normal leader append, and reads come from the written log.
import { errorName, errors } from '../../../protocol/errors.ts'
import { BatchView, checkBatch } from '../../../protocol/records/batch.ts'
import type { Part } from '../../../protocol/wire/part.ts'
import { whileInOrder } from '../../../storage/log/batch-order.ts'
import type { LogSlice } from '../../../storage/log/log-slice.ts'
import { FileRegion } from '../../../storage/segment/file-region.ts'
import type { Replication } from '../machine/host.ts'
import type { Partition } from './partition.ts'
import { lacksReplicas } from './settings.ts'
import type { TickScheduler } from './tick-scheduler.ts'

/**
 * The Produce version for coordinator appends. It is the newest one, so that every compression
 * codec is allowed.
 */
const PRODUCE_VERSION = 13

export class PartitionShardLog {
  readonly #partition: Partition
  readonly #scheduler: TickScheduler

  constructor(partition: Partition, scheduler: TickScheduler) {
    this.#partition = partition
    this.#scheduler = scheduler
  }

  append(batch: Buffer): { firstOffset: number; lastOffset: number } | { failure: string } {
    const result = this.#partition.append({
      bytes: batch,
      version: PRODUCE_VERSION,
      origin: 'coordinator',
    })
    if (result.errorCode !== errors.NONE) return { failure: errorName(result.errorCode) }
    this.#scheduler.dirty(this.#partition)
    return { firstOffset: result.baseOffset, lastOffset: result.lastOffset }
  }

  flush(): void {
    this.#partition.log.flushWrites()
  }

  highWatermark(): number {
    return this.#partition.highWatermark
  }

  leaderEpoch(): number {
    return this.#partition.leaderEpoch
  }

  replication(): Replication {
    const { replicas, settings } = this.#partition
    if (replicas === undefined) return 'local'
    return lacksReplicas(replicas.assignment, settings) ? 'below-min-isr' : 'replicated'
  }

  startOffset(): number {
    return this.#partition.log.logStartOffset
  }

  endOffset(): number {
    return this.#partition.log.writtenEndOffset
  }

  /**
   * Returns a copy of whole batches, starting with the one that contains `offset`. Corruption
   * fences the partition and throws, so that a coordinator never serves from partial state.
   */
  read(offset: number, maxBytes: number): Uint8Array {
    try {
      return this.#readIntact(offset, maxBytes)
    } catch (error) {
      if (this.#partition.log.state === 'failed') this.#partition.fence()
      throw error
    }
  }

  #readIntact(offset: number, maxBytes: number): Uint8Array {
    const { log } = this.#partition
    const slice = log.read(offset, maxBytes, { minOneMessage: true })
    if (slice === 'OFFSET_OUT_OF_RANGE') return new Uint8Array(0)
    const bytes = copyRead(slice)
    let end = 0
    for (const batch of whileInOrder(intactBatches(bytes))) end = batch.end
    if (end > 0 || bytes.length === 0) return bytes.subarray(0, end)
    const segments = log.segments()
    const segment = segments.at(segments.floor(slice.firstOffset))!
    throw log.failedRead(segment.damageAt(segment.positionOf(slice.firstOffset)))
  }
}

/** Yields batches until one is incomplete or fails its CRC check. */
function* intactBatches(bytes: Uint8Array): Generator<BatchView, void> {
  for (let at = 0; checkBatch(bytes, at, bytes.length) === undefined;) {
    const batch = new BatchView(bytes, at)
    yield batch
    at = batch.end
  }
}

/** Copies the bytes of a slice and releases the slice. */
export function copyRead(slice: LogSlice): Buffer {
  try {
    const bytes = Buffer.allocUnsafe(slice.byteLength)
    let at = 0
    for (const part of slice.parts) at += copyPart(part, bytes, at)
    return bytes
  } finally {
    // Otherwise a failed read would never release its lease on the file.
    slice.release()
  }
}

function copyPart(part: Part, into: Buffer, at: number): number {
  if (part instanceof FileRegion) part.readInto(into, at, 0, part.byteLength)
  else if (ArrayBuffer.isView(part)) into.set(part, at)
  return part.byteLength
}
