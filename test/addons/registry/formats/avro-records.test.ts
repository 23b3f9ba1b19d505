import avsc from 'avsc'
import { describe, expect, test } from 'vitest'
import { avroDecoder } from '../../../../src/addons/registry/formats/avro/decoder.ts'
import { avroEncoder } from '../../../../src/addons/registry/formats/avro/encoder.ts'
import { parseAvro } from '../../../../src/addons/registry/formats/avro/schema.ts'
import { dayText, parseDay } from '../../../../src/addons/registry/formats/calendar.ts'
import { jsonText, parseJson } from '../../../../src/addons/registry/formats/json.ts'
import { LOSSLESS } from '../../../../src/addons/registry/formats/representation.ts'

const typeOf = (schema) => parseAvro(JSON.stringify(schema), [], true).root
const encode = (schema, json, options = {}) =>
  avroEncoder(typeOf(schema), options)(parseJson(json)).toString('hex')
const decode = (schema, hex, options = {}) =>
  jsonText(avroDecoder(typeOf(schema), LOSSLESS, options)(Buffer.from(hex, 'hex')))
const record = (name, fields, more = {}) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([key, type]) => ({ name: key, type, ...more[key] })),
})
const logical = (type, logicalType, more = {}) => ({ type, logicalType, ...more })
const money = logical('bytes', 'decimal', { precision: 22, scale: 2 })

test("encodes a record as avsc does, and supports Avro's standard JSON encoding", () => {
  const schema = record('shop.Order', {
    id: 'long',
    note: ['null', 'string'],
    raw: 'bytes',
    hash: { type: 'fixed', name: 'Hash', size: 2 },
    state: { type: 'enum', name: 'State', symbols: ['NEW', 'PAID'] },
    rates: { type: 'map', values: { type: 'array', items: 'double' } },
    next: ['null', 'Order'],
    isGift: 'boolean',
  })
  const order = (note, next) => ({
    id: -65,
    note,
    raw: 'ÿ',
    hash: 'ab',
    state: 'PAID',
    rates: { ä: [1.5, -2] },
    next,
    isGift: true,
  })
  const standard = JSON.stringify(order({ string: 'ü' }, { 'shop.Order': order(null, null) }))
  const other = avsc.Type.forSchema(schema as never, { wrapUnions: true })
  const hex = other.toBuffer(other.fromString(standard)).toString('hex')
  expect(encode(schema, standard, { isStandard: true })).toBe(hex)
  expect(decode(schema, hex, { isStandard: true })).toBe(standard)
  const plain = decode(schema, hex)
  expect(JSON.parse(plain)).toMatchObject({ note: 'ü', raw: '/w==', next: { note: null } })
  expect(encode(schema, plain)).toBe(hex)
})

test.each([
  ['long', '9223372036854775807', 'feffffffffffffffff01'],
  ['long', '-9223372036854775808', 'ffffffffffffffffff01'],
  ['float', '0.1', 'cdcccc3d'],
  ['double', '"-Infinity"', '000000000000f0ff'],
  [money, '-1.28', '0280'],
  [money, '1.28', '040080'],
  [money, '184467440737095516.15', '1200ffffffffffffffff'],
  [logical('fixed', 'decimal', { name: 'D', size: 2, precision: 3, scale: 3 }), '-0.001', 'ffff'],
  [logical('int', 'date'), '"1969-12-31"', '01'],
  [logical('int', 'time-millis'), '"00:00:00.064"', '8001'],
  [logical('long', 'timestamp-micros'), '"1969-12-31T23:59:59.999999Z"', '01'],
  [logical('long', 'local-timestamp-millis'), '"1970-01-01T00:00:01.000"', 'd00f'],
  [logical('long', 'timestamp-millis'), '9223372036854775807', 'feffffffffffffffff01'],
  [
    logical('fixed', 'uuid', { name: 'U', size: 16 }),
    '"00112233-4455-6677-8899-aabbccddeeff"',
    '00112233445566778899aabbccddeeff',
  ],
  [['int', 'string'], '"1"', '020231'],
  [['int', 'long'], '{"long":1}', '0202'],
  [['null', { type: 'map', values: 'int' }], '{"map":{"map":1}}', '0202066d61700200'],
  [{ type: 'map', values: 'int' }, '{"__proto__":1}', '02125f5f70726f746f5f5f0200'],
])('a value round-trips through its bytes (%#)', (schema, json, hex) => {
  expect(encode(schema, json)).toBe(hex)
  expect(decode(schema, hex)).toBe(json)
})

test.each([
  [['null', 'long'], '"9007199254740993"', '9007199254740993'],
  [['null', 'string'], '{"string":"a"}', '"a"'],
  [['double', 'long'], '9007199254740993', '{"long":9007199254740993}'],
  [['float', 'double'], '0.123456789012', '{"double":0.123456789012}'],
  [['long', 'double'], '5.0', '{"double":5}'],
  [record('R', { a: ['double', 'long'] }, { a: { default: 1 } }), '{}', '{"a":{"double":1}}'],
  [['null', logical('long', 'timestamp-millis')], '1000', '"1970-01-01T00:00:01.000Z"'],
  [logical('long', 'timestamp-millis'), '"1970-01-01 02:00+02:00"', '"1970-01-01T00:00:00.000Z"'],
  [[record('A', { a: 'int' }), record('B', { b: 'int' })], '{"b":1}', '{"B":{"b":1}}'],
  [
    record('R', { a: money, b: ['int', 'null'] }, { a: { default: '\u0001' } }),
    '{}',
    '{"a":0.01,"b":null}',
  ],
])('accepts alternative JSON forms of a value (%#)', (schema, given, shown) => {
  expect(decode(schema, encode(schema, given))).toBe(shown)
})

test.each([
  ['{"id":2147483648}', 'Order.id must be an integer (int), but is 2147483648.'],
  ['{}', 'Order.id is missing and has no default.'],
  ['{"id":1,"ib":1}', 'Order has no field "ib".'],
  [
    '{"id":1,"lines":[1.005]}',
    'Order.lines[0] must be a decimal with at most 22 digits, 2 of them after the decimal point, but is 1.005.',
  ],
  ['{"id":1,"lines":true}', 'Order.lines must be null or array, but is true.'],
])('rejects a value that does not match the schema: %s', (json, sentence) => {
  const schema = record('Order', { id: 'int', lines: ['null', { type: 'array', items: money }] })
  expect(() => encode(schema, json)).toThrow(sentence)
})

test.each([
  [logical('string', 'uuid'), '"4711"', 'The value must be a UUID, but is "4711".'],
  [
    logical('long', 'timestamp-millis'),
    '"2030-01-31T12:00:00.123456Z"',
    'The value must be a timestamp such as "2030-01-31T12:00:00Z" (at most 3 fractional digits), but is "2030-01-31T12:00:00.123456Z".',
  ],
])('rejects a value that its logical type cannot represent (%#)', (schema, json, sentence) => {
  expect(() => encode(schema, json)).toThrow(sentence)
})

test.each([
  [record('R', { a: 'string' }), '0861', 'R.a is truncated.'],
  [
    'int',
    '0000',
    'The value is followed by 1 unread bytes, so the record may have been written with a different schema.',
  ],
  [['null'], '02', 'The value has the union branch index 1, which is out of range.'],
  [{ type: 'array', items: 'null' }, 'feffffffff0f', 'more than 2000000 values'],
  [record('R', { a: 'R' }), '', 'more than 200 levels'],
])('rejects bytes that do not match the schema (%#)', (schema, hex, sentence) => {
  expect(() => decode(schema, hex)).toThrow(sentence)
})

test('a reader schema renames, drops, promotes and defaults fields', () => {
  const suit = (symbols, more = {}) => ({ type: 'enum', name: 'S', symbols, ...more })
  const writer = record('R', { old: 'int', gone: 'string', suit: suit(['A', 'B']) })
  const reader = record(
    'R',
    { added: ['null', 'string'], suit: suit(['A'], { default: 'A' }), now: ['null', 'double'] },
    { added: { default: null }, now: { aliases: ['old'] } },
  )
  const hex = encode(writer, '{"old":1,"gone":"x","suit":"B"}')
  expect(decode(writer, hex, { reader: typeOf(reader) })).toBe('{"added":null,"suit":"A","now":1}')
})

describe('date conversion', () => {
  test("agrees with JavaScript's Date from the year 1 to 9999", () => {
    const days = Array.from({ length: 5000 }, (_, i) => [-719_162 + 730 * i, 10_000 + i]).flat()
    const texts = days.map((day) => new Date(day * 86_400_000).toISOString().slice(0, 10))
    expect(days.map(dayText)).toEqual(texts)
    expect(texts.map(parseDay)).toEqual(days)
  })
})

describe('a string of digits for a date or time', () => {
  test.each([
    ['int', 'date', '20260131'],
    ['int', 'date', '260131'],
    ['int', 'date', '2026'],
    ['int', 'time-millis', '120000'],
    ['int', 'time-millis', '12.00'],
    ['long', 'time-micros', '1230'],
    ['long', 'timestamp-millis', '20260131'],
    ['long', 'local-timestamp-micros', '20260131120000'],
  ])('is rejected if it could be a calendar value: %s %s "%s"', (type, name, text) => {
    for (const isStandard of [false, true]) {
      expect(() => encode(logical(type, name), `"${text}"`, { isStandard })).toThrow('is ambiguous')
    }
  })

  test.each([
    ['int', 'date', '20484'],
    ['int', 'time-millis', '43200000'],
    ['long', 'timestamp-millis', '1769817600000'],
  ])('is the stored number otherwise: %s %s "%s"', (type, name, text) => {
    const expected = avsc.Type.forSchema('long').toBuffer(Number(text)).toString('hex')
    expect(encode(logical(type, name), `"${text}"`)).toBe(expected)
  })

  test('goes to the string branch of a union if it is ambiguous', () => {
    expect(
      decode(
        [logical('int', 'date'), 'string'],
        encode([logical('int', 'date'), 'string'], '"20260131"'),
      ),
    ).toBe('{"string":"20260131"}')
  })
})
