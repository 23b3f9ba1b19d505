// Decodes keys and values for one API request. Decoding is synchronous, because record bytes are
// only valid until the next read. Schemas that are not cached are collected during one pass and
// fetched before the next.
import { bufferOf } from '../../../base/buffer-view.ts'
import { ownValue } from '../../../base/own-value.ts'
import { decodeHeaders, RecordCursor } from '../../../protocol/records/index.ts'
import {
  COORDINATOR_TABLES,
  decodeCoordinatorContent,
} from '../../../protocol/state/coordinator-content.ts'
import type { CoordinatorRecords } from '../../../protocol/state/coordinator-record.ts'
import { MalformedFrame } from '../../../protocol/wire/reader.ts'
import { json } from '../../client/records/record-json.ts'
import { RegistryError } from '../registry/serde/index.ts'
import { schemaHeader, type SchemaKey, schemaKeyOf } from '../registry/serde/wire.ts'
import type { Decoded, Decoders } from './contract.ts'
import type { Codec, Schemas } from './schemas.ts'
import { isSchemaError } from './errors.ts'

export type Part = 'key' | 'value'

/** The decoded key and value. If either is undefined, its raw content is shown instead. */
export type DecodedParts = { readonly [Name in Part]?: Decoded | undefined }

export type DecodedAt = (part: Part) => Decoded | undefined

type Headers = Parameters<typeof schemaHeader>[0]

interface Parts {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: Headers
}

const PARTS = ['key', 'value'] as const
const FORMATS = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' } as const
/**
 * Other binary data can also start with a zero byte and look like a schema ID. After this many
 * unknown IDs in keys, no more key schemas are fetched. The same limit applies separately to
 * values.
 */
const MAX_UNKNOWN_SCHEMAS = 50
/**
 * Without a registry, data is reported as needing one only if its apparent schema ID does not
 * exceed this value.
 */
const MAX_LIKELY_ID = 1_000_000
const LONG_BYTES = 8
const IN_HEADER_NAMES = Buffer.from('_schema_id')

export class RecordDecoder {
  readonly #schemas: Schemas
  readonly #isEnabled: boolean
  /** The codec for each part. A part without one is decoded through the registry. */
  readonly #codecs: { readonly [Name in Part]: Codec | undefined }
  /** The record types of a coordinator's topic, which needs no registry. */
  readonly #table: CoordinatorRecords | undefined
  /** The subjects that select the context of a schema ID. */
  readonly #subjects: Readonly<Record<Part, string>>
  /** Every schema that has been requested, with the error message if the request failed. */
  readonly #requestedSchemas = byPart(() => new Map<SchemaKey, string | undefined>())
  readonly #missing = byPart(() => new Set<SchemaKey>())
  readonly #unknown = { key: 0, value: 0 }
  /**
   * The registry error after which the registry is not contacted again. This is any error except
   * 404, for example because the registry is unreachable or rejects this user.
   */
  #registryError: string | undefined
  /** The cache with the requested schemas. Another request may replace that of `#schemas`. */
  #records: Schemas['records']

  /** If `decoders` is undefined, nothing is decoded. Throws ConsoleError or InvalidSchema. */
  constructor(schemas: Schemas, topic: string, decoders: Decoders | undefined) {
    const { key, value } = decoders ?? {}
    this.#schemas = schemas
    this.#subjects = byPart((part) => `${topic}-${part}`)
    this.#isEnabled = decoders !== undefined
    this.#table = decoders && ownValue(COORDINATOR_TABLES, topic)
    this.#codecs = { key: key && schemas.codec(key), value: value && schemas.codec(value) }
  }

  /**
   * Runs `pass` and fetches the schemas that it was missing, repeatedly, until a pass needs no new
   * schema.
   */
  async complete<Result>(pass: () => Result | Promise<Result>): Promise<Result> {
    for (;;) {
      const result = await pass()
      if (this.#missing.key.size + this.#missing.value.size === 0) return result
      await this.#fetch()
    }
  }

  record(parts: Parts): DecodedParts {
    return byPart((part) => this.#decodePart(part, parts))
  }

  /**
   * Returns a lazy decoder for the cursor's current record. Each part is decoded on first access.
   */
  at(cursor: RecordCursor): DecodedAt {
    const headers = cursor.headerCount === 0 ? [] : decodeHeaders(cursor)
    const parts = { key: bytesAt(cursor, 'key'), value: bytesAt(cursor, 'value'), headers }
    const found: { [Name in Part]?: Decoded | undefined } = {}
    return (part) => (found[part] ??= this.#decodePart(part, parts))
  }

  /**
   * Fetches the schemas for a batch's records. Resolves with a copy of `records`, because the
   * original buffer may be reused in the meantime. Returns undefined if no record needs decoding.
   */
  prepare(records: Uint8Array, count: number): Promise<Uint8Array> | undefined {
    let isDecoded = (this.#codecs.key ?? this.#codecs.value ?? this.#table) !== undefined
    if (this.#isEnabled && this.#table === undefined && this.#schemas.records !== undefined) {
      const hasHeaders = bufferOf(records).includes(IN_HEADER_NAMES)
      const cursor = new RecordCursor().at(records, 0, records.length, count)
      while (cursor.next()) {
        if (!hasHeaders && !mayNameSchema(cursor)) continue
        const headers = hasHeaders ? decodeHeaders(cursor) : []
        for (const part of PARTS) {
          const bytes = this.#codecs[part] === undefined ? bytesAt(cursor, part) : null
          const key = bytes === null ? undefined : schemaKeyOf(bytes, schemaHeader(headers, part))
          if (key !== undefined && !this.#requestedSchemas[part].has(key))
            this.#missing[part].add(key)
          isDecoded ||= key !== undefined
        }
      }
    }
    if (!isDecoded) return undefined
    const copy = Buffer.from(records)
    return this.#fetch().then(() => copy)
  }

  #decodePart(part: Part, parts: Parts): Decoded | undefined {
    const { [part]: bytes, headers } = parts
    if (bytes === null || !this.#isEnabled) return undefined
    const codec = this.#codecs[part]
    if (codec !== undefined) {
      const { format, isJson } = codec
      return tryDecode(() => ({ format, isJson, text: codec.decode(bytes) }))
    }
    if (this.#table !== undefined) return tryDecode(() => decodeInternal(this.#table!, part, parts))
    const header = schemaHeader(headers, part)
    const key = schemaKeyOf(bytes, header)
    if (key === undefined) return undefined
    const decoded = tryDecode(() => this.#decodeWithSchema(part, key, bytes, header))
    // A 64-bit integer usually starts with a zero byte too, so a failure on 8 bytes is not
    // reported.
    const isLong = header === undefined && bytes.length === LONG_BYTES
    return decoded !== undefined && 'problem' in decoded && isLong ? undefined : decoded
  }

  #decodeWithSchema(
    part: Part,
    key: SchemaKey,
    bytes: Uint8Array,
    header: Uint8Array | undefined,
  ): Decoded | undefined {
    const records = this.#records ?? this.#schemas.records
    if (records === undefined) {
      if (typeof key === 'number' && key > MAX_LIKELY_ID) return undefined
      const how = 'To decode it, start samsa console with --schema-registry URL.'
      return { problem: `This data seems to use schema ${key} from a schema registry. ${how}` }
    }
    const failure = this.#requestedSchemas[part].get(key)
    if (failure !== undefined) return { problem: failure }
    const found = records.decodeKnown(bytes, header, this.#subjects[part])
    if (found === undefined) {
      const problem = this.#fetchBlockedReason(part)
      if (problem === undefined && !this.#requestedSchemas[part].has(key))
        this.#missing[part].add(key)
      return {
        problem:
          problem ??
          `Cannot decode this data with schema ${key}: the records use more schemas than the ` +
            'console can keep in memory at once.',
      }
    }
    const { id, type, name, json: text } = found
    const format = `${FORMATS[type]}${name === undefined ? '' : ` ${name}`}, schema ${id || key}`
    const schema = { id, ...(type === 'PROTOBUF' && name !== undefined && { message: name }) }
    return { format, isJson: true, text, ...(id > 0 && { schema }) }
  }

  /**
   * Returns the reason why no more schemas are fetched for this part, or undefined if fetching
   * continues.
   */
  #fetchBlockedReason(part: Part): string | undefined {
    if (this.#unknown[part] < MAX_UNKNOWN_SCHEMAS) return this.#registryError
    return (
      `This ${part} was not decoded. The console stopped looking up schemas, because too many ` +
      `other ${part}s refer to schema IDs that are not in the schema registry.`
    )
  }

  async #fetch(): Promise<void> {
    for (const part of PARTS) {
      for (const key of this.#missing[part]) {
        if (this.#fetchBlockedReason(part) === undefined)
          this.#requestedSchemas[part].set(key, await this.#failureOf(key, part))
      }
      this.#missing[part].clear()
    }
  }

  async #failureOf(key: SchemaKey, part: Part): Promise<string | undefined> {
    try {
      this.#records ??= this.#schemas.registry()
      await this.#records.registry.schema(key, this.#subjects[part])
      return undefined
    } catch (error) {
      if (!isSchemaError(error)) throw error
      if (error instanceof RegistryError && error.status === 404) {
        this.#unknown[part]++
        return `The data refers to schema ${key}, which is not in the registry.`
      }
      if (error instanceof RegistryError) this.#registryError = error.message
      return error.message
    }
  }
}

function decodeInternal(table: CoordinatorRecords, part: Part, parts: Parts): Decoded {
  const { name, key, value } = decodeCoordinatorContent(table, parts)
  if (key === undefined) return { problem: `Cannot decode a record with ${name}.` }
  return { format: name, isJson: true, text: json(part === 'key' ? key : value) }
}

function byPart<Value>(create: (part: Part) => Value): Readonly<Record<Part, Value>> {
  return { key: create('key'), value: create('value') }
}

function tryDecode(decode: () => Decoded | undefined): Decoded | undefined {
  try {
    return decode()
  } catch (error) {
    if (isSchemaError(error) || error instanceof MalformedFrame) return { problem: error.message }
    throw error
  }
}

function mayNameSchema({ bytes, keyStart, keyLength, valueStart, valueLength }: RecordCursor) {
  return (keyLength > 0 && bytes[keyStart] === 0) || (valueLength > 0 && bytes[valueStart] === 0)
}

function bytesAt(cursor: RecordCursor, part: Part): Uint8Array | null {
  const start = part === 'key' ? cursor.keyStart : cursor.valueStart
  const length = part === 'key' ? cursor.keyLength : cursor.valueLength
  return length < 0 ? null : cursor.bytes.subarray(start, start + length)
}
