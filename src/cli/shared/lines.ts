// Splits chunks of bytes into lines that end with \n or \r\n. Each returned line is a copy of its
// bytes.

const NEWLINE = 0x0a
const RETURN = 0x0d

export class Lines {
  /** The start of a line whose end has not arrived yet. */
  #rest: Uint8Array[] = []

  /** Returns the lines that `chunk` completes. */
  take(chunk: Uint8Array): Uint8Array[] {
    const lines: Uint8Array[] = []
    let from = 0
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, from)) {
      lines.push(this.#complete(chunk.subarray(from, end)))
      from = end + 1
    }
    if (from < chunk.length) this.#rest.push(chunk.slice(from))
    return lines
  }

  /** Returns the last line if it has no line ending. */
  end(): Uint8Array[] {
    return this.#rest.length === 0 ? [] : [this.#complete(new Uint8Array())]
  }

  #complete(last: Uint8Array): Uint8Array {
    const line = Buffer.concat([...this.#rest, last])
    this.#rest = []
    return line.at(-1) === RETURN ? line.subarray(0, -1) : line
  }
}
