// Decodes Avro's binary encoding to values that the encoder converts back to the same data. If a
// reader schema is given, fields are renamed, dropped or filled with defaults to match it. Each
// pair of writer type and reader type is compiled to a cached closure, which calls the closures of
// its nested types.
import { ByteReader } from '../bytes.ts'
import { type LossListener, RecordCursor } from '../cursor.ts'
import { datumOf } from '../datum.ts'
import { compactInteger, type Integer } from '../numbers.ts'
import { type RecordBuilder, recordOf, type Representation } from '../representation.ts'
import { promotes } from './compatibility.ts'
import { avroEncoder, type AvroJsonOptions, rootName } from './encoder.ts'
import { decimalJson, decimalOf, isFixedUuid, rescaled, timeFormOf, uuidText } from './logical.ts'
import type { AvroEnum, AvroField, AvroRecord, AvroType, AvroUnion } from './schema.ts'
import { branchName, isNamed } from './schema.ts'
import { branchesOf, jsonKindOfType } from './unions.ts'

/**
 * The number of prepared types and fields above which a decoder starts again with an empty plan.
 * Two schemas can form far more pairs of types than either has types.
 */
const MAX_PLAN_SIZE = 200_000
/** The encoded form of a reader's default value is kept if it has at most this many bytes. */
const MAX_KEPT_DEFAULT_BYTES = 256

interface DecoderOptions extends AvroJsonOptions {
  readonly reader?: AvroType | undefined
  readonly onLoss?: LossListener | undefined
}

/**
 * Returns a function that decodes one value, from the position `start` on. The function throws
 * InvalidRecord if the bytes are invalid or if any are left over, which indicates a different
 * schema.
 */
export function avroDecoder<Value>(
  writer: AvroType,
  representation: Representation<Value>,
  { isStandard = false, reader = writer, onLoss }: DecoderOptions = {},
): (bytes: Uint8Array, start?: number) => Value {
  const root = rootName(reader)
  let plan: Plan | undefined
  let read: Read
  return (bytes, start) => {
    if (plan === undefined || plan.size > MAX_PLAN_SIZE) {
      plan = new Plan(representation, isStandard)
      read = plan.readerOf(writer, reader)
    }
    const input = new ByteReader(bytes, new RecordCursor(root, onLoss), start)
    const value = read(input)
    if (input.left > 0)
      input.cursor.fail(
        `is followed by ${input.left} unread bytes, so the record may have been written with a ` +
          'different schema',
      )
    return value as Value
  }
}

/** Returns a function that decodes one value of several, and also returns where it ends. */
export function avroValueReader<Value>(
  type: AvroType,
  representation: Representation<Value>,
): (bytes: Uint8Array, start: number) => { value: Value; end: number } {
  const read = new Plan(representation, false).readerOf(type, type)
  return (bytes, start) => {
    const input = new ByteReader(bytes, new RecordCursor(rootName(type)), start)
    return { value: read(input) as Value, end: input.at }
  }
}

type Read = (input: ByteReader) => unknown

interface WrittenField {
  readonly name: string
  /** How much the name counts toward the limit on the number of values. */
  readonly nameCost: number
  /** The index among the reader's fields, or -1 if the field is dropped. */
  readonly position: number
  readonly read: Read
}

interface RecordPlan {
  readonly written: readonly WrittenField[]
  /** The reader's fields that the writer does not have. */
  readonly defaults: readonly { position: number; read: Read }[]
  /** Whether the writer has exactly the reader's fields, in the same order. */
  readonly isInOrder: boolean
  /** An array with one element for each of the reader's fields, to copy for each record. */
  readonly blank: readonly unknown[]
  readonly builder: RecordBuilder
}

/**
 * Builds and caches a read function for each pair of writer type and reader type. Record fields and
 * union branches are prepared on first use, because types can be recursive.
 */
class Plan {
  size = 0
  readonly #representation: Representation
  readonly #isStandard: boolean
  readonly #readers = new Map<AvroType, Map<AvroType, Read>>()

  constructor(representation: Representation, isStandard: boolean) {
    this.#representation = representation
    this.#isStandard = isStandard
  }

  readerOf(writer: AvroType, reader: AvroType): Read {
    const known = this.#readers.get(writer) ?? new Map<AvroType, Read>()
    this.#readers.set(writer, known)
    if (!known.has(reader)) {
      this.size++
      known.set(reader, this.#prepare(writer, reader))
    }
    return known.get(reader)!
  }

  #prepare(writer: AvroType, reader: AvroType): Read {
    if (writer.kind === 'union') return this.#fromUnion(writer, reader)
    if (reader.kind === 'union') return this.#intoUnion(writer, reader)
    if (writer.kind !== reader.kind && !promotes(writer.kind, reader.kind)) return mismatch(writer)
    const representation = this.#representation
    switch (writer.kind) {
      case 'null':
        return () => null
      case 'boolean':
        return (input) => input.bytes[input.skip(1)] !== 0
      case 'int':
      case 'long':
        return this.#integer(writer, reader)
      case 'float':
        return (input) => representation.float(input.float(4), 4)
      case 'double':
        return (input) => representation.float(input.float(8), 8)
      case 'string':
      case 'bytes':
        return reader.kind === 'string' ? readString : this.#bytes(writer, reader, undefined)
      case 'fixed':
        return this.#bytes(writer, reader, writer.size)
      case 'enum':
        return enumReader(writer, reader as AvroEnum)
      case 'array':
        return arrayReader(this.readerOf(writer.items, (reader as typeof writer).items))
      case 'map':
        return this.#map(this.readerOf(writer.values, (reader as typeof writer).values))
      case 'record':
        return this.#record(writer, reader as AvroRecord)
    }
  }

  #integer(writer: AvroType, reader: AvroType): Read {
    const representation = this.#representation
    if (reader.kind === 'double') return (input) => representation.float(Number(input.zigzag()), 8)
    if (reader.kind === 'float')
      return (input) => representation.float(Math.fround(Number(input.zigzag())), 4)
    const form = this.#isStandard ? undefined : timeFormOf(reader)
    if (form === undefined) return (input) => representation.integer(input.zigzag())
    const written = timeFormOf(writer) ?? form
    const inForm = (count: Integer) => form.text(count) ?? representation.integer(count)
    if (written === form) return (input) => inForm(input.zigzag())
    const limit = reader.kind === 'int' ? 2n ** 31n : 2n ** 63n
    return (input) => {
      const value = input.zigzag()
      const count = rescaled(BigInt(value), written.unitNanos, form.unitNanos)
      if (count !== undefined && count >= -limit && count < limit)
        return inForm(compactInteger(count))
      // A time that the reader's unit cannot hold keeps the writer's form. A count that is no date
      // at all, such as Long.MAX_VALUE, stands for the end of time.
      return written.text(value) ?? inForm(compactInteger(value < 0 ? -limit : limit - 1n))
    }
  }

  #fromUnion(writer: AvroUnion, reader: AvroType): Read {
    const readers: Read[] = []
    this.size += writer.branches.length
    const prepare = (index: number, cursor: RecordCursor) => {
      const written =
        writer.branches[index] ??
        cursor.fail(`has the union branch index ${index}, which is out of range`)
      return (readers[index] =
        reader === writer ? this.#branch(written, writer, index) : this.readerOf(written, reader))
    }
    return (input) => {
      const index = input.zigzagSize()
      return (readers[index] ?? prepare(index, input.cursor))(input)
    }
  }

  #intoUnion(writer: AvroType, reader: AvroUnion): Read {
    const { branches } = reader
    const prepare = () => {
      let index = branches.findIndex((branch) => branchName(branch) === branchName(writer))
      if (index === -1) index = branches.findIndex((branch) => isSame(branch, writer))
      if (index === -1) index = branches.findIndex(({ kind }) => promotes(writer.kind, kind))
      return index === -1 ? mismatch(writer) : this.#branch(writer, reader, index)
    }
    let read: Read | undefined
    return (input) => {
      input.cursor.count(branches.length / 8)
      return (read ??= prepare())(input)
    }
  }

  /**
   * Returns the reader for one branch of a union. A non-null value is wrapped as `{branchName:
   * value}`. Outside the standard JSON encoding, the wrapper is omitted if the bare value would be
   * encoded as this branch again.
   */
  #branch(writer: AvroType, union: AvroUnion, index: number): Read {
    const branch = union.branches[index]!
    const read = this.readerOf(writer, branch)
    if (branch.kind === 'null') return read
    let wrapper: RecordBuilder | undefined
    const wrap = (value: unknown) =>
      recordOf((wrapper ??= this.#representation.record([branchName(branch)])), [value])
    const branches = branchesOf(union)
    const kind = jsonKindOfType(branch)
    if (this.#isStandard || !branches.isOnly(kind, index)) return (input) => wrap(read(input))
    const canBeBare = unwrappedPredicate(branch, union)
    if (canBeBare === undefined) return read
    return (input) => {
      const value = read(input)
      return canBeBare(value) ? value : wrap(value)
    }
  }

  /**
   * `size` is the length of an Avro `fixed`. It is undefined for `bytes`, whose values start with
   * their length.
   */
  #bytes(writer: AvroType, reader: AvroType, size: number | undefined): Read {
    const take = (input: ByteReader) => input.take(size ?? input.zigzagSize())
    if (this.#isStandard) return (input) => take(input).toString('latin1')
    const scale = decimalOf(reader)?.scale
    if (scale !== undefined) {
      const written = decimalOf(writer)?.scale ?? scale
      return (input) =>
        this.#representation.json(decimalJson(take(input), written, scale, input.cursor))
    }
    if (isFixedUuid(reader)) return (input) => uuidText(take(input))
    return (input) => take(input).toString('base64')
  }

  #map(read: Read): Read {
    const representation = this.#representation
    return (input) => {
      const names: string[] = []
      const values: unknown[] = []
      for (let left = blockCount(input); left > 0; left = left - 1 || blockCount(input)) {
        const name = readString(input)
        input.cursor.enter(name)
        names.push(name)
        values.push(read(input))
        input.cursor.leave()
      }
      return representation.object(names, values)
    }
  }

  #record(writer: AvroRecord, reader: AvroRecord): Read {
    let plan: RecordPlan | undefined
    return (input) => {
      plan ??= this.#fields(writer, reader)
      return plan.isInOrder ? readInOrder(plan, input) : readRearranged(plan, input)
    }
  }

  #fields(writer: AvroRecord, reader: AvroRecord): RecordPlan {
    const fields = [...reader.fields.values()]
    this.size += writer.fields.size + fields.length
    const positions = new Map([
      ...fields.flatMap(({ aliases }, i) => aliases.map((alias) => [alias, i] as const)),
      ...fields.map(({ name }, i) => [name, i] as const),
    ])
    const written = Array.from(writer.fields.values(), ({ name, type }) => {
      const position = positions.get(name) ?? -1
      const read = this.readerOf(type, fields[position]?.type ?? type)
      return { name, nameCost: name.length / 64, position, read }
    })
    const filled = new Set(written.map(({ position }) => position))
    return {
      written,
      defaults: fields.flatMap((field, position) =>
        filled.has(position) ? [] : { position, read: this.#default(field) },
      ),
      isInOrder:
        written.length === fields.length && written.every(({ position }, i) => position === i),
      blank: fields.map(() => null),
      builder: this.#representation.record(fields.map(({ name }) => name)),
    }
  }

  /** Decodes the default value again for each record, so that records share no objects. */
  #default({ name, type, default: given }: AvroField): Read {
    const read = this.readerOf(type, type)
    let kept: Buffer | undefined
    return ({ cursor }) => {
      cursor.enter(name)
      if (given === undefined)
        cursor.fail("is not in the record and has no default in the reader's schema")
      const bytes = kept ?? avroEncoder(type, { isStandard: true })(given)
      if (bytes.length <= MAX_KEPT_DEFAULT_BYTES) kept = bytes
      const value = read(new ByteReader(bytes, cursor))
      cursor.leave()
      return value
    }
  }
}

function readInOrder({ written, builder }: RecordPlan, input: ByteReader): unknown {
  const record = builder.create()
  for (let i = 0; i < written.length; i++) builder.set(record, i, readField(written[i]!, i, input))
  if (written.length > 0) input.cursor.leave()
  return record
}

function readRearranged(plan: RecordPlan, input: ByteReader): unknown {
  const { written, defaults, blank, builder } = plan
  const values = blank.slice()
  for (let i = 0; i < written.length; i++) {
    const field = written[i]!
    const value = readField(field, i, input)
    if (field.position !== -1) values[field.position] = value
  }
  if (written.length > 0) input.cursor.leave()
  for (const { position, read } of defaults) values[position] = read(input)
  return recordOf(builder, values)
}

/** The cursor stays at the field, so the caller must leave the last one. */
function readField({ name, nameCost, read }: WrittenField, index: number, input: ByteReader) {
  const { cursor } = input
  if (index > 0) cursor.moveTo(name, nameCost)
  else {
    cursor.count(nameCost)
    cursor.enter(name)
  }
  return read(input)
}

/**
 * Returns a predicate that tells whether a value of this union branch can be written without the
 * branch's name, or undefined if every value can. The caller must ensure that no other branch has
 * the same JSON type.
 */
function unwrappedPredicate(
  branch: AvroType,
  union: AvroUnion,
): ((value: unknown) => boolean) | undefined {
  // NaN and the infinities are strings, and a time that is out of range is a number.
  if (branch.kind === 'float' || branch.kind === 'double')
    return (value) => typeof value !== 'string'
  if (timeFormOf(branch) !== undefined) return (value) => typeof value === 'string'
  // A number that is written as a string would select a branch of strings.
  if (jsonKindOfType(branch) === 'number' && union.branches.map(jsonKindOfType).includes('string'))
    return (value) => typeof value !== 'string'
  // An object with one member could be mistaken for a value that names its branch.
  if (branch.kind === 'map' || (branch.kind === 'record' && branch.fields.size === 1)) {
    const branches = branchesOf(union)
    return (value) => branches.namedBy(datumOf(value)) === undefined
  }
  return undefined
}

function readString(input: ByteReader): string {
  return input.text(input.zigzagSize())
}

function enumReader(writer: AvroEnum, reader: AvroEnum): Read {
  return (input) => {
    const index = input.zigzagSize()
    const symbol =
      writer.symbols[index] ??
      input.cursor.fail(`has the enum index ${index}, which is out of range`)
    input.cursor.count(symbol.length / 64)
    if (reader === writer || reader.indexes.has(symbol)) return symbol
    return (
      reader.default ??
      input.cursor.fail(`is ${symbol}, which is not a symbol of the enum in the reader's schema`)
    )
  }
}

function arrayReader(read: Read): Read {
  return (input) => {
    const items: unknown[] = []
    for (let left = blockCount(input); left > 0; left = left - 1 || blockCount(input)) {
      input.cursor.enter(items.length)
      items.push(read(input))
      input.cursor.leave()
    }
    return items
  }
}

/** Returns the number of items in the next block of an array or map. The last block has none. */
function blockCount(input: ByteReader): number {
  const count = input.zigzagSize()
  // A negative count is followed by the size of the block.
  if (count < 0) input.zigzag()
  return Math.abs(count)
}

function mismatch(writer: AvroType): Read {
  return ({ cursor }) =>
    cursor.fail(`has the type ${branchName(writer)}, which does not match the reader's schema`)
}

function isSame(reader: AvroType, writer: AvroType): boolean {
  if (reader.kind !== writer.kind) return false
  if (!isNamed(reader) || !isNamed(writer)) return true
  return reader.name === writer.name || reader.aliases.includes(writer.fullName)
}
