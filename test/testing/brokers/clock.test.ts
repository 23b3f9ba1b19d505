// Tests advancing the broker's clock from a test.
import { Kafka, logLevel } from 'kafkajs'
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { startKafka } from '../../../src/testing/index.ts'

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
afterAll(async () => {
  for (const client of open) await client.disconnect()
  await kafka.stop()
})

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

test('advancing the clock of three brokers compacts a topic that some only follow', async () => {
  const topics = { prices: { partitions: 1, config: { 'cleanup.policy': 'compact' } } }
  const cluster = await startKafka({ brokers: 3, topics })
  try {
    await cluster.produce('prices', { key: 'tea', value: '1' }, { key: 'tea', value: '2' })
    await cluster.clock.advance('1h')
    expect((await cluster.records('prices')).map(({ value }) => value)).toEqual(['2'])
  } finally {
    await cluster.stop()
  }
})
