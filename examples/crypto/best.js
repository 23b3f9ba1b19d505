// Computes the lowest and highest price of each pair, and the exchanges that offer them. When a price changes, the old
// price is removed from the aggregate and the new one is added. The result is therefore always current, even when an
// exchange closes.
import { Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { TOPICS } from './market.js'

/** Returns the cheapest and the most expensive exchange. Ties are broken by exchange name. */
function bestOf(prices) {
  const sorted = Object.entries(prices).toSorted(([a, x], [b, y]) => x - y || (a < b ? -1 : 1))
  const [lowExchange, low] = sorted[0]
  const high = sorted.at(-1)[1]
  const [highExchange] = sorted.find(([, price]) => price === high)
  return { low, lowExchange, high, highExchange, exchanges: sorted.length }
}

const builder = new StreamsBuilder()
builder
  .table(TOPICS.prices, { key: Serdes.string, value: Serdes.json() })
  .groupBy((_key, price) => [price.pair, price], { key: Serdes.string, value: Serdes.json() })
  .aggregate(
    () => ({}),
    (_pair, { exchange, price }, prices) => ({ ...prices, [exchange]: price }),
    (_pair, { exchange }, { [exchange]: _gone, ...others }) => others,
    { as: 'prices-by-pair', value: Serdes.json() },
  )
  .filter((_pair, prices) => Object.keys(prices).length > 0)
  .mapValues(bestOf, Serdes.json())
  .toStream()
  .to(TOPICS.best)

await runTopology(builder.build(), 'best-prices')
