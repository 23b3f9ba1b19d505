// Encodes the records of an import file as `samsa produce` does. A key or value that a dump has
// decoded gets its own schema, and any other JSON object or array that of the subject TOPIC-value.
import { ImportFormatError } from '../record-files/fields.ts'
import type { FileRecord } from '../record-files/file-record.ts'
import type { ColumnType } from '../record-files/table-cells.ts'
import {
  describedWriter,
  type RecordWriter,
  type RegisteredSchema,
  RegistryError,
} from '../registry/serde/index.ts'
import { chooseMessage, messagesOf } from '../registry/serde/record-codec.ts'
import { SCHEMA_HEADERS } from '../registry/serde/wire.ts'
import { columnTypesOf } from '../seed/column-types.ts'
import { errorMessageOf } from './errors.ts'
import type { Schemas } from './schemas.ts'

/** A file has few schemas, but its descriptions can contain anything. */
const MAX_WRITERS = 1000
const SUBJECT_NOT_FOUND = 40_401
const STRUCTURED = /^\s*[[{]/

export class ImportEncoder {
  readonly #schemas: Schemas
  readonly #topic: string
  readonly #notify: (notice: string) => void
  readonly #writers = new Map<string, RecordWriter>()
  #latest: Promise<{ schema: RegisteredSchema; writer: RecordWriter } | undefined> | undefined

  constructor(schemas: Schemas, topic: string, notify: (notice: string) => void) {
    this.#schemas = schemas
    this.#topic = topic
    this.#notify = notify
  }

  /** Returns the types of a table's columns, if the topic has a subject. */
  async columnTypes(): Promise<Map<string, ColumnType> | undefined> {
    const latest = await (this.#latest ??= this.#fetchLatest())
    return latest && columnTypesOf({ chooseMessage, messagesOf }, latest.schema.schema, undefined)
  }

  /** Rejects with ImportFormatError. */
  async encode(record: FileRecord): Promise<FileRecord> {
    let encoded = record
    for (const part of ['key', 'value'] as const) {
      const { isDecoded, schema, json = '' } = record[part]
      const usesSubject = !isDecoded && part === 'value' && STRUCTURED.test(json)
      const latest = usesSubject ? await (this.#latest ??= this.#fetchLatest()) : undefined
      if (!isDecoded && latest === undefined) continue
      try {
        const writer = latest?.writer ?? (await this.#writerOf(part, schema as object))
        // A schema ID header describes the original bytes.
        const headers = encoded.headers.filter(({ key }) => key !== SCHEMA_HEADERS[part])
        encoded = { ...encoded, headers, [part]: { ...record[part], bytes: writer.encode(json) } }
      } catch (error) {
        const which = isDecoded ? 'its schema' : `the schema of ${this.#topic}-value`
        const problem = `Cannot encode the ${part} with ${which}. ${errorMessageOf(error)}`
        throw new ImportFormatError(problem, record.line)
      }
    }
    return encoded
  }

  async #fetchLatest() {
    const { records } = this.#schemas
    const subject = `${this.#topic}-value`
    const schema = await records?.registry.version(subject).catch((error: unknown) => {
      if (error instanceof RegistryError && error.code === SUBJECT_NOT_FOUND) return undefined
      throw new ImportFormatError(
        `Cannot find out whether the values need the schema of ${subject}. ${errorMessageOf(error)}`,
      )
    })
    if (records === undefined || schema === undefined) return undefined
    this.#notify(`JSON values are encoded with the latest schema of ${subject}.`)
    return { schema, writer: records.writer(schema, undefined) }
  }

  async #writerOf(part: 'key' | 'value', described: object): Promise<RecordWriter> {
    const subject = `${this.#topic}-${part}`
    const key = `${subject} ${JSON.stringify(described)}`
    if (this.#writers.size === MAX_WRITERS) this.#writers.clear()
    if (!this.#writers.has(key))
      this.#writers.set(key, await describedWriter(this.#schemas.registry(), subject, described))
    return this.#writers.get(key)!
  }
}
