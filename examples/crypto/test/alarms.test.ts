// Tests the price alarms without a broker.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, TopologyTestDriver } from 'samsa/streams'
import { buildAlarms, type Notification } from '../src/alarms.ts'
import { firstPairOf } from '../src/market.ts'
import { TOPICS } from '../src/topics.ts'

const pair = 'BTC/USD'

function setUp() {
  const driver = new TopologyTestDriver(buildAlarms())
  const alarms = driver.createInputTopic(TOPICS.alarms, Serdes.string, Serdes.json())
  const best = driver.createInputTopic(TOPICS.best, Serdes.string, Serdes.json())
  const json = Serdes.json<Notification[]>()
  const inboxes = driver.createOutputTopic(TOPICS.inboxes, Serdes.string, json)
  return {
    best,
    setAlarm: (user: string, below: number) => alarms.pipeInput(pair, { user, below }, 7),
    offer: (low: number, of = pair) =>
      best.pipeInput(of, { low, lowExchange: 'A', high: 500, highExchange: 'B', exchanges: 2 }, 7),
    /** Returns the inboxes that have changed since the last call. */
    read: () => Object.fromEntries(inboxes.readKeyValuesToList()),
  }
}

test('notifies a user once, when the pair falls below the alarm', () => {
  const { setAlarm, offer, read } = setUp()
  setAlarm('ann', 100)
  setAlarm('bob', 50)
  offer(100)
  offer(1, 'ETH/USD')
  assert.deepEqual(read(), {})
  offer(99)
  offer(98)
  assert.deepEqual(read(), { ann: [{ pair, below: 100, price: 99, exchange: 'A', time: 7 }] })
})

test('fires each of two alarms for one pair, and a repeated one once', () => {
  const { setAlarm, offer, read } = setUp()
  for (const below of [100, 50, 100]) setAlarm('ann', below)
  const fired = () => read()['ann']?.map(({ below }: Notification) => below)
  offer(60)
  assert.deepEqual(fired(), [100])
  offer(40)
  assert.deepEqual(fired(), [50, 100])
})

test('an alarm stays set while no exchange offers its pair', () => {
  const { best, setAlarm, offer, read } = setUp()
  setAlarm('ann', 100)
  best.pipeInput(pair, null)
  offer(99)
  assert.deepEqual(Object.keys(read()), ['ann'])
})

test('an alarm watches the first pair of its coin, in any currency', () => {
  const pairs = ['DOTX/USD', 'DOT/EUR', 'DOT/USD']
  assert.equal(firstPairOf('DOT', pairs), 'DOT/EUR')
})
