// Which records a search finds. Text is looked for in whole batches first: most of them do not
// have it, and their records are never looked at one by one.
import type { BatchView, RecordCursor } from '../../../protocol/records/index.ts'
import { addTimestamp, decodeHeaders } from '../../../protocol/records/index.ts'
import type { Decoded } from './contract.ts'
import type { DecodedAt, Part } from './decoding.ts'
import { parseExact } from './exact-json.ts'
import { compileExpression, type Expression, type Subject } from './expression.ts'
import { bufferOf } from './plain-codecs.ts'
import { timesIn } from './zoned-time.ts'

export interface Matcher {
  /** False: no record in these bytes fits. */
  mayHave(records: Uint8Array): boolean
  /** Whether the record fits that the cursor stands on. A decoded part counts in place of its
   * bytes; `mayHave` knows nothing of those. */
  fits(cursor: RecordCursor, batch: BatchView, partition: number, decoded?: DecodedAt): boolean
  /** Fields that no record had. */
  unknown(): string[]
}

export interface Sought {
  readonly text?: string
  readonly expression?: string
  readonly zone?: string
}

/** Throws Refused when the expression is wrong. */
export function matcherFor({ text, expression, zone = 'UTC' }: Sought): Matcher {
  if (expression === undefined) return new TextMatcher(text ?? '')
  return new ExpressionMatcher(compileExpression(expression), timesIn(zone))
}

type TimeOf = (timestamp: number) => string

/** Upper and lower case are the same. What stands beyond ASCII is found as UTF-8 and in the way in
 * which many programs write it to JSON: \u00e9. */
class TextMatcher implements Matcher {
  readonly #pattern: RegExp
  /** A part of the text that has one form only: bytes are searched for it many times faster. */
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

  fits(cursor: RecordCursor, _batch: BatchView, _partition: number, decoded?: DecodedAt): boolean {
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

  /** undefined for a part that is not decoded. */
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

/** JSON has many forms: text that was copied from a formatted value is found in a compact one, and
 * some programs write a slash as \/. */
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

  fits(cursor: RecordCursor, batch: BatchView, partition: number, decoded?: DecodedAt): boolean {
    const place = { cursor, batch, partition }
    return this.#expression.matches(new RecordSubject(place, this.#timeOf, decoded))
  }

  unknown(): string[] {
    return this.#expression.unknown()
  }
}

interface Place {
  readonly cursor: RecordCursor
  readonly batch: BatchView
  readonly partition: number
}

/** Decodes what an expression asks for, and nothing else. */
class RecordSubject implements Subject {
  readonly partition: number
  readonly #cursor: RecordCursor
  readonly #batch: BatchView
  readonly #timeOf: TimeOf
  readonly #decoded: DecodedAt | undefined
  #value: unknown
  #key: unknown

  constructor({ cursor, batch, partition }: Place, timeOf: TimeOf, decoded: DecodedAt | undefined) {
    this.#decoded = decoded
    this.partition = partition
    this.#timeOf = timeOf
    this.#cursor = cursor
    this.#batch = batch
  }

  get key(): unknown {
    const { keyStart, keyLength } = this.#cursor
    return (this.#key ??= this.#opened('key', keyStart, keyLength))
  }

  get value(): unknown {
    const { valueStart, valueLength } = this.#cursor
    return (this.#value ??= this.#opened('value', valueStart, valueLength))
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

  #opened(part: Part, start: number, length: number): unknown {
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
