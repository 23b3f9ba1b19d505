// Tests the points that the sink writes. `npm run verify` checks the sink against InfluxDB.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { POINTS } from '../src/sink.ts'
import { TOPICS } from '../src/topics.ts'

test('escapes the name of an exchange', () => {
  const price = { exchange: 'Blue Coin, Inc', pair: 'BTC/USD', price: 1.5 }
  const expected = String.raw`price,exchange=Blue\ Coin\,\ Inc,pair=BTC/USD price=1.5`
  assert.equal(POINTS[TOPICS.prices]!('', price), expected)
})

test('rejects a record that would make InfluxDB reject its batch', () => {
  for (const toPoint of Object.values(POINTS))
    assert.throws(() => toPoint('BTC/USD', {}), TypeError)
})
