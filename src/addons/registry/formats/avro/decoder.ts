// Decodes Avro's binary encoding to JSON that the encoder converts back to the same value. If a
// reader schema is given, fields are renamed, dropped or filled with defaults to match it.
import { ByteReader, floatJson, integerJson, type RecordCursor } from '../bytes.ts'
import type { Json, JsonObject } from '../json.ts'
import { promotes } from './compatibility.ts'
import { type AvroJsonOptions, encodeAvro, cursorFor } from './encoder.ts'
import { decimalJson, decimalOf, isFixedUuid, timeFormOf, uuidText } from './logical.ts'
import type { AvroEnum, AvroField, AvroRecord, AvroType } from './schema.ts'
import { branchName, isNamed } from './schema.ts'
import { canOmitBranchName } from './unions.ts'

/**
 * Decodes one value. Throws InvalidRecord if the bytes are invalid or if any are left over, which
 * indicates a different schema.
 */
export function decodeAvro(
  writer: AvroType,
  bytes: Uint8Array,
  {
    isStandard = false,
    reader = writer,
  }: AvroJsonOptions & { readonly reader?: AvroType | undefined } = {},
): Json {
  const cursor = cursorFor(reader)
  const input = new ByteReader(bytes, cursor)
  const json = new Decoder(input, cursor, isStandard).value(writer, reader)
  if (input.left > 0)
    cursor.fail(
      `is followed by ${input.left} unread bytes, so the record may have been written with a ` +
        'different schema',
    )
  return json
}

class Decoder {
  readonly #input: ByteReader
  readonly #cursor: RecordCursor
  readonly #isStandard: boolean

  constructor(input: ByteReader, cursor: RecordCursor, isStandard: boolean) {
    this.#input = input
    this.#cursor = cursor
    this.#isStandard = isStandard
  }

  value(writer: AvroType, reader: AvroType): Json {
    let index = -1
    let written = writer
    if (writer.kind === 'union') {
      index = Number(this.#input.zigzag())
      written =
        writer.branches[index] ??
        this.#cursor.fail(`has the union branch index ${index}, which is out of range`)
    }
    if (reader.kind !== 'union') return this.#single(written, reader)
    if (reader !== writer) {
      this.#cursor.count(reader.branches.length / 8)
      index = reader.branches.findIndex((branch) => branchName(branch) === branchName(written))
      if (index === -1) index = reader.branches.findIndex((branch) => isSame(branch, written))
      if (index === -1)
        index = reader.branches.findIndex(({ kind }) => promotes(written.kind, kind))
    }
    const branch = reader.branches[index] ?? this.#unreadable(written)
    const json = this.#single(written, branch)
    const isBare = json === null || (!this.#isStandard && canOmitBranchName(reader, index, json))
    return isBare ? json : new Map([[branchName(branch), json]])
  }

  #single(writer: AvroType, reader: AvroType): Json {
    const input = this.#input
    if (writer.kind !== reader.kind && !promotes(writer.kind, reader.kind)) this.#unreadable(writer)
    switch (writer.kind) {
      case 'boolean':
        return input.take(1)[0] !== 0
      case 'int':
      case 'long': {
        const value = input.zigzag()
        return (
          (this.#isStandard ? undefined : timeFormOf(reader)?.text(value)) ?? integerJson(value)
        )
      }
      case 'float':
        return floatJson(input.take(4).readFloatLE(), 4)
      case 'double':
        return floatJson(input.take(8).readDoubleLE(), 8)
      case 'string':
      case 'bytes':
        return this.#bytes(input.take(Number(input.zigzag())), reader)
      case 'fixed':
        return this.#bytes(input.take(writer.size), reader)
      case 'enum':
        return this.#symbol(writer, reader as AvroEnum)
      case 'array': {
        const items: Json[] = []
        this.#blocks(() =>
          items.push(this.#below(items.length, writer.items, (reader as typeof writer).items)),
        )
        return items
      }
      case 'map': {
        const members: JsonObject = new Map()
        this.#blocks(() => {
          const key = input.take(Number(input.zigzag())).toString()
          members.set(key, this.#below(key, writer.values, (reader as typeof writer).values))
        })
        return members
      }
      case 'record':
        return this.#record(writer, reader as AvroRecord)
      default:
        return null
    }
  }

  #bytes(bytes: Buffer, reader: AvroType): Json {
    if (reader.kind === 'string') return bytes.toString()
    if (this.#isStandard) return bytes.toString('latin1')
    const decimal = decimalOf(reader)
    if (decimal !== undefined) return decimalJson(bytes, decimal, this.#cursor)
    return isFixedUuid(reader) ? uuidText(bytes) : bytes.toString('base64')
  }

  #symbol(writer: AvroEnum, reader: AvroEnum): string {
    const index = Number(this.#input.zigzag())
    const symbol =
      writer.symbols[index] ??
      this.#cursor.fail(`has the enum index ${index}, which is out of range`)
    this.#cursor.count(symbol.length / 64)
    if (reader.indexes.has(symbol)) return symbol
    return (
      reader.default ??
      this.#cursor.fail(`is ${symbol}, which is not a symbol of the enum in the reader's schema`)
    )
  }

  #blocks(item: () => void): void {
    for (let count = this.#input.zigzag(); count !== 0n; count = this.#input.zigzag()) {
      // A negative count is followed by the size of the block.
      if (count < 0n) this.#input.zigzag()
      for (let left = Math.abs(Number(count)); left > 0; left--) item()
    }
  }

  #record(writer: AvroRecord, reader: AvroRecord): JsonObject {
    const json: JsonObject = new Map()
    const renamed = reader === writer ? undefined : aliasesOf(reader)
    for (const { name, type } of writer.fields.values()) {
      const field = reader.fields.get(name) ?? renamed?.get(name)
      this.#cursor.count(name.length / 64)
      const value = this.#below(name, type, field?.type ?? type)
      if (field !== undefined) json.set(field.name, value)
    }
    if (reader === writer) return json
    const value = (field: AvroField) =>
      json.has(field.name) ? json.get(field.name)! : this.#default(field)
    return new Map([...reader.fields.values()].map((field) => [field.name, value(field)]))
  }

  #default({ name, type, default: given }: AvroField): Json {
    this.#cursor.enter(name)
    if (given === undefined)
      this.#cursor.fail("is not in the record and has no default in the reader's schema")
    const input = new ByteReader(encodeAvro(type, given, { isStandard: true }), this.#cursor)
    const json = new Decoder(input, this.#cursor, this.#isStandard).value(type, type)
    this.#cursor.leave()
    return json
  }

  #below(step: string | number, writer: AvroType, reader: AvroType): Json {
    this.#cursor.enter(step)
    const json = this.value(writer, reader)
    this.#cursor.leave()
    return json
  }

  #unreadable(written: AvroType): never {
    this.#cursor.fail(
      `has the type ${branchName(written)}, which does not match the reader's schema`,
    )
  }
}

function isSame(reader: AvroType, writer: AvroType): boolean {
  if (reader.kind !== writer.kind) return false
  if (!isNamed(reader) || !isNamed(writer)) return true
  return reader.name === writer.name || reader.aliases.includes(writer.fullName)
}

const byAlias = new WeakMap<AvroRecord, ReadonlyMap<string, AvroField>>()

function aliasesOf(record: AvroRecord): ReadonlyMap<string, AvroField> {
  if (!byAlias.has(record)) {
    const fields = [...record.fields.values()]
    byAlias.set(
      record,
      new Map(fields.flatMap((field) => field.aliases.map((alias) => [alias, field]))),
    )
  }
  return byAlias.get(record)!
}
