// Tests advancing the broker's clock from a test.
import { Kafka, logLevel } from 'kafkajs'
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
import { systemClock } from '../../../base/clock.ts'
import { buildBatch } from '../../../protocol/records/index.ts'
import { Client } from '../../../src/client/index.ts'
import { TopicRequests } from '../../../src/client/admin/topic-requests.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { fullTest } from '../../support/full-test.ts'

let kafka
const open = []

beforeAll(async () => {
  kafka = await startKafka({
    topics: {
      week: { config: { 'retention.ms': String(7 * 86_400_000) } },
      prices: {
        config: { 'cleanup.policy': 'compact', 'delete.retention.ms': String(86_400_000) },
      },
    },
  })
})
beforeEach(() => kafka.reset())
afterEach(() => Promise.all(open.splice(0).map((one) => one.disconnect())))
afterAll(() => kafka.stop())

async function values(topic: string): Promise<string[]> {
  return (await kafka.records(topic)).map(({ value }) => value)
}

function client() {
  return new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING })
}

async function join(groupId: string) {
  const consumer = client().consumer({ groupId, heartbeatInterval: 50 })
  open.push(consumer)
  await consumer.connect()
  await consumer.subscribe({ topics: ['week'], fromBeginning: true })
  await consumer.run({ eachMessage: async () => undefined })
  await kafka.waitForNoLag(groupId)
  return consumer
}

test('retention counts from the arrival time, regardless of the record timestamp', async () => {
  await kafka.produce('week', { value: 'old', timestamp: 1_000 }, { value: 'a' })
  await kafka.clock.advance('6d')
  expect(await values('week')).toEqual(['old', 'a'])
  // Use the timestamp that a client would write, because the client's clock has not been advanced.
  await kafka.produce('week', { value: 'b', timestamp: Date.now() })
  await kafka.clock.advance('25h')
  expect(await values('week')).toEqual(['b'])
  await kafka.clock.advance('7d')
  expect(await values('week')).toEqual([])
})

test('compaction keeps the last value of each key, and a tombstone until it expires', async () => {
  await kafka.produce('prices', { key: 'a', value: '1' }, { key: 'a', value: '2' })
  await kafka.produce('prices', { key: 'b', value: '1' }, { key: 'b', value: null })
  await kafka.clock.advance('1h')
  expect(await values('prices')).toEqual(['2', null])
  await kafka.clock.advance('1d')
  // A log is only compacted again after new records arrive.
  await kafka.produce('prices', { key: 'c', value: '3' })
  await kafka.clock.advance('1m')
  expect(await values('prices')).toEqual(['2', '3'])
})

test('offsets of an empty group expire, but those of an active group do not', async () => {
  await kafka.produce('week', 'a')
  const leaving = await join('idle')
  await join('busy')
  await leaving.disconnect()
  await kafka.clock.advance('8d')
  await expect(kafka.lag('idle', { timeoutMs: 20 })).rejects.toThrow('group idle does not exist')
  expect(await kafka.lag('busy')).toBe(0)
})

test('members expire only if sessions are advanced too', async () => {
  await join('readers')
  const admin = client().admin()
  open.push(admin)
  await admin.connect()
  const rejoined = () => kafka.requests('JoinGroup').length
  const before = rejoined()
  await kafka.clock.advance('1m')
  expect(rejoined()).toBe(before)
  await kafka.clock.advance('1m', { sessions: true })
  // The consumer finds out at its next heartbeat and rejoins.
  await vi.waitFor(() => expect(rejoined()).toBeGreaterThan(before), 60_000)
})

test('rejects an invalid duration', async () => {
  await expect(kafka.clock.advance('7 days')).rejects.toThrow(
    `Invalid duration for advance: expected milliseconds or a string such as '500ms', '30s', '10m', '2h' or '7d', got "7 days".`,
  )
})

test('aborts a transaction that exceeds its timeout', async () => {
  const sender = client().producer({
    transactionalId: 'slow',
    maxInFlightRequests: 1,
    idempotent: true,
    transactionTimeout: 30_000,
  })
  open.push(sender)
  await sender.connect()
  const first = await sender.transaction()
  await first.send({ topic: 'week', messages: [{ value: 'committed' }] })
  await first.commit()
  const late = await sender.transaction()
  await late.send({ topic: 'week', messages: [{ value: 'late' }] })
  expect(await values('week')).toEqual(['committed'])
  await kafka.clock.advance('1m')
  await expect(late.commit()).rejects.toThrow()
  await kafka.produce('week', 'after')
  expect(await values('week')).toEqual(['committed', 'after'])
})

fullTest('advancing the clock applies compaction and retention on every replica', async () => {
  const topics = { prices: { config: { 'cleanup.policy': 'compact' } }, week: 1 }
  const cluster = await startKafka({ brokers: 3, topics })
  onTestFinished(() => cluster.stop())
  for (const value of ['old', 'new']) {
    for (const topic of ['prices', 'week']) await cluster.produce(topic, { key: 'tea', value })
    await cluster.clock.advance('6d')
  }
  for (const topic of ['prices', 'week']) {
    for (const leader of [1, 2, 3]) {
      await cluster.moveLeader(topic, 0, leader)
      expect((await cluster.records(topic)).map(({ value }) => value)).toEqual(['new'])
    }
  }
})

test('a producer expires by the arrival of its records, also after a restart', async () => {
  await kafka.clock.advance('8d')
  const record = { key: null, value: Buffer.from('once'), timestamp: 1000 }
  const send = async () => {
    const bootstrap = [{ host: '127.0.0.1', port: Number(kafka.bootstrapServers.split(':')[1]) }]
    const own = new Client({ network: tcpNetwork(), clock: systemClock(), bootstrap })
    const bytes = buildBatch([record], { producerId: 7, producerEpoch: 0, baseSequence: 0 })
    await new TopicRequests(own).produce({ topic: 'week', partition: 0 }, bytes)
    await own.close()
    return values('week')
  }
  await send()
  await kafka.clock.advance('1s')
  expect(await send()).toEqual(['once'])
  await kafka.restartBroker(1)
  expect(await send()).toEqual(['once'])
  await kafka.clock.advance('25h')
  expect(await send()).toEqual(['once', 'once'])
})

test('a connected transactional producer and its timestamps outlast an advance', async () => {
  const [sender, admin] = [client().producer({ transactionalId: 'lasting' }), client().admin()]
  open.push(sender, admin)
  await Promise.all([sender.connect(), admin.connect()])
  const send = async (timestamp: string) => {
    const transaction = await sender.transaction()
    await transaction.send({ topic: 'week', messages: [{ value: 'a', timestamp }] })
    await transaction.commit()
  }
  await send('1000')
  await kafka.clock.advance('8d')
  await kafka.reset()
  for (const timestamp of ['2000', '3000']) await send(timestamp)
  await kafka.waitFor('week', ({ offset }) => offset === 2, { timeoutMs: 60_000 })
  expect(await admin.fetchTopicOffsetsByTimestamp('week', 3000)).toMatchObject([{ offset: '2' }])
})
