// Tests waiting for consumer groups, with consumers that join, leave, survive a reset, or start at
// the end of the log.
import { Kafka, logLevel } from 'kafkajs'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { fixtureOf } from '../../../src/testing/fixture/fixture.ts'
import { startKafka, WaitTimeout } from '../../../src/testing/index.ts'
import { fullTest } from '../../support/full-test.ts'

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

/** Returns a consumer that collects values. It calls `work` for each value first. */
async function consume(
  groupId,
  topic,
  { fromBeginning = true, work = async () => undefined, clientId = 'kafkajs', ...options } = {},
) {
  const retry = { initialRetryTime: 10, retries: 8 }
  const client = new Kafka({
    clientId,
    brokers: [kafka.bootstrapServers],
    logLevel: logLevel.NOTHING,
    retry,
  })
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

test('reports lag for a group that never committed, after its consumer has left', async () => {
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

test('a consumer that survives a reset misses nothing when its connection breaks', async () => {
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

test('a consumer that starts at the latest offset continues after a reset', async () => {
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

fullTest(
  'a commit of records read before a reset does not count for records sent after it',
  async () => {
    const started = []
    const { values, run } = await consume('billing', 'orders', {
      work: () => new Promise((resolve) => started.push(resolve)),
    })
    await run()
    await kafka.produce('orders', 'before')
    while (started.length < 1) await new Promise(setImmediate)
    fixtureOf(kafka).cluster.running().instruments.traffic.activity.handlerTimeoutMs = 2000
    await expect(kafka.reset()).rejects.toThrow('A handler of group billing was still running')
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
  },
)

fullTest(
  'consumers that start at the end or share a client ID miss no record sent after a wait',
  async () => {
    for (const wait of ['waitForGroup', 'waitForNoLag']) {
      await kafka.reset()
      // Delay the consumers' lookup of the end offsets.
      kafka.faults.add({ api: 'ListOffsets', times: 4, then: { error: 'LEADER_NOT_AVAILABLE' } })
      // Both clients have the same client ID, as is usual when none is set.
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
  },
)

test('a waitForGroup timeout says why the group is not consuming', async () => {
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

fullTest('counts a consumer that rejoined after its session expired only once', async () => {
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

fullTest(
  'a group whose first member has not finished joining does not count as up to date',
  async () => {
    await kafka.produce('orders', 'tea')
    // The first JoinGroup creates the group and returns a member ID. The second one would join it.
    const fault = kafka.faults.add({
      api: 'JoinGroup',
      nth: 2,
      then: { error: 'GROUP_AUTHORIZATION_FAILED' },
    })
    await (await consume('joining', 'orders')).run()
    expect(fault.fired).toBe(1)
    await expect(kafka.waitForNoLag('joining', { timeoutMs: 50 })).rejects.toThrow(WaitTimeout)
  },
)

fullTest('a timeout names the commit settings of librdkafka', async () => {
  const { consumer } = await consume('slow-commits', 'orders', { clientId: 'rdkafka' })
  await consumer.run({ autoCommit: false, eachMessage: async () => {} })
  await kafka.produce('orders', 'a')
  const report = () => kafka.waitForNoLag('slow-commits', { timeoutMs: 50 }).catch(String)
  await expect.poll(report, { timeout: 30_000 }).toContain('auto.commit.interval.ms=100')
})

fullTest('waits for a number of members, as they join and leave', async () => {
  const options = { maxWaitTimeInMs: 50 }
  const wait = (members, timeoutMs = 60_000) => kafka.waitForGroup('scaled', { members, timeoutMs })
  const first = await consume('scaled', 'payments', { ...options, clientId: 'first' })
  await first.run()
  await wait(1)
  await expect(wait(2, 0)).rejects.toThrow('The group scaled has 1 member instead of 2.')
  const second = await consume('scaled', 'payments', { ...options, clientId: 'second' })
  await Promise.all([wait(2), second.run()])
  await kafka.produce('payments', 'a', 'b')
  await kafka.waitForNoLag('scaled')
  expect([first.values.length, second.values.length]).toEqual([1, 1])
  await expect(wait(1, 0)).rejects.toThrow('has 2 members instead of 1.')
  await Promise.all([wait(1), second.consumer.disconnect()])
  await expect(wait(0)).rejects.toThrow('Invalid members: expected an integer of at least 1')
})
