// Converts the lines of `samsa produce --json` to records.
import { isUtf8 } from 'node:buffer'
import { isError } from '../../../base/built-in-types.ts'
import type { Clock } from '../../../base/clock.ts'
import { SCHEMA_HEADERS } from '../../addons/registry/serde/wire.ts'
import type { ProducerRecord } from '../../client/index.ts'
import { isRecordJsonError, type ParsedField, parseRecordJson } from '../../client/record-json.ts'
import { parseTime, TIME_FORMS } from '../shared/option-values.ts'
import { isSchemaError, type SchemaWriters } from '../shared/record-schemas.ts'

/**
 * Converts a line to a record. Returns an error if the line is invalid, and undefined if it is
 * blank.
 */
export function jsonRecord(
  line: Uint8Array,
  writers: SchemaWriters | undefined,
  clock: Clock,
): ProducerRecord | Error | undefined {
  if (!isUtf8(line)) {
    return new Error('The line is not valid UTF-8. Write binary data as {"base64": "..."}.')
  }
  const text = Buffer.from(line.buffer, line.byteOffset, line.length).toString()
  if (text.trim() === '') return undefined
  let record
  try {
    record = parseRecordJson(text)
  } catch (error) {
    if (isRecordJsonError(error)) return error
    throw error
  }
  const { timestamp: given = clock.now(), partition = null } = record
  const timestamp = typeof given === 'string' ? parseTime(given, clock.now()) : given
  if (timestamp === undefined) {
    return new Error(
      `Invalid value ${JSON.stringify(given)} in "timestamp": expected ${TIME_FORMS}.`,
    )
  }
  const key = encodeField('key', record.key, writers)
  if (isError(key)) return key
  const value = encodeField('value', record.value, writers)
  if (isError(value)) return value
  // A schema ID header describes the original bytes, so it is wrong for a re-encoded field.
  const outdated: readonly string[] = (['key', 'value'] as const)
    .filter((name) => record[name].isDecoded)
    .map((name) => SCHEMA_HEADERS[name])
  const headers = record.headers.filter((header) => !outdated.includes(header.key))
  return { partition, timestamp, key, value, headers }
}

function encodeField(
  name: 'key' | 'value',
  { bytes, json, isDecoded }: ParsedField,
  writers: SchemaWriters | undefined,
): Uint8Array | null | Error {
  const writer = writers?.[name]
  if (writer === undefined && isDecoded) {
    const options = `--schema-registry URL${name === 'key' ? ' and --key-schema latest' : ''}`
    return new Error(
      `The record's ${name} was decoded to JSON by 'samsa consume' and must be encoded again. ` +
        `Pass ${options}, or run 'samsa consume' without ` +
        '--schema-registry to copy the original bytes.',
    )
  }
  if (writer === undefined || json === undefined) return bytes
  try {
    return writer.encode(json)
  } catch (error) {
    if (!isSchemaError(error)) throw error
    return new Error(`The ${name} does not match its schema. ${error.message}`)
  }
}
