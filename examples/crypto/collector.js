// Polls every exchange every two seconds, and writes the normalized prices and the mean price of each pair to Kafka.
// Each polling round is one transaction, so consumers see all of it or none of it. Prices are keyed by exchange and
// pair, so the topic can be read as a table. After an exchange fails three times in a row, its prices are deleted from
// the table.
import { setTimeout as sleep } from 'node:timers/promises'
import { connectProducer } from '../lib/kafka.js'
import { EXCHANGES, PAIRS, ROUND_MS, TOPICS } from './market.js'

const url = process.env.EXCHANGES ?? 'http://localhost:8082'
const bySymbol = new Map(Object.keys(PAIRS).map((pair) => [pair.replace('/', ''), pair]))

/** Converts any of the three response formats into [pair, price] entries. */
function parsePrices(response) {
  if (Array.isArray(response)) return response.map((each) => [bySymbol.get(each.symbol), Number(each.lastPrice)])
  if ('result' in response) return Object.entries(response.result).map(([pair, { c }]) => [pair, Number(c[0])])
  return response.tickers.map(({ market, last }) => [market.join('/').toUpperCase(), last])
}

const failures = new Map()
/** Returns the prices of one exchange. A null price becomes a tombstone, which deletes the previous price. */
async function poll(exchange) {
  try {
    const response = await fetch(`${url}/${exchange}`, { signal: AbortSignal.timeout(ROUND_MS) })
    if (!response.ok) throw new Error(`${exchange} responded with ${response.status}`)
    const prices = parsePrices(await response.json())
    failures.delete(exchange)
    return prices.map(([pair, price]) => ({ exchange, pair, price }))
  } catch {
    failures.set(exchange, (failures.get(exchange) ?? 0) + 1)
    return failures.get(exchange) < 3 ? [] : Object.keys(PAIRS).map((pair) => ({ exchange, pair, price: null }))
  }
}

function meansOf(prices, time) {
  return Object.keys(PAIRS).flatMap((pair) => {
    const own = prices.filter((each) => each.pair === pair && each.price !== null)
    return own.length === 0 ? [] : { pair, time, price: own.reduce((sum, { price }) => sum + price, 0) / own.length }
  })
}

let producer = null
/** Writes one round in a transaction, and returns whether the transaction was committed. */
async function write(prices, means, time) {
  const ofPrice = (each) => ({
    key: `${each.exchange} ${each.pair}`,
    value: each.price === null ? null : JSON.stringify(each),
    timestamp: time,
  })
  const ofMean = (each) => ({ key: each.pair, value: JSON.stringify(each), timestamp: each.time })
  try {
    producer ??= await connectProducer({ transactionalId: 'collector', maxInFlightRequests: 1 })
    const transaction = await producer.transaction()
    await transaction.send({ topic: TOPICS.prices, messages: prices.map(ofPrice) })
    await transaction.send({ topic: TOPICS.means, messages: means.map(ofMean) })
    await transaction.commit()
    return true
  } catch (error) {
    // The next producer with this transactional ID aborts any transaction that this producer left open.
    console.error(`skipping this round: ${error.message}`)
    await producer?.disconnect()
    producer = null
    return false
  }
}

// Send the past hour's prices first, so that the prediction model can train on them.
const history = await (await fetch(`${url}/history`)).json()
while (!(await write([], history))) await sleep(ROUND_MS)
console.log('the collector is running')

for (;;) {
  const time = Date.now()
  const prices = (await Promise.all(EXCHANGES.map(poll))).flat()
  await write(prices, meansOf(prices, time), time)
  await sleep(Math.max(0, time + ROUND_MS - Date.now()))
}
