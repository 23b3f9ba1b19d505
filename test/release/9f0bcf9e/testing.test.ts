// A test suite written against 9f0bcf9e, for the parts of samsa/testing that the older programs do
// not use. Do not change it: everything it uses must keep working.
import { Kafka, logLevel } from 'kafkajs'
import { StartFailure } from 'samsa'
import { startKafka, type TestKafka, WaitTimeout } from 'samsa/testing'
import { expect, onTestFinished, test } from 'vitest'

const PATIENT = { timeoutMs: 120_000 }

function clientOf(kafka: TestKafka): Kafka {
  return new Kafka({ ...kafka.clientSettings().kafkajs, logLevel: logLevel.NOTHING })
}

test('the schema registry option starts a registry whose subjects are reset', async () => {
  await using kafka = await startKafka({ schemaRegistry: true })
  expect(kafka.hasSchemaRegistry).toBe(true)
  const get = async (path: string) => (await fetch(kafka.schemaRegistryUrl + path)).json()
  const registered = await fetch(`${kafka.schemaRegistryUrl}/subjects/orders-value/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/vnd.schemaregistry.v1+json' },
    body: JSON.stringify({ schema: '"long"' }),
  })
  const { id } = (await registered.json()) as { id: number }
  expect(await get('/subjects')).toEqual(['orders-value'])
  await kafka.reset()
  expect(await get('/subjects')).toEqual([])
  expect(await get(`/schemas/ids/${id}`)).toMatchObject({ schema: '"long"' })
})

test('there is no schema registry by default', async () => {
  await using kafka = await startKafka()
  expect(kafka.hasSchemaRegistry).toBe(false)
  expect(() => kafka.schemaRegistryUrl).toThrow(StartFailure)
})

test('a test waits for a group to read, measures its lag and waits for its commits', async () => {
  const kafka = await startKafka({ topics: { orders: 2 } })
  const consumer = clientOf(kafka).consumer({ groupId: 'billing' })
  onTestFinished(async () => {
    await consumer.disconnect()
    await kafka.stop()
  })
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ autoCommit: false, eachMessage: async () => undefined })
  await kafka.waitForGroup('billing', PATIENT)
  await kafka.produce('orders', { partition: 1, value: 'a' }, { partition: 1, value: 'b' })
  expect(await kafka.lag('billing', PATIENT)).toBe(2)

  const late = await kafka.waitForNoLag('billing', { timeoutMs: 20 }).catch((error) => error)
  expect(late).toBeInstanceOf(WaitTimeout)
  expect(late).toMatchObject({ name: 'WaitTimeout', code: 'WAIT_TIMEOUT' })

  await consumer.commitOffsets([{ topic: 'orders', partition: 1, offset: '1' }])
  expect(await kafka.lag('billing', PATIENT)).toBe(1)
  await consumer.commitOffsets([{ topic: 'orders', partition: 1, offset: '2' }])
  await kafka.waitForNoLag('billing', PATIENT)
  expect(kafka.requests('OffsetCommit').map(({ body }) => body.groupId)).toContain('billing')
})

test('a wait sees the earlier records and ends when its signal is aborted', async () => {
  await using kafka = await startKafka({ topics: { orders: 1 } })
  await kafka.produce('orders', 'a', 'b')
  const second = await kafka.waitFor('orders', (_record, soFar) => soFar.length === 2, PATIENT)
  expect(second.value).toBe('b')
  const abort = new AbortController()
  const never = kafka.waitFor('orders', () => false, { ...PATIENT, signal: abort.signal })
  abort.abort(new Error('the test is over'))
  await expect(never).rejects.toThrow('the test is over')
})

test('a fault throttles a response', async () => {
  await using kafka = await startKafka({ topics: { orders: 1 } })
  const fault = kafka.faults.add({ api: 'Produce', times: 1, then: { throttle: '1ms' } })
  const producer = clientOf(kafka).producer()
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ value: 'a' }] })
  await producer.disconnect()
  expect(fault.fired).toBe(1)
})

test('a reset starts the stopped brokers of a cluster with users', async () => {
  await using kafka = await startKafka({
    brokers: 3,
    users: { alice: 'secret' },
    topics: { orders: 1 },
  })
  await kafka.produce('orders', 'a')
  await kafka.stopBroker(3)
  await kafka.reset()
  expect(await kafka.records('orders')).toEqual([])
  const admin = clientOf(kafka).admin()
  await admin.connect()
  const { brokers } = await admin.describeCluster()
  await admin.disconnect()
  expect(brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b)).toEqual([1, 2, 3])
})
