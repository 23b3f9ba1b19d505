// Waiting for consumer groups: with consumers that come, go, live through a reset, or begin at the end.
import { Kafka, logLevel } from 'kafkajs'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { startKafka, WaitTimeout } from '../../src/testing/index.ts'

let kafka
const open = []

beforeAll(async () => {
  kafka = await startKafka({ topics: { orders: 1, payments: 2 } })
})
beforeEach(() => kafka.reset())
afterEach(async () => {
  for (const consumer of open.splice(0)) await consumer.disconnect()
})
afterAll(() => kafka.stop())

/** A consumer that collects values; `work` is done for each of them first. */
async function consume(
  groupId,
  topic,
  { fromBeginning = true, work = async () => undefined, ...options } = {},
) {
  const retry = { initialRetryTime: 10, retries: 8 }
  const client = new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING, retry })
  const consumer = client.consumer({ groupId, heartbeatInterval: 50, retry, ...options })
  open.push(consumer)
  const values: string[] = []
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning })
  const eachMessage = async ({ message }) => {
    await work()
    values.push(String(message.value))
  }
  return { values, consumer, run: () => consumer.run({ eachMessage }) }
}

test('what a group has never committed is lag too, when its consumer has left', async () => {
  const never = new Promise(() => undefined)
  const { consumer, run } = await consume('billing', 'orders', { work: () => never })
  await run()
  await kafka.waitForGroup('billing')
  open.splice(0)
  void consumer.disconnect()
  await kafka.produce('orders', 'a')
  const left = () => kafka.requests('LeaveGroup').length > 0
  while (!left()) await new Promise(setImmediate)
  await expect(kafka.waitForNoLag('billing', { timeoutMs: 50 })).rejects.toThrow(
    'The group billing still has lag in orders-0 (committed nothing, end 1).',
  )
  expect(await kafka.lag('billing')).toBe(1)
})

test('a consumer that lives through a reset misses nothing when its connection breaks', async () => {
  const { values, run } = await consume('billing', 'orders')
  await run()
  await kafka.produce('orders', 'before')
  await kafka.waitForNoLag('billing')
  await kafka.reset()
  const fault = kafka.faults.add({ api: 'OffsetCommit', then: 'disconnect', times: 1 })
  await kafka.produce('orders', 'after')
  await kafka.waitForNoLag('billing')
  expect(fault.fired).toBe(1)
  expect(new Set(values)).toEqual(new Set(['before', 'after']))
})

test('a consumer that begins at the end goes on after a reset', async () => {
  const { values, run } = await consume('billing', 'orders', { fromBeginning: false })
  await run()
  await kafka.waitForGroup('billing')
  for (const round of ['1', '2', '3']) {
    await kafka.produce('orders', `a${round}`, `b${round}`)
    await kafka.waitForNoLag('billing')
    expect(values.splice(0)).toEqual([`a${round}`, `b${round}`])
    await kafka.reset()
    await kafka.waitForGroup('billing')
  }
})

test('a commit of what was read before a reset is none of what came after it', async () => {
  const started = []
  const { values, run } = await consume('billing', 'orders', {
    work: () => new Promise((resolve) => started.push(resolve)),
  })
  await run()
  await kafka.produce('orders', 'before')
  while (started.length < 1) await new Promise(setImmediate)
  await kafka.reset()
  kafka.faults.add({ api: 'Fetch', then: { error: 'NOT_LEADER_OR_FOLLOWER' } })
  await kafka.produce('orders', 'after')
  started[0]()
  while (kafka.requests('OffsetCommit').length === 0) await new Promise(setImmediate)
  expect(await kafka.lag('billing')).toBe(1)
  kafka.faults.clear()
  while (started.length < 2) await new Promise(setImmediate)
  started[1]()
  await kafka.waitForNoLag('billing')
  expect(values).toEqual(['before', 'after'])
})

test('no record is missed that is sent when the consumers read, from the end or with others', async () => {
  for (const wait of ['waitForGroup', 'waitForNoLag']) {
    await kafka.reset()
    // They look up where the partitions end a little later.
    kafka.faults.add({ api: 'ListOffsets', times: 4, then: { error: 'LEADER_NOT_AVAILABLE' } })
    // Both clients have the same id, as most have that set none.
    const first = await consume(`first-${wait}`, 'payments', { fromBeginning: false })
    await first.run()
    await kafka[wait](`first-${wait}`)
    const second = await consume(`second-${wait}`, 'payments', { fromBeginning: false })
    await second.run()
    await kafka[wait](`second-${wait}`)
    await kafka.produce('payments', 'a', 'b')
    for (const { values } of [first, second]) {
      while (values.length < 2) await new Promise(setImmediate)
      expect(values.toSorted()).toEqual(['a', 'b'])
    }
  }
})

test('a group that does not read says what it lacks', async () => {
  const error = await kafka.waitForGroup('none', { timeoutMs: 1 }).catch((reason) => reason)
  expect(error).toBeInstanceOf(WaitTimeout)
  expect(error.message).toMatch('The consumer group none does not exist')
  kafka.faults.add({ api: 'ListOffsets', then: { error: 'LEADER_NOT_AVAILABLE' } })
  const { run } = await consume('stuck', 'payments')
  await run()
  while (kafka.requests('ListOffsets').length === 0) await new Promise(setImmediate)
  await expect(kafka.waitForGroup('stuck', { timeoutMs: 1 })).rejects.toThrow(
    /^The consumers of the group stuck have not started fetching from payments-0, payments-1\./,
  )
  kafka.faults.clear()
})

test('a consumer whose session has ended, and that has joined again, counts once', async () => {
  const options = { fromBeginning: true, maxWaitTimeInMs: 50 }
  const { values, run } = await consume('billing', 'orders', options)
  await run()
  await kafka.waitForGroup('billing')
  await kafka.clock.advance('1m', { sessions: true })
  while (kafka.requests('SyncGroup').length < 2) await new Promise(setImmediate)
  await kafka.waitForGroup('billing')
  await kafka.produce('orders', 'after')
  await kafka.waitForNoLag('billing')
  expect(new Set(values)).toEqual(new Set(['after']))
})
