// Encodes JSON in Avro's binary encoding. An omitted field gets its default value, or null if it is
// nullable.
import { ByteWriter, floatOf, fromBase64, scaledInteger, RecordCursor } from '../bytes.ts'
import type { Json } from '../json.ts'
import { quoted, shortened } from '../errors.ts'
import { decimalBytes, decimalOf, isFixedUuid, isUuid, timeFormOf, uuidBytes } from './logical.ts'
import { type AvroRecord, type AvroType, type AvroUnion, branchName, isNamed } from './schema.ts'
import { exactFirst, candidateBranches } from './unions.ts'

export interface AvroJsonOptions {
  /**
   * If true, use Avro's standard JSON encoding, which is also used for default values: one
   * character per byte, and no logical types. By default, bytes are base64 and logical types are
   * converted.
   */
  readonly isStandard?: boolean
}

/** Encodes one value. Throws InvalidRecord if it does not match the type. */
export function encodeAvro(
  type: AvroType,
  json: Json,
  { isStandard = false }: AvroJsonOptions = {},
): Buffer {
  const writer = new ByteWriter()
  new Encoder(writer, cursorFor(type), isStandard).value(type, json)
  return writer.finish()
}

export function cursorFor(type: AvroType): RecordCursor {
  return new RecordCursor(isNamed(type) ? type.name : 'The value')
}

class Encoder {
  readonly #writer: ByteWriter
  readonly #cursor: RecordCursor
  readonly #isStandard: boolean

  constructor(writer: ByteWriter, cursor: RecordCursor, isStandard: boolean) {
    this.#writer = writer
    this.#cursor = cursor
    this.#isStandard = isStandard
  }

  value(type: AvroType, json: Json): void {
    const cursor: RecordCursor = this.#cursor
    const writer = this.#writer
    switch (type.kind) {
      case 'null':
        return json === null ? undefined : cursor.expected('null', json)
      case 'boolean':
        return writer.varint(
          typeof json === 'boolean' ? Number(json) : cursor.expected('true or false', json),
        )
      case 'int':
      case 'long':
        return writer.zigzag(this.#integer(type, json))
      case 'float':
      case 'double': {
        const size = type.kind === 'float' ? 4 : 8
        return writer.float(floatOf(json, size) ?? cursor.expected(`a ${type.kind}`, json), size)
      }
      case 'string':
        if (!this.#isStandard && isUuid(type) && uuidBytes(json) === undefined)
          cursor.expected('a UUID', json)
        return this.#sized(
          Buffer.from(typeof json === 'string' ? json : cursor.expected('a string', json)),
        )
      case 'bytes':
        return this.#sized(this.#bytes(type, json, undefined))
      case 'fixed':
        return writer.put(this.#bytes(type, json, type.size))
      case 'enum': {
        const index = typeof json === 'string' ? type.indexes.get(json) : undefined
        return writer.zigzag(
          index ?? cursor.expected(`one of ${shortened(type.symbols.join(', '))}`, json),
        )
      }
      case 'array':
        return this.#block(
          type.items,
          Array.isArray(json) ? [...json.entries()] : cursor.expected('an array', json),
        )
      case 'map':
        return this.#block(
          type.values,
          json instanceof Map ? [...json] : cursor.expected('an object', json),
        )
      case 'record':
        return this.#record(type, json)
      case 'union':
        return this.#union(type, json)
    }
  }

  #integer(type: AvroType, json: Json): bigint {
    const form = this.#isStandard ? undefined : timeFormOf(type)
    const number = scaledInteger(json)
    if (
      number !== undefined &&
      typeof json === 'string' &&
      timeFormOf(type)?.ambiguous.test(json) === true
    ) {
      const advice = form === undefined ? '' : `${form.looks} or `
      this.#cursor.fail(
        `is ambiguous as ${quoted(json)}: expected ${advice}the stored number without quotes`,
      )
    }
    const value = number ?? (typeof json === 'string' ? form?.parse(json) : undefined)
    if (value !== undefined && BigInt.asIntN(type.kind === 'int' ? 32 : 64, value) === value)
      return value
    this.#cursor.expected(form?.looks ?? `an integer (${type.kind})`, json)
  }

  #bytes(type: AvroType, json: Json, size: number | undefined): Buffer {
    const decimal = this.#isStandard ? undefined : decimalOf(type)
    if (decimal !== undefined) return decimalBytes(json, decimal, size, this.#cursor)
    if (!this.#isStandard && isFixedUuid(type))
      return uuidBytes(json) ?? this.#cursor.expected('a UUID', json)
    const isNarrow = typeof json === 'string' && !/[\u0100-\uffff]/.test(json)
    const bytes = !this.#isStandard
      ? fromBase64(json)
      : isNarrow
        ? Buffer.from(json, 'latin1')
        : undefined
    if (bytes !== undefined && bytes.length === (size ?? bytes.length)) return bytes
    const how = this.#isStandard ? 'as a string with one character per byte' : 'in base64'
    this.#cursor.expected(`${size === undefined ? '' : `${size} `}bytes ${how}`, json)
  }

  #sized(bytes: Buffer): void {
    // Count the bytes, because a small JSON input can expand to a large default value many times.
    this.#cursor.count(bytes.length / 64)
    this.#writer.zigzag(bytes.length)
    this.#writer.put(bytes)
  }

  #block(type: AvroType, entries: readonly (readonly [string | number, Json])[]): void {
    if (entries.length > 0) this.#writer.zigzag(entries.length)
    for (const [key, json] of entries) {
      if (typeof key === 'string') this.#sized(Buffer.from(key))
      this.#cursor.enter(key)
      this.value(type, json)
      this.#cursor.leave()
    }
    this.#writer.zigzag(0)
  }

  #record(type: AvroRecord, json: Json): void {
    const cursor: RecordCursor = this.#cursor
    if (!(json instanceof Map)) cursor.expected('an object', json)
    for (const name of json.keys())
      if (!type.fields.has(name)) cursor.fail(`has no field ${quoted(name)}`)
    for (const field of type.fields.values()) {
      cursor.enter(field.name)
      if (json.has(field.name)) this.value(field.type, json.get(field.name)!)
      else if (field.default !== undefined)
        new Encoder(this.#writer, cursor, true).value(field.type, field.default)
      else if (field.type.kind === 'union' && candidateBranches(field.type, null).length > 0)
        this.value(field.type, null)
      else cursor.fail('is missing and has no default')
      cursor.leave()
    }
  }

  #union(type: AvroUnion, json: Json): void {
    const start = this.#writer.length
    const all = candidateBranches(type, json)
    // A default value belongs to the first branch that it matches.
    const candidates = this.#isStandard ? all : exactFirst(type, json, all)
    let first: Error | undefined
    for (const [index, value] of candidates) {
      const error = this.#cursor.attempt(() => {
        this.#writer.zigzag(index)
        this.value(type.branches[index]!, value)
      })
      if (error === undefined) return
      this.#writer.truncate(start)
      first ??= error
    }
    if (first !== undefined) throw first
    this.#cursor.expected(shortened(type.branches.map(branchName).join(' or ')), json)
  }
}
