// Backs the database up at once and then every day, into a directory named after the day; keeps seven.
//   DAY/influxdb/               all of it, for `influxd restore -portable`
//   DAY/BTC-USD/BlueCoin.csv    the last 24 hours of one pair at one exchange
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { DATABASE, query } from '../lib/influx.js'
import { EXCHANGES, PAIRS } from './market.js'

const DAY_MS = 86_400_000
const KEPT = 7
const folder = process.env.BACKUPS ?? 'backups'

async function exportPair(pair, target) {
  mkdirSync(target)
  for (const exchange of EXCHANGES) {
    const rows = await query(`select price from price where pair = '${pair}' and exchange = '${exchange}' and time > now() - 1d`)
    const lines = rows.map(({ time, price }) => `${new Date(time).toISOString()},${price}\n`)
    writeFileSync(path.join(target, `${exchange}.csv`), `time,price\n${lines.join('')}`)
  }
}

async function backUp() {
  const target = path.join(folder, new Date().toISOString().slice(0, 10))
  rmSync(target, { recursive: true, force: true })
  mkdirSync(target, { recursive: true })
  const host = process.env.INFLUX_BACKUP ?? '127.0.0.1:8088'
  const whole = path.join(target, 'influxdb')
  execFileSync('influxd', ['backup', '-portable', '-host', host, '-db', DATABASE, whole], { stdio: 'pipe' })
  for (const pair of Object.keys(PAIRS)) await exportPair(pair, path.join(target, pair.replace('/', '-')))
  for (const old of readdirSync(folder).toSorted().slice(0, -KEPT)) {
    rmSync(path.join(folder, old), { recursive: true })
  }
  console.log(`backed up into ${target}`)
}
await backUp()
if (!process.argv.includes('--once')) setInterval(backUp, DAY_MS)
