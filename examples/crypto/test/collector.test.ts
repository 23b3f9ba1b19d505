// Tests which records the collector writes, and that it understands every exchange.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TopicMessages } from 'kafkajs'
import { seededRandom } from '../../lib/random.ts'
import { Collector } from '../src/collector.ts'
import { parsePrices } from '../src/exchange-client.ts'
import { FORMATS, Simulation } from '../src/simulation.ts'
import { TOPICS } from '../src/topics.ts'

const LISTING = { exchanges: ['A', 'B'], pairs: ['BTC/USD', 'ETH/USD'] }
const HISTORY = LISTING.pairs.map((pair) => ({ pair, time: 1, price: 10 }))

function messagesOf(records: TopicMessages[], topic: string) {
  return records.filter((each) => each.topic === topic).flatMap(({ messages }) => messages)
}

function deletedKeys(records: TopicMessages[]) {
  return messagesOf(records, TOPICS.prices).flatMap(({ key, value }) => (value ? [] : [key]))
}

test('reads the format of every exchange', () => {
  for (const { name, format, prices } of new Simulation(seededRandom(1), 0).exchanges) {
    const expected = Array.from(prices, ([pair, price]) => ({ exchange: name, pair, price }))
    assert.deepEqual(parsePrices(name, format([...prices])), expected)
  }
})

test('finds a pair with lowercase letters in every format', () => {
  const pair = 'stETH/USD'
  for (const format of FORMATS) {
    const prices = parsePrices('A', format([[pair, 5]]), [pair])
    assert.deepEqual(prices, [{ exchange: 'A', pair, price: 5 }])
  }
})

test('writes the mean price of the exchanges that have responded', () => {
  const offer = (exchange: string, price: number) => [{ exchange, pair: 'BTC/USD', price }]
  const polls = new Map(Object.entries({ A: offer('A', 10), B: offer('B', 20), C: null }))
  const means = messagesOf(new Collector(LISTING, 7).round(polls, 5), TOPICS.means)
  assert.deepEqual(
    means.map(({ value }) => JSON.parse(String(value))),
    [{ pair: 'BTC/USD', time: 5, price: 15, run: 7 }],
  )
})

test('deletes the prices of an exchange after three failed polls in a row', () => {
  const collector = new Collector(LISTING, 1)
  const deleted = [null, null, [], null, null, null].map((prices, time) =>
    deletedKeys(collector.round(new Map([['A', prices]]), time)),
  )
  assert.deepEqual(deleted, [[], [], [], [], [], ['A BTC/USD', 'A ETH/USD']])
})

test('deletes the prices of the exchanges and pairs that only the previous run polled', () => {
  const previous = { exchanges: ['A', 'Old'], pairs: ['BTC/USD', 'OLD/USD'] }
  const collector = new Collector(LISTING, 1)
  const expected = ['A OLD/USD', 'Old BTC/USD', 'Old OLD/USD']
  assert.deepEqual(deletedKeys(collector.start(previous, [], 1)), expected)
  assert.deepEqual(deletedKeys(collector.start(LISTING, [], 1)), [])
})

test('sends the history of a pair only in the first run that polls it', () => {
  const pairsWithHistory = (previous: typeof LISTING | null) => {
    const records = new Collector(LISTING, 1).start(previous, HISTORY, 2)
    return messagesOf(records, TOPICS.means).map(({ key }) => key)
  }
  assert.deepEqual(pairsWithHistory(null), LISTING.pairs)
  assert.deepEqual(pairsWithHistory(LISTING), [])
  assert.deepEqual(pairsWithHistory({ ...LISTING, pairs: ['BTC/USD'] }), ['ETH/USD'])
})
