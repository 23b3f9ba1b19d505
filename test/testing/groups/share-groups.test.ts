// Tests the fixture with share groups: lag, resets, and advancing the clock.
import { Kafka, logLevel } from 'kafkajs'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { connectClient } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { ACKNOWLEDGE } from '../../../src/broker/share/share-partition.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { ShareWorker } from '../../support/share-worker.ts'
import { fullTest } from '../../support/full-test.ts'
import { captureWarnings } from '../capture-warnings.ts'

const { accept, reject, release } = ACKNOWLEDGE
const GROUP = 32
const SET = 0

let kafka
const open = []

beforeAll(async () => {
  kafka = await startKafka({
    topics: { work: 2, job: 1 },
    config: { 'group.share.assignment.interval.ms': '0' },
  })
  const client = await connect('setup')
  const configs = [{ name: 'share.auto.offset.reset', configOperation: SET, value: 'earliest' }]
  const resources = [{ resourceType: GROUP, resourceName: 'early', configs }]
  await client.send(IncrementalAlterConfigs, { resources, validateOnly: false })
  await client.close()
})
beforeEach(() => kafka.reset())
afterEach(() => Promise.all(open.splice(0).map((worker) => worker.leave())))
afterAll(() => kafka.stop())

function connect(clientId) {
  const [host, port] = kafka.bootstrapServers.split(':')
  const bootstrap = [{ host, port: Number(port) }]
  return connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap, clientId })
}

async function join(memberId, options = {}) {
  const client = await connect(memberId)
  const about = { group: 'workers', memberId, topics: ['work'], ...options }
  const worker = new ShareWorker(client, about)
  open.push(worker)
  return worker
}

test('members receive and acknowledge records sent after waitForGroup', async () => {
  const workers = [await join('one'), await join('two')]
  await kafka.waitForGroup('workers')
  expect(await kafka.lag('workers')).toBe(0)
  await kafka.produce('work', 'a', 'b', 'c', 'd')
  await kafka.waitForNoLag('workers')
  expect(workers.flatMap(({ taken }) => taken).toSorted()).toEqual(['a x1', 'b x1', 'c x1', 'd x1'])
})

test('a record counts as lag until it is accepted or rejected', async () => {
  const says = { bad: reject, good: accept, slow: null }
  await join('one', { work: ({ value }) => says[value] })
  await kafka.waitForGroup('workers')
  await kafka.produce('work', 'good', 'bad')
  await kafka.waitForNoLag('workers')
  await kafka.produce('work', 'slow')
  expect(await kafka.lag('workers')).toBe(1)
  await expect(kafka.waitForNoLag('workers', { timeoutMs: 20 })).rejects.toThrow(
    'The group workers still has lag in work-0 (1 unacknowledged, end 2).',
  )
})

fullTest('a group without acknowledgements lags by the records that it will receive', async () => {
  await kafka.produce('work', 'a', 'b')
  for (const [group, left] of Object.entries({ early: 2, workers: 0 })) {
    const worker = await join(`of-${group}`, { group, work: () => null })
    await kafka.waitForGroup(group)
    expect(await kafka.lag(group)).toBe(left)
    open.splice(0)
    await worker.leave()
    expect(await kafka.lag(group)).toBe(left)
  }
})

fullTest('a member that survives a reset receives the records sent after it', async () => {
  const { taken } = await join('survivor')
  await kafka.waitForGroup('workers')
  for (const round of ['1', '2']) {
    await kafka.produce('work', `a${round}`, `b${round}`, `c${round}`)
    await kafka.waitForNoLag('workers')
    expect(taken.splice(0).toSorted()).toEqual([`a${round} x1`, `b${round} x1`, `c${round} x1`])
    await kafka.reset()
    expect(await kafka.lag('workers')).toBe(0)
  }
})

fullTest.each([
  ['at once', false],
  ['with its next fetch', true],
])('a member can acknowledge a record %s after a reset has removed it', async (_, saysLater) => {
  let finish
  const done = new Promise((resolve) => (finish = resolve))
  const worker = await join('busy', {
    topics: ['job'],
    saysLater,
    work: ({ value }) => (value === 'old' ? done : accept),
  })
  await kafka.waitForGroup('workers')
  await kafka.produce('job', 'old')
  while (worker.taken.length === 0) await new Promise(setImmediate)
  captureWarnings()
  await kafka.reset()
  expect(await kafka.diagnostics()).toContain('stopped waiting for group workers')
  await kafka.produce('job', 'new')
  finish(accept)
  await kafka.waitForNoLag('workers')
  expect([worker.taken, worker.rejected]).toEqual([['old x1', 'new x1'], []])
})

test('a reset removes groups without members', async () => {
  const worker = await join('leaver')
  await kafka.waitForGroup('workers')
  open.splice(0)
  await worker.leave()
  expect(await kafka.lag('workers')).toBe(0)
  await kafka.reset()
  await expect(kafka.lag('workers', { timeoutMs: 20 })).rejects.toThrow(
    'group workers does not exist',
  )
})

test('redelivers an unacknowledged record to another member after the clock advances', async () => {
  const keeper = await join('keeper', { topics: ['job'], work: () => null })
  await kafka.waitForGroup('workers')
  await kafka.produce('job', 'a')
  while (keeper.taken.length === 0) await new Promise(setImmediate)
  const helper = await join('helper', {
    topics: ['job'],
    work: ({ deliveryCount }) => (deliveryCount < 3 ? release : accept),
  })
  await kafka.waitForGroup('workers')
  await kafka.clock.advance('10s', { sessions: true })
  expect(await kafka.lag('workers')).toBe(1)
  await kafka.clock.advance('25s', { sessions: true })
  await kafka.waitForNoLag('workers')
  expect([keeper.taken, helper.taken]).toEqual([['a x1'], ['a x2', 'a x3']])
})

fullTest('advancing the clock expires members, which then rejoin', async () => {
  const { taken } = await join('sleeper')
  await kafka.waitForGroup('workers')
  const joins = () =>
    kafka.requests('ShareGroupHeartbeat').filter(({ body }) => body.memberEpoch === 0).length
  const before = joins()
  await kafka.clock.advance('1m', { sessions: true })
  while (joins() === before) await new Promise(setImmediate)
  await kafka.waitForGroup('workers')
  await kafka.produce('work', 'a')
  await kafka.waitForNoLag('workers')
  expect(taken).toEqual(['a x1'])
})

fullTest('a transaction marker is not lag of a group whose members have left', async () => {
  const worker = await join('one', { topics: ['job'] })
  await kafka.waitForGroup('workers')
  await kafka.produce('job', 'first')
  await kafka.waitForNoLag('workers')
  open.splice(0)
  await worker.leave()
  const client = new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING })
  const producer = client.producer({ transactionalId: 'pay', retry: { initialRetryTime: 10 } })
  await producer.connect()
  const transaction = await producer.transaction()
  await transaction.send({ topic: 'job', messages: [{ value: 'a' }] })
  await transaction.commit()
  await producer.disconnect()
  await kafka.waitFor('job', ({ value }) => value === 'a')
  expect(await kafka.lag('workers')).toBe(1)
})
