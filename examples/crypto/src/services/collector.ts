// Polls every exchange every two seconds, and writes the prices to Kafka. Each round is one
// transaction, so consumers see all of it or none of it.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Producer, TopicMessages } from 'kafkajs'
import {
  connectProducer,
  createServiceClient,
  handleExit,
  logWarning,
} from '../../../lib/service.ts'
import { Collector, LISTING_KEY, type Polls } from '../collector.ts'
import { fetchPrices } from '../exchange-client.ts'
import { EXCHANGES, PAIRS, ROUND_MS } from '../market.ts'
import type { MeanPrice, Price } from '../prices.ts'
import { openTables } from '../tables.ts'

handleExit()
const url = process.env['EXCHANGES'] ?? 'http://localhost:8082'
const kafka = createServiceClient('collector')
let producer: Producer | undefined
/** The errors of the last round. An error is reported only when it first appears. */
let knownErrors = new Set<string>()

const { tables, close } = await openTables('collector', ['listings'])
const previous = tables.listings.get(LISTING_KEY)
await close()
const history = (await (await fetch(`${url}/history`)).json()) as MeanPrice[]
const collector = new Collector({ exchanges: EXCHANGES, pairs: Object.keys(PAIRS) }, Date.now())
while (!(await write(collector.start(previous, history, Date.now())))) await sleep(ROUND_MS)
console.log('The collector is running')

for (;;) {
  const time = Date.now()
  await write(collector.round(await pollAll(), time))
  await sleep(Math.max(0, time + ROUND_MS - Date.now()))
}

async function pollAll(): Promise<Polls> {
  const errors = new Set<string>()
  const poll = async (exchange: string): Promise<Price[] | null> => {
    try {
      const prices = await fetchPrices(url, exchange)
      if (prices === null) console.log(`${new Date().toISOString()} ${exchange} is unavailable`)
      return prices
    } catch (error) {
      const { message, cause } = error as Error
      const reason = cause instanceof Error ? `${message}: ${cause.message}` : message
      const isNew = !knownErrors.has(reason) && !errors.has(reason)
      if (isNew) logWarning(`Cannot poll ${exchange}: ${reason}`)
      errors.add(reason)
      return null
    }
  }
  const polls = await Promise.all(EXCHANGES.map(async (name) => [name, await poll(name)] as const))
  knownErrors = errors
  return new Map(polls)
}

/** Writes the records in one transaction, and returns whether the transaction was committed. */
async function write(records: TopicMessages[]): Promise<boolean> {
  const topicMessages = records.filter(({ messages }) => messages.length > 0)
  if (topicMessages.length === 0) return true
  try {
    const config = { transactionalId: 'collector', maxInFlightRequests: 1 }
    producer ??= await connectProducer(kafka, config)
    const transaction = await producer.transaction()
    await transaction.sendBatch({ topicMessages })
    await transaction.commit()
    return true
  } catch (error) {
    logWarning(`Cannot write a round of prices: ${(error as Error).message}`)
    // The next producer with this transactional ID aborts a transaction that was left open.
    await producer?.disconnect()
    producer = undefined
    return false
  }
}
