// Tests how the console shows, searches, exports and writes records with schemas or binary numbers.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Decoders } from '../../../src/addons/console/contract.ts'
import { exportRecords } from '../../../src/addons/console/export.ts'
import {
  draftsOf,
  encodersOf,
  formOf,
} from '../../../src/addons/console/page/produce/record-form.ts'
import { RecordDecoder } from '../../../src/addons/console/decoding.ts'
import { errorMessageOf } from '../../../src/addons/console/errors.ts'
import { examine } from '../../../src/addons/registry/bundled-formats.ts'
import { memoryStore, openRegistryPort, Registry } from '../../../src/addons/registry/index.ts'
import { RestError } from '../../../src/net/rest/exchange.ts'
import { silentLogger } from '../../../base/logger.ts'
import { requesterOf } from '../registry/harness.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import type { Format } from '../../../src/addons/record-files/form.ts'
import { deleteTopics } from '../../../src/client/admin/topics.ts'
import { ConsoleHarness } from './console-harness.ts'

const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex')
const ORDER = JSON.stringify({
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'who', type: 'string' },
  ],
})
/** Schema id 1, then the field `id` = 2^53 + 1 as a zigzag varint, then "Zoë". */
const LARGE = '00 00000001 8280808080808020 08 5a6fc3ab'
const LARGE_TEXT = '{"id":9007199254740993,"who":"Zoë"}'
/** These bytes happen to be valid UTF-8. */
const SMALL = '00 00000001 0e 04 4c69'
const ALL = { topic: 't', partitions: null }

async function start(url = 'http://anna:secret@localhost:8081') {
  const broker = await BrokerHarness.start()
  const { clock, network } = broker
  const examiner = { examine: (job) => Promise.resolve(examine(job)), close: () => undefined }
  const registry = new Registry(memoryStore(clock, 'cluster'), examiner, '1')
  const address = { host: '127.0.0.1', port: 8081 }
  const port = await openRegistryPort({ clock, network, log: silentLogger, address })
  const requested: string[] = []
  const limit = { rejections: 0 }
  port.serve((request) => {
    requested.push(request.target)
    if (limit.rejections-- > 0) throw new RestError(429, 'Too many requests')
    return registry.serve(request)
  })
  const { register } = requesterOf({ clock, network }, 8081)
  await register('t-value', { schema: ORDER })
  requested.length = 0
  const bench = new ConsoleHarness(broker, false, url === '' ? undefined : { url, clock, network })
  await bench.create('t', 1)
  const put = (...values: string[]) =>
    bench.produce(
      't',
      values.map((value) => ({ key: hex('0020000000000001'), value: hex(value) })),
    )
  const rows = async (more: { decoders?: Decoders } = { decoders: {} }) =>
    (await bench.sendRequest('records', { ...ALL, place: { at: 'oldest' }, count: 500, ...more }))
      .rows
  const found = async (sought: object, decoders: Decoders = {}) => {
    const lines = await bench.lines('search', { ...ALL, ...sought, decoders })
    return lines.flatMap((line) => line.rows.map(({ offset }) => offset)).toSorted((a, b) => a - b)
  }
  const whole = (offset: number) =>
    bench.sendRequest('record', { topic: 't', partition: 0, offset, decoders: {} })
  const bytesAt = async (offset: number) => {
    const { value } = await whole(offset)
    return 'text' in value! ? Buffer.from(value.text) : Buffer.from(value!.base64, 'base64')
  }
  return { bench, limit, requested, register, put, rows, found, whole, bytesAt }
}

function draft(value: string) {
  return { key: null, value: { text: value }, headers: [], partition: null, timestamp: null }
}

test('a search waits for a busy registry, and fails instead of missing records', async () => {
  const { limit, put, found } = await start()
  await put(LARGE, SMALL)
  limit.rejections = Infinity
  await expect(found({ text: '"who":"Li"' })).rejects.toThrow('HTTP 429')
  limit.rejections = 2
  expect(await found({ text: '"who":"Li"' })).toEqual([1])
})

test('decodes registry records without losing digits, and returns raw bytes to API clients', async () => {
  const { bench, requested, put, rows } = await start()
  await put(LARGE, SMALL, '7b7d', '00 00000063 02', '00 00000001 0e 7e')
  expect((await rows()).map(({ value }) => value)).toMatchObject([
    { text: LARGE_TEXT, bytes: 18, format: 'Avro Order, schema 1' },
    { text: '{"id":7,"who":"Li"}' },
    { text: '{}' },
    { isBinary: true, problem: 'The data refers to schema 99, which is not in the registry.' },
    { isBinary: true, problem: expect.stringContaining('who') },
  ])
  expect(requested.filter((target) => target === '/schemas/ids/1?subject=t-value')).toHaveLength(1)
  // The keys are 64-bit integers, whose first bytes look like a schema id.
  expect((await rows())[0]!.key).not.toHaveProperty('problem')
  expect((await rows({}))[0]!.value).toEqual({
    text: hex(LARGE).toString('hex'),
    bytes: 18,
    isBinary: true,
  })
  expect(await bench.sendRequest('cluster', {})).toMatchObject({
    registry: 'http://localhost:8081',
  })
})

test('search and export use the decoded content', async () => {
  const { bench, put, found } = await start()
  await put(LARGE, SMALL, Buffer.from('{"id":7}').toString('hex'))
  expect(await found({ expression: 'value.id == 9007199254740993' })).toEqual([0])
  expect(await found({ expression: 'value.id == 9007199254740992' })).toEqual([])
  expect(await found({ expression: 'value.id == 7' })).toEqual([1, 2])
  expect(await found({ text: '740993' })).toEqual([0])
  expect(await found({ text: '"who": "ZOË"' })).toEqual([0])
  const long = { key: { as: 'long' } } as const
  expect(await found({ expression: 'key == 9007199254740993' }, long)).toEqual([0, 1, 2])
  const exported = async (isDecoded: boolean) => {
    const wish = { ...ALL, format: 'jsonl', text: '740993', decoders: {}, isDecoded } as const
    return JSON.parse((await bench.run(exportRecords(bench.around, wish).next())).value).value
  }
  expect(await exported(true)).toEqual({ id: '9007199254740993', who: 'Zoë' })
  expect(await exported(false)).toEqual({ base64: hex(LARGE).toString('base64') })
})

test('binary data that only resembles schema ids causes few registry requests', async () => {
  const { requested, put, rows, found } = await start()
  const junk = Array.from(
    { length: 200 },
    (_, n) => `00 00ff00${n.toString(16).padStart(2, '0')} ff`,
  )
  await put(SMALL, ...junk)
  expect((await rows())[0]!.value).toHaveProperty('format')
  expect(requested.splice(0).length).toBeLessThan(60)
  expect(await found({ text: 'Li' })).toEqual([0])
  expect(requested.length).toBeLessThan(60)
})

test.each([
  ['http://localhost:1', 'Cannot reach the schema registry at http://localhost:1'],
  ['', 'schema 1 from a schema registry. To decode it, start samsa console with --schema-registry'],
])('with the registry URL %j, shows records as bytes and gives the reason', async (url, reason) => {
  const { put, rows } = await start(url)
  await put(SMALL)
  const { value } = (await rows())[0]!
  expect(value).toMatchObject({ isBinary: true, problem: expect.stringContaining(reason) })
})

test('serializes text with a schema, and writes nothing if one line is invalid', async () => {
  const { bench, bytesAt, rows } = await start()
  const encoders = { value: { as: 'registry', subject: 't-value' } } as const
  const write = (...values: string[]) =>
    bench.sendRequest('write', { topic: 't', records: values.map(draft), encoders })
  const rejection = await write(LARGE_TEXT, '{"id":"x","who":""}').catch(errorMessageOf)
  expect(rejection).toMatch(/^Could not serialize the value of record 2\. .*id/)
  expect(await rows()).toEqual([])
  await write(LARGE_TEXT)
  expect(await bytesAt(0)).toEqual(hex(LARGE))
})

test('resends a record as its original bytes, or with its original schema if it was edited', async () => {
  const { bench, put, register, whole, bytesAt } = await start()
  await put(SMALL)
  const note = { name: 'note', type: 'string', default: '' }
  const { fields, ...head } = JSON.parse(ORDER)
  await register('t-value', { schema: JSON.stringify({ ...head, fields: [...fields, note] }) })
  const form = formOf(await whole(0))
  expect(form.value.text).toBe('{"id":7,"who":"Li"}')
  const formats = { topic: 't', decoders: {}, subjects: ['t-value'] }
  for (const one of [form, { ...form, value: { text: LARGE_TEXT } }]) {
    const encoders = encodersOf(one, formats)
    await bench.sendRequest('write', { topic: 't', records: draftsOf(one), encoders })
  }
  expect([await bytesAt(1), await bytesAt(2)]).toEqual([hex(SMALL), hex(LARGE)])
})

test('reads the schema id from a header, and drops that header from an edited record', async () => {
  const { bench, whole, found } = await start()
  const headers = [{ key: '__value_schema_id', value: hex('00 00000001') }]
  await bench.produce('t', [{ key: null, value: hex('0e 04 4c69'), headers }])
  expect(await found({ expression: "value.who == 'Li'" })).toEqual([0])
  const form = { ...formOf(await whole(0)), value: { text: LARGE_TEXT } }
  const encoders = encodersOf(form, { topic: 't', decoders: {}, subjects: [] })
  await bench.sendRequest('write', { topic: 't', records: draftsOf(form), encoders })
  expect(await whole(1)).toMatchObject({ headers: [], decoded: { value: { text: LARGE_TEXT } } })
})

test('decoders that need no registry round-trip the same bytes', async () => {
  const { bench, rows, bytesAt } = await start('')
  const descriptor = new URL('../registry/formats/protobuf-files/shop.desc', import.meta.url)
  const proto = { as: 'protobuf', name: '', base64: readFileSync(descriptor, 'base64') } as const
  expect((await bench.sendRequest('schemaFile', proto)).messages).toContain('shop.common.Money')
  const cases = [
    [{ as: 'long' }, '-9223372036854775808', '8000000000000000'],
    [{ as: 'int' }, '-2', 'fffffffe'],
    [{ as: 'double' }, '1.5', '3ff8000000000000'],
    [{ as: 'hex' }, '00ff', '00ff'],
    [{ as: 'json' }, '[1]', '5b315d'],
    [{ as: 'avro', name: '', base64: btoa(ORDER) }, '{"id":7,"who":"Li"}', '0e044c69'],
    [{ ...proto, message: 'shop.common.Rule' }, '{"least":150,"tags":[]}', '089601'],
  ] as const
  for (const [offset, [value, text, bytes]] of cases.entries()) {
    await bench.sendRequest('write', { topic: 't', records: [draft(text)], encoders: { value } })
    expect(await bytesAt(offset)).toEqual(hex(bytes))
    expect((await rows({ decoders: { value } }))[offset]!.value).toMatchObject({ text })
  }
  for (const [as, text] of [
    ['long', '9223372036854775808'],
    ['int', '1.5'],
    ['hex', 'f'],
    ['json', '{'],
  ] as const) {
    const wish = { topic: 't', records: [draft(text)], encoders: { value: { as } } }
    await expect(bench.sendRequest('write', wish)).rejects.toThrow('Could not serialize the value.')
  }
  const wrong = (await rows({ decoders: { value: { as: 'long' } } }))[1]!.value
  expect(wrong).toMatchObject({ problem: 'Expected 8 bytes for this number type, but got 4.' })
})

test("reads and writes with the schema that the ID has in the context of the topic's subject", async () => {
  const { bench, register, whole } = await start()
  const fields = [{ name: 'euros', type: 'long' }]
  await register(':.eu:eu-value', { schema: JSON.stringify({ type: 'record', name: 'P', fields }) })
  await bench.create('eu', 1)
  const encoders = { value: { as: 'registry', id: 1 } } as const
  await bench.sendRequest('produce', { topic: 'eu', records: [draft('{"euros":30}')], encoders })
  const record = await bench.sendRequest('record', {
    topic: 'eu',
    partition: 0,
    offset: 0,
    decoders: {},
  })
  expect(record.decoded.value).toMatchObject({ text: '{"euros":30}', schema: { id: 1 } })
  await bench.produce('t', [{ key: null, value: hex(SMALL) }])
  expect((await whole(0)).decoded.value).toMatchObject({ text: '{"id":7,"who":"Li"}' })
})

test('generates a sample that the same encoders can write', async () => {
  const { bench, register, rows } = await start()
  await register('t-key', { schemaType: 'JSON', schema: '{"required":["id"]}' })
  const subject = (name: string) => ({ as: 'registry', subject: name }) as const
  const encoders = { key: subject('t-key'), value: subject('t-value') }
  const { key, value } = await bench.sendRequest('sample', { topic: 't', encoders })
  expect(JSON.parse(value)).toEqual({ id: JSON.parse(key).id, who: expect.any(String) })
  await bench.sendRequest('produce', { topic: 't', records: [draft(value)], encoders })
  expect(await rows()).toHaveLength(1)
  const file = { as: 'avro', name: 'a.avsc', base64: btoa(ORDER) } as const
  expect(await bench.sendRequest('sample', { topic: 't', encoders: { value: file } })).toEqual({
    key: null,
    value: expect.stringContaining('"who"'),
  })
  await expect(bench.sendRequest('sample', { topic: 't', encoders: {} })).rejects.toThrow(
    'needs a schema',
  )
})

test('fetches schemas again for a recreated topic, whose registry may have reused the ids', async () => {
  const { bench, requested, put, rows } = await start()
  for (const expected of [1, 2]) {
    await put(SMALL)
    await rows()
    expect((await rows())[0]!.value).toMatchObject({ text: '{"id":7,"who":"Li"}' })
    expect(requested.filter((target) => target.startsWith('/schemas/ids/1?'))).toHaveLength(
      expected,
    )
    await bench.run(bench.around.client().then((client) => deleteTopics(client, ['t'])))
    await bench.create('t', 1)
  }
})

test('a running export keeps its schemas when another topic is recreated', async () => {
  const { bench, rows } = await start()
  const decoder = new RecordDecoder(bench.around.schemas, 'other', {})
  const decode = () => decoder.record({ key: null, value: hex(SMALL), headers: [] }).value
  await rows()
  await bench.run(decoder.complete(decode))
  await bench.run(bench.around.client().then((client) => deleteTopics(client, ['t'])))
  await bench.create('t', 1)
  await rows()
  expect(await bench.run(decoder.complete(decode))).toEqual(
    expect.objectContaining({ text: '{"id":7,"who":"Li"}' }),
  )
})

test('each search fetches its schemas, because the cluster may have been replaced', async () => {
  const { requested, put, found } = await start()
  await put(SMALL)
  for (const text of ['who', 'Li']) expect(await found({ text })).toEqual([0])
  expect(requested.filter((target) => target.startsWith('/schemas/ids/1?'))).toHaveLength(2)
})

test('an import encodes a dump with the schemas of its records, or refuses it', async () => {
  const { bench, register } = await start()
  const fields = [...JSON.parse(ORDER).fields, { name: 'tip', type: 'int', default: 1 }]
  await register('t-value', { schema: JSON.stringify({ ...JSON.parse(ORDER), fields }) })
  const schema =
    'syntax = "proto3"; message Charge { int32 n = 1; } message Refund { int32 n = 1; }'
  await register('pay-value', { schemaType: 'PROTOBUF', schema })
  const imported = async (value: object, valueSchema: object, harness = bench) => {
    const file = { topic: 't', name: 'dump.jsonl', form: { format: 'records' } } as const
    const base64 = btoa(`${JSON.stringify({ value, valueSchema })}\n`)
    const { records, failure } = await harness.sendRequest('parseImport', {
      file,
      base64,
      isLast: true,
    })
    const content = records[0]?.draft.value
    if (failure !== undefined) return failure.message
    return 'text' in content ? Buffer.from(content.text) : Buffer.from(content.base64, 'base64')
  }
  const order = { id: 7, who: 'Li' }
  const first = { id: 1, type: 'AVRO', name: 'Order' }
  expect(await imported(order, first)).toEqual(hex(SMALL))
  expect(await imported(order, { subject: 't-value', version: 1 })).toEqual(hex(SMALL))
  expect(await imported({ n: 5 }, { id: 3, type: 'PROTOBUF', name: 'Refund' })).toEqual(
    hex('00 00000003 0202 0805'),
  )
  // These IDs are those of another registry.
  for (const id of [3, 99])
    expect(await imported(order, { ...first, id })).toEqual(hex('00 00000002 0e 04 4c69 02'))
  expect(await imported({ id: 'x' }, first)).toMatch(/^Line 1: The value does not match.*Order.id/)
  expect(await imported(order, first, (await start('')).bench)).toContain('--schema-registry URL')
})

test("an import encodes JSON values with the topic's subject, and copies other values", async () => {
  const { bench, register } = await start()
  const imported = async (topic: string, format: Format, text: string) => {
    const file = { topic, name: 'file', form: { format } }
    const request = { file, base64: btoa(text), isLast: true }
    const { records, failure } = await bench.sendRequest('parseImport', request)
    const content = records[0]?.draft.value
    if (failure !== undefined) return failure.message
    return 'text' in content ? Buffer.from(content.text) : Buffer.from(content.base64, 'base64')
  }
  await register('t-value', { schema: ORDER })
  const json = '{"id":7,"who":"Li"}'
  expect(await imported('t', 'table', 'id,who\n7,Li\n')).toEqual(hex(SMALL))
  expect(await imported('t', 'values', json)).toEqual(hex(SMALL))
  expect(await imported('t', 'values', `${json}\n{"id":"x"}`)).toMatch(
    /^Line 2: The value does not match.*Order.id/,
  )
  const dump = JSON.stringify({ value: json, source: { cluster: null, partitions: 1 } })
  for (const text of [dump, `value\nbase64:${btoa(json)}`])
    expect(await imported('t', 'records', text)).toEqual(Buffer.from(json))
  expect(await imported('t', 'lines', json)).toEqual(Buffer.from(json))
  await bench.create('plain', 1)
  expect(await imported('plain', 'values', json)).toEqual(Buffer.from(json))
})
