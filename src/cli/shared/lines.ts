// Splits chunks of bytes into lines that end with \n or \r\n. A line within one chunk is a view of
// it, so the caller must not reuse the chunk.
import { StartFailure } from '../../../base/start-failure.ts'
import { slicerOf } from '../../../protocol/records/decode.ts'

/** A record of this size still fits into the default socket.request.max.bytes. */
export const MAX_LINE_BYTES = 100_000_000

const NEWLINE = 0x0a
const CARRIAGE_RETURN = 0x0d

export class Lines {
  /** The start of a line whose end has not arrived yet. */
  #partialLine: Uint8Array[] = []
  #partialBytes = 0
  #count = 0

  /** Returns the lines that `chunk` completes. Throws StartFailure if a line is too long. */
  take(chunk: Uint8Array): Uint8Array[] {
    const lines: Uint8Array[] = []
    const slice = slicerOf(chunk)
    let from = 0
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, from)) {
      lines.push(this.#complete(slice(from, end - from)!))
      from = end + 1
    }
    this.#grow(chunk.length - from)
    if (from < chunk.length) this.#partialLine.push(chunk.subarray(from))
    return lines
  }

  /** Returns the last line if it has no line ending. */
  end(): Uint8Array[] {
    return this.#partialLine.length === 0 ? [] : [this.#complete(new Uint8Array())]
  }

  #grow(bytes: number): void {
    this.#partialBytes += bytes
    if (this.#partialBytes <= MAX_LINE_BYTES) return
    throw new StartFailure(
      `Line ${this.#count + 1} is longer than the limit of ${MAX_LINE_BYTES / 1e6} MB, so it and ` +
        'the rest of the input were not sent. Each record must end with a line break.',
    )
  }

  #complete(last: Uint8Array): Uint8Array {
    this.#grow(last.length)
    this.#partialBytes = 0
    this.#count++
    const partial = this.#partialLine
    const line = partial.length === 0 ? last : Buffer.concat([...partial.splice(0), last])
    return line[line.length - 1] === CARRIAGE_RETURN ? line.subarray(0, -1) : line
  }
}
