// Decodes the keys and values of one topic by their schema IDs, for `samsa consume`, the console
// and the fixture. A decoder serves one batch or request. It keeps the result of each lookup, so it
// decodes synchronously, and a later change of the registry does not affect its records.
import type { RegisteredSchema } from './registry-client.ts'
import { type Part, PARTS, subjectOf } from './schema-choice.ts'
import { isSchemaError, type SchemaError } from './schema-errors.ts'
import type { DecodedRecord, SchemaRecords } from './schema-records.ts'
import { schemaHeader, type SchemaKey, schemaKeyOf } from './wire.ts'

export interface RecordToDecode {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: Parameters<typeof schemaHeader>[0]
}

/** The reason why a key or value that seems to have a schema ID was not decoded. */
export interface Undecoded {
  /**
   * - 'unknown': the registry does not have the ID, or the decoder has given up looking
   * - 'invalid': the schema or the data is invalid
   * - 'unavailable': a request has failed, after which the registry is not contacted again
   * - 'unfetched': call `fetchMissing`, and try again
   */
  readonly failure: 'unknown' | 'invalid' | 'unavailable' | 'unfetched'
  readonly schemaKey: SchemaKey
  readonly message: string
}

/**
 * Other binary data can also start with a zero byte and look like a schema ID. After this many
 * unknown IDs in keys, no more key schemas are fetched. The same limit applies to values.
 */
const MAX_UNKNOWN_IDS = 50
/** The limit for all lookups of keys, or of values. */
const MAX_LOOKUPS = 1000

interface Lookups {
  readonly subject: string
  readonly results: Map<SchemaKey, RegisteredSchema | Undecoded>
  readonly missing: Set<SchemaKey>
  unknownCount: number
}

export class TopicDecoder {
  readonly #records: SchemaRecords
  readonly #lookups: Readonly<Record<Part, Lookups>>
  #outage: SchemaError | undefined

  constructor(records: SchemaRecords, topic: string) {
    const lookupsOf = (part: Part): Lookups => {
      const subject = subjectOf(topic, part)
      return { subject, results: new Map(), missing: new Set(), unknownCount: 0 }
    }
    this.#records = records
    this.#lookups = { key: lookupsOf('key'), value: lookupsOf('value') }
  }

  get hasMissing(): boolean {
    return this.#lookups.key.missing.size > 0 || this.#lookups.value.missing.size > 0
  }

  /** The error after which no more schemas are fetched, if any. */
  get outage(): SchemaError | undefined {
    return this.#outage
  }

  /** Returns undefined if the key or value is null or has no schema ID. */
  async decode(part: Part, record: RecordToDecode): Promise<DecodedRecord | Undecoded | undefined> {
    const decoded = this.decodeKnown(part, record)
    if (!this.hasMissing) return decoded
    await this.fetchMissing()
    return this.decodeKnown(part, record)
  }

  /** The synchronous form of `decode`. It notes a missing schema for `fetchMissing`. */
  decodeKnown(
    part: Part,
    record: RecordToDecode,
    isChecked = false,
  ): DecodedRecord | Undecoded | undefined {
    const schemaKey = schemaKeyIn(record, part)
    if (schemaKey === undefined) return undefined
    const found = this.#resultOf(part, schemaKey)
    if ('failure' in found) return found
    const header = schemaHeader(record.headers, part)
    try {
      if (!isChecked) return this.#records.decodeWith(found, record[part]!, header)
      return this.#records.decodeChecked(found, record[part]!, header, part === 'key')
    } catch (error) {
      if (!isSchemaError(error)) throw error
      return { failure: 'invalid', schemaKey, message: error.message }
    }
  }

  /** Notes a missing schema without decoding. Returns whether the part has a schema ID. */
  note(part: Part, record: RecordToDecode): boolean {
    const schemaKey = schemaKeyIn(record, part)
    if (schemaKey !== undefined) this.#resultOf(part, schemaKey)
    return schemaKey !== undefined
  }

  async fetchMissing(): Promise<void> {
    for (const part of PARTS) {
      const { subject, results, missing } = this.#lookups[part]
      for (const schemaKey of missing) {
        if (this.#whyStopped(part, schemaKey) !== undefined) break
        const found = await this.#records.registry
          .schema(schemaKey, subject)
          .catch((error: unknown) => this.#failure(part, schemaKey, error))
        results.set(schemaKey, found)
      }
      missing.clear()
    }
  }

  #resultOf(part: Part, schemaKey: SchemaKey): RegisteredSchema | Undecoded {
    const { subject, results, missing } = this.#lookups[part]
    const result = results.get(schemaKey)
    if (result !== undefined) return result
    const cached = this.#records.registry.cached(schemaKey, subject)
    if (cached !== undefined) {
      if (results.size < MAX_LOOKUPS) results.set(schemaKey, cached)
      return cached
    }
    const stopped = this.#whyStopped(part, schemaKey)
    if (stopped !== undefined) return stopped
    missing.add(schemaKey)
    return { failure: 'unfetched', schemaKey, message: `Schema ${schemaKey} was not fetched.` }
  }

  #whyStopped(part: Part, schemaKey: SchemaKey): Undecoded | undefined {
    if (this.#outage !== undefined)
      return { failure: 'unavailable', schemaKey, message: this.#outage.message }
    const { unknownCount, results } = this.#lookups[part]
    if (unknownCount < MAX_UNKNOWN_IDS && results.size < MAX_LOOKUPS) return undefined
    const others =
      unknownCount < MAX_UNKNOWN_IDS
        ? `${MAX_LOOKUPS} other schemas`
        : `${MAX_UNKNOWN_IDS} schema IDs that are not in the registry`
    const message = `Schema ${schemaKey} was not looked up, because the ${part}s refer to ${others}.`
    return { failure: 'unknown', schemaKey, message }
  }

  #failure(part: Part, schemaKey: SchemaKey, error: unknown): Undecoded {
    if (!isSchemaError(error)) throw error
    if (error.status === undefined) return { failure: 'invalid', schemaKey, message: error.message }
    if (error.status !== 404) {
      this.#outage = error
      return { failure: 'unavailable', schemaKey, message: error.message }
    }
    this.#lookups[part].unknownCount++
    const message = `The data refers to schema ${schemaKey}, which is not in the registry.`
    return { failure: 'unknown', schemaKey, message }
  }
}

/** Returns the schema ID or GUID of a key or value, or undefined if it has none. */
export function schemaKeyIn(record: RecordToDecode, part: Part): SchemaKey | undefined {
  const bytes = record[part]
  return bytes === null ? undefined : schemaKeyOf(bytes, schemaHeader(record.headers, part))
}

const LONG_BYTES = 8

/** Whether the part can be a 64-bit integer, which usually starts with a zero byte too. */
export function mayBeLong(record: RecordToDecode, part: Part): boolean {
  return record[part]?.length === LONG_BYTES && schemaHeader(record.headers, part) === undefined
}

const FORMATS = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' } as const

/** Returns a label such as "Avro shop.Order, schema 7". */
export function formatLabel({ type, name, id }: DecodedRecord, schemaKey: SchemaKey): string {
  return `${FORMATS[type]}${name === undefined ? '' : ` ${name}`}, schema ${id || schemaKey}`
}
