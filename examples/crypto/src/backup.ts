// Backs up InfluxDB into a folder that is named after the date, and keeps seven backups.
//   DAY/influxdb/               The full database, for `influxd restore -portable`
//   DAY/BTC-USD/BlueCoin.csv    The last 24 hours of prices for one pair on one exchange
import { execFile } from 'node:child_process'
import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import type { Influx } from '../../lib/influx-client.ts'
import { EXCHANGES, PAIRS } from './market.ts'

const MAX_BACKUPS = 7
const PRICES =
  'select price from price where pair = $pair and exchange = $exchange and time > now() - 1d'

/** Returns the folder of the new backup. The launcher sets the environment variables. */
export async function backUp(influx: Influx, signal?: AbortSignal): Promise<string> {
  const { INFLUXD = 'influxd', INFLUX_BACKUP = '127.0.0.1:8088', BACKUPS = 'backups' } = process.env
  // The folder gets its name last, so an interrupted backup does not replace a complete one.
  const draft = path.join(BACKUPS, 'incomplete')
  await rm(draft, { recursive: true, force: true })
  await mkdir(draft, { recursive: true })
  const options = ['-portable', '-host', INFLUX_BACKUP, '-db', influx.database]
  const full = path.join(draft, 'influxdb')
  await promisify(execFile)(INFLUXD, ['backup', ...options, full], { signal })
  for (const pair of Object.keys(PAIRS)) {
    await exportPair(influx, pair, path.join(draft, pair.replace('/', '-')))
  }

  const target = path.join(BACKUPS, new Date().toISOString().slice(0, 10))
  await rm(target, { recursive: true, force: true })
  await rename(draft, target)
  const days = (await readdir(BACKUPS)).filter((name) => /^\d{4}-\d\d-\d\d$/.test(name))
  for (const day of days.toSorted().slice(0, -MAX_BACKUPS)) {
    await rm(path.join(BACKUPS, day), { recursive: true })
  }
  return target
}

async function exportPair(influx: Influx, pair: string, folder: string): Promise<void> {
  await mkdir(folder)
  for (const exchange of EXCHANGES) {
    const rows = await influx.query(PRICES, { pair, exchange })
    const lines = rows.map(({ time, price }) => `${new Date(time!).toISOString()},${price}\n`)
    const file = path.join(folder, `${encodeURIComponent(exchange)}.csv`)
    await writeFile(file, `time,price\n${lines.join('')}`)
  }
}
