// The Streams API turns topics into other topics, until Ctrl-C. This counts the orders of each drink. The counts are
// kept in a topic as well, so they survive a restart.
import { KafkaStreams, Serdes, StreamsBuilder } from 'samsa/streams'

const text = { key: Serdes.string, value: Serdes.string }
const builder = new StreamsBuilder()
builder
  .stream(['orders', 'phone-orders'], text)
  // The drink becomes the key. Records go through a topic here, which brings equal drinks together.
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
