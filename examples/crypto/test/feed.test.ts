// Tests the rows of /events without InfluxDB.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readFeed } from '../src/feed.ts'

test('adds the prediction and the history to the best prices of each pair', async () => {
  const bitcoin = { pair: 'BTC/USD', time: 20, low: 1, low_exchange: 'A' }
  const ether = { ...bitcoin, pair: 'ETH/USD' }
  const prediction = { pair: 'BTC/USD', time: 10, predicted: 1.5, error: 0.1, naive_error: 0.2 }
  const query = async (sql: string) => (sql.includes('from best') ? [bitcoin, ether] : [prediction])
  const history = new Map([['BTC/USD', [{ time: 5, low: 3, high: 4 }]]])
  assert.deepEqual(await readFeed({ query }, history), [
    { ...bitcoin, prediction, history: [[3, 4]] },
    { ...ether, prediction: undefined, history: [] },
  ])
})
