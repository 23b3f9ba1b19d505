import { Kafka, logLevel } from 'kafkajs'
import { expect, onTestFinished, test } from 'vitest'
import { startKafka } from '../../../src/testing/index.ts'
import { commitOffset } from '../commit-offset.ts'
import { fullTest } from '../../support/full-test.ts'

test.each([1, 3])('the fixture works with samsa.like=3.6 (brokers: %i)', async (brokers) => {
  const config = { 'samsa.like': '3.6' }
  const kafka = await startKafka({ brokers, config, topics: { t: 1 }, schemaRegistry: true })
  onTestFinished(() => kafka.stop())
  const request = { method: 'POST', body: JSON.stringify({ schema: '"int"' }) }
  const registered = await fetch(`${kafka.schemaRegistryUrl}/subjects/a/versions`, request)
  expect(await registered.json()).toMatchObject({ id: 1 })
  await kafka.produce('t', 'a', 'b')
  await commitOffset(kafka, 'g', 't', 1)
  expect(kafka.requests('OffsetCommit')).toMatchObject([{ version: 8 }])
  expect(await kafka.lag('g')).toBe(1)
  await kafka.reset()
  expect(await kafka.records('t')).toEqual([])
})

fullTest(
  'an authenticated client commits a transaction on three brokers with samsa.like=3.6',
  async () => {
    const config = { 'samsa.like': '3.6' }
    const kafka = await startKafka({ brokers: 3, config, topics: { t: 3 }, users: { a: 'secret' } })
    onTestFinished(() => kafka.stop())
    const retry = { initialRetryTime: 10, retries: 20 }
    const client = new Kafka({
      ...kafka.clientSettings().kafkajs,
      retry,
      logLevel: logLevel.NOTHING,
    })
    const producer = client.producer({ transactionalId: 'x', idempotent: true, retry })
    onTestFinished(() => producer.disconnect())
    await producer.connect()
    for (const outcome of ['abort', 'commit'] as const) {
      const transaction = await producer.transaction()
      // One partition at a time: if one broker fails, KafkaJS resends the requests to the others too.
      for (const partition of [0, 1, 2]) {
        await transaction.send({ topic: 't', messages: [{ partition, value: outcome }] })
      }
      await transaction[outcome]()
    }
    const consumer = client.consumer({ groupId: 'g', retry, maxWaitTimeInMs: 10 })
    onTestFinished(() => consumer.disconnect())
    const seen: string[] = []
    await consumer.subscribe({ topic: 't', fromBeginning: true })
    await consumer.run({
      eachMessage: async ({ message }) => void seen.push(String(message.value)),
    })
    await kafka.waitForGroup('g')
    await expect.poll(() => seen, { timeout: 20_000 }).toEqual(['commit', 'commit', 'commit'])
  },
)
