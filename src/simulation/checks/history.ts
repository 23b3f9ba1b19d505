// Records the committed history of one log: every batch that any replica has seen below its high
// watermark. This history must never change and must be the same on every replica.
import { binarySearch } from '../../../base/arrays.ts'
import { isBytes } from '../../../base/built-in-types.ts'
import type { BatchView } from '../../../protocol/records/batch.ts'
import type { LogSlice } from '../../../storage/log/log-slice.ts'
import { FileRegion } from '../../../storage/segment/file-region.ts'
import { batchesIn, recordsIn } from '../clients/batches.ts'

interface Batch {
  readonly baseOffset: number
  readonly nextOffset: number
  readonly epoch: number
  readonly crc: number
}

/** One replica's copy of the log. */
export interface ReplicaLog {
  readonly node: number
  readonly startOffset: number
  readonly highWatermark: number
  read(offset: number): LogSlice
}

/** The committed contents that all replicas of a log must agree on. */
export interface CommittedLog {
  /** The offset after the last committed record. */
  readonly end: number
  /**
   * Compares a replica with the history from offset `from` up to its high watermark, and returns
   * the offset reached. Throws on a mismatch.
   */
  compare(copy: ReplicaLog, from: number): number
}

export class History implements CommittedLog {
  readonly name: string
  readonly #batches: Batch[] = []

  constructor(name: string) {
    this.name = name
  }

  get end(): number {
    return this.#batches.at(-1)?.nextOffset ?? 0
  }

  compare(copy: ReplicaLog, from: number): number {
    let next = Math.max(from, copy.startOffset)
    while (next < copy.highWatermark) {
      const bytes = bytesOf(copy.read(next))
      if (bytes.length === 0)
        throw new Error(`${this.name}: node ${copy.node} has no batch at offset ${next}`)
      let at = this.#indexOf(next)
      for (const { baseOffset, nextOffset, partitionLeaderEpoch: epoch, crc } of batchesIn(bytes)) {
        if (baseOffset >= copy.highWatermark) return next
        this.#recordOrCompare({ baseOffset, nextOffset, epoch, crc }, at++, copy.node)
        next = nextOffset
      }
    }
    return next
  }

  #recordOrCompare(batch: Batch, at: number, node: number): void {
    const known = this.#batches[at]
    // A batch may belong before the recorded ones, if those came from a replica whose log starts at
    // a snapshot.
    if (known === undefined || known.baseOffset >= batch.nextOffset) {
      this.#batches.splice(at, 0, batch)
      return
    }
    const { baseOffset, epoch, crc } = batch
    if (known.baseOffset === baseOffset && known.crc === crc && known.epoch === epoch) return
    const here = `node ${node} has a batch of epoch ${epoch} at offset ${baseOffset}`
    const there = `but a different batch of epoch ${known.epoch} was committed at offset ${known.baseOffset}`
    throw new Error(`${this.name}: ${here}, ${there}`)
  }

  /** Returns the index of the batch that contains `offset`, or of the first batch after it. */
  #indexOf(offset: number): number {
    return binarySearch(this.#batches.length, (i) => this.#batches[i]!.nextOffset <= offset)
  }
}

/**
 * The history of a compacted partition, in which each replica has different gaps. Replicas that
 * still have a record at an offset must all have the same record.
 */
export class CompactedHistory implements CommittedLog {
  end = 0
  readonly #name: string
  readonly #records = new Map<number, string>()

  constructor(name: string) {
    this.#name = name
  }

  compare(copy: ReplicaLog, from: number): number {
    let next = Math.max(from, copy.startOffset)
    while (next < copy.highWatermark) {
      const bytes = bytesOf(copy.read(next))
      // The remaining records below the high watermark have all been compacted away.
      if (bytes.length === 0) return this.#advanceEnd(copy.highWatermark)
      for (const batch of batchesIn(bytes)) {
        if (batch.baseOffset >= copy.highWatermark) return this.#advanceEnd(next)
        for (const { offset, key, value } of recordsIn(bytesOfBatch(batch))) {
          this.#recordOrCompare(offset, `${String(key)}=${String(value)}`, copy.node)
        }
        next = batch.nextOffset
      }
    }
    return this.#advanceEnd(next)
  }

  #advanceEnd(end: number): number {
    this.end = Math.max(this.end, end)
    return end
  }

  #recordOrCompare(offset: number, record: string, node: number): void {
    const known = this.#records.get(offset) ?? record
    this.#records.set(offset, known)
    if (known === record) return
    const there = `but ${known} was committed`
    throw new Error(`${this.#name}: node ${node} has ${record} at offset ${offset}, ${there}`)
  }
}

function bytesOfBatch({ buffer, start, end }: BatchView): Uint8Array {
  return buffer.subarray(start, end)
}

export function bytesOf(slice: LogSlice): Buffer {
  try {
    return Buffer.concat(
      slice.parts.map((part) => {
        if (isBytes(part)) return part
        const bytes = Buffer.alloc(part.byteLength)
        if (part instanceof FileRegion) part.readInto(bytes, 0, 0, part.byteLength)
        return bytes
      }),
    )
  } finally {
    slice.release()
  }
}
