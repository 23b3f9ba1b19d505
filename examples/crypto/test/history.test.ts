// Tests the charts that the page draws without InfluxDB.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addRecords, HISTORY_MS, type PriceRange } from '../src/history.ts'

function recordOf(time: number, low: unknown) {
  const best = { low, lowExchange: 'A', high: 9, highExchange: 'B', exchanges: 2 }
  const value = Buffer.from(JSON.stringify(best))
  return { key: Buffer.from('BTC/USD'), value, timestamp: String(time) }
}

test('keeps the last valid price of each second, for five minutes', () => {
  const history = new Map<string, PriceRange[]>()
  const records = [recordOf(1000, 1), recordOf(3000, 2), recordOf(3500, 3), recordOf(5000, 'junk')]
  addRecords(history, records, 5000)
  const lows = () => history.get('BTC/USD')?.map(({ low }) => low)
  assert.deepEqual(lows(), [1, 3])
  addRecords(history, [], 2000 + HISTORY_MS)
  assert.deepEqual(lows(), [3])
})
