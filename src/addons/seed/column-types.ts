// Derives the types of a table's columns from the top-level fields of a schema.
import { isMap } from '../../../base/built-in-types.ts'
import type { ColumnType } from '../record-files/table-cells.ts'
import type { AvroType } from '../registry/formats/avro/schema.ts'
import type { Schema } from '../registry/formats/format.ts'
import type { LinkedField } from '../registry/formats/protobuf/link.ts'
import type { Formats } from './compatibility.ts'

type Kind = ColumnType['kind']

const AVRO_UNITS = { millis: 'ms', micros: 'us', nanos: 'ns' } as const

/** `message` selects the Protobuf message. Throws InvalidSchema. */
export function columnTypesOf(
  formats: Pick<Formats, 'chooseMessage' | 'messagesOf'>,
  schema: Schema,
  message: string | undefined,
): Map<string, ColumnType> {
  if (schema.type === 'PROTOBUF') {
    const { names } = formats.chooseMessage(formats.messagesOf(schema.model), message).type
    return new Map(
      Array.from(names, ([name, field]) => [
        name,
        {
          kind: protobufKind(field),
          empty: 'omitted',
          rejectsNull: !field.hasPresence && !field.isRepeated,
        },
      ]),
    )
  }
  const { root } = schema.model
  if (schema.type === 'JSON') return jsonTypes(root)
  const record = root as AvroType
  if (record.kind !== 'record') return new Map()
  return new Map(Array.from(record.fields, ([name, { type }]) => [name, avroColumnType(type)]))
}

/** A cell that may be text stays text. */
function typeOf(kinds: readonly Kind[], isNullable: boolean): ColumnType {
  const widest = (['text', 'number'] as const).find((each) => kinds.includes(each))
  const kind = widest ?? kinds[0] ?? 'text'
  return { kind, empty: isNullable ? 'null' : kind === 'text' ? 'text' : 'omitted' }
}

function avroColumnType(type: AvroType): ColumnType {
  const found = avroType(type)
  return { ...found, rejectsNull: found.empty === 'omitted' }
}

function avroType(type: AvroType): ColumnType {
  const branches = type.kind === 'union' ? type.branches : [type]
  const present = branches.filter(({ kind }) => kind !== 'null')
  const found = typeOf(present.map(avroKind), present.length < branches.length)
  const unit = present.map(timestampUnitOf).find((each) => each !== undefined)
  if (found.kind === 'instant' && unit !== undefined) return { ...found, unit }
  // An empty string is not a time of day or an enum symbol.
  const isString = present.some(({ kind }) => kind === 'string' || kind === 'bytes')
  return found.empty === 'text' && !isString ? { ...found, empty: 'omitted' } : found
}

function timestampUnitOf({ kind, properties }: AvroType): ColumnType['unit'] {
  const logical = properties.get('logicalType')
  if (kind !== 'long' || typeof logical !== 'string') return undefined
  return Object.entries(AVRO_UNITS).find(([name]) => logical.endsWith(`timestamp-${name}`))?.[1]
}

function avroKind(type: AvroType): Kind {
  const { kind, properties } = type
  const logical = properties.get('logicalType')
  if (logical === 'decimal') return 'number'
  if (timestampUnitOf(type) !== undefined) return 'instant'
  if (logical === 'date' && kind === 'int') return 'day'
  // The encoder accepts a time of day as text, and rejects digits that could mean two things.
  if (typeof logical === 'string' && /date|time/.test(logical)) return 'text'
  if (kind === 'boolean') return 'boolean'
  if (kind === 'int' || kind === 'long') return 'integer'
  if (kind === 'float' || kind === 'double') return 'number'
  return ['record', 'array', 'map'].includes(kind) ? 'json' : 'text'
}

function protobufKind({ type, isRepeated }: LinkedField): Kind {
  if (isRepeated) return 'json'
  const name = typeof type === 'string' ? type : type.fullName
  if (/^(bool|google\.protobuf\.BoolValue)$/.test(name)) return 'boolean'
  if (/^(string|bytes|google\.protobuf\.StringValue)$/.test(name)) return 'text'
  if (/^(float|double|google\.protobuf\.(Float|Double)Value)$/.test(name)) return 'number'
  if (name === 'google.protobuf.Timestamp') return 'instant'
  if (typeof type === 'string' || /^google\.protobuf\.U?Int\d\dValue$/.test(name)) return 'integer'
  return type.kind === 'enum' ? 'text' : 'json'
}

const JSON_KINDS: ReadonlyMap<unknown, Kind> = new Map([
  ['string', 'text'],
  ['integer', 'integer'],
  ['number', 'number'],
  ['boolean', 'boolean'],
  ['array', 'json'],
  ['object', 'json'],
] as const)

const JSON_FORMATS: ReadonlyMap<unknown, Kind> = new Map([
  ['date-time', 'instant'],
  ['date', 'day'],
] as const)

function jsonTypes(root: unknown): Map<string, ColumnType> {
  const types = new Map<string, ColumnType>()
  for (const part of partsOf(root, root)) {
    const properties = member(part, 'properties')
    for (const [name, property] of isMap(properties) ? properties : []) {
      const choices = partsOf(property, root)
      const all = choices.flatMap(jsonKinds)
      // A time is a string, so among other choices it stays text.
      const kinds = all.map((kind) =>
        new Set(all).size > 1 && (kind === 'instant' || kind === 'day') ? 'text' : kind,
      )
      const isNullable = choices.flatMap((choice) => member(choice, 'type')).includes('null')
      if (!types.has(String(name))) types.set(String(name), typeOf(kinds, isNullable))
    }
  }
  return types
}

function jsonKinds(schema: unknown): Kind[] {
  const time = JSON_FORMATS.get(member(schema, 'format'))
  return [member(schema, 'type')]
    .flat()
    .flatMap((name) => (name === 'string' ? time : undefined) ?? JSON_KINDS.get(name) ?? [])
}

/** Returns a schema with those that it combines, or refers to within its own document. */
function partsOf(schema: unknown, root: unknown): unknown[] {
  const parts = new Set([schema])
  // The loop also visits the parts that it adds, each only once.
  for (const part of parts) {
    const reference = member(part, '$ref')
    if (typeof reference === 'string' && reference.startsWith('#/')) {
      const path = reference.split('/').slice(1)
      parts.add(
        path.reduce(
          (at, name) => member(at, name.replaceAll('~1', '/').replaceAll('~0', '~')),
          root,
        ),
      )
    }
    for (const each of ['allOf', 'anyOf', 'oneOf'].flatMap((name) => member(part, name)))
      parts.add(each)
  }
  return [...parts]
}

function member(of: unknown, name: string): unknown {
  return isMap(of) ? of.get(name) : undefined
}
