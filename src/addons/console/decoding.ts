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
import { type DecodedField, json } from '../../client/records/record-json.ts'
import { fieldOf } from '../record-files/dump-fields.ts'
import { type Part, PARTS } from '../registry/serde/schema-choice.ts'
import { formatLabel, type RecordToDecode } from '../registry/serde/topic-decoder.ts'
import { mayBeLong, schemaKeyIn, TopicDecoder } from '../registry/serde/topic-decoder.ts'
import type { SchemaKey } from '../registry/serde/wire.ts'
import type { Decoded, Decoders } from './contract.ts'
import type { Codec, Schemas } from './schemas.ts'
import { isSchemaError } from './errors.ts'

/** The decoded key and value. If either is undefined, its raw content is shown instead. */
export type DecodedParts = { readonly [Name in Part]?: Decoded | undefined }

export type DecodedAt = (part: Part) => Decoded | undefined

/**
 * Without a registry, data is reported as needing one only if its apparent schema ID does not
 * exceed this value.
 */
const MAX_LIKELY_ID = 1_000_000
const IN_HEADER_NAMES = Buffer.from('_schema_id')

export class RecordDecoder {
  readonly #schemas: Schemas
  readonly #isEnabled: boolean
  /** The codec for each part. A part without one is decoded through the registry. */
  readonly #codecs: { readonly [Name in Part]: Codec | undefined }
  /** The record types of a coordinator's topic, which needs no registry. */
  readonly #table: CoordinatorRecords | undefined
  readonly #topic: string
  #decoder: TopicDecoder | undefined

  /** If `decoders` is undefined, nothing is decoded. Throws ConsoleError or InvalidSchema. */
  constructor(schemas: Schemas, topic: string, decoders: Decoders | undefined) {
    const { key, value } = decoders ?? {}
    this.#schemas = schemas
    this.#topic = topic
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
      if (this.#decoder?.hasMissing !== true) return result
      await this.#decoder.fetchMissing()
    }
  }

  record(parts: RecordToDecode): DecodedParts {
    return byPart((part) => this.#decodePart(part, parts))
  }

  /** Whether something other than the registry decodes the keys or the values. */
  get hasCodec(): boolean {
    return (this.#codecs.key ?? this.#codecs.value ?? this.#table) !== undefined
  }

  /** Decodes a part for a line of JSON. The result of a codec becomes a string. */
  field(part: Part, parts: RecordToDecode): DecodedField | undefined {
    if (this.#codecs[part] ?? this.#table) {
      const decoded = this.#decodePart(part, parts)
      return decoded && 'text' in decoded ? { json: JSON.stringify(decoded.text) } : undefined
    }
    const found = this.#isEnabled ? this.#byId()?.decodeKnown(part, parts, true) : undefined
    return found && 'json' in found ? fieldOf(found) : undefined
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
    let isDecoded = this.hasCodec
    const decoder = this.#isEnabled && this.#table === undefined ? this.#byId() : undefined
    if (decoder !== undefined) {
      const hasHeaders = bufferOf(records).includes(IN_HEADER_NAMES)
      const cursor = new RecordCursor().at(records, 0, records.length, count)
      while (cursor.next()) {
        if (!hasHeaders && !mayNameSchema(cursor)) continue
        const headers = hasHeaders ? decodeHeaders(cursor) : []
        const parts = { key: bytesAt(cursor, 'key'), value: bytesAt(cursor, 'value'), headers }
        for (const part of PARTS)
          if (this.#codecs[part] === undefined && decoder.note(part, parts)) isDecoded = true
      }
    }
    if (!isDecoded) return undefined
    const copy = Buffer.from(records)
    return Promise.resolve(decoder?.fetchMissing()).then(() => {
      // Otherwise a search would miss these records, and an export would leave them encoded.
      if (decoder?.outage?.isTemporary) throw decoder.outage
      return copy
    })
  }

  /** The first use selects the cached schemas, which another request may replace afterwards. */
  #byId(): TopicDecoder | undefined {
    const { records } = this.#schemas
    return (this.#decoder ??= records && new TopicDecoder(records, this.#topic))
  }

  #decodePart(part: Part, parts: RecordToDecode): Decoded | undefined {
    const bytes = parts[part]
    if (bytes === null || !this.#isEnabled) return undefined
    const codec = this.#codecs[part]
    if (codec !== undefined) {
      const { format, isJson } = codec
      return tryDecode(() => ({ format, isJson, text: codec.decode(bytes) }))
    }
    if (this.#table !== undefined) return tryDecode(() => decodeInternal(this.#table!, part, parts))
    const key = schemaKeyIn(parts, part)
    if (key === undefined) return undefined
    const decoded = this.#decodeWithSchema(part, key, parts)
    const isLong = mayBeLong(parts, part)
    return decoded !== undefined && 'problem' in decoded && isLong ? undefined : decoded
  }

  #decodeWithSchema(part: Part, key: SchemaKey, parts: RecordToDecode): Decoded | undefined {
    const found = this.#byId()?.decodeKnown(part, parts)
    if (found === undefined) {
      if (typeof key === 'number' && key > MAX_LIKELY_ID) return undefined
      const how = 'To decode it, start samsa console with --schema-registry URL.'
      return { problem: `This data seems to use schema ${key} from a schema registry. ${how}` }
    }
    if ('failure' in found) return { problem: found.message }
    const { id, type, name, json: text } = found
    const schema = { id, ...(type === 'PROTOBUF' && name !== undefined && { message: name }) }
    return { format: formatLabel(found, key), isJson: true, text, ...(id > 0 && { schema }) }
  }
}

function decodeInternal(table: CoordinatorRecords, part: Part, parts: RecordToDecode): Decoded {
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
