// Writes the keys and JSON values of many records into shared blocks of memory.
import { asBuffer } from '../../../protocol/records/binary.ts'
import { slicerOf } from '../../../protocol/records/decode.ts'

const BLOCK_BYTES = 64 * 1024
const QUOTE = 0x22
const BACKSLASH = 0x5c
/** The escape of each byte that has one, exactly as JSON.stringify writes it. */
const ESCAPES = Array.from({ length: BACKSLASH + 1 }, (_, byte) =>
  Buffer.from(JSON.stringify(String.fromCharCode(byte)).slice(1, -1)),
)

export class JsonBytes {
  #block = Buffer.alloc(0)
  #slice = slicerOf(this.#block)
  /** The range of the bytes that have been written and not yet taken. */
  #start = 0
  #at = 0

  /** Returns the bytes written since the last call. They are never overwritten. */
  take(): Buffer {
    const bytes = asBuffer(this.#slice(this.#start, this.#at - this.#start)!)
    this.#start = this.#at
    return bytes
  }

  /** Forgets the bytes that have not been taken. */
  discard(): void {
    this.#at = this.#start
  }

  /** Copies with a loop, which is faster than a native call for the few bytes of a cell. */
  copy(bytes: Buffer, start: number, end: number): void {
    const block = this.#reserve(end - start)
    let at = this.#at
    for (let i = start; i < end; i++) block[at++] = bytes[i]!
    this.#at = at
  }

  /** Writes text that is already JSON. */
  json(text: string): void {
    const block = this.#reserve(3 * text.length)
    this.#at += block.write(text, this.#at)
  }

  /** Writes a range of UTF-8 bytes as a JSON string. */
  string(bytes: Buffer, start: number, end: number): void {
    let block = this.#reserve(end - start + 2)
    let at = this.#at
    block[at++] = QUOTE
    for (let i = start; i < end; i++) {
      const byte = bytes[i]!
      if (byte >= 0x20 && byte !== QUOTE && byte !== BACKSLASH) block[at++] = byte
      else {
        const escape = ESCAPES[byte]!
        this.#at = at
        this.copy(escape, 0, escape.length)
        block = this.#reserve(end - i)
        at = this.#at
      }
    }
    block[at++] = QUOTE
    this.#at = at
  }

  #reserve(length: number): Buffer {
    if (this.#at + length > this.#block.length) this.#grow(length)
    return this.#block
  }

  #grow(length: number): void {
    const size = Math.ceil(1.25 * (this.#at - this.#start + length))
    const block = Buffer.alloc(Math.max(BLOCK_BYTES, size))
    this.#at = this.#block.copy(block, 0, this.#start, this.#at)
    this.#start = 0
    this.#block = block
    this.#slice = slicerOf(block)
  }
}
