// The sparse offset index of a segment (`.index`), which maps an offset to the file position to
// start scanning from. This module holds and encodes the entries, and the segment does the I/O.
//
//   entry (8 bytes): i32 last offset of a batch minus the segment's base | i32 its position
//
// Offsets and positions both increase. An index file may be padded with zeros, because Kafka
// preallocates active indexes.
import { binarySearch } from '../../base/arrays.ts'
import { int32At, putInt32 } from '../../protocol/records/int.ts'

export const OFFSET_INDEX_ENTRY_BYTES = 8
export const MAX_RELATIVE_OFFSET = 0x7fff_ffff
/** Shared by all empty indexes, because most partitions are small. */
const NO_PAIRS = new Int32Array(0)

export class OffsetIndex {
  readonly baseOffset: number
  count = 0
  /** True if the entries may differ from the file. */
  changed = false
  /** The entries as consecutive pairs of relative offset and position. */
  #pairs = NO_PAIRS

  constructor(baseOffset: number) {
    this.baseOffset = baseOffset
  }

  /** Returns undefined if the bytes are not a valid index for a log file of `logBytes` bytes. */
  static decode(baseOffset: number, bytes: Uint8Array, logBytes: number): OffsetIndex | undefined {
    if (bytes.length % OFFSET_INDEX_ENTRY_BYTES !== 0) return undefined
    const index = new OffsetIndex(baseOffset)
    let lastRelative = -1
    let lastPosition = -1
    for (let at = 0; at < bytes.length; at += OFFSET_INDEX_ENTRY_BYTES) {
      const relative = int32At(bytes, at)
      const position = int32At(bytes, at + 4)
      if (relative === 0 && position === 0) return isZero(bytes, at) ? index : undefined
      if (relative <= lastRelative || position <= lastPosition || position >= logBytes) {
        return undefined
      }
      index.append(baseOffset + relative, position)
      lastRelative = relative
      lastPosition = position
    }
    return index
  }

  encode(): Buffer {
    const bytes = Buffer.allocUnsafe(this.count * OFFSET_INDEX_ENTRY_BYTES)
    for (let i = 0; i < this.count * 2; i++) putInt32(bytes, i * 4, this.#pairs[i]!)
    return bytes
  }

  append(lastOffset: number, position: number): void {
    if (this.count * 2 === this.#pairs.length) {
      const grown = new Int32Array(Math.max(16, this.#pairs.length * 2))
      grown.set(this.#pairs)
      this.#pairs = grown
    }
    this.#pairs[this.count * 2] = lastOffset - this.baseOffset
    this.#pairs[this.count * 2 + 1] = position
    this.count++
    this.changed = true
  }

  memoryBytes(): number {
    return this.#pairs.byteLength
  }

  offsetAt(entry: number): number {
    return this.baseOffset + this.#pairs[entry * 2]!
  }

  positionAt(entry: number): number {
    return this.#pairs[entry * 2 + 1]!
  }

  /** The last entry whose offset is at or below `offset`; -1 when there is none. */
  lookup(offset: number): number {
    const relative = offset - this.baseOffset
    return binarySearch(this.count, (i) => this.#pairs[i * 2]! <= relative) - 1
  }

  /** Returns the first entry at or after `position`, or `count` if there is none. */
  firstFrom(position: number): number {
    return binarySearch(this.count, (i) => this.#pairs[i * 2 + 1]! < position)
  }

  /** Drops the entries of batches at or after `position`. */
  truncateToPosition(position: number): void {
    const count = this.firstFrom(position)
    this.changed ||= count < this.count
    this.count = count
  }
}

/** Whether all bytes from index `from` to the end are zero. */
export function isZero(bytes: Uint8Array, from: number): boolean {
  for (let i = from; i < bytes.length; i++) if (bytes[i] !== 0) return false
  return true
}
