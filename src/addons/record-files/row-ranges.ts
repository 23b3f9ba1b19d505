// A row of a table as ranges of UTF-8 bytes, so that reading a cell allocates nothing.

export interface Cell {
  readonly text: string
  readonly isQuoted: boolean
}

export interface Row {
  readonly cells: readonly Cell[]
  /** The line on which the row starts. */
  readonly line: number
  /** Whether a cell starts with quotes that were read as part of its text. */
  readonly hasLiteralQuotes: boolean
  /** Whether the row follows a byte order mark, as the first row of an appended file can. */
  readonly startsFile: boolean
  /** False for a last row that ends with the text, as in a truncated file. */
  readonly hasLineEnd: boolean
}

const SPACE = 0x20

export class RowRanges {
  bytes: Buffer = Buffer.alloc(0)
  /** The number of cells. The arrays can be longer, because they are reused for each row. */
  count = 0
  readonly starts: number[] = []
  readonly ends: number[] = []
  readonly areQuoted: boolean[] = []
  line = 0
  lastLine = 0
  hasLiteralQuotes = false
  startsFile = false
  hasLineEnd = false

  static of(cells: readonly Cell[], line: number): RowRanges {
    const row = new RowRanges()
    row.bytes = Buffer.from(cells.map(({ text }) => text).join(''))
    row.line = row.lastLine = line
    let at = 0
    for (const { text, isQuoted } of cells) row.add(at, (at += Buffer.byteLength(text)), isQuoted)
    return row
  }

  add(start: number, end: number, isQuoted: boolean): void {
    const i = this.count++
    this.starts[i] = start
    this.ends[i] = end
    this.areQuoted[i] = isQuoted
  }

  text(i: number): string {
    return this.bytes.toString('utf8', this.starts[i], this.ends[i])
  }

  /** Returns a copy that stays valid while later rows are read. */
  toRow(): Row {
    const cells: Cell[] = []
    for (let i = 0; i < this.count; i++)
      cells.push({ text: this.text(i), isQuoted: this.areQuoted[i]! })
    const { line, hasLiteralQuotes, startsFile, hasLineEnd } = this
    return { cells, line, hasLiteralQuotes, startsFile, hasLineEnd }
  }

  /** Whether the cells from this position on have only white space. */
  isBlankFrom(first: number): boolean {
    for (let i = first; i < this.count; i++) {
      const start = this.starts[i]!
      if (start === this.ends[i]) continue
      if (!mayBeSpace(this.bytes, start) || this.text(i).trim() !== '') return false
    }
    return true
  }

  /** Removes the white space around an unquoted cell, as `String.prototype.trim` does. */
  trim(i: number): void {
    if (this.areQuoted[i]!) return
    const { bytes } = this
    let start = this.starts[i]!
    let end = this.ends[i]!
    while (start < end && bytes[start] === SPACE) start++
    while (start < end && bytes[end - 1] === SPACE) end--
    let last = end - 1
    while (last > start && bytes[last]! >> 6 === 2) last--
    if (start < end && (mayBeSpace(bytes, start) || mayBeSpace(bytes, last))) {
      const text = bytes.toString('utf8', start, end)
      start = end - Buffer.byteLength(text.trimStart())
      end = start + Buffer.byteLength(text.trim())
    }
    this.starts[i] = start
    this.ends[i] = end
  }
}

/** Returns false if the first two bytes of a character show that it is not white space. */
export function mayBeSpace(bytes: Buffer, at: number): boolean {
  const first = bytes[at]!
  if (first < 0x80) return first <= SPACE
  const pair = (first << 8) | bytes[at + 1]!
  return (
    pair === 0xc2a0 ||
    pair === 0xe19a ||
    pair === 0xe280 ||
    pair === 0xe281 ||
    pair === 0xe380 ||
    pair === 0xefbb
  )
}

export function isEmptyCell({ text, isQuoted }: Cell): boolean {
  return !isQuoted && text.trim() === ''
}

export function trimmedCell(cell: Cell): Cell {
  return cell.isQuoted ? cell : { text: cell.text.trim(), isQuoted: false }
}
