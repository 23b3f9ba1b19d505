// Tests what a reset waits for, and what it keeps from the application.
import { expect, test } from 'vitest'
import { fixtureOf } from '../../../src/testing/fixture/fixture.ts'
import { application, PATIENT } from './application.ts'
import { stepUntil } from '../../support/until.ts'
import { fullTest } from '../../support/full-test.ts'

test('does not deliver a record that a Fetch fault has held back', async () => {
  const { kafka, consume } = await application()
  const handled = await consume('billing')
  const fault = kafka.faults.add({ api: 'Fetch', then: 'hang' })
  await stepUntil(() => fault.fired > 0)
  await kafka.produce('orders', 'old')
  await fixtureOf(kafka).endTest()
  await kafka.reset()
  await kafka.produce('orders', 'new')
  await kafka.waitForNoLag('billing', PATIENT)
  expect(handled).toEqual(['new'])
})

fullTest('does not time out on a producer that has closed after a fault', async () => {
  const { kafka, consume, connected, warnings } = await application()
  await consume('billing')
  const producer = await connected('producer', { retry: { retries: 0 } })
  const send = () => producer.send({ topic: 'orders', messages: [{ value: 'a' }] })
  await send()
  await kafka.waitForNoLag('billing', PATIENT)
  kafka.faults.add({ api: 'Produce', then: 'disconnect' })
  await expect(send()).rejects.toThrow('Closed connection')
  await producer.disconnect()
  await kafka.reset()
  expect(warnings).toEqual([])
})

fullTest('waits for set-up that has written since the end of a finished test', async () => {
  const { kafka, consume } = await application()
  fixtureOf(kafka).cluster.running().instruments.traffic.activity.handlerTimeoutMs = 2000
  const gates = []
  await consume('billing', { work: () => new Promise((resolve) => gates.push(resolve)) })
  await fixtureOf(kafka).endTest()
  await kafka.produce('orders', 'a')
  await stepUntil(() => gates.length === 1)
  await expect(kafka.reset({ finished: true })).rejects.toThrow('was still running')
  gates[0]()
})

test('a hazard ends with its test, and is listed until the reset', async () => {
  const { kafka, connected, contents } = await application()
  const hazard = kafka.hazards.add('lost-ack')
  await fixtureOf(kafka).endTest()
  await (await connected('producer')).send({ topic: 'orders', messages: [{ value: 'a' }] })
  expect([await contents('orders'), kafka.hazards.list()]).toEqual([['0:a'], [hazard]])
  await kafka.reset()
  expect(kafka.hazards.list()).toEqual([])
})

test('keeps the internal topics of Kafka Streams, and names its commit interval', async () => {
  const { kafka, consume, connected } = await application({}, 'shop-1-StreamThread-1-consumer')
  const handled = await consume('shop', { autoCommit: false })
  const kept = ['shop-a-changelog', 'shop-a-repartition', 'shop-a-subscription-response-topic']
  for (const name of [...kept, 'shop-output', 'other-a-changelog']) await kafka.produce(name, 'a')
  await kafka.reset()
  const topics = await (await connected('admin')).listTopics()
  expect(topics.filter((name) => name.includes('-')).sort()).toEqual(kept)
  expect(await kafka.records(kept[0])).toEqual([])
  await kafka.produce('orders', 'a')
  await stepUntil(() => handled.length > 0)
  const fetches = kafka.requests('Fetch').length
  await stepUntil(() => kafka.requests('Fetch').length > fetches)
  await expect(kafka.waitForNoLag('shop', { timeoutMs: 0 })).rejects.toThrow(
    'or commit.interval.ms=100',
  )
})
