// Backs up the database at startup and then daily, into a directory named after the date. Keeps seven backups.
//   DAY/influxdb/               The full database, for `influxd restore -portable`
//   DAY/BTC-USD/BlueCoin.csv    The last 24 hours of prices for one pair on one exchange
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { DATABASE, query } from '../lib/influx.js'
import { EXCHANGES, PAIRS } from './market.js'

const DAY_MS = 86_400_000
const MAX_BACKUPS = 7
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
  const fullBackup = path.join(target, 'influxdb')
  execFileSync('influxd', ['backup', '-portable', '-host', host, '-db', DATABASE, fullBackup], { stdio: 'pipe' })
  for (const pair of Object.keys(PAIRS)) await exportPair(pair, path.join(target, pair.replace('/', '-')))
  for (const old of readdirSync(folder).toSorted().slice(0, -MAX_BACKUPS)) {
    rmSync(path.join(folder, old), { recursive: true })
  }
  console.log(`backed up into ${target}`)
}
await backUp()
if (!process.argv.includes('--once')) setInterval(backUp, DAY_MS)
