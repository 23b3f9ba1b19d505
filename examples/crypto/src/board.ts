// Combines the best prices of each pair with its prediction, for the page and the gateway.
import type { BestPrices } from './best.ts'
import { LISTING_KEY } from './collector.ts'
import { ROUND_MS } from './market.ts'
import type { Tables } from './tables.ts'

/** The prediction is missing until the pair has had a mean price. */
type Quote = BestPrices & Record<'predicted' | 'error' | 'naiveError', number | undefined>

export function quotesOf({ best, predictions }: Tables<'best' | 'predictions'>): [string, Quote][] {
  return Array.from(best.all(), ([pair, prices]) => {
    const { predicted, error, naiveError } = predictions.get(pair) ?? {}
    return [pair, { ...prices, predicted, error, naiveError }]
  })
}

/** Returns the collector that has started last, or null if it has missed two rounds. */
export function activeCollector(tables: Tables<'listings' | 'predictions'>, now: number) {
  const { name, pid } = tables.listings.get(LISTING_KEY) ?? {}
  const isWriting = [...tables.predictions.all()].some(([, { time }]) => time > now - 3 * ROUND_MS)
  return isWriting && name !== undefined ? { name, pid } : null
}
