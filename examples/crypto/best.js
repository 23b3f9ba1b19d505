// The lowest and the highest price of each pair, and who has it. A price that changes is taken out of its pair and
// the new one put in, so each result is right at once, also when an exchange closes.
import { Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { TOPICS } from './market.js'

/** The cheapest and the dearest of prices by exchange; equal ones in the order of their names. */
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
