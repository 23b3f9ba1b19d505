// The JSON form of a record, which `samsa consume --json` prints and `samsa produce --json` reads.
// Text is a JSON string, other bytes are { "base64": "..." }, and headers are [name, value] pairs,
// so that a record keeps every byte. Users keep dumps in this format.
import { memberText } from '../../../base/exact-json.ts'
import {
  isTooDeep,
  MAX_STORED_NESTING,
  TOO_DEEP,
  TOO_DEEP_TO_STORE,
} from '../../../base/json-nesting.ts'
import { shortened } from '../../../base/printable.ts'
import { weakMemo } from '../../../base/weak-memo.ts'
import { asBuffer, putBinary } from '../../../protocol/records/binary.ts'
import type { RecordHeader } from '../../../protocol/records/decode.ts'
import type { Writer } from '../../../protocol/wire/writer.ts'
import { isBytes, isObject } from '../../../base/built-in-types.ts'
import type { RecordProblem } from './record-problem.ts'
import { parseRecordSchema, type RecordSchema } from './record-schema.ts'

/** A key or value that was decoded with a schema. */
export interface DecodedField {
  readonly json: string
  /** Describes the schema. It is printed as `keySchema` or `valueSchema`. */
  readonly schema?: object
  /** Whether that schema would encode `json` as the same data, if this has been checked. */
  readonly isFaithful?: boolean | undefined
}

export type DecodedFields = Readonly<Record<'key' | 'value', DecodedField | undefined>>

/** Where a record of a dump comes from. */
export interface DumpSource {
  /** The cluster ID, or null if the broker has none. */
  readonly cluster: string | null
  /** The topic's partition count. */
  readonly partitions: number
  /**
   * The ID of the topic in which the cluster's registry keeps its schemas, if the record has a
   * schema ID. It tells apart clusters that were given the same ID.
   */
  readonly registry?: string | undefined
  /**
   * The fingerprint of the key's schema, or null if the key only seems to have a schema ID. It is
   * undefined if the key has no ID, or if that could not be looked up.
   */
  readonly keySchema?: string | null | undefined
  readonly valueSchema?: string | null | undefined
  /** The record's `topic` field. It is set only by the parser. */
  readonly topic?: string | undefined
  /** The record's `offset` field, for messages. It is set only by the parser. */
  readonly offset?: number | undefined
}

/** A record to format. Fields that are undefined are omitted. */
export interface PrintableRecord {
  readonly topic?: string | undefined
  readonly partition?: number | undefined
  readonly offset?: number | undefined
  readonly timestamp?: number | undefined
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly RecordHeader[]
  readonly decoded?: DecodedFields | undefined
  readonly source?: DumpSource | undefined
}

const QUOTE = 0x22
/** The JSON escape of each ASCII character that needs one. */
const ESCAPES = Array.from({ length: 0x80 }, (_, code) => {
  const text = JSON.stringify(String.fromCharCode(code)).slice(1, -1)
  return text.length > 1 ? text : undefined
})

/**
 * Writes a record as one line of JSON, with its line break. Decoded JSON is inserted as text, so
 * that large numbers keep all their digits. Building strings instead is much slower.
 */
export function writeRecordJson(out: Writer, record: PrintableRecord): void {
  const { topic, partition, offset, timestamp, headers, decoded } = record
  out.raw('{')
  if (topic !== undefined) {
    out.raw('"topic":')
    writeString(out, topic)
    out.raw(',')
  }
  writeNumber(out, '"partition":', partition)
  writeNumber(out, '"offset":', offset)
  writeNumber(out, '"timestamp":', timestamp)
  out.raw('"key":')
  writeField(out, record.key, decoded?.key)
  out.raw(',"value":')
  writeField(out, record.value, decoded?.value)
  out.raw(',"headers":[')
  for (let i = 0; i < headers.length; i++) {
    out.raw(i === 0 ? '[' : ',[')
    writeString(out, headers[i]!.key)
    out.raw(',')
    writeField(out, headers[i]!.value)
    out.raw(']')
  }
  out.raw(']')
  writeSchema(out, ',"keySchema":', decoded?.key)
  writeSchema(out, ',"valueSchema":', decoded?.value)
  if (record.source !== undefined) out.raw(sourceMember(record.source))
  out.raw('}\n')
}

const sourceMember = weakMemo((source: DumpSource) =>
  Buffer.from(`,"source":${JSON.stringify(source)}`),
)

function writeNumber(out: Writer, prefix: string, value: number | undefined): void {
  if (value === undefined) return
  out.raw(prefix)
  out.raw(Number.isFinite(value) ? `${value}` : 'null')
  out.raw(',')
}

function writeString(out: Writer, text: string): void {
  // Most names need neither escapes nor encoding.
  if (!/^[\w.-]*$/.test(text)) return writeText(out, JSON.stringify(text))
  out.raw('"')
  out.raw(text)
  out.raw('"')
}

function writeSchema(out: Writer, prefix: string, field: DecodedField | undefined): void {
  if (field?.schema !== undefined) writeText(out, prefix + JSON.stringify(field.schema))
}

function writeText(out: Writer, text: string): void {
  out.room(Buffer.byteLength(text))
  out.position += out.buffer.write(text, out.position)
}

function writeField(out: Writer, bytes: Uint8Array | null, decoded?: DecodedField): void {
  if (decoded !== undefined) return writeText(out, decoded.json)
  if (bytes === null) return out.raw('null')
  const shown = isAscii(bytes) ? '' : jsonBytes(bytes)
  if (typeof shown === 'string') writeEscaped(out, bytes)
  else out.raw(JSON.stringify(shown))
}

function isAscii(bytes: Uint8Array): boolean {
  for (let i = 0; i < bytes.length; i++) if (bytes[i]! >= 0x80) return false
  return true
}

/** Writes valid UTF-8 as a JSON string. */
function writeEscaped(out: Writer, text: Uint8Array): void {
  const { length } = text
  out.room(length + 2)
  let { buffer, position } = out
  buffer[position++] = QUOTE
  for (let i = 0; i < length; i++) {
    const byte = text[i]!
    const escape = byte < 0x80 ? ESCAPES[byte] : undefined
    if (escape === undefined) {
      buffer[position++] = byte
      continue
    }
    out.position = position
    out.room(escape.length + length - i)
    buffer = out.buffer
    position = putBinary(buffer, out.position, escape)
  }
  buffer[position++] = QUOTE
  out.position = position
}

/**
 * Serializes a value as one line of JSON. Bigints and non-finite numbers become strings, and bytes
 * are converted with jsonBytes.
 */
export function json(value: unknown): string {
  return JSON.stringify(value, function (this: Record<string, unknown>, key: string) {
    // Read the original value, because toJSON has already converted a Buffer in the second
    // argument.
    const original = this[key]
    if (typeof original === 'bigint') return original.toString()
    if (typeof original === 'number' && !Number.isFinite(original)) return String(original)
    return isBytes(original) ? jsonBytes(original) : original
  })
}

/** Returns the bytes as text if they are valid UTF-8, and as { base64 } otherwise. */
export function jsonBytes(bytes: Uint8Array | null): string | { base64: string } | null {
  if (bytes === null) return null
  const buffer = asBuffer(bytes)
  const text = buffer.toString()
  // Decoding replaces each invalid sequence with U+FFFD, which valid text can contain too.
  const isText = !text.includes('\uFFFD') || Buffer.from(text).equals(buffer)
  return isText ? text : { base64: buffer.toString('base64') }
}

export interface ParsedField {
  /**
   * The bytes to send if no schema applies. For an object, array, number or boolean, these are the
   * bytes of its JSON text.
   */
  readonly bytes: Uint8Array | null
  /**
   * The JSON text to encode if a schema applies. Undefined for null, and for base64 bytes unless
   * `isDecoded` is true.
   */
  readonly json: string | undefined
  /**
   * True if the field is not null and the record names a schema for it, as after `samsa consume --json`
   * has decoded it. `bytes` are then not the bytes to store.
   */
  readonly isDecoded: boolean
  /** The record's `keySchema` or `valueSchema`. Null stands for no schema. */
  readonly schema?: RecordSchema | null | undefined
  /** Whether the record's format has `keySchema` and `valueSchema`. */
  readonly mayNameSchema?: boolean | undefined
  /** True for a null that its schema encodes if it can. Otherwise it stays null. */
  readonly isNullWithSchema?: boolean
}

export interface ParsedRecord {
  readonly partition: number | undefined
  /** Epoch milliseconds, -1 for no timestamp, or text such as a date, which the caller parses. */
  readonly timestamp: number | string | undefined
  readonly key: ParsedField
  readonly value: ParsedField
  readonly headers: readonly RecordHeader[]
  readonly source: DumpSource | undefined
}

export class RecordJsonError extends Error {
  readonly code = 'INVALID_RECORD_JSON'
  readonly problem: RecordProblem
  /** The name of the invalid field, or undefined if the error concerns the whole record. */
  readonly field: string | undefined

  constructor(problem: RecordProblem, message: string, field?: string) {
    super(message)
    this.problem = problem
    this.field = field
  }
}

export function isRecordJsonError(error: unknown): error is RecordJsonError {
  return (error as Partial<RecordJsonError> | null)?.code === 'INVALID_RECORD_JSON'
}

const WRITABLE_FIELDS = ['key', 'value', 'headers', 'partition', 'timestamp']
/** These fields say where the record came from. */
const SOURCE_FIELDS = ['topic', 'offset', 'source']
const FIELDS = new Set([...WRITABLE_FIELDS, ...SOURCE_FIELDS, 'keySchema', 'valueSchema'])
const MAX_PARTITION = 2 ** 31 - 1
const MAX_QUOTED_CHARACTERS = 40

/** Parses one record. Only `value` is required. Throws RecordJsonError. */
export function parseRecordJson(text: string): ParsedRecord {
  const record = parseObject(text)
  if (!('value' in record)) {
    throw new RecordJsonError(
      'no-value',
      'The record has no "value" field. Write {"value": ...}, with null for a tombstone.',
      'value',
    )
  }
  const unknown = Object.keys(record).find((name) => !FIELDS.has(name))
  if (unknown !== undefined) {
    throw new RecordJsonError(
      'unknown-field',
      `Unknown field ${quoted(unknown)}: expected one of ${WRITABLE_FIELDS.join(', ')}.`,
      unknown,
    )
  }
  return {
    partition: parsePartition(record['partition']),
    timestamp: parseTimestamp(record['timestamp']),
    key: parseField(text, record, 'key'),
    value: parseField(text, record, 'value'),
    headers: parseHeaders(withScalarsAsText(text, record['headers'])),
    source: parseSource(record),
  }
}

/** Ignores unknown members, which a later release may add. */
function parseSource({ source, topic, offset }: Record<string, unknown>): DumpSource | undefined {
  if (source === undefined) return undefined
  const {
    cluster = null,
    partitions,
    registry,
    keySchema,
    valueSchema,
  } = isObject(source) ? source : {}
  const isCount = isInteger(partitions) && partitions > 0 && partitions <= MAX_PARTITION
  if (
    isCount &&
    isOptionalText(cluster) &&
    isOptionalText(registry) &&
    isOptionalText(keySchema) &&
    isOptionalText(valueSchema)
  ) {
    return {
      cluster: cluster ?? null,
      partitions,
      registry: registry ?? undefined,
      keySchema,
      valueSchema,
      topic: typeof topic === 'string' ? topic : undefined,
      offset: isInteger(offset) ? offset : undefined,
    }
  }
  // The line is more likely other data, which has its own field of this name.
  throw new RecordJsonError(
    'unknown-field',
    `Invalid value ${quoted(source)} in "source": expected it as 'samsa consume --json' prints it.`,
    'source',
  )
}

function isOptionalText(value: unknown): value is string | null | undefined {
  return typeof (value ?? '') === 'string'
}

function parseObject(text: string): Record<string, unknown> {
  const isDeep = isTooDeep(text)
  if (isDeep && isTooDeep(text, MAX_STORED_NESTING)) {
    throw new RecordJsonError('invalid', `Invalid record: ${TOO_DEEP_TO_STORE}.`)
  }
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch (error) {
    throw new RecordJsonError(
      'not-json',
      `The record is not valid JSON: ${(error as Error).message}.`,
    )
  }
  // Only the key and the value are stored without being traversed.
  const isRejected = (name: string): boolean =>
    name !== 'key' && name !== 'value' && isTooDeep(memberText(text, name))
  if (isDeep && (!isObject(parsed) || [...FIELDS].some(isRejected))) {
    throw new RecordJsonError('invalid', `Invalid record: ${TOO_DEEP}.`)
  }
  if (isObject(parsed)) return parsed
  throw new RecordJsonError(
    'not-object',
    `Expected an object such as {"value": ...}, got ${quoted(parsed)}.`,
  )
}

function parsePartition(value: unknown): number | undefined {
  if (value === undefined || value === null) return undefined
  if (isInteger(value) && value >= 0 && value <= MAX_PARTITION) return value
  throw invalid('partition', value, 'a non-negative integer')
}

function parseTimestamp(value: unknown): number | string | undefined {
  if (value === undefined || value === null) return undefined
  if (typeof value === 'string' || (isInteger(value) && value >= -1)) return value
  throw invalid('timestamp', value, 'epoch milliseconds or a date')
}

function parseField(
  text: string,
  record: Record<string, unknown>,
  name: 'key' | 'value',
): ParsedField {
  const value = record[name] ?? null
  const field = name === 'key' ? 'keySchema' : 'valueSchema'
  const schema = parseRecordSchema(record[field], (why) => {
    throw new RecordJsonError('invalid', `${field}: ${why}`, field)
  })
  // The dumps and exports of 0.12.0 have an encoded null in this form. A dump that names its
  // registry has it as bytes, so its null is a tombstone.
  if (record[name] === null && isObject(record[field]) && !parseSource(record)?.registry)
    return { bytes: null, json: 'null', isDecoded: true, schema, isNullWithSchema: true }
  const isDecoded = value !== null && isObject(schema)
  if (!isDecoded && (value === null || isBase64(value))) {
    return { bytes: parseBytes(value, name), json: undefined, isDecoded, schema }
  }
  if (!isDecoded && isObject(value) && 'base64' in value && parseSource(record) !== undefined) {
    throw new RecordJsonError(
      'invalid',
      `The ${name} has "base64" and other members. It was printed as bytes, which jq cannot ` +
        `edit or mask. Omit the record, or replace the whole ${name}. ` +
        'To store this JSON, write it as a string.',
      name,
    )
  }
  if (typeof value === 'string') {
    return {
      bytes: parseBytes(value, name),
      json: JSON.stringify(value),
      isDecoded,
      schema,
      mayNameSchema: true,
    }
  }
  // JSON.parse has rounded large numbers, so the text is taken from the source.
  const json = memberText(text, name)
  return { bytes: Buffer.from(json), json, isDecoded, schema, mayNameSchema: true }
}

/** Turns the numbers and booleans among the header values into strings, with all their digits. */
function withScalarsAsText(text: string, headers: unknown): unknown {
  if (headers === undefined) return headers
  const values = isObject(headers)
    ? Object.values(headers)
    : [headers].flat().map((pair: unknown) => (Array.isArray(pair) ? pair[1] : undefined))
  if (!values.some((value) => typeof value === 'number' || typeof value === 'boolean'))
    return headers
  // Without escaped quotes, the text between the strings is at the even indexes.
  const parts = memberText(text, 'headers')
    .replaceAll(/\\./g, (escape) => (escape === '\\"' ? '\\u0022' : escape))
    .split('"')
  const quotedParts = parts.map((part, i) =>
    i % 2 === 0 ? part.replaceAll(/(?<=[:,])(?:true|false|-?\d[\d.eE+-]*)/g, '"$&"') : part,
  )
  return JSON.parse(quotedParts.join('"'))
}

function parseHeaders(headers: unknown): RecordHeader[] {
  if (headers === undefined || headers === null) return []
  const forms = '[["name", "value"]] or {"name": "value"}'
  const pairs: unknown = isObject(headers) ? Object.entries(headers) : headers
  if (!Array.isArray(pairs)) throw invalid('headers', headers, forms)
  return pairs.map((pair: unknown) => {
    if (!Array.isArray(pair) || pair.length !== 2 || typeof pair[0] !== 'string') {
      throw invalid('headers', pair, forms)
    }
    return { key: pair[0], value: parseBytes(pair[1], 'headers') }
  })
}

function parseBytes(value: unknown, field: string): Uint8Array | null {
  if (value === null) return null
  if (typeof value === 'string') {
    if (!value.isWellFormed()) throw invalid(field, value, 'text without lone surrogates')
    return Buffer.from(value)
  }
  if (!isBase64(value)) throw invalid(field, value, 'a string, null or {"base64": "..."}')
  // Buffer.from skips invalid characters, so the result is compared with the input.
  const bytes = Buffer.from(value.base64, 'base64')
  const canonical = value.base64
    .replace(/={1,2}$/, '')
    .replaceAll('+', '-')
    .replaceAll('/', '_')
  if (bytes.toString('base64url') !== canonical) throw invalid(field, value.base64, 'valid base64')
  return bytes
}

function isBase64(value: unknown): value is { base64: string } {
  return isObject(value) && typeof value['base64'] === 'string' && Object.keys(value).length === 1
}

function isInteger(value: unknown): value is number {
  return Number.isSafeInteger(value)
}

function invalid(field: string, value: unknown, expected: string): RecordJsonError {
  return new RecordJsonError(
    'invalid',
    `Invalid value ${quoted(value)} in "${field}": expected ${expected}.`,
    field,
  )
}

function quoted(value: unknown): string {
  const text = JSON.stringify(value)
  return shortened(text, MAX_QUOTED_CHARACTERS)
}
