// Computes the lowest and highest price of each pair, and the exchanges that offer them. When a
// price changes, the old price is removed from the aggregate and the new one is added. The result
// is therefore always current, even when an exchange closes.
import { Serdes, StreamsBuilder, type Topology } from 'samsa/streams'
import { checkPrice } from './prices.ts'
import { TOPICS } from './topics.ts'

export interface BestPrices {
  low: number
  lowExchange: string
  high: number
  highExchange: string
  /** The number of exchanges that offer the pair. */
  exchanges: number
}

type PricesByExchange = Record<string, number>

export function buildBestPrices(): Topology {
  const serdes = { key: Serdes.string, value: Serdes.json(checkPrice) }
  const builder = new StreamsBuilder()
  builder
    .table(TOPICS.prices, { ...serdes, as: 'prices' })
    .groupBy((_key, price) => [price.pair, price], { ...serdes, name: 'by-pair' })
    .aggregate(
      (): PricesByExchange => ({}),
      (_pair, { exchange, price }, prices) => ({ ...prices, [exchange]: price }),
      (_pair, { exchange }, { [exchange]: _removed, ...others }) => others,
      { as: 'prices-by-pair', value: Serdes.json<PricesByExchange>() },
    )
    .filter((_pair, prices) => Object.keys(prices).length > 0)
    .mapValues(bestOf, Serdes.json<BestPrices>())
    .toStream()
    .to(TOPICS.best)
  return builder.build()
}

/** Ties are broken by the name of the exchange. */
function bestOf(prices: PricesByExchange): BestPrices {
  const sorted = Object.entries(prices).toSorted(([a, x], [b, y]) => x - y || (a < b ? -1 : 1))
  const [lowExchange, low] = sorted[0]!
  const [, high] = sorted.at(-1)!
  const [highExchange] = sorted.find(([, price]) => price === high)!
  return { low, lowExchange, high, highExchange, exchanges: sorted.length }
}
