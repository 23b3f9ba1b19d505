// Converts binary strings to bytes without allocating. Reading a character of a string takes
// several times as long as reading a byte, and an update of a store needs its key and value for
// the store, the changelog and the result. The latest conversion is therefore remembered.
import { bytesOf, putBinary } from '../../../protocol/records/binary.ts'

const SCRATCH_BYTES = 256

/** Each result is valid until the next call of a method of the same object. */
export class ScratchBytes {
  /** Views of one buffer, by their length. */
  readonly #views: (Buffer | undefined)[] = Array.from({ length: SCRATCH_BYTES + 1 })
  readonly #buffer = Buffer.alloc(SCRATCH_BYTES)
  #text: string | null = null
  #bytes: Uint8Array = this.#buffer

  /** Returns the bytes of a binary string. */
  of(text: string): Uint8Array {
    if (text === this.#text) return this.#bytes
    if (text.length > SCRATCH_BYTES) return bytesOf(text)
    putBinary(this.#buffer, 0, text)
    this.#text = text
    return (this.#bytes = this.#view(text.length))
  }

  /** Returns the bytes of a binary string if it was converted last, and otherwise the string. */
  ifKnown(text: string): Uint8Array | string {
    return text === this.#text ? this.#bytes : text
  }

  /** Returns bytes for the caller to fill. */
  reserve(length: number): Buffer {
    this.#text = null
    return length > SCRATCH_BYTES ? Buffer.allocUnsafe(length) : this.#view(length)
  }

  #view(length: number): Buffer {
    return (this.#views[length] ??= this.#buffer.subarray(0, length))
  }
}

export const keyScratch = new ScratchBytes()
export const valueScratch = new ScratchBytes()
