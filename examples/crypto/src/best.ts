// Computes the lowest and highest price of each pair, and the exchanges that offer them. When a
// price changes, the old price is removed from the aggregate and the new one is added. The result
// is therefore always current, even when an exchange closes.
import { Serdes, StreamsBuilder, type Topology } from 'samsa/streams'
import { notInFuture } from '../../lib/dead-letters.ts'
import { withFields } from './fields.ts'
import { checkPrice, type Price, priceKey } from './prices.ts'
import { TOPICS } from './topics.ts'

export interface BestPrices {
  low: number
  lowExchange: string
  high: number
  highExchange: string
  /** The number of exchanges that offer the pair. */
  exchanges: number
}

export const checkBestPrices = withFields<BestPrices>({
  low: 'number',
  lowExchange: 'string',
  high: 'number',
  highExchange: 'string',
  exchanges: 'number',
})

type PricesByExchange = Record<string, number>
/** All prices of a pair must fit into one changelog record. */
const MAX_EXCHANGES = 1000

export function buildBestPrices(): Topology {
  const serdes = { key: Serdes.string, value: Serdes.json(checkPrice) }
  const builder = new StreamsBuilder()
  builder
    .stream<Uint8Array, Price>(TOPICS.prices, {
      ...serdes,
      key: Serdes.bytes,
      timestamp: notInFuture,
    })
    // Another producer may choose another key or partition, which would be a second row.
    .selectKey(rowOf)
    .repartition({ ...serdes, name: 'by-row' })
    .toTable({ ...serdes, as: 'prices' })
    .groupBy((_key, price) => [price.pair, price], { ...serdes, name: 'by-pair' })
    .aggregate(
      (): PricesByExchange => ({}),
      (_pair, price, prices) => withPrice(prices, price),
      (_pair, { exchange }, { [exchange]: _removed, ...others }) => others,
      { as: 'prices-by-pair', value: Serdes.json<PricesByExchange>() },
    )
    .filter((_pair, prices) => Object.keys(prices).length > 0)
    .mapValues(bestOf, Serdes.json<BestPrices>())
    .toStream()
    .to(TOPICS.best)
  return builder.build()
}

function rowOf(key: Uint8Array, price: Price | null): string {
  if (price !== null) return priceKey(price.exchange, price.pair)
  const row = Serdes.string.deserialize(key)
  if (!row.includes(' ')) throw new TypeError("the key of a tombstone must be 'EXCHANGE PAIR'")
  return row
}

function withPrice(prices: PricesByExchange, { exchange, price }: Price): PricesByExchange {
  if (Object.keys(prices).length < MAX_EXCHANGES) return { ...prices, [exchange]: price }
  throw new RangeError(`a pair can have at most ${MAX_EXCHANGES} exchanges`)
}

/** Ties are broken by the name of the exchange. */
function bestOf(prices: PricesByExchange): BestPrices {
  const sorted = Object.entries(prices).toSorted(([a, x], [b, y]) => x - y || (a < b ? -1 : 1))
  const [lowExchange, low] = sorted[0]!
  const [, high] = sorted.at(-1)!
  const [highExchange] = sorted.find(([, price]) => price === high)!
  return { low, lowExchange, high, highExchange, exchanges: sorted.length }
}
