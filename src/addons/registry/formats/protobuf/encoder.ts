// Encodes values in Protobuf's JSON mapping as binary messages, with the fields in the order of
// their numbers. Each message type is prepared once, on first use, as a list of closures.
import { ByteWriter, fromBase64 } from '../bytes.ts'
import { RecordCursor } from '../cursor.ts'
import { type Datum, datumOf, internedName, Members } from '../datum.ts'
import { quoted } from '../errors.ts'
import { floatOf, type Integer, integerOf, wrapInteger } from '../numbers.ts'
import { builtInType, serializedIn, typeNameIn } from './any.ts'
import type { EnumType, LinkedField, MessageType, TypeLookup } from './link.ts'
import { mapEntryOf } from './link.ts'
import { ANY, hasOwnForm, NULL_VALUE, plainForm } from './well-known-json.ts'
import { acceptsWire, GROUP_END, integerRange, LENGTH, wireTypeOf } from './wire.ts'
import type { UnknownFields } from './unknown-fields.ts'

type Write = (datum: Datum, output: ByteWriter) => void

interface FieldPlan {
  readonly field: LinkedField
  readonly name: string
  /** The index of the field's value among those of the message. */
  readonly position: number
  readonly oneof: unknown
  readonly holdsNull: boolean
  readonly write: Write
}

interface MessagePlan {
  readonly type: MessageType
  /** The declared fields, sorted by number. */
  readonly fields: readonly FieldPlan[]
  /** The declared fields by name and JSON name, and the other fields that have been used. */
  readonly named: Map<string, FieldPlan>
  readonly required: readonly FieldPlan[]
  /** An array with `undefined` for each declared field, to copy for each message. */
  readonly blank: readonly undefined[]
}

/** Finds a field that the message type lacks in another version of its schema. */
export type OtherFields = (type: MessageType, name: string) => LinkedField | undefined

export class ProtobufEncoder {
  readonly #schema: TypeLookup
  readonly #otherFields: OtherFields | undefined
  readonly #writers = new Map<MessageType, Write>()

  constructor(schema: TypeLookup, otherFields?: OtherFields) {
    this.#otherFields = otherFields
    this.#schema = schema
  }

  /**
   * Encodes a message, after `prefix` if that is given. Throws InvalidRecord if the value does not
   * match the type.
   */
  encode(
    type: MessageType,
    value: unknown,
    prefix?: Uint8Array,
    cursor = new RecordCursor(type.declaration.name),
  ): Buffer {
    const output = new ByteWriter(cursor, prefix)
    this.#writerOf(type)(datumOf(value), output)
    return output.finish()
  }

  #writerOf(type: MessageType): Write {
    let write = this.#writers.get(type)
    if (write === undefined) this.#writers.set(type, (write = this.#messageWriter(type)))
    return write
  }

  #messageWriter(type: MessageType): Write {
    const { fullName } = type
    let plan: MessagePlan | undefined
    const write: Write = (datum, output) => {
      if (!(datum instanceof Members)) return output.cursor.expected('an object', datum)
      this.#message((plan ??= this.#plan(type)), datum, output)
    }
    if (fullName === ANY) return (datum, output) => write(this.#any(datum, output.cursor), output)
    if (!hasOwnForm(fullName)) return write
    return (datum, output) => write(plainForm(fullName, datum, output.cursor), output)
  }

  #message(plan: MessagePlan, { names, values, unknownFields }: Members, output: ByteWriter): void {
    const cursor: RecordCursor = output.cursor
    const given: (Datum | undefined)[] = plan.blank.slice()
    let oneofs: Map<unknown, string> | undefined
    let extensions: FieldPlan[] | undefined
    for (let i = 0; i < names.length; i++) {
      const name = names[i]!
      const field = plan.named.get(name) ?? this.#extension(plan, name, cursor)
      const datum = datumOf(values[i])
      if (datum === null && !field.holdsNull) continue
      if (field.oneof !== undefined) {
        const other = oneofs?.get(field.oneof)
        if (other !== undefined) conflict(other, name, cursor)
        oneofs = (oneofs ?? new Map<unknown, string>()).set(field.oneof, name)
      } else if (given[field.position] !== undefined) {
        conflict(name === field.name ? field.field.jsonName : field.name, name, cursor)
      }
      if (field.position >= plan.fields.length) (extensions ??= []).push(field)
      given[field.position] = datum
    }
    cursor.count(plan.fields.length)
    for (const { name, position } of plan.required)
      if (given[position] === undefined) cursor.fail(`lacks the required field ${name}`)
    const fields =
      extensions === undefined
        ? plan.fields
        : [...plan.fields, ...extensions].sort((a, b) => a.field.number - b.field.number)
    const unknown = unknownFields?.owner === plan.type.fullName ? unknownFields : undefined
    // An unknown field may belong to a oneof that has a value, and the last member of a oneof wins.
    if (unknown !== undefined && oneofs !== undefined) writeUnknown(unknown, fields, given, output)
    for (let i = 0; i < fields.length; i++) {
      const { name, position, write } = fields[i]!
      const datum = given[position]
      if (datum === undefined) continue
      cursor.enter(name)
      write(datum, output)
      cursor.leave()
    }
    if (unknown !== undefined && oneofs === undefined) writeUnknown(unknown, fields, given, output)
  }

  #plan(type: MessageType): MessagePlan {
    const declared = Array.from(type.fields.values(), (field, i) => this.#field(field, i, type))
    const byField = new Map(declared.map((each) => [each.field, each]))
    return {
      type,
      fields: declared.toSorted((a, b) => a.field.number - b.field.number),
      named: new Map(
        Array.from(type.names, ([name, field]) => [internedName(name), byField.get(field)!]),
      ),
      required: declared.filter(({ field }) => field.isRequired),
      blank: declared.map(() => undefined),
    }
  }

  #extension({ type, named }: MessagePlan, name: string, cursor: RecordCursor): FieldPlan {
    const field =
      this.#schema.extensions.get(type.fullName)?.get(name) ??
      this.#otherFields?.(type, name) ??
      cursor.fail(`has no field ${quoted(name)}`)
    // `named` has at least one entry for each field, so its size is a position that no field uses
    // yet.
    const plan = this.#field(field, named.size, type)
    named.set(field.name, plan)
    return plan
  }

  #field(field: LinkedField, position: number, owner: MessageType): FieldPlan {
    const { name, type, isRepeated } = field
    const holdsNull =
      !isRepeated &&
      typeof type !== 'string' &&
      [NULL_VALUE, 'google.protobuf.Value'].includes(type.fullName)
    const value = this.#valueWriter(field)
    const write = isRepeated
      ? repeatedWriter(field, value)
      : singleWriter(field, value, field.hasPresence || owner.isMapEntry)
    return { field, name, position, oneof: field.declaration.oneof, holdsNull, write }
  }

  /** Returns a function that writes a value of the field, without the leading tag. */
  #valueWriter({ type, number, isGroup }: LinkedField): Write {
    if (typeof type === 'string') return scalarWriter(type)
    if (type.kind === 'enum') return enumWriter(type)
    const write = this.#writerOf(type)
    if (!isGroup) return lengthPrefixed(write)
    return (datum, output) => {
      write(datum, output)
      output.varint(number * 8 + GROUP_END)
    }
  }

  #any(datum: Datum, cursor: RecordCursor): Datum {
    if (!(datum instanceof Members)) return datum
    const url = datumOf(datum.get('@type'))
    if (typeof url !== 'string') return datum
    const at = datum.names.indexOf('@type')
    const members = new Members(
      datum.names.toSpliced(at, 1),
      datum.values.toSpliced(at, 1),
      datum.unknownFields,
    )
    const bytes = this.#anyContent(typeNameIn(url), members, cursor)
    return new Members(['type_url', 'value'], [url, bytes])
  }

  /**
   * Serializes the content of an Any. If the schema does not define or import the type, the content
   * may also be given already serialized.
   */
  #anyContent(name: string, members: Members, cursor: RecordCursor): Buffer {
    const own = this.#schema.find(name)
    const type = own ?? builtInType(name)
    let bytes = own?.kind === 'message' ? undefined : serializedIn(members)
    if (type?.kind !== 'message') {
      const advice =
        'Import the .proto file that defines this type, or put the serialized message in ' +
        'the "value" field as base64'
      return (
        bytes ??
        cursor.fail(
          `has the type ${quoted(name)}, which the schema does not define or import. ${advice}`,
        )
      )
    }
    const error = cursor.attempt(() => {
      cursor.enter('value')
      const content = hasOwnForm(type.fullName) ? members.get('value') : members
      bytes = this.encode(type, content, undefined, cursor)
      cursor.leave()
    })
    if (bytes === undefined) throw error!
    return bytes
  }
}

/** This schema may have a field that the reading one lacked. A value that is given for it wins. */
function writeUnknown(
  unknown: UnknownFields,
  fields: readonly FieldPlan[],
  given: readonly (Datum | undefined)[],
  output: ByteWriter,
): void {
  for (const { number, bytes } of unknown.fields) {
    const known = fields.find(({ field }) => field.number === number)
    if (known !== undefined && given[known.position] !== undefined) continue
    if (known !== undefined && !acceptsWire(known.field, bytes[0]! & 7))
      output.cursor.fail(
        `has an unknown field ${number} that does not have the type of ${known.name}`,
      )
    output.put(bytes)
  }
}

function conflict(first: string, second: string, cursor: RecordCursor): never {
  cursor.fail(`can set only one of the fields ${first} and ${second}`)
}

function singleWriter(field: LinkedField, write: Write, keepsDefault: boolean): Write {
  const tag = field.number * 8 + wireTypeOf(field)
  return (datum, output) => {
    const start = output.length
    output.varint(tag)
    const valueStart = output.length
    write(datum, output)
    // Every byte of an encoded default value is 0. An empty string is encoded as just its length,
    // 0.
    if (!keepsDefault && output.isZeroFrom(valueStart)) output.truncate(start)
  }
}

function repeatedWriter(field: LinkedField, write: Write): Write {
  const { isPacked } = field
  const tag = field.number * 8 + (isPacked ? LENGTH : wireTypeOf(field))
  const writeItem = (index: number, item: Datum, output: ByteWriter) => {
    output.cursor.enter(index)
    if (!isPacked) output.varint(tag)
    write(item, output)
    output.cursor.leave()
  }
  const writeArray: Write = (datum, output) => {
    if (!Array.isArray(datum)) return output.cursor.expected('an array', datum)
    const { length } = datum
    if (length === 0) return
    if (isPacked) output.varint(tag)
    const start = isPacked ? output.startSized() : 0
    for (let i = 0; i < length; i++) writeItem(i, datumOf(datum[i]), output)
    if (isPacked) output.endSized(start)
  }
  const entry = mapEntryOf(field)
  if (entry === undefined) return writeArray
  const entryNames = [1, 2].map((number) => internedName(entry.fields.get(number)!.name))
  const hasBooleanKeys = entry.fields.get(1)!.type === 'bool'
  return (datum, output) => {
    // Options in a .proto file write a map as a list of entries.
    if (Array.isArray(datum)) return writeArray(datum, output)
    if (!(datum instanceof Members)) return output.cursor.expected('an object', datum)
    for (let i = 0; i < datum.names.length; i++) {
      const name = datum.names[i]!
      const key = hasBooleanKeys && (name === 'true' || name === 'false') ? name === 'true' : name
      writeItem(i, new Members(entryNames, [key, datum.values[i]]), output)
    }
  }
}

function lengthPrefixed(write: Write): Write {
  return (datum, output) => {
    const start = output.startSized()
    write(datum, output)
    output.endSized(start)
  }
}

function scalarWriter(type: string): Write {
  switch (type) {
    case 'string':
      return (datum, output) => {
        if (typeof datum === 'string') output.text(datum, 'varint')
        else output.cursor.expected('a string', datum)
      }
    case 'bytes':
      return (datum, output) => {
        const bytes = fromBase64(datum) ?? output.cursor.expected('bytes in base64', datum)
        output.varint(bytes.length)
        output.put(bytes)
      }
    case 'bool':
      return (datum, output) => {
        if (typeof datum !== 'boolean') output.cursor.expected('true or false', datum)
        output.varint(datum === true ? 1 : 0)
      }
    case 'float':
    case 'double': {
      const size = type === 'float' ? 4 : 8
      return (datum, output) =>
        output.float(floatOf(datum, size) ?? output.cursor.expected(`a ${type}`, datum), size)
    }
    default:
      return integerWriter(type)
  }
}

function integerWriter(type: string): Write {
  const { bits, isSigned } = integerRange(type)
  const isFixed = type.includes('fixed')
  const isZigzag = type.startsWith('sint')
  return (datum, output) => {
    const value =
      integerIn(datum, bits, isSigned) ?? output.cursor.expected(`an integer (${type})`, datum)
    if (isFixed) output.fixed(value, bits === 32 ? 4 : 8)
    else if (isZigzag) output.zigzag(value)
    else output.varint(value)
  }
}

function enumWriter({ fullName, numbers }: EnumType): Write {
  return (datum, output) => {
    const named = typeof datum === 'string' ? numbers.get(datum) : undefined
    const number =
      datum === null && fullName === NULL_VALUE ? 0 : (named ?? integerIn(datum, 32, true))
    output.varint(number ?? output.cursor.expected(`a value of the enum ${fullName}`, datum))
  }
}

function integerIn(datum: Datum, bits: 32 | 64, isSigned: boolean): Integer | undefined {
  const value = integerOf(datum)
  return value !== undefined && wrapInteger(value, bits, isSigned) === value ? value : undefined
}
