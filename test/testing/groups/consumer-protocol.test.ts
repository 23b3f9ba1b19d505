// Tests the fixture with groups that use the consumer protocol, whose members receive their
// assignments in heartbeats.
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { connectClient } from '../../../src/client/index.ts'
import { LabConsumer } from '../../../src/simulation/clients/consumer-client.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { fullTest } from '../../support/full-test.ts'

let kafka
const open = []

beforeAll(async () => {
  kafka = await startKafka({ topics: { orders: 2 } })
})
beforeEach(() => kafka.reset())
afterEach(() => Promise.all(open.splice(0).map((consumer) => consumer.leave())))
afterAll(() => kafka.stop())

function connect(clientId) {
  const [host, port] = kafka.bootstrapServers.split(':')
  const bootstrap = [{ host, port: Number(port) }]
  return connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap, clientId })
}

async function consume(memberId, group = 'billing') {
  const client = await connect(memberId)
  const values: string[] = []
  const consumer = new LabConsumer({
    client,
    group,
    topic: 'orders',
    commits: 'after',
    onlyCommitted: false,
    // The heartbeat interval is a third of this.
    sessionTimeoutMs: 60,
    memberId,
    workMs: 0,
    work: {
      take: async ({ value }) => void values.push(String(value)),
    },
    changed: () => undefined,
  })
  open.push(consumer)
  return { values, consumer }
}

test('records sent after waitForGroup reach the members and are committed', async () => {
  const members = [await consume('one'), await consume('two')]
  await kafka.waitForGroup('billing')
  await kafka.produce('orders', 'a', 'b', 'c', 'd')
  await kafka.waitForNoLag('billing')
  expect(members.flatMap(({ values }) => values).toSorted()).toEqual(['a', 'b', 'c', 'd'])
  expect(await kafka.lag('billing')).toBe(0)
})

fullTest('a member that survives a reset reads the records sent after it', async () => {
  const { values } = await consume('survivor')
  await kafka.waitForGroup('billing')
  await kafka.produce('orders', 'before')
  await kafka.waitForNoLag('billing')
  await kafka.reset()
  await kafka.produce('orders', 'after')
  await kafka.waitForNoLag('billing')
  expect(values).toEqual(['before', 'after'])
})

test('reports lag after all members have left, also for topics without a commit', async () => {
  const { consumer } = await consume('leaver')
  await kafka.waitForGroup('billing')
  await consumer.leave()
  await kafka.produce('orders', 'a', 'b')
  expect(await kafka.lag('billing')).toBe(2)
})

fullTest('advancing the clock expires members, which then rejoin', async () => {
  await consume('sleeper')
  await kafka.waitForGroup('billing')
  const joins = () =>
    kafka.requests('ConsumerGroupHeartbeat').filter(({ body }) => body.memberEpoch === 0).length
  expect(joins()).toBe(1)
  await kafka.clock.advance('1m', { sessions: true })
  while (joins() < 2) await new Promise(setImmediate)
  await kafka.waitForGroup('billing')
  await kafka.produce('orders', 'a')
  await kafka.waitForNoLag('billing')
})
