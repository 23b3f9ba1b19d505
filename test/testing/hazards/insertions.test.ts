// Tests the hazards that insert batches into the log: 'gaps', 'tombstones' and 'duplicates'.
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { errors } from '../../../protocol/errors.ts'
import { buildBatch } from '../../../protocol/records/index.ts'
import { LATEST, listOffsets, produce, TransactionalProducer } from '../../../src/client/index.ts'
import { TopicRequests } from '../../../src/client/admin/topic-requests.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { codecs } from '../../support/batches.ts'
import {
  closeAll,
  connect,
  eventually,
  fetchBatches,
  onClose,
  recordOf,
  startConsumer,
  valuesIn,
} from './clients.ts'

let kafka

beforeAll(async () => {
  const small = { config: { 'max.message.bytes': '200' } }
  kafka = await startKafka({ topics: { orders: 1, others: 1, small } })
})
beforeEach(() => kafka.reset())
afterEach(closeAll)
afterAll(() => kafka.stop())

async function endOffset(topic = 'orders') {
  return (await listOffsets(await connect(kafka), topic, [0], LATEST)).get(0)
}

async function transactional() {
  const client = await connect(kafka, 'writer')
  const producer = await TransactionalProducer.open({ client, transactionalId: 'tx' })
  onClose(() => producer.close())
  return producer
}

describe('gaps', () => {
  test('leaves an offset without a record after the batches of all clients', async () => {
    const hazard = kafka.hazards.add('gaps', { spare: ['test'] })
    await kafka.produce('orders', 'a', 'b')
    await produce(await connect(kafka, 'test'), 'orders', [recordOf('c')])
    await produce(await connect(kafka), 'orders', [recordOf('d')], { acks: 0 })
    await kafka.waitFor('orders', ({ value }) => value === 'd')
    expect(hazard.fired).toBe(0)
    const { offsets } = await startConsumer(kafka)
    await kafka.waitForNoLag('billing')
    expect(offsets).toEqual([0, 1, 3, 5])
    expect(await endOffset()).toBe(7)
    expect(hazard.events.map(({ offset }) => offset)).toEqual([2, 4, 6])
  })

  test('neither commits nor aborts an open transaction', async () => {
    kafka.hazards.add('gaps')
    const producer = await transactional()
    await new Promise((sent) => producer.send('orders', recordOf('a'), sent))
    await kafka.produce('orders', 'b')
    expect(await valuesIn(kafka)).toEqual([])
    await producer.commit()
    await new Promise((sent) => producer.send('orders', recordOf('aborted'), sent))
    await producer.abort()
    await kafka.produce('orders', 'c')
    await kafka.waitFor('orders', ({ value }) => value === 'c')
    expect(await valuesIn(kafka)).toEqual(['a', 'b', 'c'])
  })
})

describe.each([
  ['tombstones', [null, 'a', 'b', null, 'c']],
  ['duplicates', ['a', 'a', 'b', 'c', 'c']],
])('%s', (kind, expected) => {
  test('precede each batch, and are hidden from the fixture and from spared clients', async () => {
    const hazard = kafka.hazards.add(kind, { topic: 'orders', spare: ['test'] })
    const records = [recordOf('a', 'k1'), recordOf('b', 'k2')]
    await produce(await connect(kafka), 'orders', records, { compression: 'lz4', codecs })
    await kafka.produce('orders', { key: 'k3', value: 'c' })
    await kafka.produce('others', { key: 'k', value: 'x' })
    const app = await startConsumer(kafka)
    const spared = await startConsumer(kafka, { clientId: 'test', groupId: 'test' })
    await eventually(() => app.values.at(-1) === 'c' && spared.values.at(-1) === 'c')
    expect(app.values).toEqual(expected)
    expect(spared.values).toEqual(['a', 'b', 'c'])
    expect(await valuesIn(kafka)).toEqual(['a', 'b', 'c'])
    expect(await endOffset('others')).toBe(1)
    expect(hazard.events).toMatchObject([{ offset: 0, group: 'billing' }, { offset: 3 }])
    hazard.remove()
    const keys = (await kafka.records('orders')).map(({ key }) => key)
    expect(keys).toEqual(['k1', 'k1', 'k2', 'k3', 'k3'])
  })

  test('are not added for a batch that the broker rejects', async () => {
    kafka.hazards.add(kind, { topic: 'small' })
    const records = [recordOf('a', 'k'), recordOf('b'.repeat(300), 'k')]
    const to = { topic: 'small', partition: 0 }
    await expect(
      new TopicRequests(await connect(kafka)).produce(to, buildBatch(records, {})),
    ).rejects.toThrow()
    expect(await endOffset('small')).toBe(0)
  })

  test("are not added for an idempotent producer's retry, and keep its sequence", async () => {
    kafka.hazards.add(kind, { topic: 'orders' })
    const client = await connect(kafka)
    const send = async (baseSequence) => {
      const producer = { producerId: 7, producerEpoch: 0, baseSequence }
      const partitionData = [{ index: 0, records: buildBatch([recordOf('a', 'k')], producer) }]
      const request = { acks: -1, timeoutMs: 1000, topicData: [{ name: 'orders', partitionData }] }
      const { responses } = await client.send(Produce, request as never, { version: 9 })
      return responses[0].partitionResponses[0].baseOffset
    }
    expect([await send(0), await send(0), await send(1)]).toEqual([1, 1, 3])
  })

  test('have consecutive sequence numbers, as Kafka requires of every producer', async () => {
    kafka.hazards.add(kind, { topic: 'orders' })
    for (const value of ['a', 'b', 'c']) await kafka.produce('orders', { key: 'k', value })
    const inserted = (await fetchBatches(await connect(kafka))).filter((_, i) => i % 2 === 0)
    expect(new Set(inserted.map(({ producerId }) => producerId)).size).toBe(1)
    expect(inserted.map(({ baseSequence }) => baseSequence)).toEqual([0, 1, 2])
  })

  test('are reported as not tried for transactions', async () => {
    const hazard = kafka.hazards.add(kind, { topic: 'orders' })
    const producer = await transactional()
    producer.send('orders', recordOf('a', 'k'))
    await producer.commit()
    expect((await kafka.waitFor('orders')).offset).toBe(0)
    expect(hazard.skipped).toMatchObject([{ reason: 'transactional', topic: 'orders' }])
  })
})

test('tombstones are reported as not tried for records without a key', async () => {
  const hazard = kafka.hazards.add('tombstones', { topic: 'orders' })
  await kafka.produce('orders', 'a')
  expect(hazard.notTried).toBe(
    'Cannot inject a tombstone into orders, because a tombstone needs a key and ' +
      'the records have none.',
  )
})

test('nothing is inserted for a client that may not write to the topic', async () => {
  const secured = await startKafka({
    topics: { orders: 1 },
    config: { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' },
  })
  onClose(() => secured.stop())
  secured.hazards.add('duplicates', { topic: 'orders' })
  secured.hazards.add('gaps')
  const partitionData = [{ index: 0, records: buildBatch([recordOf('a')]) }]
  const request = { acks: -1, timeoutMs: 1000, topicData: [{ name: 'orders', partitionData }] }
  const client = await connect(secured)
  const { responses } = await client.send(Produce, request as never, { version: 9 })
  expect(responses[0].partitionResponses[0].errorCode).toBe(errors.TOPIC_AUTHORIZATION_FAILED)
  secured.hazards.clear()
  await secured.produce('orders', 'first')
  expect(await secured.records('orders')).toMatchObject([{ value: 'first', offset: 0 }])
})

test('a marker has the timestamp of its batch, so that it starts no new segment', async () => {
  kafka.hazards.add('gaps')
  for (const timestamp of [1000, 2000]) await kafka.produce('orders', { value: 'a', timestamp })
  const batches = await fetchBatches(await connect(kafka))
  expect(batches.map(({ maxTimestamp }) => maxTimestamp)).toEqual([1000, 1000, 2000, 2000])
})

test.each([
  ['kafka-python-2.0.2', /^Upgrade kafka-python/],
  ['kafka-python-2.0.20', /^Not every offset/],
  ['kafka-python-3.0.12', /^Not every offset/],
])('explains whether %s delivers markers as records', async (clientId, advice) => {
  const hazard = kafka.hazards.add('gaps')
  await kafka.produce('orders', 'a')
  await fetchBatches(await connect(kafka, clientId))
  expect(hazard.events[0].advice).toMatch(advice)
})

test('explains that kafka-go delivers markers as records', async () => {
  const hazard = kafka.hazards.add('gaps')
  await kafka.produce('orders', 'a')
  await fetchBatches(await connect(kafka, 'shop@host (github.com/segmentio/kafka-go)'))
  expect(hazard.events[0].advice).toMatch(/bug in kafka-go.*transactional producer/)
})
