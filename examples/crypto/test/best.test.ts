// Tests the best prices without a broker.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, TopologyTestDriver } from 'samsa/streams'
import { type BestPrices, buildBestPrices } from '../src/best.ts'
import { TOPICS } from '../src/topics.ts'

/** Returns the best prices after these offers. A null price deletes the exchange's offer. */
function bestAfter(...offers: [exchange: string, price: number | null][]) {
  const pair = 'BTC/USD'
  const driver = new TopologyTestDriver(buildBestPrices())
  const input = driver.createInputTopic(TOPICS.prices, Serdes.string, Serdes.json())
  for (const [exchange, price] of offers) {
    input.pipeInput(`${exchange} ${pair}`, price === null ? null : { exchange, pair, price })
  }
  const output = driver.createOutputTopic(TOPICS.best, Serdes.string, Serdes.json<BestPrices>())
  return output.readKeyValuesToMap().get(pair)
}

test('finds the lowest and the highest price, and breaks ties by name', () => {
  const best = bestAfter(['D', 30], ['C', 10], ['B', 30], ['A', 10], ['E', 20])
  assert.deepEqual(best, { low: 10, lowExchange: 'A', high: 30, highExchange: 'B', exchanges: 5 })
})

test('forgets the previous price of an exchange', () => {
  const best = bestAfter(['A', 10], ['B', 20], ['A', 30])
  assert.deepEqual(best, { low: 20, lowExchange: 'B', high: 30, highExchange: 'A', exchanges: 2 })
})

test('removes a closed exchange, and then a pair that no exchange offers', () => {
  const best = bestAfter(['A', 10], ['B', 20], ['A', null])
  assert.deepEqual(best, { low: 20, lowExchange: 'B', high: 20, highExchange: 'B', exchanges: 1 })
  assert.equal(bestAfter(['A', 10], ['A', null]), null)
})
