// In protobuf-files/, shop.desc is from protoc 35.1; order.base64 and order.hex are the descriptor
// and one record as Google's Python library writes them.
import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { incompatibilities, parseSchema } from '../../../../src/addons/registry/formats/format.ts'
import { jsonText, parseJson } from '../../../../src/addons/registry/formats/json.ts'
import { ProtobufDecoder } from '../../../../src/addons/registry/formats/protobuf/decoder.ts'
import { ProtobufEncoder } from '../../../../src/addons/registry/formats/protobuf/encoder.ts'
import { LOSSLESS } from '../../../../src/addons/registry/formats/representation.ts'
import type {
  MessageType,
  ProtoSchema,
} from '../../../../src/addons/registry/formats/protobuf/link.ts'
import { fullTest } from '../../../support/full-test.ts'

const file = (name) => readFileSync(new URL(`protobuf-files/${name}`, import.meta.url), 'utf8')
const money = [{ name: 'money.proto', text: file('money.proto') }]
const parse = (text, references = money) => parseSchema({ type: 'PROTOBUF', text, references })
const proto3 = (text) => parse(`syntax = "proto3"; ${text}`)

describe('Protobuf schema text', () => {
  const text = `package p; /* gone */ enum E { B = 1; A = 0; } message M {
    message In { oneof o { E e = 1; } } In b = 2 [json_name = 'x', deprecated=true]; map<string,E> a=1; }`

  test("has Confluent's layout", () => {
    expect(proto3(text).canonical).toBe(
      'syntax = "proto3";\npackage p;\n\nmessage M {\n' +
        '  In b = 2 [\n    deprecated = true,\n    json_name = "x"\n  ];\n  map<string, E> a = 1;\n\n' +
        '  message In {\n    oneof o {\n      E e = 1;\n    }\n  }\n}\n' +
        'enum E {\n  B = 1;\n  A = 0;\n}\n',
    )
    expect(proto3(text).name).toBe('p.M')
  })

  fullTest('cannot be converted to a descriptor if it has too many parts', () => {
    const numbers = Array.from({ length: 60_000 }, (_, i) => i + 2).join(',')
    const schema = proto3(`enum E { A = 0; reserved ${numbers}; }`)
    expect(() => schema.formatted('serialized')).toThrow(
      'Cannot convert the schema to a Protobuf descriptor: it exceeds the limit of 60000 elements.',
    )
  })

  test('is normalized with fully qualified names, in field number order', () => {
    expect(proto3(text).normalized()).toContain('  map<string, .p.E> a = 1;\n  .p.M.In b = 2 [')
    expect(proto3(text).normalized()).toContain('A = 0;\n  B = 1;')
  })

  test.each(['order.proto', 'money.proto'])(
    'of %s is unchanged when it is parsed again',
    (name) => {
      const schema = parse(file(name))
      expect(parse(schema.canonical).canonical).toBe(schema.canonical)
      expect(parse(schema.normalized()).canonical).toBe(schema.normalized())
      expect(parse(schema.formatted('serialized')).normalized()).toBe(schema.normalized())
    },
  )

  test("normalizes to the same text from Python's descriptor as from the file", () => {
    const sent = parse(file('order.base64'))
    expect(sent.normalized()).toBe(parse(file('order.proto')).normalized())
    expect(sent.canonical).toContain('repeated .shop.Order.LinesEntry lines = 4;')
    expect(sent.canonical).toContain('(shop.common.rule) = {\n    least: 1,')
  })

  test('may import well-known files, and missing files that only options use', () => {
    const schema = proto3(`import "google/type/date.proto"; import "confluent/meta.proto";
      import "validate.proto"; message M { google.type.Date d = 1
      [(confluent.field_meta) = { params: [{ key: "a", value: "b" }] }, (validate.x).y = 1]; }`)
    const again = parse(schema.formatted('serialized')).canonical
    expect(again).toContain('key: "a"')
    expect(again).not.toContain('validate.x')
  })
})

test.each([
  ['message M { int32 a = 1 }', 'Expected ";" but found "}" at line 1, column 44.'],
  ['message M { Other a = 1; }', 'The type "Other" is not defined.'],
  ['import "o.proto"; message M { O a = 1; }', 'the import "o.proto" is not among the references'],
  [
    'message M { int32 a = 1; bool b = 1; }',
    'The message M uses the field number 1 for both a and b.',
  ],
  [
    'message M { int32 a = 0; }',
    'The field "a" has the invalid number 0: expected 1 to 536870911, excluding 19000 to 19999.',
  ],
  ['message M {} enum M { A = 0; }', '"M" is defined twice.'],
  ['message M { constructor a = 1; }', 'The type "constructor" is not defined.'],
  ['message M {'.repeat(1000), 'exceeds the limit of 32 levels of nested declarations'],
  ['/* ', 'Unterminated comment at line 1, column 20.'],
])('rejects an invalid Protobuf schema with an explanation (%#)', (text, sentence) => {
  expect(() => proto3(text)).toThrow(sentence)
})

test('a descriptor cannot inject text into the stored schema', () => {
  const name = Buffer.from('A {} message B')
  const bytes = Buffer.from([0x22, name.length + 2, 0x0a, name.length, ...name])
  expect(() => parse(bytes.toString('base64'))).toThrow(
    'The Protobuf descriptor contains the invalid name "A {} message B".',
  )
  expect(() => parse('hello')).toThrow('not a Protobuf descriptor')
})

describe('a Protobuf reader', () => {
  const reasons = (reader, writer) =>
    incompatibilities(parse(reader), parse(writer), { reader: 'v2', writer: 'v1' }).map(
      ({ message }) => message,
    )
  const m = (body) => `message M { ${body} }`
  test.each([
    [
      m('optional int64 b = 1; optional bool c = 3;'),
      m('optional int32 a = 1; optional bytes x = 2;'),
    ],
    [m('repeated bytes a = 1;'), m('optional string a = 1;')],
    [m('optional E a = 1; enum E { X = 0; }'), m('optional uint32 a = 1;')],
    [m('oneof o { bool a = 1; bool b = 2; }'), m('optional bool a = 1;')],
    [m(''), m('oneof o { bool a = 1; }')],
    [`message N {} ${m('')}`, m('map<string, M> a = 1;')],
  ])('is compatible with changes that keep the wire encoding (%#)', (reader, writer) => {
    expect(reasons(reader, writer)).toEqual([])
  })

  test.each([
    [
      m('optional string a = 1;'),
      m('optional int32 a = 1;'),
      'M.a is string in v2 and int32 in v1.',
    ],
    [
      m('repeated int32 a = 1;'),
      m('optional int32 a = 1;'),
      'M.a is repeated in v2 and optional in v1.',
    ],
    [
      m('map<bool, float> a = 1;'),
      m('map<bool, M> a = 1;'),
      'M.a.value is float in v2 and message M in v1.',
    ],
    [m('required bool a = 1;'), m(''), 'M.a is required in v2 and missing from v1.'],
    [m(''), m('message In {}'), 'M.In is in v1 and missing from v2.'],
    [`package p; ${m('')}`, m(''), 'package is p in v2 and absent in v1.'],
    [
      m('oneof o { bool a = 1; bool b = 2; }'),
      m('optional bool a = 1; optional bool b = 2;'),
      'M.b is in the same oneof as a in v2, but v1 can set both fields.',
    ],
    [
      m('oneof o { bool a = 1; }'),
      m('oneof o { bool a = 1; bool b = 2; }'),
      'M.b is part of a oneof in v1 and missing from v2.',
    ],
  ])('names the field that it cannot read (%#)', (reader, writer, sentence) => {
    expect(reasons(reader, writer)).toEqual([sentence])
  })

  test('also checks referenced schemas', () => {
    const text = m('optional shop.common.Money sum = 1;')
    const changed = [{ name: 'money.proto', text: money[0]!.text.replace('int64', 'sint64') }]
    expect(incompatibilities(parse(text, changed), parse(text))).toMatchObject([
      { code: 'FIELD_SCALAR_KIND_CHANGED', path: 'M.sum.cents' },
    ])
  })
})

describe('a Protobuf record', () => {
  const schema = parse(file('order.proto')).model as ProtoSchema
  const order = schema.find('shop.Order') as MessageType
  const hex = file('order.hex').trim()
  const json =
    '{"id":18446744073709551615,"note":"","marks":[-1,2],' +
    '"lines":{"-7":{"weight":0.1,"serial":-9223372036854775808,"__proto__":true}},"voucher":"AP8=",' +
    '"sum":{"cents":9007199254740993,"part":[{"share":-3}],"[shop.common.is_gross]":true},' +
    '"state":"LOST","placed_at":"1969-12-31T23:59:59.250Z","extra":{"a":[1.5,null,{"b":"c"}]},' +
    '"cause":{"@type":"type.googleapis.com/shop.Order.Line","weight":2,"serial":0,"__proto__":false},' +
    '"wait":"-1.500s","count":0}'
  const encode = (text) =>
    new ProtobufEncoder(schema).encode(order, parseJson(text)).toString('hex')
  const decode = (text) =>
    jsonText(new ProtobufDecoder(schema, LOSSLESS).decode(order, Buffer.from(text, 'hex')))

  test("is decoded and encoded as in Google's library", () => {
    expect(decode(hex)).toBe(json)
    expect(encode(json)).toBe(hex)
  })

  test('may be written with JSON names and with numbers in strings', () => {
    expect(encode('{"remark":"a","id":"1","placedAt":"1970-01-01T01:00:01+01:00"}')).toBe(
      '08011a01614a020801',
    )
  })

  test.each([
    ['{"id":-1}', 'Order.id must be an integer (uint64), but is -1.'],
    ['{"marks":[1,0.5]}', 'Order.marks[1] must be an integer (sint32), but is 0.5.'],
    ['{"card":"","voucher":""}', 'Order can set only one of the fields card and voucher.'],
    ['{"sum":{}}', 'Order.sum lacks the required field cents.'],
    [
      '{"placed_at":"2023-02-29T00:00:00Z"}',
      'Order.placed_at must be a timestamp such as "2030-01-31T12:00:00Z", but is "2023-02-29T00:00:00Z".',
    ],
    ['{"idd":1}', 'Order has no field "idd".'],
  ])('is rejected if it does not match the schema: %s', (text, sentence) => {
    expect(() => encode(text)).toThrow(sentence)
  })

  test('is rejected if it is truncated or nested too deeply', () => {
    expect(() => decode(hex.slice(0, 40))).toThrow('Order is truncated.')
    expect(() => decode('7b'.repeat(10_000))).toThrow('Order is not valid Protobuf.')
  })
})
