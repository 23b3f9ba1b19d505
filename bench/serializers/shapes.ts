// The records of the serializer benchmark, whose schemas are derived from a sample. No record has a
// zero or an empty text, which Protobuf would omit.

export const FORMATS = ['AVRO', 'PROTOBUF', 'JSON'] as const
export type Format = (typeof FORMATS)[number]

type Value = string | number | boolean | Value[] | Fields
interface Fields {
  readonly [name: string]: Value
}

export interface Shape {
  readonly name: string
  record(index: number): Fields
}

export const SHAPES: readonly Shape[] = [
  {
    name: 'flat',
    record: (i) => ({
      sensor: `sensor-${i % 211}`,
      sequence: i + 1,
      celsius: (i % 40) + 0.25,
      valid: true,
    }),
  },
  {
    name: 'nested',
    record: (i) => ({
      invoice: `INV-${100_000 + i}`,
      buyer: {
        name: `Company ${i % 977}`,
        address: { street: `${1 + (i % 90)} Harbour Road`, city: 'Zürich', zip: 8000 + (i % 99) },
      },
      positions: [1, 2, 3, 4].map((n) => ({
        article: `Article ${(i * n) % 4999}`,
        units: n,
        price: { amount: (i % 500) + 0.75, currency: 'CHF' },
      })),
      labels: ['export', `batch-${i % 13}`],
    }),
  },
]

const SCALARS = {
  string: { AVRO: 'string', PROTOBUF: 'string', JSON: 'string' },
  boolean: { AVRO: 'boolean', PROTOBUF: 'bool', JSON: 'boolean' },
  integer: { AVRO: 'int', PROTOBUF: 'int32', JSON: 'integer' },
  fraction: { AVRO: 'double', PROTOBUF: 'double', JSON: 'number' },
}

export function schemaOf(shape: Shape, format: Format): string {
  const sample = shape.record(0)
  if (format === 'PROTOBUF') return `syntax = "proto3";\n${messageOf(sample, 'Root')}`
  return JSON.stringify(format === 'AVRO' ? avroOf(sample, 'Root') : jsonSchemaOf(sample))
}

function scalarOf(value: string | number | boolean, format: Format): string {
  if (typeof value === 'number')
    return SCALARS[Number.isInteger(value) ? 'integer' : 'fraction'][format]
  return SCALARS[typeof value === 'string' ? 'string' : 'boolean'][format]
}

function avroOf(value: Value, name: string): unknown {
  if (typeof value !== 'object') return scalarOf(value, 'AVRO')
  if (Array.isArray(value)) return { type: 'array', items: avroOf(value[0]!, name) }
  const fields = Object.entries(value).map(([key, field]) => ({
    name: key,
    type: avroOf(field, key),
  }))
  return { type: 'record', name, fields }
}

function jsonSchemaOf(value: Value): unknown {
  if (typeof value !== 'object') return { type: scalarOf(value, 'JSON') }
  if (Array.isArray(value)) return { type: 'array', items: jsonSchemaOf(value[0]!) }
  const properties = Object.entries(value).map(([key, field]) => [key, jsonSchemaOf(field)])
  return {
    type: 'object',
    properties: Object.fromEntries(properties),
    required: Object.keys(value),
  }
}

function messageOf(fields: Fields, name: string): string {
  const lines = Object.entries(fields).map(([key, field], i) => {
    const item = (Array.isArray(field) ? field[0] : field) as Exclude<Value, Value[]>
    const type = typeof item === 'object' ? key.toUpperCase() : scalarOf(item, 'PROTOBUF')
    const declaration = typeof item === 'object' ? messageOf(item, type) : ''
    return `${declaration}${Array.isArray(field) ? 'repeated ' : ''}${type} ${key} = ${i + 1};\n`
  })
  return `message ${name} {\n${lines.join('')}}\n`
}
