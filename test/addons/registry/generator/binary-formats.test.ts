// Checks generated Avro with avsc and generated Protobuf with protobufjs.
import assert from 'node:assert/strict'
import avsc from 'avsc'
import protobuf from 'protobufjs'
import { expect, test } from 'vitest'
import { Draw } from '../../../../src/addons/registry/generator/draw.ts'
import { codecOfFile } from '../../../../src/addons/registry/serde/index.ts'
import { NOW, records, values } from './harness.ts'
import { sampleSize } from '../../../support/sample.ts'
import { fullTest } from '../../../support/full-test.ts'

const NAMES = ['id', 'email', 'created_at', 'price', 'lat', 'year', 'other']
const record = (name: string, fields: object) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
})

function randomRecord(draw: Draw, defined: string[], depth: number): object {
  const newName = () => `T${draw.integer(0, 1e9)}`
  const name = newName()
  defined.push(name)
  const type = (): unknown => {
    const precision = draw.integer(1, 9)
    const decimal = { logicalType: 'decimal', precision, scale: draw.integer(0, precision) }
    return draw.pick<() => unknown>([
      () => draw.pick(['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string']),
      () => ({ type: 'int', logicalType: draw.pick(['date', 'time-millis', 'unknown']) }),
      () => ({ type: 'long', logicalType: draw.pick(['time-micros', 'local-timestamp-micros']) }),
      () => ({ type: 'fixed', name: newName(), size: draw.integer(1, 5), ...decimal }),
      () => ['int', 'double', { type: 'bytes', ...decimal }, draw.pick(defined)],
      () => ['string', 'bytes', { type: 'enum', name: newName(), symbols: ['A', 'B'] }],
      () => [draw.pick(defined), 'null', { type: 'map', values: type() }],
      () => ({ type: 'array', items: draw.chance(0.5) ? draw.pick(defined) : type() }),
      () => (depth < 3 ? randomRecord(draw, defined, depth + 1) : 'string'),
    ])()
  }
  return record(name, Object.fromEntries(NAMES.map((field) => [field, type()])))
}

test('avsc reads the records of random Avro schemas', () => {
  for (let seed = 0; seed < sampleSize(25, 10); seed++) {
    const schema = randomRecord(new Draw(seed, 0, NOW), [], 0)
    const theirs = avsc.Type.forSchema(schema as avsc.Schema, { wrapUnions: true })
    const codec = codecOfFile({ type: 'AVRO', bytes: Buffer.from(JSON.stringify(schema)) })
    for (const { value } of records('AVRO', schema, { seed, count: 5 })) {
      const bytes = codec.encode(value)
      assert.deepEqual(theirs.toBuffer(theirs.fromBuffer(bytes)), bytes)
      assert.ok(value.length < 20_000)
    }
  }
})

function randomProto(draw: Draw): string {
  const isOld = draw.chance(0.5)
  const scalars = 'string bytes bool float double int32 uint32 sint64 fixed32 uint64 E'.split(' ')
  const type = () => (draw.chance(0.4) ? `M${draw.integer(0, 2)}` : draw.pick(scalars))
  const field = (name: string, i: number) =>
    draw.pick([
      `${isOld ? `required ${draw.pick(scalars)}` : type()} ${name} = ${i + 1};`,
      `${draw.pick(['optional', 'repeated'])} ${type()} ${name} = ${i + 1};`,
      `map<${draw.pick(['string', 'bool', 'uint32'])}, ${type()}> ${name} = ${i + 1};`,
      `oneof o${i} { ${type()} ${name} = ${i + 1}; ${type()} b${i} = ${i + 20}; }`,
    ])
  const messages = [0, 1, 2].map((i) => `message M${i} { ${NAMES.map(field).join(' ')} }`)
  return `syntax = "proto${isOld ? 2 : 3}"; ${messages.join(' ')} enum E { A = 0; B = 5; }`
}

fullTest('protobufjs verifies the records of random Protobuf schemas', () => {
  for (let seed = 0; seed < sampleSize(25, 10); seed++) {
    const schema = randomProto(new Draw(seed, 0, NOW))
    const theirs = protobuf.parse(schema).root.lookupType('M0')
    const codec = codecOfFile({ type: 'PROTOBUF', bytes: Buffer.from(schema) })
    for (const { value } of records('PROTOBUF', schema, { seed, count: 5 })) {
      assert.equal(theirs.verify(theirs.decode(codec.encode(value))), null, schema)
      assert.ok(value.length < 20_000)
    }
  }
})

test("follows Avro's defaults and logical types, and those of Connect and Debezium", () => {
  const debezium = (type, name, more = {}) => ({
    type,
    'connect.name': `io.debezium.${name}`,
    ...more,
  })
  const schema = record('Row', {
    a: { type: 'long', logicalType: 'timestamp-nanos' },
    b: debezium('long', 'time.MicroTimestamp'),
    c: debezium('int', 'time.Date'),
    d: debezium('string', 'time.ZonedTimestamp'),
    e: debezium('string', 'data.Enum', { 'connect.parameters': { allowed: 'on,off' } }),
    ts_ms: 'long',
  })
  const fields = [
    ...schema.fields,
    { name: 'raw', type: 'bytes', default: 'ÿ' },
    { name: 'f', type: debezium('long', 'time.Timestamp'), default: 5 },
  ]
  expect(values('AVRO', { ...schema, fields })[0]).toEqual({
    a: '2026-03-04T05:06:07.890000000Z',
    b: NOW * 1000,
    c: Math.floor(NOW / 86_400_000),
    d: '2026-03-04T05:06:07.890Z',
    e: expect.stringMatching(/^(on|off)$/),
    ts_ms: NOW,
    raw: '/w==',
    f: NOW,
  })
})

test("follows Protobuf's defaults and well-known types", () => {
  const files = 'timestamp duration any struct wrappers field_mask'.split(' ')
  const types = 'Timestamp Duration Any Struct Value ListValue UInt32Value FieldMask'.split(' ')
  const schema = `${files.map((file) => `import "google/protobuf/${file}.proto";`).join('')}
    import "google/type/date.proto";
    message A {
      ${types.map((type, i) => `required google.protobuf.${type} f${i} = ${i + 1};`).join('')}
      required google.type.Date due = 20;
      optional string unit = 21 [default = "µg"];
      optional int32 hex = 22 [default = 0x1F];
      optional int32 octal = 23 [default = -017];
    }`
  expect(values('PROTOBUF', schema, { set: { 'due.day': '9' } })[0]).toMatchObject({
    f0: '2026-03-04T05:06:07.890Z',
    due: { year: 2026, month: 3, day: 9 },
    unit: 'µg',
    hex: 31,
    octal: -15,
  })
})

const ORDER = record('Order', {
  id: ['null', 'long'],
  trace_id: 'string',
  to: ['null', record('Shop', { name: 'string' }), record('Home', { zip: 'string' })],
  items: { type: 'array', items: record('Item', { sku: 'string' }) },
})

fullTest('repeats the records of a seed, and gives each record new IDs', () => {
  expect(records('AVRO', ORDER)).toEqual(records('AVRO', ORDER))
  const all = [1, 2].flatMap((seed) => values('AVRO', ORDER, { seed, count: 1000, keyField: 'id' }))
  for (const field of ['id', 'trace_id'])
    expect(new Set(all.map((each) => each[field])).size).toBe(2000)
})

test('sets fields through unions, arrays, maps and oneofs', () => {
  const set = { id: '9007199254740993', 'to.zip': '12345', 'items.sku': 'A' }
  for (const { value } of records('AVRO', ORDER, { set }))
    expect(value).toMatch(
      /^{"id":9007199254740993,.*{"Home":{"zip":"12345"}},"items":\[({"sku":"A"},?)+]}$/,
    )
  const proto =
    'syntax = "proto3"; message A { oneof o { A a_b = 1; bool c = 2; } map<string, int32> m = 3; }'
  for (const value of values('PROTOBUF', proto, { set: { 'aB.m.x': '1' } }))
    expect(value.aB.m).toEqual({ x: 1 })
  expect(() => values('PROTOBUF', proto, { set: { aB: '{}', c: 'true' } })).toThrow('the oneof o')
  expect(() => values('AVRO', ORDER, { set: { id: 'x' } })).toThrow(
    'Invalid value for the field "id"',
  )
  expect(() => values('AVRO', ORDER, { set: { 'id.x': '1' } })).toThrow('has no field "id.x"')
  expect(() => values('AVRO', ORDER, { set: { to: 'null', 'to.zip': '1' } })).toThrow('both')
})

test('derives keys from the value', () => {
  const [{ key, value }] = records('AVRO', ORDER, { key: record('Key', { trace_id: 'string' }) })
  expect(JSON.parse(key)).toEqual({ trace_id: JSON.parse(value).trace_id })
  for (const each of records('AVRO', ORDER, { keyField: 'to.zip', key: 'string' }))
    expect(JSON.parse(each.key)).toBe(JSON.parse(each.value).to.Home.zip)
  expect(() => records('AVRO', ORDER, { keyField: 'trace_id', key: 'int' })).toThrow('key schema')
  expect(() => records('AVRO', ORDER, { keyField: 'items.sku' })).toThrow('inside an array')
})

test('reports endless recursion and oversized values', () => {
  const endless = /^Cannot generate the field "next". .*endless recursion/
  expect(() => values('AVRO', record('A', { next: 'A' }))).toThrow(endless)
  expect(() => values('PROTOBUF', 'message A { required A next = 1; }')).toThrow(endless)
  const huge = { type: 'fixed', name: 'Huge', size: 1e8 }
  expect(() => values('AVRO', record('A', { huge }))).toThrow(/"huge".*1 MB/)
})

test('rejects two spellings of one Protobuf field instead of ignoring one', () => {
  const proto = 'syntax = "proto3"; message A { string order_id = 1; A next_order = 2; }'
  const set = { 'next_order.order_id': 'a', 'nextOrder.nextOrder': '{}' }
  expect(() => values('PROTOBUF', proto, { set })).toThrow('also named as "nextOrder"')
  expect(() => values('PROTOBUF', proto, { set: { order_id: 'a' }, keyField: 'orderId' })).toThrow(
    'also named as "orderId"',
  )
})

test.each(['items[0].sku', 'items[].sku', 'items.0.sku'])('explains the index in %s', (path) => {
  expect(() => values('AVRO', ORDER, { set: { [path]: 'A' } })).toThrow('without an index')
})

test('lists similar names first if the list of fields is shortened', () => {
  const fields = Object.fromEntries(Array.from({ length: 99 }, (_, i) => [`column${i}`, 'int']))
  const wide = record('Wide', { ...fields, status: 'string' })
  expect(() => values('AVRO', wide, { set: { staus: 'A' } })).toThrow('Expected one of: status,')
})

test('explains that a Struct can only be set as a whole', () => {
  const proto = `syntax = "proto3"; import "google/protobuf/struct.proto";
    message A { google.protobuf.Struct labels = 1; }`
  expect(() => values('PROTOBUF', proto, { set: { 'labels.team': 'a' } })).toThrow(
    'Set "labels" as a whole',
  )
})
