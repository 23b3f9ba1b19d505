// Decides which records the collector writes. Prices are keyed by exchange and pair, so their topic
// can be read as a table. A row stays in that table until the collector writes a tombstone for it.
import type { Message, TopicMessages } from 'kafkajs'
import { fieldsOf, isLabel } from './fields.ts'
import { type MeanPrice, type Price, priceKey } from './prices.ts'
import { TOPICS } from './topics.ts'

/** After this many failed polls in a row, the prices of an exchange are deleted. */
const MAX_FAILURES = 3
export const LISTING_KEY = 'collector'

/** The exchanges and pairs that a run of the collector polls. */
export interface Listing {
  exchanges: string[]
  pairs: string[]
  /** The name and the process ID of that collector. */
  name?: string
  pid?: number
}

export function checkListing(value: unknown): Listing {
  const { exchanges, pairs } = fieldsOf(value)
  if ([exchanges, pairs].every((list) => Array.isArray(list) && list.every(isLabel))) {
    return value as Listing
  }
  throw new TypeError('expected lists of "exchanges" and "pairs"')
}

/** The prices of each exchange in one round, or null if its poll has failed. */
export type Polls = ReadonlyMap<string, Price[] | null>

export class Collector {
  readonly #listing: Listing
  readonly #run: number
  readonly #failures = new Map<string, number>()

  /** `run` must differ from that of the previous collector. */
  constructor(listing: Listing, run: number) {
    this.#listing = listing
    this.#run = run
  }

  /**
   * Returns the first records of a run. They delete the prices that only the previous run polled,
   * and give each new pair the history that its prediction model trains on.
   */
  start(previous: Listing | null, history: readonly MeanPrice[], time: number): TopicMessages[] {
    const polled = new Set(keysOf(this.#listing))
    const removed = previous === null ? [] : keysOf(previous).filter((key) => !polled.has(key))
    const ofNewPairs = history.filter(({ pair }) => !previous?.pairs.includes(pair))
    const listing = { key: LISTING_KEY, value: JSON.stringify(this.#listing) }
    return [
      { topic: TOPICS.prices, messages: removed.map((key) => message(key, null, time)) },
      this.#means(ofNewPairs),
      { topic: TOPICS.listings, messages: [listing] },
    ]
  }

  /** Returns the prices of one round, and the mean price of each pair. */
  round(polls: Polls, time: number): TopicMessages[] {
    const { pairs } = this.#listing
    for (const [exchange, prices] of polls) {
      this.#failures.set(exchange, prices ? 0 : (this.#failures.get(exchange) ?? 0) + 1)
    }
    const closed = [...polls.keys()].filter((name) => this.#failures.get(name)! >= MAX_FAILURES)
    const prices = [...polls.values()].flatMap((ofExchange) => ofExchange ?? [])
    const messages = [
      ...prices.map((price) => message(priceKey(price.exchange, price.pair), price, time)),
      ...keysOf({ exchanges: closed, pairs }).map((key) => message(key, null, time)),
    ]
    const means = pairs.flatMap((pair) => {
      const offers = prices.filter((price) => price.pair === pair)
      const total = offers.reduce((sum, { price }) => sum + price, 0)
      return offers.length === 0 ? [] : [{ pair, time, price: total / offers.length }]
    })
    return [{ topic: TOPICS.prices, messages }, this.#means(means)]
  }

  #means(means: readonly MeanPrice[]): TopicMessages {
    const messages = means.map((mean) => message(mean.pair, { ...mean, run: this.#run }, mean.time))
    return { topic: TOPICS.means, messages }
  }
}

function keysOf({ exchanges, pairs }: Listing): string[] {
  return exchanges.flatMap((exchange) => pairs.map((pair) => priceKey(exchange, pair)))
}

/** A null value is a tombstone. */
function message(key: string, value: object | null, time: number): Message {
  return { key, value: value && JSON.stringify(value), timestamp: String(time) }
}
