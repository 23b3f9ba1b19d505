// The sparse time index of a segment (`.timeindex`), which maps a timestamp to the offset to start
// searching from. This module holds and encodes the entries, and the segment does the I/O.
//
//   entry (12 bytes): i64 largest timestamp so far | i32 last offset of its batch minus the base
//
// Timestamps increase and offsets never decrease. The last entry of a sealed segment holds its
// largest timestamp.
import { binarySearch } from '../../base/arrays.ts'
import { int32At, int64At, putInt32, putInt64 } from '../../protocol/records/int.ts'
import { isZero } from './offset-index.ts'

export const TIME_INDEX_ENTRY_BYTES = 12
/** Shared by all empty indexes. */
const NO_TIMESTAMPS = new Float64Array(0)
const NO_RELATIVE_OFFSETS = new Int32Array(0)

export class TimeIndex {
  readonly baseOffset: number
  count = 0
  /** True if the entries may differ from the file. */
  changed = false
  #timestamps = NO_TIMESTAMPS
  #relativeOffsets = NO_RELATIVE_OFFSETS

  constructor(baseOffset: number) {
    this.baseOffset = baseOffset
  }

  /** Returns undefined if the bytes are not a valid time index. */
  static decode(baseOffset: number, bytes: Uint8Array): TimeIndex | undefined {
    if (bytes.length % TIME_INDEX_ENTRY_BYTES !== 0) return undefined
    const index = new TimeIndex(baseOffset)
    for (let at = 0; at < bytes.length; at += TIME_INDEX_ENTRY_BYTES) {
      const timestamp = int64At(bytes, at)
      const relative = int32At(bytes, at + 8)
      if (timestamp === 0 && relative === 0) return isZero(bytes, at) ? index : undefined
      if (relative < 0 || timestamp < 0) return undefined
      const last = index.count - 1
      if (last >= 0) {
        if (timestamp <= index.timestampAt(last)) return undefined
        if (baseOffset + relative < index.offsetAt(last)) return undefined
      }
      index.maybeAppend(timestamp, baseOffset + relative)
    }
    return index
  }

  encode(): Buffer {
    const bytes = Buffer.allocUnsafe(this.count * TIME_INDEX_ENTRY_BYTES)
    for (let i = 0; i < this.count; i++) {
      putInt64(bytes, i * TIME_INDEX_ENTRY_BYTES, this.#timestamps[i]!)
      putInt32(bytes, i * TIME_INDEX_ENTRY_BYTES + 8, this.#relativeOffsets[i]!)
    }
    return bytes
  }

  /** Adds the entry if its timestamp is larger than all before. */
  maybeAppend(timestamp: number, offset: number): void {
    if (timestamp <= this.lastTimestamp()) return
    if (this.count === this.#relativeOffsets.length) this.#grow()
    this.#timestamps[this.count] = timestamp
    this.#relativeOffsets[this.count] = offset - this.baseOffset
    this.count++
    this.changed = true
  }

  memoryBytes(): number {
    return this.#timestamps.byteLength + this.#relativeOffsets.byteLength
  }

  timestampAt(entry: number): number {
    return this.#timestamps[entry]!
  }

  offsetAt(entry: number): number {
    return this.baseOffset + this.#relativeOffsets[entry]!
  }

  /** Returns the timestamp of the last entry, or -1 if the index is empty. */
  lastTimestamp(): number {
    return this.count === 0 ? -1 : this.#timestamps[this.count - 1]!
  }

  /** The last entry whose timestamp is at or below `timestamp`; -1 when there is none. */
  lookup(timestamp: number): number {
    return binarySearch(this.count, (i) => this.#timestamps[i]! <= timestamp) - 1
  }

  /** Drops the entries at or after `offset`. */
  truncateTo(offset: number): void {
    while (this.count > 0 && this.offsetAt(this.count - 1) >= offset) {
      this.count--
      this.changed = true
    }
  }

  #grow(): void {
    const capacity = Math.max(8, this.count * 2)
    const timestamps = new Float64Array(capacity)
    const relatives = new Int32Array(capacity)
    timestamps.set(this.#timestamps)
    relatives.set(this.#relativeOffsets)
    this.#timestamps = timestamps
    this.#relativeOffsets = relatives
  }
}
