// Combines the best prices of each pair with its prediction, for the page and the gateway.
import type { BestPrices } from './best.ts'
import type { Tables } from './tables.ts'

/** The prediction is missing until the pair has had a mean price. */
type Quote = BestPrices & Record<'predicted' | 'error' | 'naiveError', number | undefined>

export function quotesOf({ best, predictions }: Tables<'best' | 'predictions'>): [string, Quote][] {
  return Array.from(best.all(), ([pair, prices]) => {
    const { predicted, error, naiveError } = predictions.get(pair) ?? {}
    return [pair, { ...prices, predicted, error, naiveError }]
  })
}
