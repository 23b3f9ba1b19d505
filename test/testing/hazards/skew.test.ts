// Tests the hazard 'skew'. Advancing the broker's clock ends a delay.
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { startKafka } from '../../../src/testing/index.ts'
import { closeAll, connect, eventually, fetchBatches, startConsumer } from './clients.ts'
import { fullTest } from '../../support/full-test.ts'
import { captureWarnings } from '../capture-warnings.ts'

let kafka

beforeAll(async () => {
  kafka = await startKafka({ topics: { orders: 2, created: 1, paid: 1 } })
})
beforeEach(() => kafka.reset())
afterEach(closeAll)
afterAll(() => kafka.stop())

const endDelay = () => kafka.clock.advance('1s', { sessions: true })

fullTest.each([
  [{}, 0],
  [{ hide: 'odd' }, 1],
])('with %j, the other partition overtakes partition %i', async (options, hidden) => {
  const hazard = kafka.hazards.add('skew', options)
  await kafka.produce(
    'orders',
    { partition: hidden, value: 'first' },
    { partition: 1 - hidden, value: 'second' },
  )
  const { values } = await startConsumer(kafka)
  await eventually(() => values.length > 0)
  await kafka.waitForNoLag('billing')
  expect(values).toEqual(['second', 'first'])
  expect(hazard.events).toMatchObject([
    {
      partition: hidden,
      offset: 0,
      group: 'billing',
      outcome: 'overtaken',
      other: { topic: 'orders', partition: 1 - hidden, offset: 0 },
    },
  ])
})

test('reorders two topics of a consumer with manual assignment', async () => {
  const hazard = kafka.hazards.add('skew')
  await kafka.produce('created', 'created')
  await kafka.produce('paid', 'paid')
  const assign = ['paid', 'created'].map((topic) => ({ topic, partition: 0 }))
  const { values } = await startConsumer(kafka, { assign, commit: false })
  await eventually(() => values.length > 0)
  await endDelay()
  await eventually(() => values.length === 2)
  expect(values).toEqual(['paid', 'created'])
  expect(hazard.events[0].message).toBe(
    'Client app received no records from created-0 for a second, starting with created-0@0. It ' +
      'received paid-0@0 first.',
  )
})

test('delays a consumer at most three times, and loses nothing', async () => {
  const hazard = kafka.hazards.add('skew')
  const { values } = await startConsumer(kafka)
  for (let i = 1; i <= 5; i++) {
    await kafka.produce('orders', { partition: 0, value: `${i}` })
    if (i <= 3) await eventually(() => hazard.fired === i).then(endDelay)
    await eventually(() => values.length === i)
  }
  expect(values).toEqual(['1', '2', '3', '4', '5'])
  expect(hazard.events.map(({ outcome }) => outcome)).toEqual(['delayed', 'delayed', 'delayed'])
})

describe('with a client that fetches each partition on its own connection', () => {
  async function delayedFetch() {
    const hazard = kafka.hazards.add('skew')
    const [first, second] = [await connect(kafka), await connect(kafka)]
    await fetchBatches(second, 1)
    await kafka.produce('orders', { partition: 0, value: 'a' }, { partition: 1, value: 'b' })
    const fetching = fetchBatches(first, 0)
    await eventually(() => hazard.fired === 1)
    return { hazard, second, fetching }
  }

  test('the response is late instead of empty', async () => {
    const { hazard, second, fetching } = await delayedFetch()
    expect(hazard.events).toMatchObject([{ partition: 0, outcome: 'delayed' }])
    expect(await fetchBatches(second, 1)).toHaveLength(1)
    await endDelay()
    expect(await fetching).toHaveLength(1)
    expect(hazard.events).toMatchObject([{ outcome: 'overtaken', other: { partition: 1 } }])
  })

  fullTest(
    'a reset waits until the response is due, so that the next test does not get it',
    async () => {
      // The client never fetches again, so the reset may warn that it has stopped waiting.
      captureWarnings()
      const before = performance.now()
      const { fetching } = await delayedFetch()
      await kafka.reset()
      // The response crosses a socket, so it may arrive just before or just after the reset ends.
      expect(performance.now() - before).toBeGreaterThan(999)
      expect(await fetching).toHaveLength(1)
    },
  )
})

fullTest('reports a consumer of one partition as not tried', async () => {
  const hazard = kafka.hazards.add('skew')
  await kafka.produce('paid', 'a')
  await startConsumer(kafka, { topics: ['paid'] })
  await kafka.waitForNoLag('billing')
  expect(hazard.notTried).toBe('Group billing (client app) reads only one partition.')
})
