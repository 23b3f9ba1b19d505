// Tests 'redeliver' and --may-repeat in a chaos run whose tests share one consumer.
import { afterEach, expect, test } from 'vitest'
import { LATEST, listOffsets } from '../../../src/client/index.ts'
import type { HazardKind } from '../../../src/testing/hazards/hazard.ts'
import { withStandingHazards } from '../../../src/testing/hazards/run/standing-hazards.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { standingHazardsOf } from '../../../src/testing/setup/enclosing-round.ts'
import { fakeContext } from '../../cli/fake-context.ts'
import {
  closeAll,
  connect,
  eventually,
  fetchBatches,
  onClose,
  startConsumer,
  startSender,
  valuesIn,
} from './clients.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

afterEach(closeAll)

async function startRound(kind: HazardKind = 'redeliver', topic = 'orders') {
  const context = fakeContext()
  context.fs.mkdir('/log')
  const exempt = { spare: [], spareGroups: ['test'] }
  const output = { ...exempt, mayRepeat: ['bills'] }
  const rules = [{ kind, topic, ...exempt }]
  const standing = standingHazardsOf({ rules, output, testLog: '/log' }, context.fs)
  const kafka = await startKafka(withStandingHazards({ topics: { orders: 1, bills: 1 } }, standing))
  onClose(() => kafka.stop())
  let log = '{"event":"begin","runner":"pytest"}\n'
  const startTest = async () => {
    const before = Date.now()
    await eventually(() => Date.now() > before)
    context.addFile('/log/probe', (log += `{"event":"start","time":${Date.now()}}\n`))
  }
  await startTest()
  return { kafka, standing, startTest, hazard: standing.logs[0] }
}

/** Writes the bills that `billsFor` returns for each order, and then commits. */
async function startRelay(
  kafka,
  billsFor: (order: string, count: number) => string[],
  options = {},
) {
  const send = await startSender(kafka)
  let count = 0
  return startConsumer(kafka, {
    ...options,
    async commit(consumer, polled) {
      const bills = polled
        .flatMap(({ records }) => records)
        .flatMap(({ value }) => billsFor(Buffer.from(value).toString(), ++count))
      if (bills.length > 0) await send('bills', ...bills)
      await consumer.commit()
    },
  })
}

test('redelivers once in each test', async () => {
  const { kafka, startTest } = await startRound()
  const { values } = await startConsumer(kafka)
  for (const value of ['a', 'b', 'c', 'd']) {
    if (value === 'c') await startTest()
    await kafka.produce('orders', value)
    await eventually(() => values.includes(value))
    await kafka.waitForNoLag('billing')
  }
  expect(values.join('')).toBe('aabccd')
})

fullTest("tries a test whose input arrives before the previous test's record is back", async () => {
  const { kafka, startTest, hazard } = await startRound()
  await kafka.produce('orders', 'a')
  let isSent = false
  const onAssigned = () => eventually(() => hazard.fired === 0 || isSent)
  const { values } = await startConsumer(kafka, { onAssigned })
  await eventually(() => values.length > 0)
  await startTest()
  await kafka.produce('orders', 'b')
  isSent = true
  await kafka.waitForNoLag('billing')
  expect(hazard.events.map(({ offset }) => offset)).toEqual([0, 1])
  expect(hazard.events.some(({ stoppedCommitting }) => stoppedCommitting)).toBe(false)
})

sampledTest(3).each(['redeliver', 'duplicates', 'lost-ack'] as const)(
  'hides the copy that %s causes from spared readers only',
  async (kind) => {
    const { kafka, standing } = await startRound(kind, kind === 'lost-ack' ? 'bills' : 'orders')
    const read = (id) => startConsumer(kafka, { groupId: id, clientId: id, topics: ['bills'] })
    const [spared, other] = [await read('test'), await read('ledger')]
    await kafka.produce('orders', 'a', 'b')
    await startRelay(kafka, (order, count) => [`${order} at 170000000${count}`])
    await eventually(() => other.values.length >= 3)
    await kafka.produce('bills', 'end')
    await eventually(() => spared.values.includes('end'))
    expect(spared.values.map((value) => value[0]).join('')).toBe('abe')
    expect(await valuesIn(kafka, 'bills')).toEqual(spared.values)
    expect(Object.values(standing.output.report()[0].records)).toMatchObject([
      { count: 1 },
      { count: 1 },
    ])
  },
)

sampledTest(3).each<[string, (order: string, count: number) => string[], string[]]>([
  ['a copy that differs', (_, count) => [`${count}`], ['1', '2', '3']],
  ['a second copy', (_, count) => (count === 2 ? ['x', 'x'] : ['x']), ['x', 'x', 'x']],
  ['an equal record for later input', (_, count) => (count === 2 ? [] : ['x']), ['x', 'x']],
])('does not hide %s', async (_, billsFor, expected) => {
  const { kafka } = await startRound()
  const { values } = await startRelay(kafka, billsFor)
  for (const order of ['a', 'b']) {
    await kafka.produce('orders', order)
    await eventually(() => values.includes(order))
    await kafka.waitForNoLag('billing')
  }
  expect(await valuesIn(kafka, 'bills')).toEqual(expected)
})

fullTest(
  'hides the copy if a retried commit succeeds before the record arrives again',
  async () => {
    const { kafka, hazard } = await startRound()
    await kafka.produce('orders', 'a', 'b')
    const onAssigned = async () => {
      if (hazard.fired > 0)
        await app.consumer.commit([{ topic: 'orders', partition: 0, offset: 1 }])
    }
    const app = await startRelay(kafka, (order) => [order], { onAssigned })
    await kafka.waitForNoLag('billing')
    expect(app.values).toEqual(['a', 'a', 'b'])
    expect(await valuesIn(kafka, 'bills')).toEqual(['a', 'b'])
  },
)

fullTest('tells outputs apart by the IDs of their inputs', async () => {
  const { kafka } = await startRound()
  await kafka.produce('orders', '10000001', '10000002')
  const { values } = await startRelay(kafka, (order, count) => (count === 2 ? [] : [order]))
  await eventually(() => values.length === 3)
  await kafka.waitForNoLag('billing')
  expect(await valuesIn(kafka, 'bills')).toEqual(['10000001', '10000002'])
})

fullTest('tries a group that has paused an empty partition', async () => {
  const { kafka, hazard } = await startRound()
  await listOffsets(await connect(kafka), 'bills', [0], LATEST)
  await kafka.produce('orders', 'a')
  const onAssigned = async () => app.consumer.pause({ topic: 'bills', partition: 0 })
  const app = await startConsumer(kafka, { topics: ['orders', 'bills'], onAssigned })
  await kafka.waitForNoLag('billing')
  expect([app.values, hazard.skipped]).toEqual([['a', 'a'], []])
})

test('gaps reports a shifted end offset', async () => {
  const { kafka, hazard } = await startRound('gaps')
  await kafka.produce('orders', 'a')
  await listOffsets(await connect(kafka), 'orders', [0], LATEST)
  expect(hazard.events).toMatchObject([{ topic: 'orders', offset: 1, outcome: 'shifted' }])
})

test('skew does not take successive consumers with one client ID for one consumer', async () => {
  const { kafka, hazard } = await startRound('skew', '*')
  await kafka.produce('bills', 'a')
  const first = await connect(kafka)
  await fetchBatches(first)
  await first.close()
  const { values } = await startConsumer(kafka, { assign: [{ topic: 'bills', partition: 0 }] })
  await eventually(() => values.length > 0)
  expect(hazard.fired).toBe(0)
})

fullTest.each(['app', 'next'])(
  "notes when the next test's client %s gets the record",
  async (clientId) => {
    const { kafka, startTest, hazard } = await startRound()
    await kafka.produce('orders', 'a')
    const first = await startConsumer(kafka, { commit: false, heartbeatIntervalMs: 40_000 })
    await eventually(() => first.values.length > 0)
    await first.consumer.commit().catch(() => undefined)
    await first.stop()
    await startTest()
    const startedAt = Date.now()
    await startConsumer(kafka, { clientId })
    await kafka.waitForNoLag('billing')
    expect(hazard.events[0].redeliveredAt).toBeGreaterThanOrEqual(startedAt)
  },
)

test('a duplicate counts as tried only when the original has arrived too', async () => {
  const { kafka, hazard } = await startRound('duplicates')
  await kafka.produce('orders', 'a'.repeat(9000))
  expect(await fetchBatches(await connect(kafka))).not.toEqual([])
  expect(hazard.notTried).toMatch('but not the original')
  const { values } = await startConsumer(kafka, { assign: [{ topic: 'orders', partition: 0 }] })
  await eventually(() => values.length === 2)
  expect(hazard.notTried).toBeNull()
})
