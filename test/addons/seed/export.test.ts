import { expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { RegistryClient } from '../../../src/addons/registry/serde/index.ts'
import { ExportedFiles } from '../../../src/addons/seed/export-files.ts'
import { produce } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { exportFiles, avro, type Files, lines, load, startTarget, text } from './harness.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

const FILES = {
  'seed.yaml': `
topics:
  orders: { partitions: 2, records: orders.jsonl }
  state: { config: { cleanup.policy: compact }, records: state.jsonl }
  events: { records: events.jsonl, valueSchema: { subject: event.proto, message: Second } }
schemas:
  orders-value:
    - { file: order.avsc, references: [{ name: Item, subject: item }] }
    - { file: order2.avsc, references: [{ name: Item, subject: item }] }
  item: { file: item.avsc, compatibility: full }
  event.proto: event.proto
users:
  alice: hunter2
acls:
  - { principal: 'User:alice', topic: ord, patternType: prefixed, operations: [write, read] }
  - { principal: 'User:alice', topic: other, operations: all }
groups:
  billing: { offsets: { state: { 0: 2 }, orders: earliest } }`,
  'item.avsc': avro('Item', [{ name: 'id', type: 'long' }]),
  'order.avsc': avro('Order', [{ name: 'item', type: 'Item' }]),
  'order2.avsc': avro('Order', [
    { name: 'item', type: 'Item' },
    { name: 'note', type: 'string', default: '' },
  ]),
  'event.proto': 'syntax = "proto3"; message First {} message Second { string id = 1; }',
  'events.jsonl': lines([{ value: { id: 'e' } }]),
  'orders.jsonl': lines([
    { partition: 1, value: { item: { id: 1 } }, valueSchema: { version: 1 } },
    { partition: 1, value: { item: { id: 2 }, note: 'n' } },
    { partition: 1, value: 'raw', valueSchema: null },
  ]),
  'state.jsonl': lines([
    { key: 'a', value: '', timestamp: 1 },
    { key: { base64: '/w==' }, value: { base64: '/gA=' }, timestamp: 2, headers: [['h', null]] },
    { key: 'a', value: null, timestamp: 3 },
  ]),
}

async function seedAndExport(
  files: Files,
  { maxRecords = 100, shiftsIds = false, like = '' } = {},
) {
  const config = {
    ...(like !== '' && { 'samsa.like': like }),
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  }
  const target = await startTarget({ schemaRegistry: true, config })
  const { url } = target.started.registry
  const registry = new RegistryClient({ url, network: tcpNetwork(), clock: systemClock() })
  if (shiftsIds) await registry.register('unrelated', { type: 'AVRO', text: '"int"' })
  await target.apply(await load(files))
  const exported = await exportFiles(target.client, {
    topics: ['orders', 'state', 'events'],
    maxRecords,
    registry,
    warn: (message) => target.warnings.push(message),
    exported: () => undefined,
  })
  expect(target.warnings).toEqual([])
  const { clusterId } = await target.client.metadata([])
  const manifest = exported.get('seed.yaml')!.replaceAll(clusterId!, 'CLUSTER')
  return { ...Object.fromEntries(exported), 'seed.yaml': manifest }
}

test('a second export equals the first, although the schema IDs differ', async () => {
  const first = await seedAndExport(FILES)
  expect(await seedAndExport(first, { shiftsIds: true })).toEqual(first)
  expect(first['records/state.jsonl']).toBe(
    '{"partition":0,"timestamp":1,"key":"a","value":"","headers":[]}\n' +
      '{"partition":0,"timestamp":2,"key":{"base64":"/w=="},"value":{"base64":"/gA="},' +
      '"headers":[["h",null]]}\n' +
      '{"partition":0,"timestamp":3,"key":"a","value":null,"headers":[]}\n',
  )
  const orders = first['records/orders.jsonl'].trim().split('\n')
  expect(orders.map((line) => JSON.parse(line))).toMatchObject([
    { value: { item: { id: 1 } }, valueSchema: { subject: 'orders-value', version: 1 } },
    { value: { note: 'n' }, valueSchema: { version: 2 } },
    { value: { base64: 'cmF3' } },
  ])
  expect(first['records/events.jsonl']).toContain('"message":"Second"')
  expect(first['seed.yaml']).toMatch(/source:\n +cluster: "?CLUSTER"?\n +partitions: 1\n/)
  expect(first['seed.yaml']).toContain('compatibility: FULL')
  expect(first['seed.yaml']).toContain('topic: ord\n')
  expect(first['seed.yaml']).not.toMatch(/hunter2|users|topic: other/)
})

fullTest('seeds and exports the same files with samsa.like=3.6', async () => {
  const first = await seedAndExport(FILES)
  expect(await seedAndExport(first, { like: '3.6' })).toEqual(first)
})

fullTest('exports the newest records, and translates the offsets of groups', async () => {
  const files = await seedAndExport(FILES, { maxRecords: 2 })
  expect(files['records/state.jsonl']).not.toContain('"timestamp":1,')
  expect(files['seed.yaml']).toContain('      state:\n        0: 1\n')
})

test('gives files names that are valid and distinct on Windows', () => {
  const files = new ExportedFiles(() => undefined)
  const paths = ['a', 'A', 'con', '../b:c'].map((name) => files.add('f', name, '.x', ''))
  expect(paths).toEqual(['f/a.x', 'f/A-2.x', 'f/_con.x', 'f/_._b_c.x'])
})

type Target = Awaited<ReturnType<typeof startTarget>>

async function exportOf({ client, started, warnings }: Target) {
  const url = started.registry?.url
  const exported = await exportFiles(client, {
    topics: ['t'],
    maxRecords: 100,
    registry: url
      ? new RegistryClient({ url, network: tcpNetwork(), clock: systemClock() })
      : undefined,
    warn: (message) => warnings.push(message),
    exported: () => undefined,
  })
  return Object.fromEntries(exported)
}

fullTest("an export loads although the source's brokers have higher limits", async () => {
  const source = await startTarget({ config: { 'message.max.bytes': '2000000' } })
  await source.apply(await load({ 'seed.yaml': 'topics: { t: 1 }' }))
  const value = Buffer.alloc(1_100_000, 'x')
  await produce(source.client, 't', [{ key: null, value, timestamp: Date.UTC(2200, 0) }])
  const files = await exportOf(source)
  expect(source.warnings).toHaveLength(2)
  const copy = await startTarget()
  await copy.apply(await load(files))
  const [own, other] = await Promise.all([source, copy].map(({ client }) => client.metadata([])))
  const expected = files['seed.yaml'].replace(own.clusterId, other.clusterId)
  expect((await exportOf(copy))['seed.yaml']).toBe(expected)
})

test('text stays text in a topic whose subject was soft-deleted', async () => {
  const source = await startTarget({ schemaRegistry: true })
  await source.apply(
    await load({
      'seed.yaml': 'topics: { t: { records: t.jsonl } }\nschemas: { t-value: s.avsc }',
      's.avsc': '"string"',
      't.jsonl': lines([{ value: 'a' }, { value: 'plain', valueSchema: null }]),
    }),
  )
  await fetch(`${source.started.registry.url}/subjects/t-value`, { method: 'DELETE' })
  const { records } = (await load(await exportOf(source))).topics[0].data
  expect(records.map(({ value }) => text(value))).toEqual([expect.stringMatching(/a$/), 'plain'])
})

test('Avro values keep every bit, and trailing bytes are not dropped', async () => {
  const logical = (type: string, logicalType: string, more = {}) => ({ type, logicalType, ...more })
  const types = [
    ['long', 'ffffffffffffffffff01'],
    ['double', '0000000000000080'],
    ['double', '000000000000f07f'],
    ['float', 'cdcccc3d'],
    [['int', 'long'], '0202'],
    [['float', 'double'], '02000000000000f03f'],
    [['string', 'bytes'], '020261'],
    [logical('long', 'timestamp-micros'), 'feffffffffffffff7f'],
    [logical('bytes', 'decimal', { precision: 38, scale: 2 }), '120102030405060708ff'],
  ] as const
  const source = await startTarget({ schemaRegistry: true })
  const fields = types.map(([type], i) => ({ name: `f${i}`, type }))
  await source.apply(
    await load({
      'seed.yaml': 'topics: { t: 1 }\nschemas: { t-value: s.avsc }',
      's.avsc': avro('All', fields),
    }),
  )
  const payload = types.map(([, hex]) => hex).join('')
  const payloads = [payload, `${payload}01`]
  const values = payloads.map((hex) => Buffer.from(`0000000001${hex}`, 'hex'))
  await produce(
    source.client,
    't',
    values.map((value) => ({ key: null, value, timestamp: 1 })),
  )
  const { records } = (await load(await exportOf(source))).topics[0].data
  expect(records[0].valueSchema).toBeDefined()
  expect(records.map(({ value }) => Buffer.from(value).toString('hex', 5))).toEqual(payloads)
})

sampledTest(2).each([
  [
    'AVRO',
    avro('A', [{ name: 'id', type: { type: 'string', logicalType: 'uuid' } }]),
    `@${'a'.repeat(32)}`,
  ],
  ['JSON', '{"type":"object","required":["id"]}', '{"other":1}'],
] as const)(
  'keeps %s data readable that its schema would not encode',
  async (type, schema, data) => {
    const source = await startTarget({ schemaRegistry: true })
    const { url } = source.started.registry
    const registry = new RegistryClient({ url, network: tcpNetwork(), clock: systemClock() })
    await registry.register('unrelated', { type: 'AVRO', text: '"int"' })
    await registry.register('t-value', { type, text: schema })
    const headers = [{ key: '__value_schema_id', value: Buffer.from('\0\0\0\0\x02') }]
    const records = [
      { key: null, value: Buffer.from(`\0\0\0\0\x02${data}`), timestamp: 5 },
      { key: null, value: Buffer.from(data), timestamp: 5, headers },
    ]
    await source.apply(await load({ 'seed.yaml': 'topics: {t: 1}' }))
    await produce(source.client, 't', records, {})
    const warn = (message: string) => source.warnings.push(message)
    const options = { topics: ['t'], maxRecords: 9, registry, warn, exported: () => undefined }
    const files = Object.fromEntries(await exportFiles(source.client, options))
    expect(source.warnings).toEqual([])
    const target = await startTarget({ schemaRegistry: true })
    await target.apply(await load(files))
    const seeded = await target.records('t')
    expect(seeded.map(({ value, headers }) => [text(value), headers])).toEqual([
      [`\0\0\0\0\x01${data}`, []],
      [`\0\0\0\0\x01${data}`, []],
    ])
  },
)
