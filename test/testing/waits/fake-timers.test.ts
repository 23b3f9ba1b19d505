// Fake timers belong to the application under test. They must not affect the broker or the
// fixture's waits.
import { Kafka, logLevel } from 'kafkajs'
import { afterEach, expect, test, vi } from 'vitest'
import { startKafka } from '../../../src/testing/index.ts'

afterEach(() => {
  vi.useRealTimers()
})

test('serves the fixture and a client under fake timers set to another year', async () => {
  const kafka = await startKafka({ topics: { orders: 1 } })
  vi.useFakeTimers({ now: new Date('2035-01-01') })
  const client = new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING })
  const producer = client.producer()
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ value: 'a' }] })
  await producer.disconnect()
  const { timestamp } = await kafka.waitFor('orders', ({ value }) => value === 'a')
  expect(new Date(timestamp).getUTCFullYear()).toBe(2035)
  await expect(kafka.waitFor('orders', () => false, { timeoutMs: 1 })).rejects.toThrow('No record')
  await kafka.reset()
  await kafka.clock.advance('1d')
  await kafka.stop()
})
