// Decides which records match a search. A text search first scans each batch as a whole. Most
// batches do not contain the text, so their records are never parsed.
import type { BatchView, RecordCursor } from '../../../protocol/records/index.ts'
import { addTimestamp, decodeHeaders } from '../../../protocol/records/index.ts'
import type { Decoded } from './contract.ts'
import type { DecodedAt, Part } from './decoding.ts'
import { parseExact } from '../../../base/exact-json.ts'
import { compileExpression, type Expression, type RecordFields } from './expression.ts'
import { bufferOf } from './plain-codecs.ts'
import { timesIn } from './zoned-time.ts'

export interface Matcher {
  /** A quick check of a whole batch. If it returns false, none of the raw records can match. */
  mayHave(records: Uint8Array): boolean
  /**
   * Returns whether the cursor's current record matches. A decoded key or value is matched instead
   * of its bytes, so `mayHave` must not be used for decoded records.
   */
  matches(cursor: RecordCursor, batch: BatchView, partition: number, decoded?: DecodedAt): boolean
  /** Returns the fields of the expression that no record had. */
  unknown(): string[]
}

export interface SearchCriteria {
  readonly text?: string
  readonly key?: string
  readonly expression?: string
  readonly zone?: string
}

/** Throws ConsoleError if the expression is invalid. */
export function matcherFor({ text, key, expression, zone = 'UTC' }: SearchCriteria): Matcher {
  if (key !== undefined) return keyMatcher(key)
  if (expression === undefined) return new TextMatcher(text ?? '')
  return new ExpressionMatcher(compileExpression(expression), timesIn(zone))
}

function keyMatcher(key: string): Matcher {
  const wanted = Buffer.from(key)
  return {
    mayHave: (records) => bufferOf(records).includes(wanted),
    matches({ bytes, keyStart, keyLength }, _batch, _partition, decodedAt) {
      const decoded = decodedAt?.('key')
      if (decoded !== undefined && 'text' in decoded && decoded.text === key) return true
      return keyLength === wanted.length && wanted.equals(bufferOf(bytes, keyStart, keyLength))
    },
    unknown: () => [],
  }
}

type TimeOf = (timestamp: number) => string

/**
 * Matches text case-insensitively. Non-ASCII characters match both as UTF-8 and as JSON escapes
 * such as \u00e9.
 */
class TextMatcher implements Matcher {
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
    return this.#isIn(records, 0, records.length)
  }

  matches(
    cursor: RecordCursor,
    _batch: BatchView,
    _partition: number,
    decoded?: DecodedAt,
  ): boolean {
    const { bytes, keyStart, keyLength, valueStart, valueLength, headerCount } = cursor
    if (this.#isInText(decoded?.('value')) ?? this.#isIn(bytes, valueStart, valueLength))
      return true
    if (this.#isInText(decoded?.('key')) ?? this.#isIn(bytes, keyStart, keyLength)) return true
    if (headerCount === 0) return false
    return decodeHeaders(cursor).some(({ key, value }) => {
      return this.#pattern.test(key) || (value !== null && this.#isIn(value, 0, value.length))
    })
  }

  unknown(): string[] {
    return []
  }

  /** Returns whether the decoded key or value matches, or undefined if it was not decoded. */
  #isInText(decoded: Decoded | undefined): boolean | undefined {
    return decoded === undefined || 'problem' in decoded
      ? undefined
      : this.#pattern.test(decoded.text)
  }

  #isIn(bytes: Uint8Array, start: number, length: number): boolean {
    if (length < 0) return false
    return this.#pattern.test(bufferOf(bytes, start, length).toString(this.#encoding))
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

class ExpressionMatcher implements Matcher {
  readonly #expression: Expression
  readonly #timeOf: TimeOf

  constructor(expression: Expression, timeOf: TimeOf) {
    this.#timeOf = timeOf
    this.#expression = expression
  }

  mayHave(): boolean {
    return true
  }

  matches(cursor: RecordCursor, batch: BatchView, partition: number, decoded?: DecodedAt): boolean {
    const place = { cursor, batch, partition }
    return this.#expression.matches(new LazyRecordFields(place, this.#timeOf, decoded))
  }

  unknown(): string[] {
    return this.#expression.unknown()
  }
}

interface CursorPosition {
  readonly cursor: RecordCursor
  readonly batch: BatchView
  readonly partition: number
}

/** Exposes a record to an expression, and decodes only the fields that the expression reads. */
class LazyRecordFields implements RecordFields {
  readonly partition: number
  readonly #cursor: RecordCursor
  readonly #batch: BatchView
  readonly #timeOf: TimeOf
  readonly #decoded: DecodedAt | undefined
  #value: unknown
  #key: unknown

  constructor(
    { cursor, batch, partition }: CursorPosition,
    timeOf: TimeOf,
    decoded: DecodedAt | undefined,
  ) {
    this.#decoded = decoded
    this.partition = partition
    this.#timeOf = timeOf
    this.#cursor = cursor
    this.#batch = batch
  }

  get key(): unknown {
    const { keyStart, keyLength } = this.#cursor
    return (this.#key ??= this.#parse('key', keyStart, keyLength))
  }

  get value(): unknown {
    const { valueStart, valueLength } = this.#cursor
    return (this.#value ??= this.#parse('value', valueStart, valueLength))
  }

  get headers(): Record<string, string | null> {
    const found = decodeHeaders(this.#cursor).map(({ key, value }) => {
      return [key, value === null ? null : Buffer.from(value).toString()] as const
    })
    return Object.fromEntries(found)
  }

  get offset(): number {
    return this.#batch.baseOffset + this.#cursor.offsetDelta
  }

  get timestamp(): number {
    return timestampOf(this.#batch, this.#cursor)
  }

  get time(): string {
    return this.#timeOf(this.timestamp)
  }

  #parse(part: Part, start: number, length: number): unknown {
    if (length < 0) return null
    const decoded = this.#decoded?.(part)
    if (decoded !== undefined && 'text' in decoded) {
      return decoded.isJson ? parseExact(decoded.text) : decoded.text
    }
    const text = bufferOf(this.#cursor.bytes, start, length).toString()
    if (!/^\s*[[{]/.test(text)) return text
    try {
      return parseExact(text)
    } catch {
      return text
    }
  }
}

export function timestampOf(batch: BatchView, cursor: RecordCursor): number {
  if (batch.isLogAppendTime) return batch.maxTimestamp
  return addTimestamp(batch.baseTimestamp, cursor.timestampDelta)
}
