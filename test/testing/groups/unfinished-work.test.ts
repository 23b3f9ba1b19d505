// waitForNoLag() without a group, when no running group accounts for the test's records.
import { afterEach, describe, expect, test, vi } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { connectClient, consume } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { fixtureOf } from '../../../src/testing/fixture/fixture.ts'
import { untilAllUpToDate, untilReading } from '../../../src/testing/groups/group-waits.ts'
import { useKafka } from '../../../src/testing/vitest.ts'
import { application, PATIENT } from '../reset/application.ts'
import { fullTest } from '../../support/full-test.ts'

const BRIEFLY = { timeoutMs: 300 }
const NO_RESTART = { retries: 0, restartOnFailure: async () => false }

/** Starts a consumer of orders, and resolves when it has closed after its first record. */
async function readOne({ connected }, groupId: string, work = async () => {}, topics = ['orders']) {
  const consumer = await connected('consumer', { groupId, maxWaitTimeInMs: 50, retry: NO_RESTART })
  await consumer.subscribe({ topics, fromBeginning: true })
  const ended = new Promise((resolve) => {
    consumer.on(consumer.events.CRASH, resolve)
    consumer.on(consumer.events.END_BATCH_PROCESS, resolve)
  })
  await consumer.run({ eachMessage: work })
  await ended
  await consumer.disconnect()
}

const crash = () => Promise.reject(new Error('bug'))

fullTest('waits for a crashed group, also beside one with the same client ID', async () => {
  const app = await application()
  const { kafka } = app
  await app.consume('audit')
  await kafka.produce('orders', 'a')
  await readOne(app, 'billing', crash)
  await expect(kafka.waitForNoLag(BRIEFLY)).rejects.toThrow(
    /group billing have left without committing .* waitForNoLag\(group\)/,
  )
  await kafka.waitForNoLag('audit', PATIENT)
  const waiting = kafka.waitForNoLag(PATIENT)
  await readOne(app, 'billing')
  await waiting
})

test('does not wait for a crashed group in a teardown or in the next test', async () => {
  const app = await application()
  const { kafka } = app
  const { waits } = fixtureOf(kafka)
  await kafka.produce('orders', 'a')
  await readOne(app, 'billing', crash)
  await kafka.produce('invoices', 'unread')
  waits.testBodyEnded()
  await kafka.waitForNoLag(PATIENT)
  waits.testStarts()
  await kafka.waitForNoLag(PATIENT)
})

test('does not wait for a reader that has committed and closed, or for its output', async () => {
  const app = await application()
  const { kafka } = app
  const producer = await app.connected('producer')
  await kafka.produce('orders', 'a')
  await readOne(app, 'reader', () =>
    producer.send({ topic: 'invoices', messages: [{ value: 'b' }] }),
  )
  await kafka.waitForNoLag(PATIENT)
  await app.consume('billing', { fromBeginning: true })
  await kafka.produce('orders', 'c')
  await kafka.waitForNoLag(PATIENT)
})

test('after a job has finished, waits only for new records of its own topics', async () => {
  const app = await application()
  const { kafka } = app
  await kafka.produce('invoices', 'for nobody')
  await kafka.produce('orders', 'a')
  await readOne(app, 'job')
  await kafka.waitForNoLag(PATIENT)
  await kafka.produce('orders', 'b')
  await expect(kafka.waitForNoLag(BRIEFLY)).rejects.toThrow('no client has read orders-0@1')
})

test('waits for a topic to which a finished job subscribes, although it got no record', async () => {
  const app = await application()
  const { kafka } = app
  await kafka.produce('orders', 'a')
  await readOne(app, 'job', undefined, ['orders', 'invoices'])
  await kafka.waitForNoLag(PATIENT)
  await kafka.produce('invoices', 'b')
  await expect(kafka.waitForNoLag(BRIEFLY)).rejects.toThrow('no client has read invoices-0@0')
})

test('waits for a group that joins while a finished one is checked', async () => {
  const unfetched = { committed: null, isFetched: false, readsAborted: false }
  const lags = [{ topic: 'orders', partition: 0, from: 0, end: 1, lag: 1, ...unfetched }]
  const progress = {
    isSharing: false,
    isAssigned: true,
    unread: [],
    lags,
    members: 1,
    unassigned: [],
  }
  const lookups = { nextRecord: async () => undefined, allGroups: async () => [] }
  const joined = { ...lookups, name: 'next', progress: async () => progress }
  let running = []
  const finished = {
    ...lookups,
    name: 'job',
    received: new Map(),
    async progress() {
      running = [joined]
      return progress
    },
  }
  const message = await untilAllUpToDate(
    {
      groups: () => running,
      departed: () => [finished],
      unread: () => undefined,
      activity: { isWorking: false, busy: () => [] },
    },
    { timeoutMs: 0 },
  )
  expect(message).toMatch('The group next still has lag in orders-0')
})

test('without any group, waits until a client has read the records of the test', async () => {
  const { kafka, warnings } = await application()
  await kafka.waitForNoLag(PATIENT)
  await kafka.produce('orders', 'a')
  await expect(kafka.waitForNoLag(BRIEFLY)).rejects.toThrow('no client has read orders-0@0')
  const bootstrap = [{ host: '127.0.0.1', port: Number(kafka.bootstrapServers.split(':')[1]) }]
  const client = await connectClient({
    network: tcpNetwork(),
    clock: systemClock(),
    bootstrap,
    clientId: 'app',
  })
  for await (const batch of consume(client, 'orders', { codecs: new Codecs() }))
    expect(batch).toHaveLength(1)
  await client.close()
  await kafka.waitForNoLag(PATIENT)
  expect(warnings).toEqual([])
})

describe('with useKafka', () => {
  const kafka = useKafka({ topics: ['orders'] })
  afterEach(() => kafka.waitForNoLag(PATIENT))

  test('waits for an unread record in the test, but not in afterEach', async () => {
    await kafka.produce('orders', 'a')
    await expect(kafka.waitForNoLag(BRIEFLY)).rejects.toThrow('no client has read')
  })
})

test('a wait for members continues between the rounds of a cooperative rebalance', async () => {
  const unassigned = [{ topic: 'orders', partition: 1 }]
  const progress = { isSharing: false, isAssigned: true, lags: [], unread: [], members: 2 }
  const group = {
    name: 'billing',
    progress: async () => ({ ...progress, unassigned }),
    nextRecord: async () => undefined,
    allGroups: async () => [],
  }
  expect(await untilReading(group, { timeoutMs: 0 }, 2)).toContain('fetching from orders-1.')
})

fullTest('a wait for a named group also waits while its application is active', async () => {
  const { kafka, consume } = await application()
  const { activity } = fixtureOf(kafka).cluster.running().instruments.traffic
  await consume('billing')
  await consume('audit')
  await kafka.produce('orders', 'a')
  await kafka.waitForNoLag('billing', PATIENT)
  vi.spyOn(activity, 'isWorkingIn').mockImplementation((group) => group === 'billing')
  await kafka.waitForNoLag('audit', PATIENT)
  await expect(kafka.waitForNoLag('billing', { timeoutMs: 0 })).rejects.toThrow(
    'The group billing has no lag, but its application is still active.',
  )
})
