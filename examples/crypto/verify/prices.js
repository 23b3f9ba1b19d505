// Freezes the prices, waits for the last round, and compares the best prices with the exchanges' true prices. Then
// checks that rounds are atomic, that retention works, and that a restored backup matches the database.
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { check, summary } from '../../lib/checks.js'
import { DATABASE, query, write } from '../../lib/influx.js'
import { readTopic } from '../../lib/samsa.js'
import { EXCHANGES, PAIRS, TOPICS } from '../market.js'

await fetch(`${process.env.EXCHANGES}/freeze`, { method: 'POST' })
const truth = await (await fetch(`${process.env.EXCHANGES}/truth`)).json()
for (const pair of Object.keys(PAIRS)) {
  const open = Object.keys(truth).toSorted()
  const prices = open.map((exchange) => truth[exchange][pair])
  const [low, high] = [Math.min(...prices), Math.max(...prices)]
  const [lowExchange, highExchange] = [open[prices.indexOf(low)], open[prices.indexOf(high)]]
  const look = async () => {
    const [best] = await query(`select * from best where pair = '${pair}' order by time desc limit 1`)
    const { low, low_exchange: lowExchange, high, high_exchange: highExchange, exchanges } = best ?? {}
    return { low, lowExchange, high, highExchange, exchanges }
  }
  const expected = { low, lowExchange, high, highExchange, exchanges: EXCHANGES.length - 3 }
  await check(`best prices of ${pair}, without the exchanges that have closed`, look, expected)
}

const board = async () => {
  const events = (await fetch(`http://localhost:${process.env.PAGE_PORT}/events`)).body.pipeThrough(new TextDecoderStream())
  let text = ''
  for await (const chunk of events) if (/^data: .*\n/m.test((text += chunk))) break
  return JSON.parse(/^data: (.*)/m.exec(text)[1]).filter((row) => row.exchanges === 42 && row.prediction?.predicted > 0).length
}
await check('the page gets each pair with its prediction', board, Object.keys(PAIRS).length)

/**
 * Returns the rounds that have prices but no means, or means but no prices. Skips the last round, which may still be in
 * progress.
 */
async function partialRounds() {
  const withMeans = new Set((await readTopic(TOPICS.means)).map(({ timestamp }) => timestamp))
  const priced = (await readTopic(TOPICS.prices)).filter(({ value }) => value !== null)
  const withPrices = new Set(priced.map(({ timestamp }) => timestamp))
  const [first, last] = [Math.min(...withPrices), Math.max(...withMeans)]
  const rounds = [...withMeans, ...withPrices].filter((time) => first <= time && time < last)
  return rounds.length === 0 ? 'no rounds' : rounds.filter((time) => withMeans.has(time) !== withPrices.has(time))
}
await check('no round is partly written', partialRounds, [])

const policies = async () => (await query('show retention policies')).map(({ duration, default: isDefault }) => [duration, isDefault])
await check('points are kept for a week', policies, [['168h0m0s', true]])
const old = Date.now() - 8 * 86_400_000
const outcome = await write([`best,pair=old low=1 ${old}`]).then(() => 'taken', ({ message }) => message)
await check('an older point is rejected', () => /beyond retention policy/.test(outcome), true)

execFileSync('node', [path.join(import.meta.dirname, '../backup.js'), '--once'])
const day = path.join(process.env.BACKUPS, readdirSync(process.env.BACKUPS).toSorted().at(-1))
const from = path.join(day, 'influxdb')
const restore = ['restore', '-portable', '-host', process.env.INFLUX_BACKUP, '-db', DATABASE, '-newdb', 'restored', from]
execFileSync('influxd', restore, { stdio: 'pipe' })
// A restored database takes a moment to become available.
const last = () => query('select last(price) from kept.price', 'restored').catch(() => [])
await check('a backup can be restored', async () => (await last()).length, 1)
// Ignore the last five seconds, whose points may have been written after the backup.
const time = (await last())[0]?.time ?? 0
const series = async (database) => {
  const sql = `select count(price) from kept.price where time < ${time - 5000}ms group by exchange, pair`
  return (await query(sql, database)).map(({ exchange, pair, count }) => `${exchange} ${pair} ${count}`)
}
const original = await series(DATABASE)
await check('the database has prices from every exchange', () => original.length, EXCHANGES.length * Object.keys(PAIRS).length)
await check('the restored backup has as many prices as the database', () => series('restored'), original)
const exported = () => original.map((each) => {
  const [exchange, pair] = each.split(' ')
  const lines = readFileSync(path.join(day, pair.replace('/', '-'), `${exchange}.csv`), 'utf8').split('\n')
  return `${exchange} ${pair} ${lines.filter((line) => Date.parse(line.split(',')[0]) < time - 5000).length}`
})
await check('each exported file has as many prices as the database', exported, original)
summary()
