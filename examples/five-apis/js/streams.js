// The Streams API transforms input topics into output topics. This program counts the orders for each drink until
// Ctrl-C. The counts are backed by a changelog topic, so they survive a restart.
import { KafkaStreams, Serdes, StreamsBuilder } from 'samsa/streams'

const text = { key: Serdes.string, value: Serdes.string }
const builder = new StreamsBuilder()
builder
  .stream(['orders', 'phone-orders'], text)
  // Use the drink as the key. A repartition topic sends all orders for a drink to the same partition.
  .groupBy((customer, drink) => drink, text)
  .count({ as: 'counts' })
  .toStream()
  .mapValues((count, drink) => `${drink}: ${count} sold`, Serdes.string)
  .peek((drink, line) => console.log(line))
  .to('sold', text)

const streams = new KafkaStreams(builder.build(), {
  applicationId: 'counter',
  bootstrapServers: process.env.KAFKA ?? 'localhost:9092',
})
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => streams.close())
await streams.start()
