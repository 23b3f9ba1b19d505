// Sends valid records and junk past the gateway and the collector, with any key and to any
// partition, and restarts the services.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Message } from 'kafkajs'
import type { Topology } from 'samsa/streams'
import { useKafka } from 'samsa/testing/node'
import { createClient } from '../../lib/client.ts'
import { DEAD_LETTER_CONFIG } from '../../lib/dead-letters.ts'
import { seededRandom } from '../../lib/random.ts'
import * as stray from '../../lib/stray-records.ts'
import { configureTopics } from '../../lib/topic-configs.ts'
import { buildAlarms, type Notification } from '../src/alarms.ts'
import { type BestPrices, buildBestPrices } from '../src/best.ts'
import { buildPredictions, type Prediction } from '../src/prediction.ts'
import { DEAD_LETTERS, TOPICS } from '../src/topics.ts'
import { BANK, type LedgerEntry } from '../src/transfer.ts'
import { buildValidUsers, createLogin, type User } from '../src/users.ts'
import { buildWallets } from '../src/wallets.ts'

const RUNS = [1, 2, 3]
const NAMES = ['ann', 'bob', 'eve', 'joe']
const pair = 'BTC/USD'
const random = seededRandom(1)

const kafka = useKafka({ seed: 'seed' })

/** Gives the value any key. A compacted topic requires one. */
function anyRecord(key: string, value: object): Message {
  return { key: stray.anyKey(random, key) ?? 'none', value: JSON.stringify(value) }
}

/** Runs a service while the records arrive among junk, and checks that it keeps only the junk. */
async function run(topology: Topology, topic: string, valid: Message[], invalid: Message[] = []) {
  const { bootstrapServers } = kafka
  const client = createClient(bootstrapServers, { clientId: 'test' })
  await configureTopics(client, { [TOPICS.unreadable]: DEAD_LETTER_CONFIG })
  const junk = stray.junkValues(random).map((value) => ({ key: random.pick(NAMES), value }))
  const { length: before } = await kafka.records(TOPICS.unreadable)
  const stop = await stray.startServices({ topology }, { bootstrapServers, ...DEAD_LETTERS })
  const messages = stray.shuffled(random, [...valid, ...junk, ...invalid])
  await stray.sendAnywhere(client, random, topic, messages)
  await kafka.waitForNoLag('topology', { timeoutMs: 60_000 })
  await stop()
  const { length: after } = await kafka.records(TOPICS.unreadable)
  assert.equal(after - before, junk.length + invalid.length)
}

async function table<Value>(topic: string): Promise<Record<string, Value>> {
  const rows = new Map((await kafka.records(topic)).map((record) => [record.key, record]))
  const present = [...rows].filter(([, { value }]) => value !== null)
  return Object.fromEntries(present.map(([key, record]) => [key, record.json()]))
}

test('pays each valid transfer once', async () => {
  const expected: Record<string, number> = {}
  const sent: object[] = []
  for (const number of RUNS) {
    for (let i = 0; i < 20; i++) {
      const [to, coin] = [random.pick(NAMES), random.pick(['BTC', 'ETH', 'SOL'])]
      sent.push({ id: `${number}-${i}`, from: BANK, to, coin, amount: 1 + i })
      expected[`${to} ${coin}`] = (expected[`${to} ${coin}`] ?? 0) + 1 + i
      expected[`${BANK} ${coin}`] = (expected[`${BANK} ${coin}`] ?? 0) - 1 - i
    }
    const valid = sent.map((each) => ({
      ...anyRecord('BTC', each),
      key: stray.anyKey(random, 'BTC'),
    }))
    const noCoin = JSON.stringify({ id: 'x', from: BANK, to: 'ann', amount: 1 })
    await run(buildWallets(), TOPICS.transfers, valid, [{ value: noCoin }, { value: null }])
    const ledger = Object.entries(await table<LedgerEntry>(TOPICS.ledger))
    assert.deepEqual(Object.fromEntries(ledger.map(([key, row]) => [key, row.balance])), expected)
  }
})

test('keeps one price for each exchange, until a tombstone deletes it', async () => {
  for (const number of RUNS) {
    const [closed, ...open] = [...NAMES.slice(number), ...NAMES.slice(0, number)]
    const prices = open.map((exchange, i) => ({ exchange, pair, price: 10 * number + i }))
    const valid = prices.map((price) => anyRecord(`${price.exchange} ${pair}`, price))
    valid.push({ key: `${closed} ${pair}`, value: null })
    await run(buildBestPrices(), TOPICS.prices, valid, [{ key: 'no-row', value: null }])
    const { low, high, exchanges } = (await table<BestPrices>(TOPICS.best))[pair]!
    assert.deepEqual([low, high, exchanges], [10 * number, 10 * number + 2, 3])
  }
})

test('scores each mean price with the model of its pair', async () => {
  for (const time of RUNS) {
    const valid = NAMES.map((name) => ({
      value: JSON.stringify({ pair: name, time, price: 100 + time }),
    }))
    const future = anyRecord('ann', { pair: 'ann', time: 8e15, price: 1 })
    await run(buildPredictions(), TOPICS.means, [...valid, ...valid], [future, { value: null }])
    const models = Object.values(await table<Prediction>(TOPICS.predictions))
    assert.deepEqual(
      models.map(({ rounds, price }) => [rounds, price]),
      NAMES.map(() => [time - 1, 100 + time]),
    )
  }
})

test('fires each valid alarm once', async () => {
  for (const below of RUNS) {
    const alarms = NAMES.flatMap((user) => [
      { key: pair, value: JSON.stringify({ user, below }) },
      { value: JSON.stringify({ user, below, coin: 'BTC' }) },
      anyRecord('ETH/USD', { user, below, pair }),
    ])
    const noPair = { value: JSON.stringify({ user: 'ann', below }) }
    await run(buildAlarms(), TOPICS.alarms, alarms, [noPair, { key: pair, value: null }])
  }
  const best = { low: 0.5, lowExchange: 'A', high: 1, highExchange: 'B', exchanges: 2 }
  await kafka.produce(TOPICS.best, { key: pair, value: JSON.stringify(best) })
  await run(buildAlarms(), TOPICS.best, [])
  const inboxes = await table<Notification[]>(TOPICS.inboxes)
  for (const user of NAMES)
    assert.deepEqual(
      inboxes[user]?.map(({ below }) => below),
      [3, 2, 1],
    )
})

test('knows each valid user, until a tombstone deletes the user', async () => {
  for (const perMinute of RUNS) {
    const deleted = NAMES[perMinute]!
    const users = NAMES.filter((name) => name !== deleted).map(
      (name) => createLogin({ name, role: 'trader', perMinute }, 'secret').user,
    )
    const valid = [
      ...users.map((user) => anyRecord(user.name, user)),
      { key: deleted, value: null },
    ]
    await run(buildValidUsers(), TOPICS.users, valid)
    const expected = Object.fromEntries(users.map((user) => [user.name, user]))
    assert.deepEqual(await table<User>(TOPICS.validUsers), expected)
  }
})
