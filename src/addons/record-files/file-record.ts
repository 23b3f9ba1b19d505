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
  /** The value as an Avro container file stores it. */
  readonly avro?: { readonly schema: string; readonly bytes: Uint8Array }
}

const NO_FIELD: ParsedField = { bytes: null, json: undefined, isDecoded: false }
const NO_HEADERS: FileRecord['headers'] = []

/** Parses a JSON object in Samsa's own record format. `isLoose` accepts more forms of fields. */
export function recordOfJson(
  text: string,
  line: number,
  isLoose = false,
): FileRecord | ImportFormatError {
  try {
    const { key, value, headers, partition = null, timestamp, source } = parseRecordJson(text)
    return orError(line, () => {
      return {
        line,
        isText: false,
        key,
        value,
        headers,
        partition,
        source,
        ...recordTimeIn(timestamp),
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
  const { line, timestamp: written } = entry
  return orError(line, () => {
    const { timestamp, isRelative } = typeof written === 'object' ? written : timeIn(written)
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
  if ('text' in part) return new TextField(part.text)
  return { bytes: bytesOf(part), json: 'json' in part ? part.json : undefined, isDecoded: false }
}

/** Most text is not encoded with a schema, so its JSON is created only on demand. */
class TextField implements ParsedField {
  readonly bytes: Buffer
  readonly isDecoded = false
  readonly #text: string

  constructor(text: string) {
    this.#text = text
    this.bytes = Buffer.from(text)
  }

  get json(): string {
    return JSON.stringify(this.#text)
  }
}

function bytesOf(part: Part): Buffer | null {
  if (part === null) return null
  if ('base64' in part) return Buffer.from(part.base64, 'base64')
  return Buffer.from('json' in part ? part.json : part.text)
}
