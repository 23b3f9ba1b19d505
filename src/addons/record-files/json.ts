// Splits streamed JSON into items: either a sequence of values, each on one or more lines, or the
// elements of a single array.
import { MAX_STORED_NESTING, TOO_DEEP_TO_STORE } from '../../../base/json-nesting.ts'
import { formatErrorAt, MAX_RECORD_CHARACTERS } from './fields.ts'
import { innerArrayAdvice } from './inner-array.ts'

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
    for (let at = 0; at < piece.length; at++) {
      const char = piece[at]!
      if (this.#state === 'word' && this.#endsWord(char))
        yield this.#finishValue(piece.slice(from, at))
      if (!this.#isInValue()) {
        from = at
        this.#readBetweenValues(char)
      } else if (this.#endsValue(char)) yield this.#finishValue(piece.slice(from, at + 1))
      if (char === '\r' || (char === '\n' && this.#previous !== '\r')) this.#line++
      this.#previous = char
    }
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

  #endsWord(char: string): boolean {
    return char === '\n' || char === '\r' || (this.#isArray && (char === ',' || char === ']'))
  }

  /** Consumes one character and returns whether it ends the current value. */
  #endsValue(char: string): boolean {
    if (this.#state === 'escape') this.#state = 'string'
    else if (this.#state === 'string') {
      if (char === '\\') this.#state = 'escape'
      else if (char === '"') this.#state = 'brackets'
      // A JSON string cannot contain a line break. End the invalid value here, so that it does not
      // swallow the following values.
      return char === '\n' || char === '\r' || (this.#state === 'brackets' && this.#depth === 0)
    } else if (this.#state === 'brackets') {
      if (char === '"') this.#state = 'string'
      else if (char === ',') this.#commas++
      else if (char === '{' || char === '[') {
        if (++this.#depth > MAX_STORED_NESTING) {
          throw formatErrorAt(this.#firstLine, TOO_DEEP_TO_STORE)
        }
      } else if (char === '}' || char === ']') return (this.#depth -= 1) === 0
    }
    return false
  }

  #finishValue(rest: string): JsonText {
    const text = this.#text + rest
    this.#text = ''
    this.#state = 'between'
    return { text, line: this.#firstLine, commas: this.#commas }
  }
}
