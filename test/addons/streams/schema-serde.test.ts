// schemaSerde with a real broker and registry in this process.
import { expect, onTestFinished, test } from 'vitest'
import {
  ExactDecimal,
  KafkaStreams,
  schemaSerde,
  Serdes,
  StreamsBuilder,
} from '../../../src/addons/streams/index.ts'
import { createPrepare } from '../../../src/addons/streams/runtime/preparation.ts'
import { changeSerde } from '../../../src/addons/streams/serdes.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

const order = (...more) =>
  JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }, ...more] })
const note = { name: 'note', type: 'string', default: 'none' }

async function started(options = {}) {
  const kafka = await startKafka({ schemaRegistry: true, ...options })
  onTestFinished(() => kafka.stop())
  const serde = (schema?: string, more = {}) =>
    schemaSerde({
      url: kafka.schemaRegistryUrl,
      subject: 'orders-value',
      ...(schema && { schema }),
      ...more,
    })
  return { kafka, serde }
}

test('a running topology reads records of a schema that was registered after its start', async () => {
  const { kafka, serde } = await started({ topics: { orders: 1, seen: 1 } })
  const own = await serde(order(note))
  const [ofStream, ofTable] = [await serde(order(note)), await serde(order(note))]
  await kafka.produce('seen', { key: 'a', value: (await serde(order())).serialize({ id: 7 }) })
  const builder = new StreamsBuilder()
  builder.globalTable('seen', { key: Serdes.string, value: ofTable, as: 'seen' })
  const values: unknown[] = []
  const both = new Promise((resolve) => {
    builder.stream('orders', { key: Serdes.string, value: ofStream }).foreach((_, value) => {
      if (values.push(value) === 2) resolve(values)
    })
  })
  const streams = new KafkaStreams(builder.build(), {
    applicationId: 'app',
    bootstrapServers: kafka.bootstrapServers,
  })
  onTestFinished(() => streams.close())
  await streams.start()
  const newer = await serde(order(note, { name: 'more', type: 'int', default: 0 }))
  await kafka.produce(
    'orders',
    { value: own.serialize({ id: 1 }) },
    { value: newer.serialize({ id: 2n ** 60n, note: 'n', more: 3 }) },
  )
  expect(await both).toEqual([
    { id: 1, note: 'none' },
    { id: 2n ** 60n, note: 'n' },
  ])
  expect(streams.getKeyValueStore('seen', Serdes.string, ofTable).get('a')).toEqual({
    id: 7,
    note: 'none',
  })
})

test('values keep their precision, and may contain bytes and dates', async () => {
  const { serde } = await started()
  const exact = { type: 'bytes', logicalType: 'decimal', precision: 30, scale: 2 }
  const types = {
    a: exact,
    b: exact,
    raw: 'bytes',
    at: { type: 'long', logicalType: 'timestamp-millis' },
    ['__proto__']: 'double',
  }
  const of = await serde(order(...Object.entries(types).map(([name, type]) => ({ name, type }))))
  const same = {
    id: 1,
    a: 12.5,
    b: new ExactDecimal('12345678901234567890.12'),
    ['__proto__']: 1e20,
  }
  const read = of.deserialize(of.serialize({ ...same, raw: Uint8Array.of(255), at: new Date(0) }))
  expect(read).toEqual({ ...same, raw: '/w==', at: '1970-01-01T00:00:00.000Z' })
})

test('an unknown schema id makes a record unreadable, and autoRegister: false is respected', async () => {
  const { serde } = await started()
  await expect(serde(order(), { autoRegister: false })).rejects.toMatchObject({ status: 404 })
  const of = await serde(order())
  const bytes = Uint8Array.of(0, 0, 0, 0, 99, 0)
  await of.prepare(bytes)
  expect(() => of.deserialize(bytes)).toThrow('returned HTTP 404')
})

fullTest('connects to the registry over HTTPS with credentials', async () => {
  const { kafka, serde } = await started({ tls: true, users: { alice: 'secret' } })
  const ca = kafka.clientSettings().kafkajs.ssl.ca[0]
  const url = kafka.schemaRegistryUrl.replace('//', '//alice:secret@')
  await expect(serde(order(), { ca })).rejects.toThrow(
    'Add credentials to the URL as USER:PASSWORD@HOST.',
  )
  await expect(serde(order(), { url })).rejects.toThrow(/^Cannot reach .*NODE_EXTRA_CA_CERTS/)
  expect((await serde(order(), { url, ca })).serialize({ id: 1 })).toEqual(
    Buffer.of(0, 0, 0, 0, 1, 2),
  )
})

test('a failed prepare of a serde is retried, for both values of a change', async () => {
  const [requested, waits]: [number[], unknown[]] = [[], []]
  const prepare = (bytes) =>
    requested.push(bytes[0]) === 1 ? Promise.reject(new Error('away')) : undefined
  const value = changeSerde({ ...Serdes.bytes, prepare })
  const change = value.serialize({ newValue: Uint8Array.of(7), oldValue: Uint8Array.of(8) })
  const monitor = { during: (_wait, work) => work, noteError() {} } as never
  const prepareAll = createPrepare(monitor, async (error) => void waits.push(error))
  await prepareAll({ key: Serdes.string, value }, [{ key: null, value: change }], 'in')
  expect([requested, waits.length]).toEqual([[7, 8, 7, 8], 1])
})

test.each([
  ['syntax = "proto3"; message A {}', 'PROTOBUF'],
  ['{"type": "object"}', 'JSON'],
])('the error for a missing schemaType suggests the right one: %s', async (schema, type) => {
  const { serde } = await started()
  await expect(serde(schema)).rejects.toThrow(`set "schemaType": "${type}".`)
})

test('avroLengthPrefix reads and writes "bytes" values with their length', async () => {
  const { serde } = await started()
  const [plain, prefixed] = [
    await serde('"bytes"'),
    await serde('"bytes"', { avroLengthPrefix: true }),
  ]
  const hello = Buffer.from('hello')
  const released = Buffer.from('00000000010a68656c6c6f', 'hex')
  expect(plain.serialize(hello)).toEqual(Buffer.from('000000000168656c6c6f', 'hex'))
  expect(prefixed.serialize(hello)).toEqual(released)
  expect(prefixed.deserialize(released)).toBe(hello.toString('base64'))
})

sampledTest(3).each([
  [{}, true],
  [{ disabled: true }, false],
  [{ mode: 'READ' }, false],
])('a serde reads but never writes what a rule must encrypt: %j', async (more, isRefused) => {
  const { kafka, serde } = await started()
  const bytes = (await serde(order())).serialize({ id: 1 })
  const rule = { name: 'pii', kind: 'TRANSFORM', type: 'ENCRYPT', mode: 'WRITEREAD', ...more }
  await fetch(`${kafka.schemaRegistryUrl}/subjects/orders-value/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schema: order(note), ruleSet: { domainRules: [rule] } }),
  })
  for (const guarded of [await serde(), await serde(order(note))]) {
    await guarded.prepare(bytes)
    expect(guarded.deserialize(bytes)).toMatchObject({ id: 1 })
    const write = () => guarded.serialize({ id: 1 })
    if (isRefused) expect(write).toThrow('rule pii (ENCRYPT) must encrypt or change each record')
    else expect(write).not.toThrow()
  }
})

test('a field that changed from bytes to text is converted with a schema, and refused without', async () => {
  const { serde } = await started()
  const old = await serde(order({ name: 'note', type: 'bytes' }))
  const bytes = old.serialize({ id: 1, note: Buffer.from('hi') })
  const [own, latest] = [await serde(order(note)), await serde()]
  await Promise.all([own.prepare(bytes), latest.prepare(bytes)])
  expect(own.deserialize(bytes)).toEqual({ id: 1, note: 'hi' })
  expect(() => latest.deserialize(bytes)).toThrow('Order.note has the type bytes in the record')
})
