// An export reports the records that it leaves out, and the result loads.
import { expect, test } from 'vitest'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { fitsRequest } from '../../../src/addons/seed/export-omissions.ts'
import { newestRanges, recordsIn } from '../../../src/addons/seed/export-ranges.ts'
import { type ConsumedRecord, produce, TransactionalProducer } from '../../../src/client/index.ts'
import { alterTopicConfigs } from '../../../src/client/configs.ts'
import { exportFiles, lines, load, NOW, startTarget, text } from './harness.ts'
import { fullTest } from '../../support/full-test.ts'

async function startSource(records: readonly object[], more = '') {
  const source = await startTarget()
  const manifest = `topics: { t: { records: t.jsonl } }\n${more}`
  await source.apply(await load({ 'seed.yaml': manifest, 't.jsonl': lines(records) }))
  const exportAndLoad = async () => {
    const files = await exportFiles(source.client, {
      topics: ['t'],
      maxRecords: 100,
      registry: undefined,
      warn: (message) => source.warnings.push(message),
      exported: () => undefined,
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

test('reports the records that an open transaction hides', async () => {
  const { client, warnings, exportAndLoad } = await startSource([{ value: 'a' }])
  const recordOf = (value: string) => ({ key: null, value: Buffer.from(value), timestamp: NOW })
  const producer = await TransactionalProducer.open({ client, transactionalId: 'tx' })
  await new Promise((resolve) => producer.send('t', recordOf('b'), resolve))
  await produce(client, 't', [recordOf('c')])
  expect((await exportAndLoad()).values).toEqual(['a'])
  await producer.close()
  expect(warnings).toEqual([expect.stringMatching(/t-0 from offset 1.*transaction is open/)])
})

fullTest('keeps a record that fitted only because it was compressed', async () => {
  const { client, exportAndLoad } = await startSource([{ value: 'a' }])
  const record = { key: null, value: Buffer.alloc(1_500_000, 'a'), timestamp: NOW }
  await produce(client, 't', [record], { compression: 'gzip', codecs: new Codecs() })
  const copy = await startTarget()
  await copy.apply((await exportAndLoad()).seed)
  expect((await copy.records('t')).map(({ value }) => value.length)).toEqual([1, 1_500_000])
})

test('skips a record that is too large for a request once it is decompressed', () => {
  const value = new Uint8Array(100 * 1024 * 1024)
  const record = {
    partition: 0,
    offset: 7,
    key: null,
    value,
    headers: [],
  } as Partial<ConsumedRecord>
  const warnings: string[] = []
  const warn = (message: string) => void warnings.push(message)
  expect(fitsRequest('t', record as ConsumedRecord, warn)).toBe(false)
  expect(warnings).toEqual([expect.stringMatching(/offset 7 of t-0.*socket.request.max.bytes/)])
})

test('keeps the newest records if older ones are deleted during the export', async () => {
  const { client } = await startSource(['a', 'b', 'c', 'd'].map((value) => ({ value })))
  const [range] = await newestRanges(client, 't', 2, () => undefined)
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 2 }] }]
  const to = (await client.topic('t')).partitions[0].leaderId
  await client.send(DeleteRecords, { topics, timeoutMs: 30_000 }, { to })
  const values = []
  for await (const records of recordsIn(client, range))
    values.push(...records.map(({ value }) => text(value)))
  expect(values).toEqual(['c', 'd'])
})
