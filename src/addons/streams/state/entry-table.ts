// A hash table from binary strings to values and timestamps, stored outside V8's heap. A lookup in
// a large Map of objects follows half a dozen pointers, each of which misses the CPU cache, and
// the garbage collector has to trace them all. Here a lookup reads one slot and one row.
//
// The slots use open addressing with linear probing, and hold a key's hash and its row. The rows
// are appended to one buffer, and a row is identified by its position in units of 8 bytes:
//
//   row    float64 timestamp, int32 key length, int32 flags and value sizes, key, value, padding
import { systemRandom } from '../../../../base/random.ts'
import { type Binary, binaryString, putBinary } from '../../../../protocol/records/binary.ts'
import { StreamsError } from '../errors.ts'
import { keyScratch, valueScratch } from '../scratch-bytes.ts'
import { keyHashIn } from './key-hash.ts'
import { MAX_STRING_BYTES } from './state-store.ts'

/** The row number that means "no row". Other row numbers are valid until the table is changed. */
export const NO_ROW = 0

const UNIT_BYTES = 8
const HEAD_BYTES = 16
/** The low bits of a row's flags have the value's length, and the next ones the room for it. */
const LENGTH_BITS = 10
const LENGTH_MASK = (1 << LENGTH_BITS) - 1
const IS_REFERENCE = 1 << 20
const IS_CHANGED = 1 << 21
const IS_REMOVED = 1 << 22
/** The estimated memory overhead of a value that is kept by reference. */
const REFERENCE_BYTES = 100
const MIN_SLOTS = 16
const MIN_ROW_BYTES = 512
const SMALL_ROW_BYTES = 1024 * 1024
/** Positions in the rows have 32 bits. */
const MAX_ROW_BYTES = 2 ** 32

/** Short strings are copied into their rows. Other values are kept by reference. */
export class EntryTable<Value extends Binary | null> {
  /** Makes collisions unpredictable, because keys come from outside. Only speed depends on it. */
  readonly #seed = systemRandom().uint32() >>> 2
  #slots = new Int32Array(2 * MIN_SLOTS)
  /** Three views of the rows. */
  #bytes = Buffer.from(new ArrayBuffer(MIN_ROW_BYTES))
  #words = new Int32Array(this.#bytes.buffer)
  #floats = new Float64Array(this.#bytes.buffer)
  /** The number of the next row. */
  #end = NO_ROW + 1
  #removedUnits = 0
  #size = 0
  /**
   * Overwriting a row never deletes its key here. V8 keeps deleted entries in their hash chain
   * until it rehashes, so deleting and setting one key repeatedly takes quadratic time.
   */
  #references = new Map<number, Value | null>()
  #referencedBytes = 0
  /** The latest lookup, because an update reads and then writes its key. */
  #lastKey: string | null = null
  #lastHash = 0
  #lastSlot = 0

  get size(): number {
    return this.#size
  }

  /** The memory of the slots and rows, without the part of the buffer that is still unwritten. */
  get usedBytes(): number {
    return this.#end * UNIT_BYTES + this.#slots.byteLength
  }

  /** The estimated memory of the values that are kept by reference. */
  get referencedBytes(): number {
    return this.#referencedBytes
  }

  /** The buffer with the keys. In each row, a copied value directly follows the key. */
  get bytes(): Buffer {
    return this.#bytes
  }

  /** Returns the row of a key, or NO_ROW. */
  find(key: string): number {
    return this.#slots[this.#slotOf(key) + 1]!
  }

  keyStart(row: number): number {
    return row * UNIT_BYTES + HEAD_BYTES
  }

  keyLength(row: number): number {
    return this.#words[2 * row + 2]!
  }

  /** Returns the length of the value in the row, or -1 if the value is kept by reference. */
  copiedLength(row: number): number {
    const flags = this.#words[2 * row + 3]!
    return (flags & IS_REFERENCE) === 0 ? flags & LENGTH_MASK : -1
  }

  key(row: number): string {
    const start = this.keyStart(row)
    return binaryString(this.#bytes, start, start + this.keyLength(row))
  }

  value(row: number): Value | string {
    const length = this.copiedLength(row)
    if (length < 0) return this.#references.get(row) as Value
    const start = this.keyStart(row) + this.keyLength(row)
    return binaryString(this.#bytes, start, start + length)
  }

  timestamp(row: number): number {
    return this.#floats[row]!
  }

  /** Sets the value of a key. The row is overwritten if the value fits. */
  set(key: string, value: Value, timestamp: number): void {
    const slot = this.#slotOf(key)
    const row = this.#slots[slot + 1]!
    const fits = row !== NO_ROW && (!isCopied(value) || value.length <= this.#capacityOf(row))
    if (fits) this.#write(row, value, timestamp)
    else this.#append(slot, key, value, timestamp)
  }

  delete(key: string): void {
    const slots = this.#slots
    const mask = slots.length - 2
    let free = this.#slotOf(key)
    if (slots[free + 1] === NO_ROW) return
    this.#remove(slots[free + 1]!)
    // Close the gap, because it would hide the later keys of the same probe sequence.
    for (let slot = (free + 2) & mask; slots[slot + 1] !== NO_ROW; slot = (slot + 2) & mask) {
      const distance = (slot - (slots[slot]! << 1)) & mask
      if (distance < ((slot - free) & mask)) continue
      slots[free] = slots[slot]!
      slots[free + 1] = slots[slot + 1]!
      free = slot
    }
    slots[free + 1] = NO_ROW
    this.#lastKey = null
    if (--this.#size * 32 < slots.length && slots.length > 2 * MIN_SLOTS) {
      this.#resizeSlots(slots.length / 2)
      this.#resizeRows(0)
    }
  }

  /** Returns the row after `row`, or the first one for NO_ROW. Returns NO_ROW at the end. */
  next(row: number): number {
    let next = row === NO_ROW ? NO_ROW + 1 : row + this.#unitsOf(row)
    while (next < this.#end && this.#isRemoved(next)) next += this.#unitsOf(next)
    return next < this.#end ? next : NO_ROW
  }

  /** Returns the rows that were set since the last call. */
  takeChangedRows(): Int32Array {
    const rows = new Int32Array(this.#size)
    let count = 0
    for (let row = this.next(NO_ROW); row !== NO_ROW; row = this.next(row)) {
      if ((this.#words[2 * row + 3]! & IS_CHANGED) === 0) continue
      this.#words[2 * row + 3]! &= ~IS_CHANGED
      rows[count++] = row
    }
    return rows.subarray(0, count)
  }

  /** Returns the index of the key's slot, or of the free slot in which it belongs. */
  #slotOf(key: string): number {
    if (key === this.#lastKey) return this.#lastSlot
    const slots = this.#slots
    const mask = slots.length - 2
    const bytes = keyScratch.of(key)
    const hash = keyHashIn(bytes, 0, key.length, this.#seed) | 0
    let slot = (hash << 1) & mask
    for (let row = slots[slot + 1]!; row !== NO_ROW; row = slots[slot + 1]!) {
      if (slots[slot] === hash && this.#hasKey(row, bytes)) break
      slot = (slot + 2) & mask
    }
    this.#lastKey = key
    this.#lastHash = hash
    return (this.#lastSlot = slot)
  }

  #hasKey(row: number, key: Uint8Array): boolean {
    if (this.keyLength(row) !== key.length) return false
    const bytes = this.#bytes
    const start = this.keyStart(row)
    for (let i = 0; i < key.length; i++) if (bytes[start + i] !== key[i]) return false
    return true
  }

  /** Writes a new row for the key that was looked up last, and removes its old one. */
  #append(slot: number, key: string, value: Value, timestamp: number): void {
    const length = HEAD_BYTES + key.length + (isCopied(value) ? value.length : 0)
    const units = Math.ceil(length / UNIT_BYTES)
    if (this.#end + units > this.#floats.length) this.#resizeRows(units)
    const row = this.#end
    this.#end += units
    this.#words[2 * row + 2] = key.length
    this.#words[2 * row + 3] = (units * UNIT_BYTES - HEAD_BYTES - key.length) << LENGTH_BITS
    putBinary(this.#bytes, this.keyStart(row), keyScratch.of(key))
    this.#write(row, value, timestamp)
    const old = this.#slots[slot + 1]!
    this.#slots[slot] = this.#lastHash
    this.#slots[slot + 1] = row
    if (old !== NO_ROW) this.#remove(old)
    // A slot is two numbers, so this keeps at least half of the slots free.
    else if (++this.#size * 4 > this.#slots.length) this.#resizeSlots(2 * this.#slots.length)
  }

  #write(row: number, value: Value, timestamp: number): void {
    const wasReference = this.#release(row)
    const flags = IS_CHANGED | (this.#capacityOf(row) << LENGTH_BITS)
    this.#floats[row] = timestamp
    if (isCopied(value)) {
      if (wasReference) this.#references.set(row, null)
      this.#words[2 * row + 3] = flags | value.length
      putBinary(this.#bytes, this.keyStart(row) + this.keyLength(row), valueScratch.of(value))
    } else {
      this.#words[2 * row + 3] = flags | IS_REFERENCE
      this.#references.set(row, value)
      this.#referencedBytes += (value?.length ?? 0) + REFERENCE_BYTES
    }
  }

  #remove(row: number): void {
    if (this.#release(row)) this.#references.delete(row)
    this.#words[2 * row + 3]! |= IS_REMOVED
    this.#removedUnits += this.#unitsOf(row)
  }

  /** Stops counting the value of a row if it is kept by reference, and returns whether it is. */
  #release(row: number): boolean {
    if (this.copiedLength(row) >= 0) return false
    this.#referencedBytes -= (this.#references.get(row)?.length ?? 0) + REFERENCE_BYTES
    return true
  }

  #isRemoved(row: number): boolean {
    return (this.#words[2 * row + 3]! & IS_REMOVED) !== 0
  }

  #capacityOf(row: number): number {
    return (this.#words[2 * row + 3]! >>> LENGTH_BITS) & LENGTH_MASK
  }

  #unitsOf(row: number): number {
    return (HEAD_BYTES + this.keyLength(row) + this.#capacityOf(row)) >>> 3
  }

  #resizeSlots(length: number): void {
    const old = this.#slots
    const slots = new Int32Array(length)
    const mask = length - 2
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === NO_ROW) continue
      let slot = (old[from]! << 1) & mask
      while (slots[slot + 1] !== NO_ROW) slot = (slot + 2) & mask
      slots[slot] = old[from]!
      slots[slot + 1] = old[from + 1]!
    }
    this.#slots = slots
    this.#lastKey = null
  }

  /** Copies the rows, without the removed ones, to a buffer with room for more. */
  #resizeRows(moreUnits: number): void {
    const neededBytes = (this.#end - this.#removedUnits + moreUnits) * UNIT_BYTES
    if (neededBytes > MAX_ROW_BYTES * 0.9) {
      const what = 'a partition of an in-memory store has outgrown its limit of 3.6 GB'
      throw new StreamsError('STATE', `${what}; set stateDir to keep the stores on disk`)
    }
    // A small table gets more room, so that it is not compacted as often while its rows grow.
    const wantedBytes = Math.max(2 * neededBytes, Math.min(8 * neededBytes, SMALL_ROW_BYTES))
    const buffer = new ArrayBuffer(Math.min(MAX_ROW_BYTES, Math.max(MIN_ROW_BYTES, wantedBytes)))
    const words = new Int32Array(buffer)
    if (this.#removedUnits === 0) words.set(this.#words.subarray(0, 2 * this.#end))
    else this.#compactInto(words)
    this.#bytes = Buffer.from(buffer)
    this.#words = words
    this.#floats = new Float64Array(buffer)
  }

  #compactInto(words: Int32Array): void {
    const old = this.#words
    const slots = this.#slots
    const references = new Map<number, Value>()
    let end = NO_ROW + 1
    for (let row = this.next(NO_ROW); row !== NO_ROW; row = this.next(row)) {
      const units = this.#unitsOf(row)
      for (let i = 0; i < 2 * units; i++) words[2 * end + i] = old[2 * row + i]!
      if (this.copiedLength(row) < 0) references.set(end, this.#references.get(row)!)
      // The old timestamp field tells the loop below where the row went.
      old[2 * row] = end
      end += units
    }
    for (let at = 1; at < slots.length; at += 2) {
      if (slots[at] !== NO_ROW) slots[at] = old[2 * slots[at]!]!
    }
    this.#references = references
    this.#end = end
    this.#removedUnits = 0
  }
}

function isCopied(value: Binary | null): value is string {
  return typeof value === 'string' && value.length <= MAX_STRING_BYTES
}
