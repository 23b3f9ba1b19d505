// A record as a file describes it, before a schema has encoded its key and value.
import type { RecordHeader } from '../../../protocol/records/index.ts'
import {
  type DumpSource,
  isRecordJsonError,
  type ParsedField,
  parseRecordJson,
} from '../../client/records/record-json.ts'
import { type Entry, orError, type Part } from './entry.ts'
import { ImportFormatError } from './fields.ts'
import { withStandardMember } from './loose-members.ts'
import { type RecordTime, recordTimeIn } from './record-time.ts'

export interface FileRecord extends RecordTime {
  /** The line on which the record starts. In an Avro file, the number of the record. */
  readonly line: number
  /** Whether the format has only text, so that an object has to be written as a string. */
  readonly isText: boolean
  readonly key: ParsedField
  readonly value: ParsedField
  readonly headers: readonly RecordHeader[]
  readonly partition: number | null
  readonly source?: DumpSource | undefined
  /** Whether a JSON record has the timestamp -1, which Kafka uses for none. */
  readonly isUntimed?: boolean
  /** The value as an Avro container file stores it. */
  readonly avro?: { readonly schema: string; readonly bytes: Uint8Array }
}

export const NO_FIELD: ParsedField = { bytes: null, json: undefined, isDecoded: false }
export const NO_HEADERS: FileRecord['headers'] = []

/** Parses a JSON object in Samsa's own record format. `isLoose` accepts more forms of fields. */
export function recordOfJson(
  text: string,
  line: number,
  isLoose = false,
): FileRecord | ImportFormatError {
  try {
    const { key, value, headers, partition = null, timestamp, source } = parseRecordJson(text)
    return orError(line, () => {
      const time = recordTimeIn(timestamp)
      return {
        line,
        isText: false,
        key,
        value,
        headers,
        partition,
        source,
        timestamp: time.timestamp,
        isRelative: time.isRelative,
        isUntimed: timestamp === -1,
      }
    })
  } catch (error) {
    if (!isRecordJsonError(error)) throw error
    const rewritten = isLoose ? withStandardMember(text, error.field) : text
    if (rewritten !== text) return recordOfJson(rewritten, line, true)
    return new ImportFormatError(error.message, line).with({ problem: error.problem })
  }
}

export function recordOfEntry(
  entry: Entry,
  timeIn: (written: string | undefined) => RecordTime = recordTimeIn,
): FileRecord | ImportFormatError {
  const { line } = entry
  return orError(line, () => {
    const { timestamp, isRelative } = timeIn(entry.timestamp)
    return {
      line,
      isText: true,
      key: fieldOf(entry.key),
      value: fieldOf(entry.value),
      headers: entry.headers?.map(([key, value]) => ({ key, value: bytesOf(value) })) ?? NO_HEADERS,
      partition: entry.partition ?? null,
      timestamp,
      isRelative,
    }
  })
}

function fieldOf(part: Part): ParsedField {
  if (part === null) return NO_FIELD
  if ('text' in part) return new Utf8Field(Buffer.from(part.text), false, part.text)
  return { bytes: bytesOf(part), json: 'json' in part ? part.json : undefined, isDecoded: false }
}

/** Most records are not encoded with a schema, so the JSON text is created only on demand. */
export class Utf8Field implements ParsedField {
  readonly bytes: Buffer
  readonly isDecoded = false
  readonly #isJson: boolean
  #text: string | undefined

  constructor(bytes: Buffer, isJson: boolean, text?: string) {
    this.bytes = bytes
    this.#isJson = isJson
    this.#text = text
  }

  get json(): string {
    this.#text ??= this.bytes.toString()
    return this.#isJson ? this.#text : JSON.stringify(this.#text)
  }
}

function bytesOf(part: Part): Buffer | null {
  if (part === null) return null
  if ('base64' in part) return Buffer.from(part.base64, 'base64')
  return Buffer.from('json' in part ? part.json : part.text)
}
