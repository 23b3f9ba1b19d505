// Encodes the keys and values of an import file that a dump has decoded with a schema.
import { ImportFormatError } from '../record-files/fields.ts'
import type { FileRecord } from '../record-files/file-record.ts'
import { describedWriter, type RecordWriter } from '../registry/serde/index.ts'
import { SCHEMA_HEADERS } from '../registry/serde/wire.ts'
import { errorMessageOf } from './errors.ts'
import type { Schemas } from './schemas.ts'

/** Rejects with ImportFormatError. */
export type Encode = (record: FileRecord) => Promise<FileRecord>

/** A file has few schemas, but its descriptions can contain anything. */
const MAX_WRITERS = 1000

export function importEncoder(schemas: Schemas, topic: string): Encode {
  const writers = new Map<string, RecordWriter>()
  const writerOf = async (subject: string, described: object): Promise<RecordWriter> => {
    const key = `${subject} ${JSON.stringify(described)}`
    if (writers.size === MAX_WRITERS) writers.clear()
    if (!writers.has(key))
      writers.set(key, await describedWriter(schemas.registry(), subject, described))
    return writers.get(key)!
  }
  return async (record) => {
    let encoded = record
    for (const part of ['key', 'value'] as const) {
      const { isDecoded, schema, json } = record[part]
      if (!isDecoded) continue
      try {
        const bytes = (await writerOf(`${topic}-${part}`, schema as object)).encode(json!)
        // A schema ID header describes the original bytes.
        const headers = encoded.headers.filter(({ key }) => key !== SCHEMA_HEADERS[part])
        encoded = { ...encoded, headers, [part]: { ...record[part], bytes } }
      } catch (error) {
        const problem = `Cannot encode the ${part} with its schema. ${errorMessageOf(error)}`
        throw new ImportFormatError(problem, record.line)
      }
    }
    return encoded
  }
}
