// Splits streamed CSV text into rows of cells. A quoted cell can span several lines.
import { formatErrorAt, MAX_RECORD_CHARACTERS } from './fields.ts'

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
const BYTE_ORDER_MARK = 0xfeff

/** Returns the separator that a first line such as `sep=;` declares, as Excel reads it. */
export function declaredSeparator(line: string): string | undefined {
  return /^"?sep=(.)"?\s*$/i.exec(line)?.[1]
}

export function isEmptyCell({ text, isQuoted }: Cell): boolean {
  return !isQuoted && text.trim() === ''
}

export function trimmedCell(cell: Cell): Cell {
  return cell.isQuoted ? cell : { text: cell.text.trim(), isQuoted: false }
}

export class CsvRows {
  readonly #separator: number
  readonly #maxCharacters: number
  #cells: Cell[] = []
  #text = ''
  /** The spaces before and after the quotes of the current cell. */
  #leadingSpaces = ''
  #trailingSpaces = ''
  #hasLiteralQuotes = false
  #startsFile = false
  /**
   * The parser state. 'blank' is a cell that has only spaces so far. 'quote' follows a quote that
   * either closes the cell or is the first half of an escaped quote.
   */
  #state: 'blank' | 'plain' | 'quoted' | 'quote' | 'closed' = 'blank'
  #line: number
  #firstLine: number
  #previous = 0
  /** The length of the cells in `#cells`. */
  #characters = 0

  /** If `separator` is empty, each line is one cell. `line` is the number of the first line. */
  constructor(separator: string, line: number, maxCharacters = MAX_RECORD_CHARACTERS) {
    this.#separator = separator === '' ? -1 : separator.charCodeAt(0)
    this.#line = this.#firstLine = line
    this.#maxCharacters = maxCharacters
  }

  /** Yields the rows that the text completes. Throws ImportFormatError. */
  *push(piece: string, isLast: boolean): Generator<Row> {
    for (let at = 0; at < piece.length;) {
      if (this.#state === 'quoted') {
        at = this.#readQuoted(piece, at)
        continue
      }
      const code = piece.charCodeAt(at)
      const isCrlf = code === NEWLINE && this.#previous === RETURN
      this.#previous = code
      if (code === RETURN || code === NEWLINE) {
        if (!isCrlf) yield this.#endRow(true)
        at++
      } else if (code === BYTE_ORDER_MARK && this.#isAtRowStart()) {
        this.#startsFile = true
        at++
      } else at = this.#readUnquoted(piece, at)
    }
    const isTooLong =
      this.#characters + this.#text.length + this.#trailingSpaces.length > this.#maxCharacters
    if (this.#state === 'quoted' && (isLast || isTooLong)) {
      throw formatErrorAt(this.#firstLine, 'a quoted cell has no closing quote')
    }
    if (isTooLong) {
      const why = `the row is longer than the limit of ${this.#maxCharacters} characters`
      throw formatErrorAt(this.#firstLine, why)
    }
    if (isLast) yield this.#endRow(false)
  }

  #isAtRowStart(): boolean {
    return this.#state === 'blank' && this.#cells.length === 0 && this.#text === ''
  }

  /** Reads up to the next single quote, and returns the index after it. */
  #readQuoted(piece: string, from: number): number {
    let at = from
    let hasEscapes = false
    for (; at < piece.length; at++) {
      const code = piece.charCodeAt(at)
      if (code === RETURN || (code === NEWLINE && this.#previous !== RETURN)) this.#line++
      this.#previous = code
      if (code !== QUOTE) continue
      if (piece.charCodeAt(at + 1) !== QUOTE) break
      hasEscapes = true
      at++
    }
    const text = piece.slice(from, at)
    // `join` returns a flat string. Appending each quote would take 32 bytes of heap for each.
    this.#text += hasEscapes ? text.split('""').join('"') : text
    if (at < piece.length) this.#state = 'quote'
    return at + 1
  }

  /** Reads at least one character, and returns the index of the next. */
  #readUnquoted(piece: string, from: number): number {
    const code = piece.charCodeAt(from)
    const state = this.#state
    if (code === this.#separator) this.#endCell()
    else if (code === QUOTE && (state === 'blank' || state === 'quote')) {
      if (state === 'blank') this.#leadingSpaces = this.#text
      this.#text = state === 'blank' ? '' : `${this.#text}"`
      this.#state = 'quoted'
    } else if (state === 'blank' || state === 'plain') return this.#readPlain(piece, from)
    else if (code === SPACE || code === TAB) {
      this.#trailingSpaces += piece[from]!
      this.#state = 'closed'
    } else {
      this.#restoreQuotes()
      return this.#readPlain(piece, from)
    }
    return from + 1
  }

  /**
   * Handles text after a closing quote. Many programs write tabs or pipes without any quoting, so
   * there the quotes are part of the text, unless they enclose the end of a cell.
   */
  #restoreQuotes(): void {
    const separator = String.fromCharCode(this.#separator)
    if (
      !/[\t|]/.test(separator) ||
      this.#text.includes(separator) ||
      this.#line > this.#firstLine
    ) {
      throw formatErrorAt(
        this.#firstLine,
        'a cell that contains quotes must be enclosed in quotes, with each inner quote doubled',
      )
    }
    this.#text = `${this.#leadingSpaces}"${this.#text.replaceAll('"', '""')}"${this.#trailingSpaces}`
    this.#trailingSpaces = ''
    this.#state = 'plain'
    this.#hasLiteralQuotes = true
  }

  #readPlain(piece: string, from: number): number {
    let at = from
    let isBlank = this.#state === 'blank'
    for (; at < piece.length; at++) {
      const code = piece.charCodeAt(at)
      if (code === this.#separator || code === NEWLINE || code === RETURN) break
      if (isBlank && code === QUOTE) break
      isBlank &&= code === SPACE
    }
    this.#text += piece.slice(from, at)
    this.#state = isBlank ? 'blank' : 'plain'
    return at
  }

  #endCell(): void {
    const isQuoted = this.#state !== 'blank' && this.#state !== 'plain'
    if (this.#cells.push({ text: this.#text, isQuoted }) > MAX_CELLS) {
      throw formatErrorAt(this.#firstLine, `the row has more than ${MAX_CELLS} cells`)
    }
    this.#characters += this.#text.length
    this.#text = this.#trailingSpaces = ''
    this.#state = 'blank'
  }

  #endRow(hasLineEnd: boolean): Row {
    this.#endCell()
    const row = {
      cells: this.#cells,
      line: this.#firstLine,
      hasLiteralQuotes: this.#hasLiteralQuotes,
      startsFile: this.#startsFile,
      hasLineEnd,
    }
    this.#hasLiteralQuotes = this.#startsFile = false
    this.#cells = []
    this.#characters = 0
    this.#firstLine = ++this.#line
    return row
  }
}
