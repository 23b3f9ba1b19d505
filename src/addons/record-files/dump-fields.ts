// Decides which keys and values a dump has as JSON, for `samsa consume --json` and the console.
import { isObject } from '../../../base/built-in-types.ts'
import { asBuffer } from '../../../protocol/records/binary.ts'
import type { DecodedField, DecodedFields, DumpSource } from '../../client/records/record-json.ts'
import type { DecodedRecord } from '../registry/serde/index.ts'
import type { Part } from '../registry/serde/schema-choice.ts'
import { mayBeLong, type RecordToDecode } from '../registry/serde/topic-decoder.ts'
import { schemaHeader } from '../registry/serde/wire.ts'

export function fieldOf({ json, id, type, name, isFaithful }: DecodedRecord): DecodedField {
  return { json, schema: { id, type, name }, isFaithful }
}

/** Omits the parts that a line of JSON must have as bytes, so that a copy gets the same record. */
export function fieldsOfDump(
  record: RecordToDecode,
  decoded: DecodedFields,
  source: DumpSource | undefined,
): DecodedFields {
  const kept = (part: Part, fingerprint: string | null | undefined) => {
    const field = decoded[part]
    if (field?.isFaithful === undefined && field?.schema === undefined) return field
    if (field.schema === undefined) {
      if (field.isFaithful && !looksLikeBytes(field.json)) return field
      // A copy would encode a string with its schema file, even if the string holds the bytes.
      return { json: JSON.stringify({ base64: asBuffer(record[part]!).toString('base64') }) }
    }
    // Encoding would move the ID from the header to the start of the data.
    if (!field.isFaithful || schemaHeader(record.headers, part) !== undefined) return undefined
    // Some numbers are valid data of another topic's schema, and the source then names none.
    return mayBeLong(record, part) && !fingerprint ? undefined : field
  }
  return { key: kept('key', source?.keySchema), value: kept('value', source?.valueSchema) }
}

/** Whether the JSON stands for bytes in a line that names no schema. */
function looksLikeBytes(json: string): boolean {
  if (!json.includes('"base64":')) return false
  const value: unknown = JSON.parse(json)
  return isObject(value) && 'base64' in value
}
