// Converts the lines of `samsa produce --json` to records.
import { isUtf8 } from 'node:buffer'
import { assert } from '../../../base/assert.ts'
import { isError } from '../../../base/built-in-types.ts'
import type { Clock } from '../../../base/clock.ts'
import { membersOf } from '../../../base/exact-json.ts'
import { negativeTimeMessage } from '../../addons/record-files/fields.ts'
import type { RecordForm } from '../../addons/record-files/form.ts'
import { SCHEMA_HEADERS } from '../../addons/registry/serde/wire.ts'
import { encodeJson, type FileRecord } from '../../addons/record-files/file-record.ts'
import { likelyForm } from '../../addons/record-files/own-format.ts'
import type { ProducerRecord } from '../../client/index.ts'
import {
  isRecordJsonError,
  type ParsedField,
  parseRecordJson,
  type RecordProblem,
} from '../../client/records/record-json.ts'
import { parseSignedTime, TIME_FORMS } from '../shared/option-values.ts'
import { isSchemaError } from '../shared/record-schemas.ts'
import type { ReadRecord } from './deferred-records.ts'
import type { Encoders } from './encoders.ts'
import { optionsAdvice } from './form-options.ts'

/**
 * Converts a line to a record. Returns an error if the line is invalid, and undefined if it is
 * blank.
 */
export function jsonRecord(
  line: Uint8Array,
  encoders: Encoders,
  clock: Clock,
): ReadRecord['record'] {
  if (!isUtf8(line)) {
    return new Error('The line is not valid UTF-8. Write binary data as {"base64": "..."}.')
  }
  const text = Buffer.from(line.buffer, line.byteOffset, line.length).toString()
  if (text.trim() === '') return undefined
  let record
  try {
    record = parseRecordJson(text)
  } catch (error) {
    if (!isRecordJsonError(error)) throw error
    const startsLongerJson = /^\s*(\{\s*$|\[\s*$|\[\s*\{.*,\s*$)/.test(text)
    const fix = startsLongerJson
      ? ({ format: 'records' } as const)
      : (exportedArrayForm(text, error.problem) ?? likelyForm(text, error.problem))
    // Text that is not JSON is more likely a broken record than another format.
    if (fix === undefined || fix.format === 'lines') return error
    return new Error(`${error.message}${optionsAdvice(fix)} (without --json)`)
  }
  const { timestamp: given = clock.now() } = record
  const timestamp = typeof given === 'string' ? parseSignedTime(given, clock.now()) : given
  if (timestamp === undefined) {
    return new Error(
      `Invalid value ${JSON.stringify(given)} in "timestamp": expected ${TIME_FORMS}.`,
    )
  }
  if (typeof given === 'string' && timestamp < 0) return new Error(`${negativeTimeMessage(given)}.`)
  return encodedRecord(record, { timestamp, encoders, isText: false })
}

/** Recognizes another tool's export that is one JSON array on a single line. */
function exportedArrayForm(text: string, problem: RecordProblem): RecordForm | undefined {
  if (problem !== 'not-object' || !/^\s*\[\s*\{/.test(text)) return undefined
  return likelyForm(membersOf(text.trim())[0]!.text, problem)
}

type Fields = Pick<FileRecord, 'key' | 'value' | 'headers'> & {
  readonly partition?: number | null | undefined
}

interface Encoding {
  readonly timestamp: number
  readonly encoders: Encoders
  /** Whether a string may hold the JSON that is to be encoded. */
  readonly isText: boolean
}

/** Encodes the key and the value, each only if it has a schema. */
export function encodedRecord(record: Fields, encoding: Encoding): ReadRecord['record'] {
  const { encoders } = encoding
  const isUnknown = (part: 'key' | 'value'): boolean =>
    encoders.forField(part, record[part]) === 'unknown'
  if (!isUnknown('key') && !isUnknown('value')) return withEncodedFields(record, encoding)
  return async () => {
    await encoders.lookUp(record)
    return withEncodedFields(record, encoding)
  }
}

function withEncodedFields(record: Fields, encoding: Encoding): ProducerRecord | Error {
  const { partition = null } = record
  const { timestamp } = encoding
  const key = encodeField('key', record.key, encoding)
  if (typeof key === 'string') return new Error(key)
  const value = encodeField('value', record.value, encoding)
  if (typeof value === 'string') return new Error(value)
  if (record.headers.length === 0) return { partition, timestamp, key, value }
  // A schema ID header describes the original bytes, so it is wrong for a re-encoded field.
  const outdated: readonly string[] = (['key', 'value'] as const)
    .filter((name) => record[name].isDecoded)
    .map((name) => SCHEMA_HEADERS[name])
  const headers = record.headers.filter((header) => !outdated.includes(header.key))
  return { partition, timestamp, key, value, headers }
}

/** Returns the reason if the field cannot be encoded. */
function encodeField(
  name: 'key' | 'value',
  field: ParsedField,
  { encoders, isText }: Encoding,
): Uint8Array | null | string {
  const writer = encoders.forField(name, field)
  assert(writer !== 'unknown', 'the schema has been looked up')
  if (isError(writer)) return writer.message
  if (writer === undefined && field.isDecoded) {
    return (
      `The record's ${name} was decoded to JSON by 'samsa consume' and must be encoded again. ` +
      "Pass --schema-registry URL, or run 'samsa consume' without " +
      '--schema-registry to copy the original bytes.'
    )
  }
  const json = writer && field.json
  if (writer === undefined || json === undefined) return field.bytes
  const encode = (text: string): Buffer | string => {
    try {
      return writer.encode(text)
    } catch (error) {
      if (!isSchemaError(error)) throw error
      return error.message
    }
  }
  const result = isText ? encodeJson(json, true, encode) : encode(json)
  return typeof result === 'string' ? `The ${name} does not match its schema. ${result}` : result
}
