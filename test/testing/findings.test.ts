// Findings in the fixture, with a real client. test/diagnostics/findings has the rules of the detectors.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  expect,
  onTestFinished,
  test,
  vi,
} from 'vitest'
import { produce } from '../../src/client/index.ts'
import { Clusters } from '../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../src/testing/control-port/control-port.ts'
import { observationsOf } from '../../src/testing/setup/enclosing-round.ts'
import {
  StandingHazards,
  withStandingHazards,
} from '../../src/testing/hazards/run/standing-hazards.ts'
import { startKafka, type TestKafka } from '../../src/testing/index.ts'
import { remoteKafka } from '../../src/testing/remote.ts'
import { commitOffset } from './commit-offset.ts'
import { closeAll, connect, recordOf } from './hazards/clients.ts'
import { fullTest, sampledTest } from '../support/full-test.ts'

const PATIENT = { timeoutMs: 20_000 }

let kafka: TestKafka
const open = []

beforeAll(async () => {
  kafka = await startKafka({ topics: { orders: 1 } })
})
beforeEach(() => kafka.reset())
afterEach(async () => {
  for (const each of open.splice(0)) await each.disconnect()
})
afterAll(() => kafka.stop())

function clientOf(cluster: TestKafka) {
  const brokers = cluster.bootstrapServers.split(',')
  const retry = { initialRetryTime: 5, maxRetryTime: 20, retries: 50 }
  return new Kafka({ brokers, clientId: 'shop', logLevel: logLevel.NOTHING, retry })
}

async function send(topic: string, cluster = kafka) {
  const producer = clientOf(cluster).producer({
    createPartitioner: Partitioners.DefaultPartitioner,
  })
  await producer.connect()
  await producer.send({ topic, messages: [{ value: 'a' }] })
  await producer.disconnect()
}

async function consume(
  eachMessage,
  { fromBeginning = true, cluster = kafka, autoCommit = true } = {},
) {
  const retry = { initialRetryTime: 5, maxRetryTime: 20, retries: 50 }
  const consumer = clientOf(cluster).consumer({ groupId: 'billing', retry, maxWaitTimeInMs: 200 })
  open.push(consumer)
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning })
  await consumer.run({ autoCommit, eachMessage: async (each) => eachMessage(each, consumer) })
}

function untilFound(kinds: string[], cluster = kafka) {
  return vi.waitFor(() => expect(cluster.findings().map(({ kind }) => kind)).toEqual(kinds), {
    timeout: PATIENT.timeoutMs,
    interval: 10,
  })
}

test('reports a consumer that began at the end, until it receives a record', async () => {
  await kafka.produce('orders', 'missed')
  await consume(() => undefined, { fromBeginning: false })
  await untilFound(['began-at-end'])
  expect(kafka.findings()[0]).toMatchObject({
    clientId: 'shop',
    group: 'billing',
    topic: 'orders',
    partition: 0,
    offset: 1,
    fix: expect.stringContaining('fromBeginning: true'),
  })
  await kafka.produce('orders', 'received')
  await untilFound([])
})

test('explains a failed wait and the diagnostics with a mistyped topic', async () => {
  await send('ordres')
  const finding = /Findings:\n {2}mistyped-topic\n {4}Client shop writes to ordres/
  await expect(kafka.waitFor('orders', undefined, { timeoutMs: 20 })).rejects.toThrow(finding)
  expect(await kafka.diagnostics()).toMatch(finding)
  await kafka.reset()
  expect(kafka.findings()).toEqual([])
})

test('reports a mistyped topic if the awaited topic does not exist', async () => {
  await send('invoice')
  await expect(kafka.waitFor('invoices', undefined, { timeoutMs: 20 })).rejects.toThrow(
    'mistyped-topic',
  )
})

test('reports a consumer that is stuck on a record, until it commits the record', async () => {
  await kafka.produce('orders', 'poison')
  let isFixed = false
  await consume(() => {
    if (!isFixed) throw new Error('cannot parse')
  })
  await untilFound(['stuck-on-record'])
  isFixed = true
  await untilFound([])
})

fullTest('does not report the retries that a fault causes', async () => {
  await kafka.produce('orders', 'a')
  await kafka.createTopic('invoices')
  const producer = clientOf(kafka).producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    retry: { retries: 0 },
  })
  open.push(producer)
  await producer.connect()
  const fault = kafka.faults.add({ api: 'Produce', times: 8, then: { error: 'REQUEST_TIMED_OUT' } })
  const seen = []
  await consume(() => {
    seen.push(...kafka.findings())
    return producer.send({ topic: 'invoices', messages: [{ value: 'b' }] })
  })
  await kafka.waitForNoLag('billing', PATIENT)
  expect([fault.fired, seen]).toEqual([8, []])
})

test('does not report a consumer that a hazard removes from its group', async () => {
  const hazard = kafka.hazards.add('redeliver', { group: 'billing' })
  await kafka.produce('orders', 'a', 'b')
  await consume(() => undefined)
  await kafka.waitForNoLag('billing', PATIENT)
  expect([hazard.fired, kafka.findings()]).toEqual([1, []])
})

fullTest(
  'reports a commit beyond the fetched records in a cluster of several brokers',
  async () => {
    await using cluster = await startKafka({ brokers: 3, topics: { orders: 1 } })
    await cluster.produce('orders', 'a')
    await commitOffset(cluster, 'set-by-a-tool', 'orders', 0)
    const commit = ({ topic, partition, message }, consumer) =>
      consumer.commitOffsets([{ topic, partition, offset: message.offset + 7 }])
    await consume(commit, { cluster, autoCommit: false })
    await untilFound(['commit-beyond-fetched'], cluster)
    await open.pop().disconnect()
  },
)

sampledTest(2).each([
  ['commit-one-behind', ['0', '1', '2']],
  ['commit-moved-back', ['3', '1', '2']],
])('reports %s to the round, and not as a finding', async (kind, offsets) => {
  const round = new StandingHazards([])
  const cluster = await startKafka(withStandingHazards({ topics: { orders: 1 } }, round))
  await cluster.produce('orders', 'a', 'b', 'c')
  const commit = ({ topic, partition, message }, consumer) =>
    consumer.commitOffsets([{ topic, partition, offset: offsets[message.offset] }])
  await consume(commit, { cluster, autoCommit: false })
  await vi.waitFor(
    () => expect(cluster.requests('OffsetCommit')).toHaveLength(3),
    PATIENT.timeoutMs,
  )
  await open.pop().disconnect()
  expect(cluster.findings()).toEqual([])
  await cluster.stop()
  expect(observationsOf(round, []).warnings).toMatchObject([{ kind, group: 'billing' }])
})

test('reports a seed that is partitioned unlike the application, also after a reset', async () => {
  const seed = mkdtempSync(path.join(tmpdir(), 'samsa-seed-'))
  onTestFinished(() => rmSync(seed, { recursive: true }))
  const records = Array.from({ length: 10 }, (_, i) => ({ key: `customer-${i}`, value: 'a' }))
  const topics = { orders: { partitions: 3, records: 'orders.jsonl' } }
  writeFileSync(
    path.join(seed, 'orders.jsonl'),
    records.map((one) => JSON.stringify(one)).join('\n'),
  )
  writeFileSync(path.join(seed, 'seed.yaml'), JSON.stringify({ topics }))
  await using cluster = await startKafka({ seed })
  const client = await connect(cluster, 'shop')
  const partitioner = 'crc32' as const
  for (let round = 0; round < 2; round++) {
    await produce(
      client,
      'orders',
      records.map(({ key }) => ({ ...recordOf('b', key), partitioner })),
    )
    expect(cluster.findings()).toMatchObject([
      {
        kind: 'two-partitioners',
        fix: expect.stringContaining('crc32 for this topic in seed.yaml'),
      },
    ])
    await cluster.reset()
    expect(cluster.findings()).toEqual([])
  }
  await closeAll()
})

test.each([
  { 'samsa.findings.enable': 'false' },
  { 'samsa.profile': 'kafka' },
  { 'samsa.findings.ignore': 'too-slow, mistyped-topic:client=shop' },
])('reports nothing with %o', async (config) => {
  await using cluster = await startKafka({ config, topics: { orders: 1 } })
  await send('ordres', cluster)
  await cluster.records('orders')
  expect(cluster.findings()).toEqual([])
})

test('serves findings on the control port, and collects them across resets and clusters', async () => {
  const first = await startKafka({ topics: { orders: 1 } })
  const clusters = new Clusters(first)
  const port = await openControlPort({ clusters }, { host: '127.0.0.1', port: 0 }, '1.0.0')
  const controlUrl = `http://127.0.0.1:${port.address.port}`
  const remote = remoteKafka({ controlUrl, bootstrapServers: first.bootstrapServers })
  for (let round = 0; round < 2; round++) {
    await send('ordres', first)
    await remote.records('orders')
    expect(await remote.findings()).toEqual([expect.objectContaining({ topic: 'ordres' })])
    await remote.reset()
    expect(await remote.findings()).toEqual([])
  }
  const { kafka: other } = await clusters.start('other', { topics: { prices: 1 } })
  await send('price', other)
  await other.records('prices')
  await port.stop()
  await clusters.stopOthers()
  await first.stop()
  expect((await clusters.findings()).map(({ topic }) => topic)).toEqual(['ordres', 'price'])
})
