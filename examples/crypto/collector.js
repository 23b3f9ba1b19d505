// Asks every exchange for its prices every two seconds and writes them to Kafka, all in one form, with the mean of
// each pair. A round is one transaction: readers get all of it or nothing. The key of a price is exchange and pair,
// so that the topic is a table. The prices of an exchange that has failed three times are deleted from it.
import { setTimeout as sleep } from 'node:timers/promises'
import { connectProducer } from '../lib/kafka.js'
import { EXCHANGES, PAIRS, ROUND_MS, TOPICS } from './market.js'

const url = process.env.EXCHANGES ?? 'http://localhost:8082'
const bySymbol = new Map(Object.keys(PAIRS).map((pair) => [pair.replace('/', ''), pair]))

/** Prices by pair, whatever form the answer has. */
function read(answer) {
  if (Array.isArray(answer)) return answer.map((each) => [bySymbol.get(each.symbol), Number(each.lastPrice)])
  if ('result' in answer) return Object.entries(answer.result).map(([pair, { c }]) => [pair, Number(c[0])])
  return answer.tickers.map(({ market, last }) => [market.join('/').toUpperCase(), last])
}

const failures = new Map()
/** A price of null deletes the last one. */
async function ask(exchange) {
  try {
    const answer = await fetch(`${url}/${exchange}`, { signal: AbortSignal.timeout(ROUND_MS) })
    if (!answer.ok) throw new Error(`${exchange} answers ${answer.status}`)
    const prices = read(await answer.json())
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
/** Whether Kafka has taken them. */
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
    // The next producer with this transactional id aborts what this one has left open.
    console.error(`a round is left out: ${error.message}`)
    await producer?.disconnect()
    producer = null
    return false
  }
}

// The prediction learns from the past hour first.
const history = await (await fetch(`${url}/history`)).json()
while (!(await write([], history))) await sleep(ROUND_MS)
console.log('the collector runs')

for (;;) {
  const time = Date.now()
  const prices = (await Promise.all(EXCHANGES.map(ask))).flat()
  await write(prices, meansOf(prices, time), time)
  await sleep(Math.max(0, time + ROUND_MS - Date.now()))
}
