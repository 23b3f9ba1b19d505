// Reads the recent price range of each pair from InfluxDB.
import type { Influx } from '../../lib/influx-client.ts'
import { INSTALL_INFLUXDB } from '../../lib/influxdb.ts'

export const HISTORY_IS_OFF =
  `Price history and backups are off, because InfluxDB is not installed.\n` + INSTALL_INFLUXDB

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
