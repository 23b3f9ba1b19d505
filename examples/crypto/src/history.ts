// Reads the recent price range of each pair, from InfluxDB or from the records of `best-prices`.
import type { KafkaMessage } from 'kafkajs'
import type { Influx } from '../../lib/influx-client.ts'
import { checkBestPrices } from './best.ts'

export const HISTORY_MS = 300_000
/** A chart has at most one point for each of these periods. */
const POINT_MS = 1000
const QUERY = `select min(low) as low, max(high) as high from best where time > now() - 5m
  group by pair, time(5s) fill(none)`

export interface PriceRange {
  time: number
  low: number
  high: number
}

export async function readHistory(influx: Influx): Promise<Map<string, PriceRange[]>> {
  const history = new Map<string, PriceRange[]>()
  for (const { pair, time, low, high } of await influx.query(QUERY)) {
    const ranges = history.get(String(pair)) ?? []
    ranges.push({ time: Number(time), low: Number(low), high: Number(high) })
    history.set(String(pair), ranges)
  }
  return history
}

/** Adds records of `best-prices` to the history, and removes what has become too old. */
export function addRecords(
  history: Map<string, PriceRange[]>,
  messages: readonly Pick<KafkaMessage, 'key' | 'value' | 'timestamp'>[],
  now: number,
): void {
  for (const { key, value, timestamp } of messages) {
    try {
      const { low, high } = checkBestPrices(JSON.parse(String(value)))
      const time = Math.floor(Math.min(Number(timestamp), now) / POINT_MS) * POINT_MS
      const ranges = history.get(String(key)) ?? []
      if (time === ranges.at(-1)?.time) ranges.pop()
      if (time > (ranges.at(-1)?.time ?? 0)) ranges.push({ time, low, high })
      history.set(String(key), ranges)
    } catch {
      // The record is a tombstone, or junk that the alarm service keeps as a dead letter.
    }
  }
  for (const [pair, ranges] of history) {
    const recent = ranges.filter(({ time }) => time > now - HISTORY_MS)
    if (recent.length > 0) history.set(pair, recent)
    else history.delete(pair)
  }
}
