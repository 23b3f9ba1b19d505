// What was committed in one log of the cluster: every batch that some replica knew to be below its
// high watermark. It never changes, and each replica holds the same.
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

/** One replica's copy. */
export interface Copy {
  readonly node: number
  readonly startOffset: number
  readonly highWatermark: number
  read(offset: number): LogSlice
}

/** What all copies of one log have to agree on. */
export interface CommittedLog {
  /** The offset behind the last one that was committed. */
  readonly end: number
  /** Compares a copy from `from` up to its high watermark; returns how far it came. */
  compare(copy: Copy, from: number): number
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

  compare(copy: Copy, from: number): number {
    let next = Math.max(from, copy.startOffset)
    while (next < copy.highWatermark) {
      const bytes = bytesOf(copy.read(next))
      if (bytes.length === 0) throw new Error(`${this.name}: ${copy.node} has nothing at ${next}`)
      let at = this.#indexOf(next)
      for (const { baseOffset, nextOffset, partitionLeaderEpoch: epoch, crc } of batchesIn(bytes)) {
        if (baseOffset >= copy.highWatermark) return next
        this.#meet({ baseOffset, nextOffset, epoch, crc }, at++, copy.node)
        next = nextOffset
      }
    }
    return next
  }

  #meet(batch: Batch, at: number, node: number): void {
    const known = this.#batches[at]
    // A snapshot may have been seen before the records that it replaces.
    if (known === undefined || known.baseOffset >= batch.nextOffset) {
      this.#batches.splice(at, 0, batch)
      return
    }
    const { baseOffset, epoch, crc } = batch
    if (known.baseOffset === baseOffset && known.crc === crc && known.epoch === epoch) return
    const here = `node ${node} has a batch of epoch ${epoch} at ${baseOffset}`
    const there = `one of epoch ${known.epoch} at ${known.baseOffset} was committed`
    throw new Error(`${this.name}: ${here}, ${there}`)
  }

  /** Of the batch that holds `offset`. */
  #indexOf(offset: number): number {
    let low = 0
    let high = this.#batches.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#batches[middle]!.nextOffset <= offset) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** Of a topic that is compacted, where each replica has its own gaps: what is at an offset is the
 * same everywhere, or not there. */
export class CompactedHistory implements CommittedLog {
  end = 0
  readonly #name: string
  readonly #records = new Map<number, string>()

  constructor(name: string) {
    this.#name = name
  }

  compare(copy: Copy, from: number): number {
    let next = Math.max(from, copy.startOffset)
    while (next < copy.highWatermark) {
      const bytes = bytesOf(copy.read(next))
      // All of them are gone, and the next record is behind the high watermark.
      if (bytes.length === 0) return this.#seen(copy.highWatermark)
      for (const batch of batchesIn(bytes)) {
        if (batch.baseOffset >= copy.highWatermark) return this.#seen(next)
        for (const { offset, key, value } of recordsIn(bytesOfBatch(batch))) {
          this.#meet(offset, `${String(key)}=${String(value)}`, copy.node)
        }
        next = batch.nextOffset
      }
    }
    return this.#seen(next)
  }

  #seen(end: number): number {
    this.end = Math.max(this.end, end)
    return end
  }

  #meet(offset: number, record: string, node: number): void {
    const known = this.#records.get(offset) ?? record
    this.#records.set(offset, known)
    if (known === record) return
    const there = `${known} was committed`
    throw new Error(`${this.#name}: node ${node} has ${record} at ${offset}, ${there}`)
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
