// Decides which records match a search, for the console and for `samsa consume --filter`.
import { bufferOf } from '../../../base/buffer-view.ts'
import { parseExact } from '../../../base/exact-json.ts'
import { compileExpression, type RecordFields } from './expression.ts'
import { isPickable, pickMembers } from './member-picker.ts'
import { timesIn } from './zoned-time.ts'

type Part = 'key' | 'value'

export interface SearchedRecord {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
}

/** Returns the decoded key or value, or undefined if its bytes are to be searched. */
type Decode = (part: Part) => { readonly text: string; readonly isJson: boolean } | undefined

export interface RecordMatcher {
  /** Whether a regular expression of the user could block the thread for a long time. */
  readonly mayBacktrack: boolean
  readonly readsKey: boolean
  /**
   * A quick check of a whole batch. If it returns false, none of the raw records can match. Most
   * batches do not contain a search text, so their records never have to be parsed.
   */
  mayHave(records: Uint8Array): boolean
  /**
   * A decoded key or value is matched instead of its bytes, so `mayHave` must not be used for
   * decoded records.
   */
  matches(record: SearchedRecord, decode?: Decode): boolean
  /** Returns the fields of the expression that no record had. */
  unknown(): string[]
}

export interface SearchCriteria {
  readonly text?: string
  readonly key?: string
  readonly expression?: string
  readonly zone?: string
}

/** Throws InvalidSearch if the expression or the time zone is invalid. */
export function recordMatcher({ text, key, expression, zone }: SearchCriteria): RecordMatcher {
  if (key !== undefined) return keyMatcher(key)
  if (expression === undefined) return new TextMatcher(text ?? '')
  const compiled = compileExpression(expression)
  const valueMembers = compiled.valueMembers?.every(isPickable) ? compiled.valueMembers : undefined
  const options = { timeOf: timesIn(zone ?? 'UTC'), valueMembers }
  return {
    mayBacktrack: compiled.hasPattern,
    readsKey: compiled.readsKey,
    mayHave: () => true,
    matches: (record, decode) => compiled.matches(new LazyRecordFields(record, options, decode)),
    unknown: () => compiled.unknown(),
  }
}

function keyMatcher(text: string): RecordMatcher {
  const wanted = Buffer.from(text)
  return {
    mayBacktrack: false,
    readsKey: true,
    mayHave: (records) => bufferOf(records).includes(wanted),
    matches: ({ key }, decode) =>
      decode?.('key')?.text === text || (key !== null && wanted.equals(key)),
    unknown: () => [],
  }
}

/**
 * Matches text case-insensitively. Non-ASCII characters match both as UTF-8 and as JSON escapes
 * such as \u00e9.
 */
class TextMatcher implements RecordMatcher {
  readonly mayBacktrack = false
  readonly readsKey = true
  readonly #pattern: RegExp
  /**
   * The longest run of two or more digits or `_.@#-` characters in the search text, if any. These
   * have no case, so a fast byte search for the run can rule out records before the regular
   * expression runs.
   */
  readonly #part: Buffer | undefined
  readonly #encoding: 'latin1' | 'utf8'

  constructor(text: string) {
    const isAscii = /^[\0-\x7F]*$/.test(text)
    this.#encoding = isAscii ? 'latin1' : 'utf8'
    const part = text.match(/[\d_.@#-]{2,}/g)?.toSorted((a, b) => b.length - a.length)[0]
    this.#part = part === undefined ? undefined : Buffer.from(part)
    const plain = patternOf(text)
    const escaped = patternOf(text.replaceAll(/[^\0-\x7F]/g, escapeOf))
    this.#pattern = new RegExp(isAscii ? plain : `${plain}|${escaped}`, isAscii ? 'i' : 'iu')
  }

  mayHave(records: Uint8Array): boolean {
    if (this.#part !== undefined && !bufferOf(records).includes(this.#part)) return false
    return this.#isIn(records)
  }

  matches(record: SearchedRecord, decode?: Decode): boolean {
    if (this.#isIn(decode?.('value')?.text ?? record.value)) return true
    if (this.#isIn(decode?.('key')?.text ?? record.key)) return true
    return record.headers.some(({ key, value }) => this.#isIn(key) || this.#isIn(value))
  }

  unknown(): string[] {
    return []
  }

  #isIn(content: Uint8Array | string | null): boolean {
    if (content === null) return false
    const text = typeof content === 'string' ? content : bufferOf(content).toString(this.#encoding)
    return this.#pattern.test(text)
  }
}

/**
 * Builds a pattern that tolerates some differences in JSON formatting. Whitespace is optional
 * around a colon or comma that follows a double quote, so `"a": 1` matches `"a":1`. A slash also
 * matches the escape \/.
 */
function patternOf(text: string): string {
  return text
    .replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`)
    .replaceAll('/', String.raw`\\?/`)
    .replaceAll(/"\s*([:,])\s*/g, String.raw`"\s*$1\s*`)
}

function escapeOf(char: string): string {
  return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`
}

interface FieldOptions {
  readonly timeOf: (timestamp: number) => string
  /** If set, the value's other members need not be parsed. */
  readonly valueMembers: readonly string[] | undefined
}

/** Exposes a record to an expression, and decodes only the fields that the expression reads. */
class LazyRecordFields implements RecordFields {
  readonly #record: SearchedRecord
  readonly #options: FieldOptions
  readonly #decode: Decode | undefined
  #value: unknown
  #key: unknown

  constructor(record: SearchedRecord, options: FieldOptions, decode: Decode | undefined) {
    this.#record = record
    this.#options = options
    this.#decode = decode
  }

  get key(): unknown {
    return (this.#key ??= this.#parse('key', this.#record.key))
  }

  get value(): unknown {
    return (this.#value ??= this.#parse('value', this.#record.value, this.#options.valueMembers))
  }

  get headers(): Record<string, string | null> {
    return Object.fromEntries(
      this.#record.headers.map(({ key, value }) => [key, value && bufferOf(value).toString()]),
    )
  }

  get partition(): number {
    return this.#record.partition
  }

  get offset(): number {
    return this.#record.offset
  }

  get timestamp(): number {
    return this.#record.timestamp
  }

  get time(): string {
    return this.#options.timeOf(this.timestamp)
  }

  #parse(part: Part, bytes: Uint8Array | null, members?: readonly string[]): unknown {
    if (bytes === null) return null
    const decoded = this.#decode?.(part)
    if (decoded !== undefined) return decoded.isJson ? parseExact(decoded.text) : decoded.text
    const picked = members && pickMembers(bufferOf(bytes), members)
    if (picked !== undefined) return picked
    const text = bufferOf(bytes).toString()
    if (!/^\s*[[{]/.test(text)) return text
    try {
      return parseExact(text)
    } catch {
      return text
    }
  }
}
