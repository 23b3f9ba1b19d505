// Splits streamed JSON into items: either a sequence of values, each on one or more lines, or the
// elements of a single array.
import { MAX_STORED_NESTING, TOO_DEEP_TO_STORE } from '../../../base/json-nesting.ts'
import { formatErrorAt, MAX_RECORD_CHARACTERS } from './fields.ts'
import { innerArrayAdvice } from './inner-array.ts'

const NEWLINE = 0x0a
const RETURN = 0x0d
const QUOTE = 0x22
const COMMA = 0x2c
const OPEN_ARRAY = 0x5b
const BACKSLASH = 0x5c
const CLOSE_ARRAY = 0x5d
const OPEN_OBJECT = 0x7b
const CLOSE_OBJECT = 0x7d

interface JsonText {
  readonly text: string
  /** The line on which the value starts. */
  readonly line: number
  /** The number of commas outside strings. */
  readonly commas: number
}

/**
 * Splits streamed text into JSON values. It only tracks brackets and quotes, and leaves validation
 * to the JSON parser.
 */
export class JsonValues {
  readonly #isArray: boolean
  readonly #maxCharacters: number
  /**
   * The scanner state. 'word' is inside a number, a literal or invalid text. 'end' is after the
   * array, and 'more' means that further text follows the array.
   */
  #state: 'start' | 'between' | 'word' | 'brackets' | 'string' | 'escape' | 'end' | 'more'
  #depth = 0
  #commas = 0
  /** The part of the current value that was in earlier chunks. */
  #text = ''
  #line = 1
  #firstLine = 1
  /** The last character of the earlier chunks. */
  #previous = ''

  constructor(isArray: boolean, maxCharacters = MAX_RECORD_CHARACTERS) {
    this.#maxCharacters = maxCharacters
    this.#isArray = isArray
    this.#state = isArray ? 'start' : 'between'
  }

  get state(): string {
    return this.#state
  }

  /** The line on which the last value started. */
  get line(): number {
    return this.#firstLine
  }

  #isInValue(): boolean {
    const state = this.#state
    return state === 'string' || state === 'brackets' || state === 'escape' || state === 'word'
  }

  *push(piece: string, isLast: boolean): Generator<JsonText> {
    let from = 0
    for (let at = 0; at < piece.length;) {
      if (this.#isInValue()) {
        at = this.#state === 'word' ? this.#readWord(piece, at) : this.#readDelimited(piece, at)
        if (!this.#isInValue()) yield this.#finishValue(piece.slice(from, at))
      } else {
        from = at
        this.#readBetweenValues(piece[at]!)
        this.#countLine(piece, at++)
      }
    }
    this.#previous = piece.at(-1) ?? this.#previous
    if (!this.#isInValue()) return
    this.#text += piece.slice(from)
    if (isLast) yield this.#finishValue('')
    if (this.#text.length > this.#maxCharacters)
      throw formatErrorAt(
        this.#firstLine,
        `the JSON value is longer than the limit of ${this.#maxCharacters} characters, or a ` +
          `quote or bracket is not closed${innerArrayAdvice(this.#text)}`,
      )
  }

  #readBetweenValues(char: string): void {
    // Concatenated files can contain byte order marks, which `\s` treats as whitespace.
    if (/[\s,]/.test(char) || this.#state === 'more') return
    this.#firstLine = this.#line
    if (this.#state === 'start') this.#state = 'between'
    else if (this.#state === 'end') this.#state = 'more'
    else if (char === ']' && this.#isArray) this.#state = 'end'
    else {
      this.#commas = 0
      this.#depth = char === '{' || char === '[' ? 1 : 0
      this.#state = this.#depth > 0 ? 'brackets' : char === '"' ? 'string' : 'word'
    }
  }

  #countLine(piece: string, at: number): void {
    const char = piece[at]
    if (char === '\r' || (char === '\n' && (piece[at - 1] ?? this.#previous) !== '\r')) this.#line++
  }

  /** Reads to the end of the word or of the piece, and returns that position. */
  #readWord(piece: string, at: number): number {
    for (; at < piece.length; at++) {
      const code = piece.charCodeAt(at)
      const endsElement = this.#isArray && (code === COMMA || code === CLOSE_ARRAY)
      if (code !== NEWLINE && code !== RETURN && !endsElement) continue
      this.#state = 'between'
      break
    }
    return at
  }

  /** Like `#readWord`, for a string, an object or an array. */
  #readDelimited(piece: string, at: number): number {
    let state = this.#state
    for (; at < piece.length && state !== 'between'; at++) {
      const code = piece.charCodeAt(at)
      const isLineEnd = code === NEWLINE || code === RETURN
      if (isLineEnd) this.#countLine(piece, at)
      if (state === 'string') {
        // A JSON string cannot contain a line break. End the invalid value here, so that it does
        // not swallow the following values.
        if (isLineEnd) state = 'between'
        else if (code === BACKSLASH) state = 'escape'
        else if (code === QUOTE) state = this.#depth === 0 ? 'between' : 'brackets'
      } else if (state === 'escape' || code === QUOTE) state = 'string'
      else if (code === COMMA) this.#commas++
      else if (code === OPEN_OBJECT || code === OPEN_ARRAY) {
        if (++this.#depth > MAX_STORED_NESTING)
          throw formatErrorAt(this.#firstLine, TOO_DEEP_TO_STORE)
      } else if ((code === CLOSE_OBJECT || code === CLOSE_ARRAY) && --this.#depth === 0)
        state = 'between'
    }
    this.#state = state
    return at
  }

  #finishValue(rest: string): JsonText {
    const text = this.#text + rest
    this.#text = ''
    this.#state = 'between'
    return { text, line: this.#firstLine, commas: this.#commas }
  }
}
