// Simulates 45 exchanges on one port. Each has its own prices and uses one of three realistic response formats. Some
// exchanges are slow, and some are temporarily unavailable.
//   GET /history   Returns the mean prices of the hour before startup
//   GET /truth     Returns the current prices of all open exchanges
//   POST /freeze   Freezes the prices and closes three exchanges permanently
import { setTimeout as sleep } from 'node:timers/promises'
import { serveJson } from '../lib/http.js'
import { seeded } from '../lib/seeded.js'
import { EXCHANGES, PAIRS, ROUND_MS } from './market.js'

const { below, next, pick } = seeded(Number(process.env.SEED ?? 1))
const digits = (price) => (price < 10 ? 4 : 2)
const FORMATS = [
  (prices) => Object.entries(prices).map(([pair, price]) => ({ symbol: pair.replace('/', ''), lastPrice: String(price) })),
  (prices) => ({ result: Object.fromEntries(Object.entries(prices).map(([pair, price]) => [pair, { c: [String(price)] }])) }),
  (prices) => ({ tickers: Object.entries(prices).map(([pair, last]) => ({ market: pair.toLowerCase().split('/'), last })) }),
]
const exchanges = new Map(EXCHANGES.map((name, i) => {
  const bias = 1 + (next() - 0.5) / 200
  return [name, { bias, format: FORMATS[i % FORMATS.length], delay: below(40), downUntil: 0, prices: {} }]
}))
const STEP_MS = 250
const middle = { ...PAIRS }
/** These pairs have a slowly changing trend, which makes them predictable. The other pairs are random walks. */
const trends = { 'SOL/USD': 0, 'XRP/USD': 0, 'ADA/USD': 0 }
let isFrozen = false

function moveMarket() {
  for (const pair of Object.keys(trends)) trends[pair] = 0.98 * trends[pair] + (next() - 0.5) / 25_000
  for (const pair of Object.keys(middle)) middle[pair] *= 1 + (trends[pair] ?? 0) + (next() - 0.5) / 2500
}

function moveExchanges() {
  moveMarket()
  for (const exchange of exchanges.values()) {
    for (const [pair, price] of Object.entries(middle)) {
      const own = price * exchange.bias * (1 + (next() - 0.5) / 1000)
      exchange.prices[pair] = Number(own.toFixed(digits(own)))
    }
  }
  if (below(50) === 0) exchanges.get(pick(EXCHANGES)).downUntil = Date.now() + 15_000
}

const history = []
const meanBias = [...exchanges.values()].reduce((sum, { bias }) => sum + bias, 0) / exchanges.size
for (let start = Date.now(), time = start - 3_600_000; time < start; time += ROUND_MS) {
  for (let ms = 0; ms < ROUND_MS; ms += STEP_MS) moveMarket()
  for (const [pair, price] of Object.entries(middle)) history.push({ pair, time, price: price * meanBias })
}
moveExchanges()
setInterval(() => isFrozen || moveExchanges(), STEP_MS)

serveJson('the market', process.env.EXCHANGES_PORT ?? 8082, async (request) => {
  const name = request.url.slice(1)
  if (name === 'history') return [200, history]
  if (name === 'freeze' && request.method === 'POST') {
    isFrozen = true
    for (const [i, exchange] of [...exchanges.values()].entries()) exchange.downUntil = i < 3 ? Infinity : 0
    return [200, {}]
  }
  if (name === 'truth') {
    const open = [...exchanges].filter(([, { downUntil }]) => downUntil < Date.now())
    return [200, Object.fromEntries(open.map(([each, { prices }]) => [each, prices]))]
  }
  const exchange = exchanges.get(name)
  if (exchange === undefined) return [404, { error: 'no such exchange' }]
  await sleep(exchange.delay)
  if (exchange.downUntil > Date.now()) return [503, { error: 'maintenance' }]
  return [200, exchange.format(exchange.prices)]
})
