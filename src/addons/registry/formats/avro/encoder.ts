// Encodes values in Avro's binary encoding. An omitted field gets its default value, or else null
// if it is nullable. Each type is compiled once into a closure, which calls the closures of its
// nested types.
import { ByteWriter, fromBase64 } from '../bytes.ts'
import { RecordCursor } from '../cursor.ts'
import { type Datum, datumOf, internedName, Members } from '../datum.ts'
import { type InvalidRecord, quoted, truncateText } from '../errors.ts'
import { floatOf, integerOf, wrapInteger } from '../numbers.ts'
import { decimalBytes, decimalOf, isFixedUuid, isUuid, isUuidText } from './logical.ts'
import { timeFormOf, uuidBytes } from './logical.ts'
import type { AvroEnum, AvroField, AvroRecord, AvroType, AvroUnion } from './schema.ts'
import { branchName, isNamed } from './schema.ts'
import { branchesOf } from './unions.ts'

export interface AvroJsonOptions {
  /**
   * If true, use Avro's standard JSON encoding, which is also used for default values: one
   * character per byte, and no logical types. By default, bytes are base64 and logical types are
   * converted.
   */
  readonly isStandard?: boolean
}

/**
 * Returns a function that encodes one value, after `prefix` if that is given. The function throws
 * InvalidRecord if the value does not match the type.
 */
export function avroEncoder(
  type: AvroType,
  { isStandard = false }: AvroJsonOptions = {},
): (value: unknown, prefix?: Uint8Array) => Buffer {
  const write = writerOf(type, isStandard)
  const root = rootName(type)
  return (value, prefix) => {
    const output = new ByteWriter(new RecordCursor(root), prefix)
    write(datumOf(value), output)
    return output.finish()
  }
}

/** Returns the first part of the paths in error messages. */
export function rootName(type: AvroType): string {
  return isNamed(type) ? type.name : 'The value'
}

type Write = (datum: Datum, output: ByteWriter) => void

const standardWriters = new WeakMap<AvroType, Write>()
const readableWriters = new WeakMap<AvroType, Write>()

function writerOf(type: AvroType, isStandard: boolean): Write {
  const writers = isStandard ? standardWriters : readableWriters
  if (!writers.has(type)) writers.set(type, prepare(type, isStandard))
  return writers.get(type)!
}

function prepare(type: AvroType, isStandard: boolean): Write {
  switch (type.kind) {
    case 'null':
      return (datum, output) => {
        if (datum !== null) output.cursor.expected('null', datum)
      }
    case 'boolean':
      return (datum, output) => {
        if (typeof datum !== 'boolean') output.cursor.expected('true or false', datum)
        output.varint(datum === true ? 1 : 0)
      }
    case 'int':
    case 'long':
      return integerWriter(type, isStandard)
    case 'float':
    case 'double': {
      const size = type.kind === 'float' ? 4 : 8
      return (datum, output) =>
        output.float(floatOf(datum, size) ?? output.cursor.expected(`a ${type.kind}`, datum), size)
    }
    case 'string':
      if (isStandard || !isUuid(type)) return writeString
      return (datum, output) =>
        writeString(isUuidText(datum) ? datum : output.cursor.expected('a UUID', datum), output)
    case 'bytes': {
      const bytesOf = bytesParser(type, undefined, isStandard)
      return (datum, output) => {
        const bytes = bytesOf(datum, output.cursor)
        countBytes(bytes.length, output)
        output.zigzag(bytes.length)
        output.put(bytes)
      }
    }
    case 'fixed': {
      const bytesOf = bytesParser(type, type.size, isStandard)
      return (datum, output) => output.put(bytesOf(datum, output.cursor))
    }
    case 'enum':
      return enumWriter(type)
    case 'array':
      return arrayWriter(writerOf(type.items, isStandard))
    case 'map':
      return mapWriter(writerOf(type.values, isStandard))
    case 'record':
      return recordWriter(type, isStandard)
    case 'union':
      return unionWriter(type, isStandard)
  }
}

function integerWriter(type: AvroType, isStandard: boolean): Write {
  const bits = type.kind === 'int' ? 32 : 64
  const time = timeFormOf(type)
  const form = isStandard ? undefined : time
  return (datum, output) => {
    let value = typeof datum === 'string' ? form?.parse(datum) : undefined
    if (value === undefined) {
      value = integerOf(datum)
      if (value !== undefined && typeof datum === 'string' && time?.ambiguous.test(datum)) {
        const advice = form === undefined ? '' : `${form.looks} or `
        output.cursor.fail(
          `is ambiguous as ${quoted(datum)}: expected ${advice}the stored number without quotes`,
        )
      }
    }
    if (value !== undefined && wrapInteger(value, bits, true) === value) output.zigzag(value)
    else output.cursor.expected(form?.looks ?? `an integer (${type.kind})`, datum)
  }
}

function writeString(datum: Datum, output: ByteWriter): void {
  if (typeof datum === 'string') countBytes(output.text(datum, 'zigzag'), output)
  else output.cursor.expected('a string', datum)
}

/**
 * Counts every 64 bytes as one value toward MAX_RECORD_VALUES, because a small input can expand to
 * a large default value many times.
 */
function countBytes(length: number, output: ByteWriter): void {
  output.cursor.count(length / 64)
}

function bytesParser(
  type: AvroType,
  size: number | undefined,
  isStandard: boolean,
): (datum: Datum, cursor: RecordCursor) => Buffer {
  const decimal = isStandard ? undefined : decimalOf(type)
  if (decimal !== undefined) return (datum, cursor) => decimalBytes(datum, decimal, size, cursor)
  if (!isStandard && isFixedUuid(type))
    return (datum, cursor) => uuidBytes(datum) ?? cursor.expected('a UUID', datum)
  const how = isStandard ? 'as a string with one character per byte' : 'in base64'
  return (datum, cursor) => {
    const bytes = isStandard ? fromLatin1(datum) : fromBase64(datum)
    if (bytes !== undefined && bytes.length === (size ?? bytes.length)) return bytes
    return cursor.expected(`${size === undefined ? '' : `${size} `}bytes ${how}`, datum)
  }
}

function fromLatin1(datum: Datum): Buffer | undefined {
  if (Buffer.isBuffer(datum)) return datum
  const isNarrow = typeof datum === 'string' && !/[\u0100-\uffff]/.test(datum)
  return isNarrow ? Buffer.from(datum, 'latin1') : undefined
}

function enumWriter({ indexes, symbols }: AvroEnum): Write {
  return (datum, output) => {
    const index = typeof datum === 'string' ? indexes.get(datum) : undefined
    output.zigzag(
      index ?? output.cursor.expected(`one of ${truncateText(symbols.join(', '))}`, datum),
    )
  }
}

function arrayWriter(write: Write): Write {
  return (datum, output) => {
    const { cursor } = output
    if (!Array.isArray(datum)) return cursor.expected('an array', datum)
    const { length } = datum
    if (length > 0) output.zigzag(length)
    for (let i = 0; i < length; i++) {
      cursor.enter(i)
      write(datumOf(datum[i]), output)
      cursor.leave()
    }
    output.zigzag(0)
  }
}

function mapWriter(write: Write): Write {
  return (datum, output) => {
    const { cursor } = output
    if (!(datum instanceof Members)) return cursor.expected('an object', datum)
    const { names, values } = datum
    if (names.length > 0) output.zigzag(names.length)
    for (let i = 0; i < names.length; i++) {
      writeString(names[i]!, output)
      cursor.enter(names[i]!)
      write(datumOf(values[i]), output)
      cursor.leave()
    }
    output.zigzag(0)
  }
}

function recordWriter(type: AvroRecord, isStandard: boolean): Write {
  // The fields are prepared on first use, because they can refer to the record itself.
  let fields: RecordFields | undefined
  return (datum, output) => {
    const { cursor } = output
    if (!(datum instanceof Members)) return cursor.expected('an object', datum)
    fields ??= prepareFields(type, isStandard)
    const { names, writers, omitted } = fields
    const values = inFieldOrder(datum, fields, cursor)
    for (let i = 0; i < names.length; i++) {
      const value = values[i]
      cursor.enter(names[i]!)
      if (value === undefined) omitted[i]!(output)
      else writers[i]!(datumOf(value), output)
      cursor.leave()
    }
  }
}

interface RecordFields {
  readonly names: readonly string[]
  readonly positions: ReadonlyMap<string, number>
  readonly writers: readonly Write[]
  /** For each field, the function that writes it if the value omits it. */
  readonly omitted: readonly ((output: ByteWriter) => void)[]
}

function prepareFields(type: AvroRecord, isStandard: boolean): RecordFields {
  const fields = [...type.fields.values()]
  const names = fields.map(({ name }) => internedName(name))
  return {
    names,
    positions: new Map(names.map((name, position) => [name, position])),
    writers: fields.map((field) => writerOf(field.type, isStandard)),
    omitted: fields.map(defaultWriter),
  }
}

function defaultWriter({ type, default: given }: AvroField): (output: ByteWriter) => void {
  const isNullable = type.kind === 'union' && type.branches.some(({ kind }) => kind === 'null')
  if (given === undefined && !isNullable)
    return (output) => output.cursor.fail('is missing and has no default')
  const write = writerOf(type, true)
  const datum = datumOf(given)
  return (output) => write(datum, output)
}

/** Returns the value of each field, or undefined for an omitted one. */
function inFieldOrder(
  { names, values }: Members,
  fields: RecordFields,
  cursor: RecordCursor,
): readonly unknown[] {
  let same = 0
  while (same < names.length && names[same] === fields.names[same]) same++
  if (same === names.length) return values
  const ordered = values.slice(0, same)
  for (let i = same; i < names.length; i++) {
    const name = names[i]!
    ordered[fields.positions.get(name) ?? cursor.fail(`has no field ${quoted(name)}`)] = values[i]
  }
  return ordered
}

function unionWriter(type: AvroUnion, isStandard: boolean): Write {
  const branches = branchesOf(type)
  const writers = type.branches.map((branch) => writerOf(branch, isStandard))
  const attempt = (index: number, datum: Datum, output: ByteWriter) => {
    const start = output.length
    const error = output.cursor.attempt(() => {
      output.zigzag(index)
      writers[index]!(datum, output)
    })
    if (error !== undefined) output.truncate(start)
    return error
  }
  return (datum, output) => {
    const named = branches.namedBy(datum)
    // With `isStandard`, which is also used for field defaults, numeric branches are not reordered
    // by exactness, because a default value belongs to the first branch that it matches.
    const candidates = branches.candidates(datum, !isStandard)
    let first: InvalidRecord | undefined
    if (named !== undefined) {
      first = attempt(named, datumOf((datum as Members).values[0]), output)
      if (first === undefined) return
    } else if (candidates.length === 1) {
      output.zigzag(candidates[0]!)
      return writers[candidates[0]!]!(datum, output)
    }
    for (const index of candidates) {
      const error = attempt(index, datum, output)
      if (error === undefined) return
      first ??= error
    }
    if (first !== undefined) throw first
    output.cursor.expected(truncateText(type.branches.map(branchName).join(' or ')), datum)
  }
}
