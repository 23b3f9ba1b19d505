// How `samsa log` prints: lines that leave in pieces, so that a log of any size is printed in
// little memory; bytes as text where they are text; JSON that holds every number a log can.
import { isBytes } from '../../../base/built-in-types.ts'
import type { CommandContext } from '../context.ts'

const CHUNK_CHARACTERS = 64 * 1024
const LONGEST_TEXT = 200

export class LinePrinter {
  readonly #context: CommandContext
  #left: number
  #pending = ''

  constructor(context: CommandContext, max = Infinity) {
    this.#context = context
    this.#left = max
  }

  /** False when no more lines are wanted. */
  get wantsMore(): boolean {
    return this.#left > 0
  }

  /** A line that counts towards the wanted number. */
  line(text: string): void {
    if (this.#left <= 0) return
    this.#left--
    this.plain(text)
  }

  /** A heading, or whatever else nobody counts. */
  plain(text: string): void {
    this.#pending += `${text}\n`
  }

  /** To be awaited now and then. */
  async flush(isEnd = false): Promise<void> {
    if (!isEnd && this.#pending.length < CHUNK_CHARACTERS) return
    this.#context.out(this.#pending)
    this.#pending = ''
    await this.#context.flushed()
  }
}

/** Right-aligned in `width` columns; longer text moves what follows. */
export function right(value: string | number, width: number): string {
  return String(value).padStart(width)
}

/** Bytes as JSON text where they are UTF-8, otherwise as hexadecimal digits; shortened. */
export function shownBytes(bytes: Uint8Array | null): string {
  if (bytes === null) return 'null'
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const text = buffer.toString('utf8')
  const isText = Buffer.from(text).equals(buffer)
  const shown = isText ? JSON.stringify(text) : `0x${buffer.toString('hex')}`
  if (shown.length <= LONGEST_TEXT) return shown
  return `${shown.slice(0, LONGEST_TEXT)}... (${bytes.length} bytes)`
}

/** Text where the bytes are UTF-8, otherwise { base64 }. */
export function jsonBytes(bytes: Uint8Array | null): string | { base64: string } | null {
  if (bytes === null) return null
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const text = buffer.toString('utf8')
  return Buffer.from(text).equals(buffer) ? text : { base64: buffer.toString('base64') }
}

/** One line. What JSON has no number for is text; bytes are as jsonBytes has them. */
export function json(value: unknown): string {
  return JSON.stringify(value, function (this: Record<string, unknown>, key: string) {
    // Not the second argument: a Buffer has become something else there.
    const one = this[key]
    if (typeof one === 'bigint') return one.toString()
    if (typeof one === 'number' && !Number.isFinite(one)) return String(one)
    return isBytes(one) ? jsonBytes(one) : one
  })
}

/** 1234567 as '1.2 MB'. */
export function size(bytes: number): string {
  const units = ['KB', 'MB', 'GB', 'TB']
  let unit = 'B'
  let value = bytes
  while (value >= 1000 && units.length > 0) {
    value /= 1024
    unit = units.shift()!
  }
  return unit === 'B' ? `${value} B` : `${value.toFixed(1)} ${unit}`
}

/** 1234567 as '1,234,567'. */
export function grouped(count: number): string {
  return String(count).replaceAll(/\B(?=(\d{3})+$)/g, ',')
}

export function plural(count: number, noun: string): string {
  return `${grouped(count)} ${noun}${count === 1 ? '' : 's'}`
}

export function rangeOf(first: number, last: number): string {
  return first === last ? String(first) : `${first}-${last}`
}
