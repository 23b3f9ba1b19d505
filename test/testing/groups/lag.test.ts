// Lag counts the records that a group can still read, and a wait that times out explains why.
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
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { LeaveGroup } from '../../../protocol/api/13-leave-group.ts'
import { commitOffsets, coordinatorOf } from '../../../src/client/index.ts'
import { fixtureOf } from '../../../src/testing/fixture/fixture.ts'
import { startKafka, type TestKafka } from '../../../src/testing/index.ts'
import { commitOffset } from '../commit-offset.ts'
import { closeAll, connect } from '../hazards/clients.ts'
import { fullTest } from '../../support/full-test.ts'

const PATIENT = { timeoutMs: 20_000 }

let kafka: TestKafka
let client: Kafka
const open = []

beforeAll(async () => {
  const prices = { config: { 'cleanup.policy': 'compact' } }
  kafka = await startKafka({ topics: { orders: 1, prices } })
  const retry = { initialRetryTime: 10, retries: 8 }
  const brokers = [kafka.bootstrapServers]
  client = new Kafka({ brokers, clientId: 'shop', logLevel: logLevel.NOTHING, retry })
})
beforeEach(() => kafka.reset())
afterEach(async () => {
  for (const each of open.splice(0)) await each.disconnect()
  await closeAll()
})
afterAll(() => kafka.stop())

async function connected(each) {
  open.push(each)
  await each.connect()
  return each
}

async function transact(end: 'commit' | 'abort' | 'open', ...values: string[]) {
  const producer = await connected(client.producer({ transactionalId: `pay-${values[0]}` }))
  const transaction = await producer.transaction()
  await transaction.send({ topic: 'orders', messages: values.map((value) => ({ value })) })
  if (end !== 'open') await transaction[end]()
  return transaction
}

async function consume(groupId: string, run = {}, options = {}) {
  const consumer = await connected(client.consumer({ groupId, heartbeatInterval: 50, ...options }))
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: async () => undefined, ...run })
  await kafka.waitForGroup(groupId, PATIENT)
}

const messageOf = (wait: Promise<unknown>) => wait.then(String, (error) => error.message as string)

test('a commit marker is not lag', async () => {
  await transact('commit', 'a')
  await consume('billing')
  await kafka.waitForNoLag('billing', PATIENT)
  expect(await kafka.lag('billing')).toBe(0)
})

test('aborted records are not lag, and those of an open transaction are', async () => {
  await transact('commit', 'a', 'b')
  await transact('abort', 'c', 'd')
  await transact('open', 'e')
  await transact('commit', 'f')
  await commitOffset(kafka, 'billing', 'orders', 1)
  expect(await kafka.lag('billing')).toBe(3)
})

test('aborted records are lag for consumers that read uncommitted records', async () => {
  await transact('abort', 'a', 'b')
  await consume('billing', { autoCommit: false }, { readUncommitted: true })
  expect(await kafka.lag('billing')).toBe(2)
})

test('records that retention or compaction removed are not lag', async () => {
  await kafka.produce('orders', 'a', 'b', 'c')
  await kafka.produce('prices', ...['a', 'b', 'b', 'b', 'c'].map((key) => ({ key, value: '1' })))
  await kafka.clock.advance('8d')
  await commitOffset(kafka, 'billing', 'orders', 1)
  await commitOffset(kafka, 'pricing', 'prices', 1)
  expect(await kafka.lag('billing')).toBe(0)
  expect(await kafka.lag('pricing')).toBe(2)
})

test('a timeout shows the record that the group is stuck on, and no hint about other clients', async () => {
  let release
  const released = new Promise((resolve) => (release = resolve))
  const eachMessage = async ({ message }) => {
    if (String(message.value) === 'poison') await released
  }
  await consume('billing', { eachMessage })
  await kafka.reset()
  await kafka.produce('orders', { key: '7', value: 'poison' }, 'next')
  const message = await messageOf(kafka.waitForNoLag('billing', { timeoutMs: 50 }))
  release()
  expect(message).toContain('orders-0@0 key=7 value=poison')
  expect(message).not.toMatch(/auto.commit.interval.ms|autoCommit/)
})

test('a timeout gives the hint if a survivor of a reset has fetched everything', async () => {
  await consume('billing', { autoCommit: false })
  await kafka.reset()
  await kafka.produce('orders', 'a')
  const isAtEnd = ({ body }) => body.topics[0].partitions[0].fetchOffset === 1
  while (!kafka.requests('Fetch').some(isAtEnd)) await new Promise(setImmediate)
  expect(await messageOf(kafka.waitForNoLag('billing', { timeoutMs: 1 }))).toContain(
    'autoCommit: false',
  )
})

test.each(['waitForNoLag', 'waitForGroup', 'lag'] as const)(
  '%s says that a group does not exist, and lists those that do',
  async (wait) => {
    const firstLine = async () =>
      (await messageOf(kafka[wait]('typo', { timeoutMs: 1 }))).split('\n')[0]
    expect(await firstLine()).toBe('The consumer group typo does not exist. There are no groups.')
    for (const group of ['shipping', 'billing']) await commitOffset(kafka, group, 'orders', 0)
    expect(await firstLine()).toBe(
      'The consumer group typo does not exist. Existing groups: billing, shipping.',
    )
  },
)

test('a timeout lists at most 20 groups', async () => {
  for (let i = 10; i < 32; i++) await commitOffset(kafka, `g${i}`, 'orders', 0)
  expect(await messageOf(kafka.lag('typo', { timeoutMs: 1 }))).toContain('g28, g29 and 2 more.')
})

test('a timeout names the open transaction that blocks a group', async () => {
  await transact('open', 'a')
  await consume('billing')
  expect(await messageOf(kafka.waitForNoLag('billing', { timeoutMs: 1 }))).toContain(
    'orders-0: blocked by an open transaction',
  )
})

test('the diagnostics collapse repeated requests, and keep writes, commits and errors', async () => {
  kafka.faults.add({ api: 'Produce', times: 1, then: { error: 'NOT_ENOUGH_REPLICAS' } })
  const producer = await connected(client.producer())
  await producer.send({ topic: 'orders', messages: [{ value: 'a' }] })
  await consume('billing', {}, { maxWaitTimeInMs: 1 })
  await kafka.waitForNoLag('billing', PATIENT)
  while (kafka.requests('Fetch').length < 15) await new Promise(setImmediate)
  const message = await kafka.diagnostics()
  expect(message.match(/^ {2}\S+ Fetch .*/gm)).toEqual([
    expect.stringMatching(/^ {2}\d\d:\d\d:\d\d\.\d{3} Fetch from shop: orders \(\d+ times\)$/),
  ])
  expect(message).toMatch(/^ {2}\S+ Produce from shop: orders failed with NOT_ENOUGH_REPLICAS$/m)
  expect(message).toMatch(/^ {2}\S+ Produce from shop: orders$/m)
  expect(message).toMatch(/^ {2}\S+ OffsetCommit from shop: orders/m)
})

test('the diagnostics show only the log lines since the last reset', async () => {
  await kafka.produce('prices', { key: 'a', value: '1' }, { key: 'a', value: '2' })
  await kafka.clock.advance('8d')
  expect(await kafka.diagnostics()).toContain('prices-0 is compacted')
  await kafka.reset()
  expect(await kafka.diagnostics()).not.toContain('prices-0')
})

test('a timeout says that a group is rebalancing', async () => {
  const protocols = [{ name: 'range', metadata: new Uint8Array(0) }]
  const timeouts = { sessionTimeoutMs: 60_000, rebalanceTimeoutMs: 60_000 }
  const member = { groupId: 'joining', memberId: '', protocolType: 'consumer', protocols }
  const own = await connect(kafka)
  const to = await coordinatorOf(own, 'joining')
  const { memberId } = await own.send(JoinGroup, { ...member, ...timeouts }, { to, version: 3 })
  expect(await messageOf(kafka.waitForNoLag('joining', { timeoutMs: 1 }))).toContain(
    'The consumer group joining is still rebalancing.',
  )
  await own.send(LeaveGroup, { groupId: 'joining', memberId } as never, { to, version: 2 })
})

fullTest('counts the lag in more topics than a connection allows requests', async () => {
  const names = Array.from({ length: 1100 }, (_, i) => `topic-${i}`)
  const many = await startKafka({ topics: names })
  onTestFinished(() => many.stop())
  for (const name of [names[0], names.at(-1)]) await many.produce(name, 'a', 'b')
  const own = fixtureOf(many).cluster.client()
  await commitOffsets(own, 'billing', new Map(names.map((name) => [name, new Map([[0, 0]])])))
  const send = vi.spyOn(own, 'send')
  expect(await many.lag('billing', PATIENT)).toBe(4)
  expect(send.mock.calls.length).toBeLessThan(30)
})
