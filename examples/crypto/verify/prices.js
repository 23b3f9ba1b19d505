// Freezes the prices, waits for the last round, and compares the best prices with the exchanges' true prices. Then
// checks that rounds are atomic, that retention works, and that a restored backup matches the database.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { check, pageState } from '../../lib/checks.js'
import { Influx } from '../../lib/influx-client.ts'
import { readTopic } from '../../lib/samsa.js'
import { backUp } from '../src/backup.ts'
import { EXCHANGES, PAIRS } from '../src/market.ts'
import { writePoints } from '../src/sink.ts'
import { TOPICS } from '../src/topics.ts'

export async function checkPrices({ exchangesUrl, pageUrl }, influx) {
  await fetch(`${exchangesUrl}/freeze`, { method: 'POST' })
  const truth = await (await fetch(`${exchangesUrl}/truth`)).json()
  for (const pair of Object.keys(PAIRS)) {
    const open = Object.keys(truth).toSorted()
    const prices = open.map((exchange) => truth[exchange][pair])
    const [low, high] = [Math.min(...prices), Math.max(...prices)]
    const [lowExchange, highExchange] = [open[prices.indexOf(low)], open[prices.indexOf(high)]]
    const look = async () => {
      const [best] = await influx.query(`select * from best where pair = '${pair}' order by time desc limit 1`)
      const { low, low_exchange: lowExchange, high, high_exchange: highExchange, exchanges } = best ?? {}
      return { low, lowExchange, high, highExchange, exchanges }
    }
    const expected = { low, lowExchange, high, highExchange, exchanges: EXCHANGES.length - 3 }
    await check(`best prices of ${pair}, without the exchanges that have closed`, look, expected)
  }

  const board = async () => (await pageState(pageUrl)).pairs.filter((row) => row.exchanges === 42 && row.predicted > 0).length
  await check('the page gets each pair with its prediction', board, Object.keys(PAIRS).length)

  const charts = async () => (await pageState(pageUrl)).pairs.filter(({ history }) => history.length > 0).length
  await check('the page gets the history of each pair', charts, Object.keys(PAIRS).length)
  await check('no round is partly written', partialRounds, [])

  const policies = async () => (await influx.query('show retention policies')).map(({ duration, default: isDefault }) => [duration, isDefault])
  await check('points are kept for a week', policies, [['168h0m0s', true]])
  const old = Date.now() - 8 * 86_400_000
  const outcome = await influx.write([`best,pair=old low=1 ${old}`]).then(() => 'taken', ({ message }) => message)
  await check('an older point is rejected', () => /beyond retention policy/.test(outcome), true)
  await writePoints(influx, [`late value=1 ${old}`, `late value=2 ${Date.now()}`])
  const late = async () => (await influx.query('select value from late')).map(({ value }) => value)
  await check('the sink stores the rest of a batch that has an older point', late, [2])
}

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

export async function checkBackup(influx) {
  const day = await backUp(influx)
  const restored = new Influx(influx.url, 'restored')
  const from = path.join(day, 'influxdb')
  const restore = ['restore', '-portable', '-host', process.env.INFLUX_BACKUP, '-db', influx.database, '-newdb', 'restored', from]
  execFileSync(process.env.INFLUXD, restore, { stdio: 'pipe' })
  // A restored database takes a moment to become available.
  const last = () => restored.query('select last(price) from kept.price').catch(() => [])
  await check('a backup can be restored', async () => (await last()).length, 1)
  // Ignore the last five seconds, whose points may have been written after the backup.
  const time = (await last())[0]?.time ?? 0
  const series = async (database) => {
    const sql = `select count(price) from kept.price where time < ${time - 5000}ms group by exchange, pair`
    return (await database.query(sql)).map(({ exchange, pair, count }) => `${exchange} ${pair} ${count}`)
  }
  const original = await series(influx)
  await check('the database has prices from every exchange', () => original.length, EXCHANGES.length * Object.keys(PAIRS).length)
  await check('the restored backup has as many prices as the database', () => series(restored), original)
  const exported = () => original.map((each) => {
    const [exchange, pair] = each.split(' ')
    const lines = readFileSync(path.join(day, pair.replace('/', '-'), `${exchange}.csv`), 'utf8').split('\n')
    return `${exchange} ${pair} ${lines.filter((line) => Date.parse(line.split(',')[0]) < time - 5000).length}`
  })
  await check('each exported file has as many prices as the database', exported, original)
}
