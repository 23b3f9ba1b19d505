// Tests topics that are declared after the fixture has started, and the report for failed tests.
import { afterEach, expect, test } from 'vitest'
import { startKafka } from '../../../src/testing/index.ts'

let kafka
afterEach(() => kafka.stop())

/** Returns the partition count of a topic, by producing to its partitions in turn. */
async function partitionsOf(topic) {
  await kafka.produce(topic, ...Array.from({ length: 6 }, () => 'x'))
  return new Set((await kafka.records(topic)).map(({ partition }) => partition)).size
}

test.each([1, 3])(
  'a reset keeps the topics that were declared last (%i brokers)',
  async (brokers) => {
    kafka = await startKafka({ brokers, topics: { orders: 1 } })
    await kafka.declareTopics({ invoices: 3, refunds: 1 })
    await kafka.produce('invoices', 'old')
    await kafka.declareTopics({ invoices: 3 })
    await kafka.reset()
    expect(await kafka.records('orders')).toEqual([])
    expect(await kafka.records('invoices')).toEqual([])
    expect(await partitionsOf('invoices')).toBe(3)
    await expect(kafka.records('refunds')).rejects.toThrow('UNKNOWN_TOPIC_OR_PARTITION')
  },
)

test('a reset recreates a topic whose declaration has changed', async () => {
  kafka = await startKafka({ topics: { orders: 1 } })
  await kafka.produce('automatic', 'old')
  await kafka.declareTopics({ orders: 2, automatic: { partitions: 3 } })
  await kafka.reset()
  expect([await partitionsOf('orders'), await partitionsOf('automatic')]).toEqual([2, 3])
  await kafka.declareTopics({})
  await kafka.reset()
  expect(await partitionsOf('orders')).toBe(1)
})

test('declareCurrentTopics keeps the partitions and configuration of existing topics', async () => {
  kafka = await startKafka({ schemaRegistry: true })
  await kafka.createTopic('prices', { partitions: 2, config: { 'max.message.bytes': '200' } })
  expect(await kafka.declareCurrentTopics()).toEqual({
    prices: { partitions: 2, config: { 'max.message.bytes': '200' } },
  })
  await kafka.createTopic('later')
  await kafka.produce('prices', 'old')
  await kafka.reset()
  expect(await kafka.records('prices')).toEqual([])
  expect(await partitionsOf('prices')).toBe(2)
  await expect(kafka.produce('prices', 'x'.repeat(300))).rejects.toThrow('MESSAGE_TOO_LARGE')
  await expect(kafka.records('later')).rejects.toThrow('UNKNOWN_TOPIC_OR_PARTITION')
})

test('a rejected declaration leaves the earlier one in place', async () => {
  kafka = await startKafka()
  await kafka.declareTopics({ orders: 2 })
  await expect(kafka.declareTopics({ bad: { config: { nope: '1' } } })).rejects.toThrow('nope')
  await expect(kafka.declareTopics('orders')).rejects.toThrow("names such as ['orders']")
  await kafka.reset()
  expect(await partitionsOf('orders')).toBe(2)
})

test('declaring topics restarts a broker that the previous test stopped', async () => {
  kafka = await startKafka()
  await kafka.stopBroker(1)
  expect(await kafka.diagnostics('orders')).toMatch(/^Broker 1 is stopped\.\nNo client has sent/)
  await kafka.declareTopics({ orders: 2 })
  expect(await partitionsOf('orders')).toBe(2)
})

test.each([1, 3])('produce explains a topic that is not created (%i brokers)', async (brokers) => {
  kafka = await startKafka({ brokers, config: { 'auto.create.topics.enable': 'false' } })
  await expect(kafka.produce('orders', 'a')).rejects.toThrow('so create the topic first')
})

test('the diagnostics list the records of a topic and the recent activity', async () => {
  kafka = await startKafka()
  await kafka.produce('orders', { key: '7', value: 'paid' })
  expect(await kafka.diagnostics()).toMatch(/^No client has sent a request\.\n/m)
  expect(await kafka.diagnostics('orders')).toMatch(/records:\n {2}orders-0@0 key=7 value=paid\n/)
  expect(await kafka.diagnostics('missing')).toMatch(/^Topic missing does not exist\./)
})
