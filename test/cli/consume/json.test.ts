// Tests the output of `samsa consume --json` for keys and values that have a schema.
import { afterAll, beforeAll, expect, test } from 'vitest'
import { idPrefix } from '../../../src/addons/registry/serde/wire.ts'
import { type Bench, startBench } from '../../records/bench.ts'
import { sampledTest } from '../../support/full-test.ts'

let bench: Bench
beforeAll(async () => {
  bench = await startBench()
})
afterAll(() => bench.stop())

const avro = (type: unknown) => ({
  schema: JSON.stringify({ type: 'record', name: 'R', fields: [{ name: 'v', type }] }),
})
const IMPORTS = ['wrappers', 'struct', 'field_mask']
  .map((name) => `import "google/protobuf/${name}.proto";`)
  .join(' ')
const proto = (type: string) => ({
  schemaType: 'PROTOBUF',
  schema: `syntax = "proto3"; ${IMPORTS} message M { ${type} v = 1; }`,
})
const VALUE = proto('google.protobuf.Value')
const MASK = proto('google.protobuf.FieldMask')
const DECIMAL = avro({ type: 'bytes', logicalType: 'decimal', precision: 38, scale: 2 })
const OBJECT = { schemaType: 'JSON', schema: '{"type":"object"}' }
const LARGE = '8280808080808020'
const hexOf = (text: string) => Buffer.from(text).toString('hex')

/** Without `subject`, the schema is that of the new topic. */
async function topicWith(schema: object, payload: string, subject?: string) {
  const { topic } = await bench.create({ partitions: 1 })
  const url = `${bench.kafka.schemaRegistryUrl}/subjects/${subject ?? `${topic}-value`}/versions`
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(schema) })
  const { id } = (await response.json()) as { id: number }
  const value = Buffer.concat([idPrefix(id), Buffer.from(payload, 'hex')])
  await bench.kafka.produce(topic, { value, valueSchema: null })
  return { topic, value }
}

const consume = (topic: string, options: string[] = [], input = {}) =>
  bench.samsa(['consume', topic, '--from-beginning', '--json', ...options], input)

sampledTest(4).each([
  ['an int', avro('int'), 'f80a', 700],
  ['a large long', avro('long'), LARGE, '9007199254740993'],
  ['a large optional long', avro(['null', 'long']), `02${LARGE}`, '9007199254740993'],
  [
    'a large long beside a string',
    avro(['string', 'long']),
    `02${LARGE}`,
    { long: '9007199254740993' },
  ],
  ['a small long beside a string', avro(['string', 'long']), '020e', 7],
  ['a large double', avro('double'), '9c7500883ce4377e', 1e300],
  ['a short decimal', DECIMAL, '0407c7', 19.91],
  ['a long decimal', DECIMAL, '100de0b6b3a7640001', '10000000000000000.01'],
  ['a large int64', proto('int64'), '00088180808080808010', '9007199254740993'],
  ['a Value that is null', VALUE, '000a020800', null],
  ['a Value that is the string NaN', VALUE, `000a051a03${hexOf('NaN')}`, 'NaN'],
  ['a FieldMask', MASK, `000a090a04${hexOf('a_bb')}0a0163`, 'aBb,c'],
  ['an empty FieldMask', MASK, '000a00', ''],
  [
    'a wrapped int64',
    proto('google.protobuf.Int64Value'),
    '000a09088180808080808010',
    '9007199254740993',
  ],
])('%s is decoded, and survives a program that has only doubles', async (_, schema, payload, v) => {
  const { topic, value } = await topicWith(schema, payload)
  const { out, error, code } = await consume(topic)
  expect({ error, code }).toEqual({ error: '', code: 0 })
  expect(JSON.parse(out).value).toEqual({ v })
  expect((await consume(topic, [], { isOutputTerminal: true })).out).toBe(out)
  await bench.samsa(['produce', topic, '--json'], { pipe: JSON.stringify(JSON.parse(out)) })
  expect((await bench.records(topic)).map((each) => Buffer.from(each.value))).toEqual([
    value,
    value,
  ])
})

sampledTest(3).each([
  ['a large number in a JSON document', OBJECT, hexOf('{"v":9007199254740993}'), undefined],
  ['an unknown Protobuf field', proto('int32'), '0008077a016e', undefined],
  ['a Value that is NaN', VALUE, '000a0911000000000000f87f', undefined],
  ['an infinite Value', VALUE, '000a0911000000000000f07f', undefined],
  ['an unset Value', VALUE, '000a00', undefined],
  ['a path with a capital', MASK, `000a050a03${hexOf('aBb')}`, undefined],
  ['a path with a comma', MASK, `000a050a03${hexOf('a,b')}`, undefined],
  ['an empty path', MASK, '000a020a00', undefined],
  ['JSON that violates its schema', OBJECT, hexOf('[1,2]'), undefined],
  ["a long that fits another topic's schema", avro('int'), '808001', 'elsewhere'],
])('%s stays bytes, with a notice', async (_, schema, payload, subject) => {
  const { topic } = await topicWith(schema, payload, subject)
  const { out, error, code } = await consume(topic)
  expect(out).toBe((await consume(topic, ['--raw'])).out)
  expect(error).toContain('printed as bytes')
  expect(error).toContain('jq does not edit or mask')
  expect(error).toContain(`offset 0 of partition 0 of ${topic}`)
  expect(code).toBe(0)
})

test('--filter compares a large number as a number', async () => {
  const { topic } = await topicWith(avro('long'), LARGE)
  const { out } = await consume(topic, ['--filter', 'value.v > 9007199254740992'])
  expect(out).toBe((await consume(topic)).out)
  expect((await consume(topic, ['--filter', 'value.v > 9007199254740993'])).out).toBe('')
})

test.each([
  ['v.avsc', '"long"', Buffer.from(LARGE, 'hex'), '9007199254740993'],
  ['v.json', OBJECT.schema, Buffer.from('{"v":7}'), { v: 7 }],
  [
    'v.json',
    OBJECT.schema,
    Buffer.from('{"v":9007199254740993}'),
    { base64: btoa('{"v":9007199254740993}') },
  ],
])('the schema file %s leaves no number to be rounded', async (name, schema, value, expected) => {
  const { topic } = await bench.create({ partitions: 1 })
  await bench.kafka.produce(topic, { value })
  const options = ['--value-schema', `/seed/${name}`]
  const { out } = await consume(topic, options, { seed: { [name]: schema } })
  expect(JSON.parse(out).value).toEqual(expected)
})

test('a record of a deleted subject is decoded, and copied with its own schema', async () => {
  const { topic, value } = await topicWith(avro('float'), '0000c03f')
  expect((await bench.samsa(['schemas', 'delete', `${topic}-value`])).code).toBe(0)
  const { out } = await consume(topic)
  expect(JSON.parse(out).value).toEqual({ v: 1.5 })
  const copy = await bench.create({ partitions: 1, value: 'id.avsc' })
  await bench.samsa(['produce', copy.topic, '--json'], { pipe: out })
  expect((await bench.records(copy.topic)).map((each) => Buffer.from(each.value))).toEqual([value])
})

test.each([
  ['{"v":1}', true],
  ['{"v":[0,-1.5]}', true],
  ['{"v":1.0}', false],
  ['{"v":[1e3]}', false],
  ['{"v":-0}', false],
  ['{"v":0.00001}', false],
])('the JSON Schema key %s is decoded only if jq keeps its text', async (text, isDecoded) => {
  const { topic, value } = await topicWith(OBJECT, hexOf(text))
  await bench.kafka.produce(topic, { key: value, keySchema: null, value, valueSchema: null })
  const line = JSON.parse((await consume(topic)).out.split('\n')[1]!)
  expect(['keySchema' in line, 'valueSchema' in line]).toEqual([isDecoded, true])
})

test.each([
  ['key', 's.json', '{}', hexOf('{"id":7}'), true],
  ['key', 's.json', '{}', hexOf('{"id": 7}'), false],
  ['key', 's.json', '{}', hexOf('{"id":7.0}'), false],
  ['value', 's.json', '{}', hexOf('{"id":9007199254740993}'), false],
  ['value', 's.json', '{}', hexOf('{"base64":"AA==","name":"a"}'), false],
  ['value', 's.avsc', '["null","int"]', '00', false],
  ['value', 's.proto', proto('int32').schema, '0801', true],
  ['value', 's.proto', proto('int32').schema, '08011005', false],
])('a copy keeps the %s with %s %s %s', async (part, name, schema, hex, isDecoded) => {
  const [from, to] = [await bench.create({ partitions: 1 }), await bench.create({ partitions: 1 })]
  const bytes = Buffer.from(hex, 'hex')
  await bench.kafka.produce(from.topic, { value: 'v', [part]: bytes })
  const options = [`--${part}-schema`, `/seed/${name}`]
  const seed = { [name]: schema }
  const { out, error } = await consume(from.topic, options, { seed })
  expect(error.includes('printed as bytes')).toBe(!isDecoded)
  const copy = await bench.samsa(['produce', to.topic, '--json', '--raw', ...options], {
    pipe: out,
    seed,
  })
  expect(copy.code, copy.error).toBe(0)
  expect((await bench.records(to.topic)).map((each) => Buffer.from(each[part]))).toEqual([bytes])
})
