// Polls every exchange every two seconds, and writes the prices to Kafka. Each round is one
// transaction, so consumers see all of it or none of it. One collector therefore polls all
// exchanges, and a second one stands by.
import { setTimeout as sleep } from 'node:timers/promises'
import { onExit } from '../../../lib/exit.ts'
import { createServiceClient, handleExit, logWarning } from '../../../lib/service.ts'
import { Collector, LISTING_KEY, type Polls } from '../collector.ts'
import { fetchPrices } from '../exchange-client.ts'
import { type Term, workInTurns } from '../leadership.ts'
import { EXCHANGES, PAIRS, ROUND_MS } from '../market.ts'
import type { MeanPrice, Price } from '../prices.ts'
import { openTables } from '../tables.ts'

handleExit()
const url = process.env['EXCHANGES'] ?? 'http://localhost:8082'
const name = process.env['COLLECTOR'] ?? 'collector'
/** The errors of the last round. An error is reported only when it first appears. */
let knownErrors = new Set<string>()

const { tables } = await openTables(name, ['listings'])
const history = (await (await fetch(`${url}/history`)).json()) as MeanPrice[]
const exiting = new AbortController()
const working = workInTurns(createServiceClient(name), collect, {
  signal: exiting.signal,
  onJoin: (isOwner) => console.log(`The ${isOwner ? 'active' : 'standby'} collector is running`),
})
// Leaving the group lets the other collector take over without waiting for a timeout.
onExit(async () => {
  exiting.abort()
  await working
})

async function collect({ isOver, write }: Term): Promise<void> {
  const listing = { exchanges: EXCHANGES, pairs: Object.keys(PAIRS), name, pid: process.pid }
  const collector = new Collector(listing, Date.now())
  await write(collector.start(tables.listings.get(LISTING_KEY), history, Date.now()))
  while (!isOver()) {
    const time = Date.now()
    await write(collector.round(await pollAll(), time))
    const wait = Math.max(0, time + ROUND_MS - Date.now())
    await sleep(wait, undefined, { signal: exiting.signal }).catch(() => undefined)
  }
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
