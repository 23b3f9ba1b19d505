// The aborted transactions of a segment (`.txnindex`), in the order of their markers. This module
// holds and encodes the entries, and the segment does the I/O. A segment without entries has no
// transaction index file.
//
//   entry (34 bytes): i16 version 0 | i64 producerId | i64 firstOffset | i64 lastOffset (the abort
//   marker's) | i64 lastStableOffset (when the marker was written)
import { int16At, int64At, putInt16, putInt64 } from '../../protocol/records/int.ts'

export const TXN_INDEX_ENTRY_BYTES = 34

export interface AbortedTxn {
  readonly producerId: number
  readonly firstOffset: number
  readonly lastOffset: number
  readonly lastStableOffset: number
}

/** The approximate size of one entry in memory. */
const OBJECT_BYTES = 64

export class TxnIndex {
  /** True if the entries may differ from the file. */
  changed = false
  /**
   * The number of leading entries that came from a file and are not yet verified against the log.
   */
  unchecked = 0
  readonly #entries: AbortedTxn[] = []

  /** Returns undefined if the bytes are not a valid index for a segment at `baseOffset`. */
  static decode(baseOffset: number, bytes: Uint8Array): TxnIndex | undefined {
    if (bytes.length % TXN_INDEX_ENTRY_BYTES !== 0) return undefined
    const index = new TxnIndex()
    for (let at = 0; at < bytes.length; at += TXN_INDEX_ENTRY_BYTES) {
      const entry = {
        producerId: int64At(bytes, at + 2),
        firstOffset: int64At(bytes, at + 10),
        lastOffset: int64At(bytes, at + 18),
        lastStableOffset: int64At(bytes, at + 26),
      }
      const floor = Math.max(baseOffset, entry.firstOffset, index.#lastOffset() + 1)
      if (int16At(bytes, at) !== 0 || entry.lastOffset < floor || entry.firstOffset < 0) {
        return undefined
      }
      index.append(entry)
    }
    index.unchecked = index.count
    return index
  }

  encode(): Buffer {
    const bytes = Buffer.allocUnsafe(this.#entries.length * TXN_INDEX_ENTRY_BYTES)
    for (const [i, entry] of this.#entries.entries()) {
      const at = i * TXN_INDEX_ENTRY_BYTES
      putInt16(bytes, at, 0)
      putInt64(bytes, at + 2, entry.producerId)
      putInt64(bytes, at + 10, entry.firstOffset)
      putInt64(bytes, at + 18, entry.lastOffset)
      putInt64(bytes, at + 26, entry.lastStableOffset)
    }
    return bytes
  }

  get count(): number {
    return this.#entries.length
  }

  entries(): readonly AbortedTxn[] {
    return this.#entries
  }

  append(entry: AbortedTxn): void {
    this.#entries.push(entry)
    this.changed = true
  }

  memoryBytes(): number {
    return this.#entries.length * OBJECT_BYTES
  }

  /** Appends the entries that were added to `other` since it was read from its file. */
  take(other: TxnIndex): void {
    const end = this.#lastOffset()
    for (const entry of other.entries().slice(other.unchecked)) {
      if (entry.lastOffset > end) this.append(entry)
    }
  }

  /**
   * Adds the entries that overlap [fetchOffset, upperBound) to `into`. Returns true if no later
   * segment can have more.
   */
  collect(fetchOffset: number, upperBound: number, into: AbortedTxn[]): boolean {
    for (const entry of this.#entries) {
      if (entry.lastOffset >= fetchOffset && entry.firstOffset < upperBound) into.push(entry)
      if (entry.lastStableOffset >= upperBound) return true
    }
    return false
  }

  /** Drops the transactions whose marker is at or after `offset`. */
  truncateTo(offset: number): void {
    while (this.#lastOffset() >= offset) {
      this.#entries.pop()
      this.changed = true
    }
    // Entries that are appended later do not come from the file, so they need no verification.
    this.unchecked = Math.min(this.unchecked, this.count)
  }

  #lastOffset(): number {
    return this.#entries.at(-1)?.lastOffset ?? -1
  }
}
