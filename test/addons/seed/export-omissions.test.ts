// An export has every record that a seed can hold, or fails, and the result loads.
import { expect, test, vi } from 'vitest'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { LATEST } from '../../../protocol/codes.ts'
import { checkSize } from '../../../src/addons/seed/export-omissions.ts'
import { TopicRequests } from '../../../src/client/admin/topic-requests.ts'
import { nextRanges, recordsIn } from '../../../src/addons/seed/export-ranges.ts'
import {
  type ConsumedRecord,
  listOffsets,
  produce,
  TransactionalProducer,
} from '../../../src/client/index.ts'
import { alterTopicConfigs } from '../../../src/client/admin/configs.ts'
import { deleteRecordsAt } from '../../../src/client/admin/delete-all-records.ts'
import { exportFiles, lines, load, NOW, startTarget, text } from './harness.ts'
import { fullTest } from '../../support/full-test.ts'

async function startSource(records: readonly object[], more = '') {
  const source = await startTarget()
  const manifest = `topics: { t: { records: t.jsonl } }\n${more}`
  await source.apply(await load({ 'seed.yaml': manifest, 't.jsonl': lines(records) }))
  const exportAndLoad = async (options = {}) => {
    const files = await exportFiles(source.client, {
      topics: ['t'],
      maxRecords: Infinity,
      registry: undefined,
      warn: (message) => source.warnings.push(message),
      exported: () => undefined,
      ...options,
    })
    const seed = await load(Object.fromEntries(files))
    return { seed, values: seed.topics[0].data.records.map(({ value }) => text(value)) }
  }
  return { ...source, exportAndLoad }
}

test('skips records without a key in a topic that became compacted', async () => {
  const { client, warnings, exportAndLoad } = await startSource(
    [{ value: 'a' }, { key: 'k', value: 'b' }, { key: '', value: 'c' }],
    'groups: { g: { offsets: { t: { 0: 2 } } } }',
  )
  await alterTopicConfigs(client, 't', [{ name: 'cleanup.policy', value: 'compact,delete' }])
  const { seed, values } = await exportAndLoad()
  expect(values).toEqual(['b', 'c'])
  expect(seed.offsets[0].position).toEqual(new Map([[0, 1]]))
  expect(warnings).toEqual([expect.stringMatching(/1 record without a key.*cleanup.policy/)])
})

async function withOpenTransaction() {
  const source = await startSource([{ value: 'a' }])
  const { client } = source
  const recordOf = (value: string) => ({ key: null, value: Buffer.from(value), timestamp: NOW })
  const producer = await TransactionalProducer.open({ client, transactionalId: 'tx' })
  await new Promise((resolve) => producer.send('t', recordOf('b'), resolve))
  await produce(client, 't', [recordOf('c')])
  return { ...source, producer }
}

test('waits for an open transaction', async () => {
  const { client, producer, exportAndLoad } = await withOpenTransaction()
  vi.spyOn(client, 'sleep').mockImplementationOnce(() => producer.commit())
  expect((await exportAndLoad()).values).toEqual(['a', 'b', 'c'])
  await producer.close()
})

test.each([
  ['nothing', ['a']],
  ['abort', ['a']],
  ['commit', ['a', 'open', 'later']],
] as const)('waits only if committed records follow an open transaction: %s', async (end, all) => {
  const { client, exportAndLoad } = await startSource([{ value: 'a' }])
  const begin = async (value: string) => {
    const producer = await TransactionalProducer.open({ client, transactionalId: value })
    const record = { key: null, value: Buffer.from(value), timestamp: NOW }
    await new Promise((resolve) => producer.send('t', record, resolve))
    return producer
  }
  const open = await begin('open')
  const later = await begin('later')
  if (end !== 'nothing') await later[end]()
  // The marker is written after the coordinator has responded.
  const markers = end === 'nothing' ? 0 : 1
  await vi.waitFor(
    async () => expect((await listOffsets(client, 't', [0], LATEST)).get(0)).toBe(3 + markers),
    { timeout: 60_000 },
  )
  vi.spyOn(client, 'sleep').mockImplementationOnce(() => open.commit())
  expect((await exportAndLoad()).values).toEqual(all)
  await Promise.all([open.close(), later.close()])
})

test('keeps the records of other topics that change during the wait for a transaction', async () => {
  const { client, producer, apply } = await withOpenTransaction()
  const topics = { s: { records: [{ value: 'old' }] }, u: { records: [{ value: 'old' }] } }
  await apply(await load({ 'seed.yaml': JSON.stringify({ topics }) }))
  vi.spyOn(client, 'sleep').mockImplementationOnce(async () => {
    for (const topic of ['s', 'u']) {
      await produce(client, topic, [{ key: null, value: Buffer.from('new'), timestamp: NOW }])
      const { leaderId } = (await client.topic(topic)).partitions[0]
      await deleteRecordsAt(client, leaderId, [{ topic, partition: 0, offset: 1 }])
    }
    await producer.commit()
  })
  const files = await exportFiles(client, {
    topics: ['s', 't', 'u'],
    maxRecords: Infinity,
    registry: undefined,
    warn: vi.fn(),
    exported: vi.fn(),
  })
  const seed = await load(Object.fromEntries(files))
  const values = seed.topics.map(({ data }) => data?.records.map(({ value }) => text(value)))
  expect(values).toEqual([['old'], ['a', 'b', 'c'], ['new']])
  await producer.close()
})

test('fails and names a transaction that stays open for a minute', async () => {
  const { client, producer, warnings } = await withOpenTransaction()
  let now = 0
  const stub = new Proxy(client, {
    get(_, name) {
      if (name === 'clock') return { monotonic: () => now }
      if (name === 'sleep') return async () => void (now += 20_000)
      return typeof client[name] === 'function' ? client[name].bind(client) : client[name]
    },
  })
  await expect(
    nextRanges(new TopicRequests(stub), ['t'], {
      maxRecords: Infinity,
      warn: (line) => warnings.push(line),
    }),
  ).rejects.toThrow('open for a minute in t-0 from offset 1 (transactional.id tx)')
  expect(warnings).toEqual([expect.stringContaining('Waiting up to a minute')])
  await producer.close()
})

const hex = (digits: string) => ({ base64: Buffer.from(digits, 'hex').toString('base64') })

test.each(['key', 'value'])('a %s with a schema ID needs a registry, or isRaw', async (part) => {
  const records = [{ value: 'plain' }, { value: 'x', [part]: hex('000000000702') }]
  const { warnings, exportAndLoad } = await startSource(records)
  await expect(exportAndLoad()).rejects.toThrow(`the ${part}s of topic t have schema IDs`)
  expect((await exportAndLoad({ isRaw: true })).values).toHaveLength(2)
  expect(warnings).toEqual([])
})

test.each([
  ['longs', ['0000000000000007', '0000018f00000007']],
  ['integers', ['00000007']],
  ['windowed integers', ['00000007000001a2b3c4d5e6']],
  ['texts after their length', ['0000000568656c6c6f']],
  ['hashes', ['0000a1b2c3d4e5f6a7', '00f1a1b2c3d4e5f6a7', '0017a1b2c3d4e5f6a7']],
])('%s are no evidence of a schema', async (_, values) => {
  const { warnings, exportAndLoad } = await startSource(values.map((one) => ({ value: hex(one) })))
  expect((await exportAndLoad()).values).toHaveLength(values.length)
  expect(warnings).toEqual([])
})

test.each([
  'job-KSTREAM-OUTERSHARED-0000000004-store-changelog',
  'job-paid-left-shared-join-store-changelog',
])("the times and sides in a join's changelog %s are no schema IDs", async (name) => {
  const { client, apply } = await startTarget()
  const records = [{ key: hex('0000019b76daa80000616e6e'), value: hex('0000000004686f6d65') }]
  await apply(await load({ 'seed.yaml': JSON.stringify({ topics: { [name]: { records } } }) }))
  const options = { maxRecords: Infinity, registry: undefined, warn: vi.fn(), exported: vi.fn() }
  const files = await exportFiles(client, { topics: [name], ...options })
  expect((await load(Object.fromEntries(files))).topics[0].data.records).toHaveLength(1)
})

fullTest('keeps a record that fitted only because it was compressed', async () => {
  const { client, exportAndLoad } = await startSource([{ value: 'a' }])
  const record = { key: null, value: Buffer.alloc(1_500_000, 'a'), timestamp: NOW }
  await produce(client, 't', [record], { compression: 'gzip', codecs: new Codecs() })
  const copy = await startTarget()
  await copy.apply((await exportAndLoad()).seed)
  expect((await copy.records('t')).map(({ value }) => value.length)).toEqual([1, 1_500_000])
})

test('refuses a record that is too large for a request once it is decompressed', () => {
  const value = new Uint8Array(100 * 1024 * 1024)
  const record = {
    partition: 0,
    offset: 7,
    key: null,
    value,
    headers: [],
  } as Partial<ConsumedRecord>
  expect(() => checkSize('t', record as ConsumedRecord)).toThrow(/offset 7 of t-0.*--exclude t/)
})

fullTest('keeps the newest records if older ones are deleted during the export', async () => {
  const { client } = await startSource(['a', 'b', 'c', 'd'].map((value) => ({ value })))
  const options = { maxRecords: 2, warn: () => undefined }
  const [[range]] = await nextRanges(new TopicRequests(client), ['t'], options)
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 2 }] }]
  const to = (await client.topic('t')).partitions[0].leaderId
  await client.send(DeleteRecords, { topics, timeoutMs: 30_000 }, { to })
  const values = []
  for await (const records of recordsIn(client, range))
    values.push(...records.map(({ value }) => text(value)))
  expect(values).toEqual(['c', 'd'])
})
