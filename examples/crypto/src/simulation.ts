// Simulates the exchanges. Each has its own prices and uses one of three realistic response
// formats. Some exchanges are slow, and some are temporarily unavailable.
import type { Random } from '../../lib/random.ts'
import type { ExchangeResponse } from './exchange-client.ts'
import { EXCHANGES, PAIRS, ROUND_MS } from './market.ts'
import type { MeanPrice } from './prices.ts'

export const STEP_MS = 250
const HISTORY_MS = 3_600_000
const OUTAGE_MS = 15_000
const CLOSED_BY_FREEZE = 3
/** These pairs have a slowly changing trend, so they are predictable. The others move randomly. */
export const PAIRS_WITH_TREND = ['SOL/USD', 'XRP/USD', 'ADA/USD']

type Format = (prices: [pair: string, price: number][]) => ExchangeResponse

export const FORMATS: Format[] = [
  (prices) =>
    prices.map(([pair, price]) => ({ symbol: pair.replace('/', ''), lastPrice: String(price) })),
  (prices) => ({
    result: Object.fromEntries(prices.map(([pair, price]) => [pair, { c: [String(price)] }])),
  }),
  (prices) => ({
    tickers: prices.map(([pair, last]) => ({ market: pair.toLowerCase().split('/'), last })),
  }),
]

interface Exchange {
  name: string
  /** The factor by which its prices differ from those of the market. */
  bias: number
  format: Format
  delayMs: number
  downUntil: number
  prices: Map<string, number>
}

export class Simulation {
  readonly exchanges: readonly Exchange[]
  /** The mean prices of the hour before the start. */
  readonly history: MeanPrice[] = []
  readonly #random: Random
  readonly #market = new Map(Object.entries(PAIRS))
  readonly #trends = new Map(PAIRS_WITH_TREND.map((pair) => [pair, 0]))
  #isFrozen = false

  constructor(random: Random, now: number) {
    this.#random = random
    this.exchanges = EXCHANGES.map((name, i) => ({
      name,
      bias: 1 + this.#noise(200),
      format: FORMATS[i % FORMATS.length]!,
      delayMs: random.below(40),
      downUntil: 0,
      prices: new Map(),
    }))
    const meanBias = this.exchanges.reduce((sum, { bias }) => sum + bias, 0) / EXCHANGES.length
    for (let time = now - HISTORY_MS; time < now; time += ROUND_MS) {
      for (let ms = 0; ms < ROUND_MS; ms += STEP_MS) this.#moveMarket()
      for (const [pair, price] of this.#market) {
        this.history.push({ pair, time, price: price * meanBias })
      }
    }
    this.step(now)
  }

  /** Moves all prices, and sometimes starts an outage of an exchange. */
  step(now: number): void {
    if (this.#isFrozen) return
    this.#moveMarket()
    for (const { bias, prices } of this.exchanges) {
      for (const [pair, price] of this.#market) {
        prices.set(pair, rounded(price * bias * (1 + this.#noise(1000))))
      }
    }
    if (this.#random.below(50) === 0) this.#random.pick(this.exchanges).downUntil = now + OUTAGE_MS
  }

  /** Stops all prices, closes the first exchanges permanently, and opens the others. */
  freeze(): void {
    this.#isFrozen = true
    for (const [i, exchange] of this.exchanges.entries()) {
      exchange.downUntil = i < CLOSED_BY_FREEZE ? Infinity : 0
    }
  }

  #moveMarket(): void {
    for (const [pair, trend] of this.#trends) {
      this.#trends.set(pair, 0.98 * trend + this.#noise(25_000))
    }
    for (const [pair, price] of this.#market) {
      this.#market.set(pair, price * (1 + (this.#trends.get(pair) ?? 0) + this.#noise(2500)))
    }
  }

  /** Returns a random number around 0. A larger divisor makes it smaller. */
  #noise(divisor: number): number {
    return (this.#random.next() - 0.5) / divisor
  }
}

/** Keeps at least four significant digits, so that the price of a cheap coin does not become 0. */
function rounded(price: number): number {
  return Number(price < 0.1 ? price.toPrecision(4) : price.toFixed(price < 10 ? 4 : 2))
}
