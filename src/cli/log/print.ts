// Output helpers for `samsa log`. Lines are written in chunks, so that a log of any size needs
// little memory. Bytes are shown as text if possible, and JSON output preserves 64-bit numbers.
import { startOf } from '../../../base/printable.ts'
import type { CommandContext } from '../shared/context.ts'
import { printUntrusted } from '../shared/untrusted-output.ts'

export { json, jsonBytes } from '../../client/records/record-json.ts'

const CHUNK_CHARACTERS = 64 * 1024
const MAX_TEXT_LENGTH = 200

export class LinePrinter {
  readonly #context: CommandContext
  #left: number
  #pending = ''

  constructor(context: CommandContext, max = Infinity) {
    this.#context = context
    this.#left = max
  }

  /** False once the line limit has been reached. */
  get wantsMore(): boolean {
    return this.#left > 0
  }

  /** Prints a line that counts toward the limit. */
  line(text: string): void {
    if (this.#left <= 0) return
    this.#left--
    this.plain(text)
  }

  /** Prints a line that does not count toward the limit, such as a heading. */
  plain(text: string): void {
    this.#pending += `${text}\n`
  }

  /**
   * Writes the buffered lines once a chunk is full, or always if `isEnd` is set. Await it
   * regularly.
   */
  async flush(isEnd = false): Promise<void> {
    if (!isEnd && this.#pending.length < CHUNK_CHARACTERS) return
    printUntrusted(this.#context, this.#pending)
    this.#pending = ''
    await this.#context.flushed()
  }
}

/** Right-aligns a value in `width` columns. A longer value is not truncated. */
export function alignRight(value: string | number, width: number): string {
  return String(value).padStart(width)
}

/**
 * Formats bytes as a JSON string if they are valid UTF-8, and as hexadecimal otherwise. Long values
 * are truncated.
 */
export function displayBytes(bytes: Uint8Array | null): string {
  if (bytes === null) return 'null'
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const text = buffer.toString('utf8')
  const isText = Buffer.from(text).equals(buffer)
  const shown = isText ? JSON.stringify(text) : `0x${buffer.toString('hex')}`
  if (shown.length <= MAX_TEXT_LENGTH) return shown
  return `${startOf(shown, MAX_TEXT_LENGTH)}... (${bytes.length} bytes)`
}

export function rangeOf(first: number, last: number): string {
  return first === last ? String(first) : `${first}-${last}`
}
