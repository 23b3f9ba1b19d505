// Records from JSON: one value after the other, each on a line or spread over several, or the
// elements of one array.
import { compactJson, memberText } from '../exact-json.ts'
import {
  contentIn,
  type Cut,
  FIELDS,
  headersIn,
  inLine,
  isObject,
  jsonIn,
  MOST_RECORD_CHARACTERS,
  onlyValue,
  partitionIn,
  type ReadRecord,
  timeIn,
  wrongIn,
} from './import-fields.ts'

export interface JsonForm {
  /** The file is one array, whose elements are the records. */
  readonly isArray: boolean
  /** Each of them is a value, also an object with a field `value`. */
  readonly isWhole: boolean
}

export function jsonRecords({ isArray, isWhole }: JsonForm): Cut {
  const values = new JsonValues(isArray)
  return function* (piece, isLast) {
    for (const { text, line } of values.push(piece, isLast)) {
      yield inLine(line, () => recordOf(text, isWhole))
    }
  }
}

/** Only `value` is needed; JSON that is no record at all becomes a value. */
function recordOf(text: string, isWhole: boolean): ReadRecord {
  const parsed = jsonIn(text, 'the text is')
  if (isWhole || !isObject(parsed) || !('value' in parsed)) {
    return { draft: onlyValue(contentIn(parsed, () => compactJson(text))), ignored: [] }
  }
  const content = (name: string) => contentIn(parsed[name], () => memberText(text, name))
  const draft = {
    key: content('key'),
    value: content('value'),
    headers: headersIn(parsed['headers']),
    partition: partitionIn(parsed['partition']),
    timestamp: timeIn(parsed['timestamp']),
  }
  return { draft, ignored: Object.keys(parsed).filter((name) => !FIELDS.has(name)) }
}

interface JsonText {
  readonly text: string
  /** Where it begins. */
  readonly line: number
}

/** Cuts values out of text that comes in pieces. It only counts brackets and quotes: whether a
 * value is JSON is seen when it is parsed. */
export class JsonValues {
  readonly #isArray: boolean
  /** 'word': a number, true, null, or something wrong. 'end': behind the array, and 'more' when
   * something follows it. */
  #state: 'start' | 'between' | 'word' | 'brackets' | 'string' | 'escape' | 'end' | 'more'
  #depth = 0
  /** Of the value, from earlier pieces. */
  #text = ''
  #line = 1
  #firstLine = 1
  #previous = ''

  constructor(isArray: boolean) {
    this.#isArray = isArray
    this.#state = isArray ? 'start' : 'between'
  }

  get state(): string {
    return this.#state
  }

  #isInValue(): boolean {
    const state = this.#state
    return state === 'string' || state === 'brackets' || state === 'escape' || state === 'word'
  }

  *push(piece: string, isLast: boolean): Generator<JsonText> {
    let from = 0
    for (let at = 0; at < piece.length; at++) {
      const char = piece[at]!
      if (this.#state === 'word' && this.#endsWord(char)) yield this.#take(piece.slice(from, at))
      if (!this.#isInValue()) {
        from = at
        this.#between(char)
      } else if (this.#closes(char)) yield this.#take(piece.slice(from, at + 1))
      if (char === '\r' || (char === '\n' && this.#previous !== '\r')) this.#line++
      this.#previous = char
    }
    if (!this.#isInValue()) return
    this.#text += piece.slice(from)
    if (isLast) yield this.#take('')
    if (this.#text.length > MOST_RECORD_CHARACTERS)
      throw wrongIn(
        this.#firstLine,
        'the JSON value is too long, or a quote or bracket is not closed',
      )
  }

  #between(char: string): void {
    // Files that were joined have byte order marks inside, which count as space here.
    if (/[\s,]/.test(char) || this.#state === 'more') return
    this.#firstLine = this.#line
    if (this.#state === 'start') this.#state = 'between'
    else if (this.#state === 'end') this.#state = 'more'
    else if (char === ']' && this.#isArray) this.#state = 'end'
    else {
      this.#depth = char === '{' || char === '[' ? 1 : 0
      this.#state = this.#depth > 0 ? 'brackets' : char === '"' ? 'string' : 'word'
    }
  }

  #endsWord(char: string): boolean {
    return char === '\n' || char === '\r' || (this.#isArray && (char === ',' || char === ']'))
  }

  /** Whether the value ends with this character. */
  #closes(char: string): boolean {
    if (this.#state === 'escape') this.#state = 'string'
    else if (this.#state === 'string') {
      if (char === '\\') this.#state = 'escape'
      else if (char === '"') this.#state = 'brackets'
      // No string has a line end: the value is wrong, and must not swallow those after it.
      return char === '\n' || char === '\r' || (this.#state === 'brackets' && this.#depth === 0)
    } else if (this.#state === 'brackets') {
      if (char === '"') this.#state = 'string'
      else if (char === '{' || char === '[') this.#depth++
      else if (char === '}' || char === ']') return --this.#depth === 0
    }
    return false
  }

  #take(rest: string): JsonText {
    const text = this.#text + rest
    this.#text = ''
    this.#state = 'between'
    return { text, line: this.#firstLine }
  }
}
