// Splits streamed CSV into rows of cells. A quoted cell can span several lines.
import { formatErrorAt, type ImportFormatError, MAX_RECORD_CHARACTERS } from './fields.ts'
import type { RecordForm } from './form.ts'
import { type Row, RowRanges } from './row-ranges.ts'

/**
 * Spreadsheets use semicolons in locales with a decimal comma, and tabs when saving as Unicode
 * text.
 */
export const SEPARATORS = [',', ';', '\t', '|']
/** A spreadsheet has at most 16,384 columns. */
const MAX_CELLS = 100_000

const TAB = 0x09
const NEWLINE = 0x0a
const RETURN = 0x0d
const SPACE = 0x20
const QUOTE = 0x22
const BYTE_ORDER_MARK = Buffer.from('\uFEFF')

export interface CsvDialect {
  /** If empty, each line is one cell. */
  readonly separator: string
  readonly quoting?: RecordForm['quoting']
}

/** Returns the separator that a first line such as `sep=;` declares, as Excel reads it. */
export function declaredSeparator(line: string): string | undefined {
  return /^"?sep=(.)"?\s*$/i.exec(line)?.[1]
}

/** Many programs write tabs or pipes without any quoting, so a quote can be part of the text. */
export function mayLackQuoting({ separator, quoting }: CsvDialect): boolean {
  return quoting === undefined && (separator === '\t' || separator === '|')
}

export class CsvRows {
  /** The row that `next` has found. It is valid until the next call of `next` or `push`. */
  readonly row = new RowRanges()
  readonly #dialect: CsvDialect
  readonly #separator: Buffer
  /** The byte that opens a quoted cell, or -1. */
  readonly #quote: number
  readonly #maxBytes: number
  /** The end of the input in `row.bytes`. A newline follows it, which stops the inner loops. */
  #end = 0
  #isLast = false
  #at = 0
  #rowStart = 0
  #cellStart = 0
  /** The range between the quotes of the current cell. */
  #textStart = 0
  #textEnd = 0
  #hasEscapes = false
  /** 'row' is between rows, and 'blank' is in a cell that has only spaces so far. */
  #state: 'row' | 'blank' | 'plain' | 'quoted' | 'closed' | 'done' = 'row'
  #followsReturn = false

  /** `line` is the number of the first line. */
  constructor(dialect: CsvDialect, line: number, maxBytes = MAX_RECORD_CHARACTERS) {
    this.#dialect = dialect
    this.#separator = Buffer.from(dialect.separator || '\n')
    this.#quote = dialect.quoting === 'none' ? -1 : QUOTE
    this.#maxBytes = maxBytes
    this.row.lastLine = line - 1
  }

  /** Yields copies of the rows that the text completes. Throws ImportFormatError. */
  *rowsIn(text: string, isLast: boolean): Generator<Row> {
    this.push(Buffer.from(text), isLast)
    while (this.next()) yield this.row.toRow()
  }

  /** Adds whole UTF-8 characters. They are copied, because quotes are unescaped in place. */
  push(chunk: Buffer, isLast: boolean): void {
    const { row } = this
    const shift = this.#state === 'row' ? this.#at : this.#rowStart
    const kept = this.#end - shift
    const old = row.bytes
    if (kept + chunk.length >= old.length) row.bytes = Buffer.alloc(2 * kept + chunk.length + 1)
    if (shift > 0 || row.bytes !== old) old.copy(row.bytes, 0, shift, this.#end)
    for (let i = 0; i < row.count; i++) {
      row.starts[i]! -= shift
      row.ends[i]! -= shift
    }
    this.#at -= shift
    this.#cellStart -= shift
    this.#textStart -= shift
    this.#textEnd -= shift
    this.#rowStart = 0
    this.#end = kept + chunk.copy(row.bytes, kept)
    row.bytes[this.#end] = NEWLINE
    this.#isLast = isLast
  }

  /** Reads the next row, or returns false if it is incomplete. Throws ImportFormatError. */
  next(): boolean {
    if (this.#state === 'done' || (this.#state === 'row' && !this.#startRow())) return false
    const { row } = this
    while (this.#readCell()) {
      const at = this.#at
      const byte = row.bytes[at]
      if (byte === NEWLINE || byte === RETURN) {
        row.hasLineEnd = at < this.#end
        this.#followsReturn = byte === RETURN
        this.#state = row.hasLineEnd ? 'row' : 'done'
        this.#at = at + 1
        return true
      }
      if (row.count === MAX_CELLS) throw this.#tooLarge(`has more than ${MAX_CELLS} cells`)
      this.#at = this.#cellStart = at + this.#separator.length
      this.#state = 'blank'
    }
    const isTooLong = this.#end - this.#rowStart > this.#maxBytes
    if (this.#state === 'quoted' && (this.#isLast || isTooLong))
      throw this.#quoteError('a quoted cell has no closing quote')
    if (isTooLong) throw this.#tooLarge(`is longer than the limit of ${this.#maxBytes} bytes`)
    return false
  }

  #startRow(): boolean {
    const { row } = this
    if (this.#followsReturn && this.#at < this.#end) {
      this.#followsReturn = false
      if (row.bytes[this.#at] === NEWLINE) this.#at++
    }
    if (this.#at === this.#end && !this.#isLast) return false
    row.count = 0
    row.line = ++row.lastLine
    row.hasLiteralQuotes = row.startsFile = false
    while (startsWith(row.bytes, this.#at, BYTE_ORDER_MARK)) {
      row.startsFile = true
      this.#at += BYTE_ORDER_MARK.length
    }
    this.#rowStart = this.#cellStart = this.#at
    this.#state = 'blank'
    return true
  }

  /** Adds a cell to the row, and stops at the byte after it. Returns false if it needs input. */
  #readCell(): boolean {
    const { row } = this
    const { bytes } = row
    const separator = this.#separator[0]!
    if (this.#state === 'blank') {
      let at = this.#at
      if (separator !== SPACE) while (bytes[at] === SPACE) at++
      if (!this.#advance(at)) return false
      if (bytes[at] === this.#quote) {
        this.#at = this.#textStart = at + 1
        this.#hasEscapes = false
        this.#state = 'quoted'
      } else this.#state = 'plain'
    }
    if (this.#state === 'quoted' && !this.#readQuoted()) return false
    if (this.#state === 'closed') {
      let at = this.#at
      while (bytes[at] !== separator && (bytes[at] === SPACE || bytes[at] === TAB)) at++
      if (!this.#advance(at)) return false
      if (this.#endsCell(at)) {
        row.add(this.#textStart, this.#hasEscapes ? this.#unescape() : this.#textEnd, true)
        return true
      }
      this.#keepQuotes()
    }
    let at = this.#at
    for (; ; at++) {
      const byte = bytes[at]!
      if ((byte === separator || byte <= RETURN) && this.#endsCell(at)) break
    }
    if (!this.#advance(at)) return false
    row.add(this.#cellStart, at, false)
    return true
  }

  /** Moves to a position. Returns false if its byte has yet to arrive. */
  #advance(at: number): boolean {
    this.#at = at
    return at < this.#end || this.#isLast
  }

  #endsCell(at: number): boolean {
    const { bytes } = this.row
    return bytes[at] === NEWLINE || bytes[at] === RETURN || startsWith(bytes, at, this.#separator)
  }

  /** Reads up to the closing quote. Returns false if it has not arrived. */
  #readQuoted(): boolean {
    const { row } = this
    const { bytes } = row
    const end = this.#end
    let at = this.#at
    for (; at < end; at++) {
      const byte = bytes[at]!
      if (byte > QUOTE) continue
      if (byte === RETURN || (byte === NEWLINE && bytes[at - 1] !== RETURN)) row.lastLine++
      if (byte !== QUOTE) continue
      // The next chunk can start with the second half of an escaped quote.
      if (!this.#advance(at + 1)) break
      if (bytes[at + 1] !== QUOTE) {
        this.#textEnd = at
        this.#state = 'closed'
        return true
      }
      this.#hasEscapes = true
      at++
    }
    this.#at = at
    return false
  }

  /** Replaces each pair of quotes with one, and returns the new end of the text. */
  #unescape(): number {
    const { bytes } = this.row
    let to = this.#textStart
    for (let from = to; from < this.#textEnd; from++) {
      if ((bytes[to++] = bytes[from]!) === QUOTE) from++
    }
    return to
  }

  /** Handles text after a closing quote, which shows that the quotes are part of the text. */
  #keepQuotes(): void {
    const { row } = this
    if (
      !mayLackQuoting({ separator: this.#dialect.separator }) ||
      row.bytes.subarray(this.#textStart, this.#textEnd).includes(this.#separator) ||
      row.lastLine > row.line
    ) {
      throw this.#quoteError(
        'a cell that contains quotes must be enclosed in quotes, with each inner quote doubled',
      )
    }
    this.#state = 'plain'
    row.hasLiteralQuotes = true
  }

  #quoteError(why: string): ImportFormatError {
    const fix = mayLackQuoting(this.#dialect) ? ({ quoting: 'none' } as const) : undefined
    return formatErrorAt(this.row.line, why, fix).with({ code: 'quotes' })
  }

  #tooLarge(why: string): ImportFormatError {
    return formatErrorAt(this.row.line, `the row ${why}`).with({ code: 'row-size' })
  }
}

function startsWith(bytes: Buffer, at: number, prefix: Buffer): boolean {
  for (let i = 0; i < prefix.length; i++) if (bytes[at + i] !== prefix[i]) return false
  return true
}
