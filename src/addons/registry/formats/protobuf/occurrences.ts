// Records where the repeated and message fields of the messages that are being decoded occur in the
// input. Such a field can occur many times and in any order, so it is read after the whole message
// has been scanned.
import type { ByteReader } from '../bytes.ts'

const INITIAL_SLOTS = 256
const MAX_KEPT_SLOTS = 16 * 1024

/** The slots of an occurrence. Only the first occurrence of a list uses LAST. */
const NEXT = 0
const START = 1
const END = 2
const LAST = 3
const SLOTS = 4

/**
 * A stack of linked lists of byte ranges, stored in one array so that decoding allocates nothing
 * for them. An occurrence is an index into that array, and 0 means none.
 */
export class Occurrences {
  #slots = new Uint32Array(INITIAL_SLOTS)
  /** Setting this to an earlier value removes the occurrences that were added since. */
  top = SLOTS

  /** Removes everything, and frees the memory that a large record needed. */
  reset(): void {
    this.top = SLOTS
    if (this.#slots.length > MAX_KEPT_SLOTS) this.#slots = new Uint32Array(INITIAL_SLOTS)
  }

  /**
   * Appends a range to the list that starts at `first`, or starts a new list if `first` is 0.
   * Returns the first occurrence of the list.
   */
  add(first: number, start: number, end: number): number {
    const added = this.top
    this.top += SLOTS
    if (this.top > this.#slots.length) {
      const larger = new Uint32Array(2 * this.#slots.length)
      larger.set(this.#slots)
      this.#slots = larger
    }
    const slots = this.#slots
    slots[added + NEXT] = 0
    slots[added + START] = start
    slots[added + END] = end
    const head = first === 0 ? added : first
    if (first !== 0) slots[slots[first + LAST]! + NEXT] = added
    slots[head + LAST] = added
    return head
  }

  next(occurrence: number): number {
    return this.#slots[occurrence + NEXT]!
  }

  /** Restricts the input to the bytes of an occurrence, and returns the input. */
  seek(input: ByteReader, occurrence: number): ByteReader {
    input.at = this.#slots[occurrence + START]!
    input.end = this.#slots[occurrence + END]!
    return input
  }
}
