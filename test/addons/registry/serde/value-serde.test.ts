import { Ajv } from 'ajv'
import avsc from 'avsc'
import protobuf from 'protobufjs'
import { describe, expect, test } from 'vitest'
import { ExactDecimal } from '../../../../base/exact-decimal.ts'
import { parseSchema, type SchemaType } from '../../../../src/addons/registry/formats/format.ts'
import { openValueSerde, type RegistryClient } from '../../../../src/addons/registry/serde/index.ts'
import { fullTest } from '../../../support/full-test.ts'

const PREFIX = Buffer.from('0000000001', 'hex')

/** `reader` is the serde's own schema, if it differs from the one that records are written with. */
async function serdeOf(type: SchemaType, schema: unknown, reader?: unknown) {
  const registered = (id: number, source: unknown) => {
    const text = type === 'PROTOBUF' ? (source as string) : JSON.stringify(source)
    return { id, schema: parseSchema({ type, text }) }
  }
  const registry = {
    version: async () => registered(1, schema),
    schema: async () => registered(1, schema),
    register: async () => registered(2, reader),
  } as unknown as RegistryClient
  const serde = await openValueSerde(registry, {
    subject: 'orders-value',
    schema: reader === undefined ? undefined : { type, text: '' },
    isLookUp: false,
    message: undefined,
  })
  await serde.prepare(PREFIX)
  const prefix = type === 'PROTOBUF' ? Buffer.concat([PREFIX, Buffer.of(0)]) : PREFIX
  const encode = (value: unknown) => Buffer.from(serde.serialize(value)).subarray(prefix.length)
  const decode = (payload: Uint8Array) => serde.deserialize(Buffer.concat([prefix, payload]))
  return { ...serde, encode, decode, roundTrip: (value: unknown) => decode(encode(value)) }
}

const record = (name: string, fields: object) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([key, type]) => ({ name: key, type })),
})
const proto = (fields: string, more = '') => `syntax = "proto3"; ${more} message M { ${fields} }`
const nested = (levels: number): object => (levels === 0 ? {} : { next: nested(levels - 1) })

/** The integers on both sides of each power of two, where a varint changes its length. */
const integersBelow = (bits: number) =>
  Array.from({ length: bits }, (_, i) => [2 ** i - 1, 2 ** i, -(2 ** i), -(2 ** i) - 1]).flat()
const STRINGS = [0, 1, 3, 7, 18, 24, 25, 48, 49, 63, 64, 127, 128, 2000, 16_384, 70_000].flatMap(
  (length) => ['a'.repeat(length), `${'a'.repeat(length)}é😀`],
)

describe('Avro', () => {
  test('integers and strings of every length have the same bytes as in avsc', async () => {
    const schema = record('R', {
      longs: { type: 'array', items: 'long' },
      texts: { type: 'array', items: 'string' },
    })
    const value = { longs: integersBelow(52), texts: STRINGS }
    const expected = avsc.Type.forSchema(schema as never).toBuffer(value)
    const { encode, decode } = await serdeOf('AVRO', schema)
    expect(encode(value).equals(expected)).toBe(true)
    expect(decode(expected)).toEqual(value)
  })

  test.each([
    ['long', 2n ** 53n - 1n, 2 ** 53 - 1],
    ['long', -(2 ** 53) + 1, -(2 ** 53) + 1],
    ['long', 2 ** 53, 2n ** 53n],
    ['long', '-9223372036854775808', -(2n ** 63n)],
    ['float', 0.1, 0.1],
    ['float', 1.1e-20, 1.1e-20],
    ['double', NaN, 'NaN'],
    [['null', 'double'], Infinity, { double: 'Infinity' }],
    [['long', 'double'], 1.5, { double: 1.5 }],
    [['null', 'string'], undefined, null],
    ['bytes', Uint8Array.of(255), '/w=='],
    [['string', 'bytes'], Uint8Array.of(255), { bytes: '/w==' }],
    [{ type: 'long', logicalType: 'timestamp-millis' }, new Date(-1), '1969-12-31T23:59:59.999Z'],
    [
      ['null', { type: 'bytes', logicalType: 'decimal', precision: 22, scale: 2 }],
      '12345678901234567890.12',
      new ExactDecimal('12345678901234567890.12'),
    ],
    [{ type: 'map', values: 'int' }, new Map([[1, 2]]), { 1: 2 }],
    [['null', { type: 'map', values: 'int' }], { map: { map: 1 } }, { map: { map: 1 } }],
    [record('R', { a: 'int', b: ['null', 'int'] }), { c: undefined, a: 1 }, { a: 1, b: null }],
    [record('R', { a: 'int', b: 'int' }), { b: 2, a: 1 }, { a: 1, b: 2 }],
  ])('converts a JavaScript value (%#)', async (schema, given, decoded) => {
    expect((await serdeOf('AVRO', schema)).roundTrip(given)).toStrictEqual(decoded)
  })

  test.each(['string', ['null', 'string']])(
    'bytes are not written as a string: %j',
    async (type) => {
      const { encode } = await serdeOf('AVRO', record('R', { body: type }))
      expect(() => encode({ body: Buffer.from('hello') })).toThrow(
        'R.body must be a string, but is bytes.',
      )
    },
  )

  test("a long is a number for a reader's double", async () => {
    const { encode } = await serdeOf('AVRO', 'long')
    expect((await serdeOf('AVRO', 'long', 'double')).decode(encode(2n ** 60n))).toBe(2 ** 60)
  })

  test('inherited properties are not fields', async () => {
    const { encode } = await serdeOf('AVRO', record('R', { a: 'int' }))
    expect(() => encode(Object.create({ a: 1 }))).toThrow('R.a is missing and has no default.')
  })

  test("records do not share the objects of a reader's default value", async () => {
    const tags = { name: 'tags', type: { type: 'array', items: 'string' }, default: ['new'] }
    const { decode } = await serdeOf('AVRO', record('R', {}), {
      ...record('R', {}),
      fields: [tags],
    })
    const first = decode(Buffer.of()) as { tags: string[] }
    first.tags.push('changed')
    expect(decode(Buffer.of())).toEqual({ tags: ['new'] })
  })

  fullTest('a long chain of types is prepared without exhausting the stack', async () => {
    const links = Array.from({ length: 8000 }, (_, i) =>
      record(`R${i}`, { next: i === 0 ? 'null' : ['null', `R${i - 1}`] }),
    )
    const value = { R7999: { next: { next: null } } }
    expect((await serdeOf('AVRO', links)).roundTrip(value)).toEqual(value)
  })

  test('serializing inside toJSON does not overwrite the outer record', async () => {
    const { encode, roundTrip } = await serdeOf('AVRO', record('R', { a: 'string', b: 'string' }))
    const b = { toJSON: () => encode({ a: 'x', b: 'y' }).toString('hex') }
    expect(roundTrip({ a: 'outer', b })).toEqual({ a: 'outer', b: '02780279' })
  })
})

describe('Protobuf', () => {
  test('integers and nested messages of every length match protobufjs', async () => {
    const schema = proto(
      `repeated int64 a = 1; repeated sint64 b = 2; repeated sfixed64 c = 3; repeated int32 d = 4;
       repeated sint32 e = 5; repeated N f = 536870911; message N { optional string text = 1; }`,
    )
    const [wide, narrow] = [integersBelow(53), integersBelow(31)]
    const f = STRINGS.map((text) => ({ text }))
    const value = { a: wide, b: wide, c: wide, d: narrow, e: narrow, f }
    const expected = protobuf.parse(schema).root.lookupType('M').encode(value).finish()
    const { encode, decode } = await serdeOf('PROTOBUF', schema)
    expect(encode(value).equals(expected)).toBe(true)
    expect(decode(expected)).toEqual(value)
  })

  test.each([
    ['the last value of a scalar wins', '08010802', { a: 2, list: [] }],
    ['occurrences of a message merge', '12020801180712021805', { m: { a: 1, list: [5] } }],
    ['packed and single numbers combine', '1a02010208091803', { a: 9, list: [1, 2, 3] }],
  ])('%s', async (_, hex, expected) => {
    const schema = proto('int32 a = 1; M m = 2; repeated int32 list = 3;')
    const { decode } = await serdeOf('PROTOBUF', schema)
    expect(decode(Buffer.from(hex, 'hex'))).toMatchObject(expected)
  })

  test('only the last member of a oneof is kept', async () => {
    const { decode } = await serdeOf('PROTOBUF', proto('oneof o { int32 a = 1; M m = 2; }'))
    expect(decode(Buffer.from('120208010805', 'hex'))).toStrictEqual({ a: 5 })
    expect(decode(Buffer.from('1202080108051200', 'hex'))).toStrictEqual({ m: {} })
  })

  test('a field cannot read beyond the end of its message', async () => {
    const { decode } = await serdeOf('PROTOBUF', proto('string text = 1; M m = 2;'))
    expect(() => decode(Buffer.from('12020a020a00', 'hex'))).toThrow('M.m is truncated.')
    expect(decode(Buffer.from('12020a00', 'hex'))).toEqual({ text: '', m: { text: '' } })
  })

  test('well-known types and 64-bit integers become plain values', async () => {
    const { roundTrip } = await serdeOf(
      'PROTOBUF',
      proto(
        'google.protobuf.Timestamp at = 1; google.protobuf.Struct data = 2; uint64 id = 3;',
        'import "google/protobuf/timestamp.proto"; import "google/protobuf/struct.proto";',
      ),
    )
    const value = { data: { list: [1.5, null, { ok: true }] }, id: 2n ** 64n - 1n }
    expect(roundTrip({ ...value, at: new Date(1500) })).toStrictEqual({
      ...value,
      at: '1970-01-01T00:00:01.500Z',
    })
  })
})

describe('JSON Schema', () => {
  test('accepts the same values as ajv', async () => {
    const schemas = [
      { type: ['integer', 'null'], minimum: 0, exclusiveMaximum: 6, multipleOf: 3 },
      { type: 'string', minLength: 2, maxLength: 2 },
      { pattern: '^[a-z😀]+\\d{0,2}$' },
      { pattern: '^\\w*b$' },
      { enum: [0, 'ab', [1], { a: 1 }] },
      { required: ['b', 'a'], properties: { b: { type: 'string' } }, maxProperties: 2 },
      { items: { type: 'number' }, uniqueItems: true, contains: { const: 1 } },
      { oneOf: [{ type: 'number' }, { type: 'integer' }] },
    ]
    const values = [null, 0, 3, 4.5, 6, -3, 'a', 'ab', 'a123', '😀', '😀😀', [1], [1, 1], [2], {}]
    const objects = [{ a: 1 }, { a: 1, b: 'x' }, { b: 1, a: 1 }, { a: 1, b: undefined }]
    for (const schema of schemas) {
      const isValid = new Ajv({ strict: false }).compile(schema)
      const { encode } = await serdeOf('JSON', schema)
      for (const value of [...values, ...objects]) {
        const text = JSON.stringify(value)
        if (isValid(JSON.parse(text))) expect(encode(value).toString()).toBe(text)
        else expect(() => encode(value), text).toThrow(/^\$/)
      }
    }
  })

  test('a bound that no JavaScript number equals is compared exactly', async () => {
    const { encode } = await serdeOf('JSON', { exclusiveMaximum: 2 ** 53 })
    expect(encode(2n ** 53n - 1n).toString()).toBe('9007199254740991')
    expect(() => encode(2 ** 53)).toThrow('$ must be less than 9007199254740992')
  })

  test.each([
    [undefined, 'null'],
    [{ n: NaN, big: 2n ** 64n }, '{"n":"NaN","big":18446744073709551616}'],
    [[new Map([['a', Buffer.of(255)]]), undefined], '[{"a":"/w=="},null]'],
  ])('serializes what JSON.stringify would lose (%#)', async (value, text) => {
    expect((await serdeOf('JSON', {})).encode(value).toString()).toBe(text)
  })

  test.each([
    ['9007199254740993', 9_007_199_254_740_993n],
    ['{"a": -9007199254740993}', { a: -9_007_199_254_740_993n }],
    ['[1,\n0.12345678901234567890]', [1, new ExactDecimal('0.12345678901234567890')]],
    ['[1e400]', [new ExactDecimal('1e400')]],
  ])('deserializes %s without losing digits', async (text, value) => {
    expect((await serdeOf('JSON', {})).decode(Buffer.from(text))).toStrictEqual(value)
  })

  test('rejects a record that is nested too deeply', async () => {
    const { decode } = await serdeOf('JSON', {})
    const text = '['.repeat(201) + ']'.repeat(201)
    expect(() => decode(Buffer.from(text))).toThrow('at most 200 levels of nesting')
  })
})

describe.each([
  {
    type: 'AVRO' as const,
    recursive: record('M', { next: ['null', 'M'] }),
    special: record('M', {
      ['__proto__']: { type: 'map', values: 'int' },
      constructor: 'int',
    }),
  },
  {
    type: 'PROTOBUF' as const,
    recursive: proto('M next = 1;'),
    special: proto('map<string, int32> __proto__ = 1; int32 constructor = 2;'),
  },
  {
    type: 'JSON' as const,
    recursive: { properties: { next: { $ref: '#' } } },
    special: { required: ['__proto__', 'constructor'] },
  },
])('any format: $type', ({ type, recursive, special }) => {
  test('names such as __proto__ are ordinary properties', async () => {
    const text = '{"__proto__":{"__proto__":1,"toString":2},"constructor":3}'
    const decoded = (await serdeOf(type, special)).roundTrip(JSON.parse(text))
    expect(JSON.stringify(decoded)).toBe(text)
    expect(Object.getPrototypeOf(decoded)).toBe(Object.prototype)
  })

  test('recursive schemas work up to the limit of nesting', async () => {
    const { encode, roundTrip } = await serdeOf(type, recursive)
    expect(roundTrip(nested(198))).toMatchObject(nested(198))
    expect(() => encode(nested(200))).toThrow('more than 200 levels of nesting')
  })

  test('a circular value or a function is rejected', async () => {
    const { encode } = await serdeOf(type, recursive)
    const circular = { next: {} }
    circular.next = circular
    expect(() => encode(circular)).toThrow('The value has a circular reference')
    expect(() => encode({ next: () => 1 })).toThrow('Cannot serialize a value of type function.')
  })

  test('a serialized record does not change when the next one is serialized', async () => {
    const { serialize } = await serdeOf(type, recursive)
    const first = serialize(nested(1))
    const copy = Buffer.from(first)
    serialize(nested(5))
    expect(copy.equals(first)).toBe(true)
  })
})

describe('values that are passed on', () => {
  const decimal = (scale: number) => ({
    type: 'bytes',
    logicalType: 'decimal',
    precision: 38,
    scale,
  })
  const timestamp = (unit: string) => ({ type: 'long', logicalType: `timestamp-${unit}` })

  test.each(['5e-324', '0e-400', '-0.0'])('the JSON number %s is a number', async (text) => {
    expect((await serdeOf('JSON', {})).decode(Buffer.from(text))).toBe(Number(text))
  })

  test('a precise JSON number keeps its digits and its type', async () => {
    const { encode, decode } = await serdeOf('JSON', { items: { maximum: 1 } })
    const text = '[0.10000000000000001,null,-1e400,1e-400,3e-324,"1.10000000000000001"]'
    expect(encode(decode(Buffer.from(text))).toString()).toBe(text)
    expect(() => encode([new ExactDecimal('1.00000000000000001')])).toThrow('at most 1')
  })

  test('arithmetic on a decimal is right, or throws', async () => {
    const { roundTrip } = await serdeOf('AVRO', decimal(18))
    const [five, two, third] = ['5', '2', '1.333333333333333333'].map(roundTrip) as number[]
    expect(five + two).toBe(7)
    for (const use of [() => five + third, () => third * 2, () => third > two, () => Number(third)])
      expect(use).toThrow('has more digits than a number holds')
    expect(String(roundTrip(third))).toBe('1.333333333333333333')
  })

  test('a precise decimal stays in its branch of a union', async () => {
    const { encode, decode } = await serdeOf('AVRO', ['string', decimal(2)])
    const bytes = encode({ bytes: '12345678901234567890.12' })
    expect(encode(decode(bytes))).toEqual(bytes)
  })

  test.each([
    [decimal(4), decimal(2), 1.25, 1.2567],
    [
      timestamp('micros'),
      timestamp('millis'),
      '2030-01-31T12:00:00.001Z',
      '2030-01-31T12:00:00.001002Z',
    ],
    [
      timestamp('millis'),
      timestamp('nanos'),
      '2030-01-31T12:00:00.001000000Z',
      '9999-12-31T00:00:00.000Z',
    ],
  ])(
    'a value that the reader cannot hold is read whole, and not written (%#)',
    async (written, read, fits, beyond) => {
      const writer = await serdeOf('AVRO', written)
      const job = await serdeOf('AVRO', written, read)
      const fitting = typeof fits === 'string' ? new Date(fits) : fits
      expect(job.decode(writer.encode(fitting))).toBe(fits)
      expect(job.decode(writer.encode(beyond))).toBe(beyond)
      expect(() => job.encode(beyond)).toThrow('The value must be a')
    },
  )

  test.each([2n ** 63n - 1n, -(2n ** 63n)])(
    'the timestamp %s stays the end of time',
    async (end) => {
      const writer = await serdeOf('AVRO', timestamp('millis'))
      const job = await serdeOf('AVRO', timestamp('millis'), timestamp('micros'))
      expect(job.encode(job.decode(writer.encode(end)))).toEqual(writer.encode(end))
    },
  )

  test('a string that is not UTF-8 is unreadable', async () => {
    const { decode } = await serdeOf('AVRO', 'string')
    expect(() => decode(Buffer.of(2, 0xe9))).toThrow('not valid UTF-8')
    expect(decode(Buffer.from('\x06\uFFFD'))).toBe('\uFFFD')
  })

  test('a renamed Protobuf field is read by its number', async () => {
    const old = proto('string id = 1; int32 amount = 2;')
    const job = await serdeOf(
      'PROTOBUF',
      old,
      proto('string id = 1; int32 total = 2; int32 tip = 3;'),
    )
    const bytes = (await serdeOf('PROTOBUF', old)).encode({ id: 'a', amount: 500 })
    expect(job.decode(bytes)).toStrictEqual({ id: 'a', total: 500, tip: 0 })
  })

  test.each([
    ['int64', 'int32', 3_000_000_000],
    ['int64', 'int32', 2 ** 40 + 5],
    ['sint64', 'sint32', -(2 ** 40)],
    ['uint32', 'int32', 2 ** 31],
    ['int32', 'uint32', -5],
  ])('a Protobuf %s is read as %s only if it fits, unlike %i', async (written, own, large) => {
    const [wide, narrow] = [proto(`${written} amount = 1;`), proto(`${own} total = 1;`)]
    const { encode } = await serdeOf('PROTOBUF', wide)
    const { decode } = await serdeOf('PROTOBUF', wide, narrow)
    expect(decode(encode({ amount: 7 }))).toEqual({ total: 7 })
    expect(() => decode(encode({ amount: large }))).toThrow(`is out of range for ${own}`)
  })

  test('an unknown Protobuf field is not written as a field of another wire type', async () => {
    const written = proto('int32 id = 1; string note = 2;')
    const bytes = (await serdeOf('PROTOBUF', written)).encode({ id: 1, note: 'x' })
    const value = (await serdeOf('PROTOBUF', written, proto('int32 id = 1;'))).decode(bytes)
    const { encode } = await serdeOf('PROTOBUF', proto('int32 id = 1; int32 total = 2;'))
    expect(() => encode(value)).toThrow('does not have the type of total')
  })

  describe('Protobuf fields that a schema lacks', () => {
    const any = 'import "google/protobuf/any.proto";'
    const fields = 'string id = 1; repeated M items = 2; google.protobuf.Any more = 3;'
    const older = proto(fields, any)
    const newer = proto(`${fields} string note = 4; repeated int32 codes = 5;`, any)
    const value = {
      id: 'a',
      items: [{ note: 'inner' }],
      more: { '@type': 'type.googleapis.com/M', note: 'packed' },
      note: 'outer',
      codes: [1, 2],
    }

    test.each([
      ["the reader's schema", newer, older],
      ["the record's own schema", older, undefined],
      ['the schema for writing', newer, undefined],
    ])('are kept if that is %s', async (_, written, reader) => {
      const bytes = (await serdeOf('PROTOBUF', newer)).encode(value)
      const read = (await serdeOf('PROTOBUF', written, reader)).decode(bytes) as object
      const { encode } = await serdeOf('PROTOBUF', older)
      expect(encode(read)).toEqual(bytes)
      expect(encode({ ...read })).toEqual(bytes)
    })

    test('give way to another member of their oneof', async () => {
      const writer = await serdeOf(
        'PROTOBUF',
        proto('oneof by { string card = 1; int32 cash = 2; }'),
      )
      const job = await serdeOf('PROTOBUF', proto('oneof by { string card = 1; }'))
      const read = job.decode(writer.encode({ cash: 5 })) as object
      expect(writer.decode(job.encode({ ...read, card: 'visa' }))).toEqual({ card: 'visa' })
      expect(writer.decode(job.encode({ ...read }))).toEqual({ cash: 5 })
    })

    test('give way to a new value, and stay out of other message types', async () => {
      const writer = await serdeOf('PROTOBUF', newer)
      const job = await serdeOf('PROTOBUF', newer, proto('string id = 1;'))
      const read = job.decode(writer.encode({ id: 'a', note: 'old', codes: [7] })) as object
      expect(writer.roundTrip({ ...read, note: 'new' })).toMatchObject({ note: 'new', codes: [7] })
      const other = await serdeOf('PROTOBUF', 'syntax = "proto3"; message N { string id = 1; }')
      expect(other.encode(read).toString('hex')).toBe('0a0161')
    })

    test('are rejected if they are misspelled, or their number has another name', async () => {
      const known = await serdeOf('PROTOBUF', proto('int32 cents = 1; int32 tip = 2;'))
      known.roundTrip({ tip: 1 })
      const { encode } = await serdeOf('PROTOBUF', proto('int32 amount = 1;'))
      for (const name of ['tipp', 'cents'])
        expect(() => encode({ [name]: 1 })).toThrow('has no field')
    })
  })

  test('a record of another message type is unreadable', async () => {
    const schema = `${proto('int32 cents = 1;')} message Refund { int32 cents = 1; }`
    const { deserialize } = await serdeOf('PROTOBUF', schema)
    expect(() => deserialize(Buffer.concat([PREFIX, Buffer.of(2, 2, 8, 5)]))).toThrow(
      "The record has the type Refund, but this serde is for M. To read such records, pass message: 'Refund'.",
    )
  })
})
