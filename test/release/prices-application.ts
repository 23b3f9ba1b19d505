// The application whose global table is in the directory `prices-state`. Do not change it.
import type * as Streams from 'samsa/streams'

/** Writes the price of each order's item. */
export function topologyOf({ Serdes, StreamsBuilder }: typeof Streams) {
  const text = { key: Serdes.string, value: Serdes.string }
  const builder = new StreamsBuilder()
  const prices = builder.globalTable('prices', { ...text, as: 'prices' })
  builder
    .stream('orders', text)
    .join(prices, String, (_order, price) => price)
    .to('out', text)
  return builder.build()
}
