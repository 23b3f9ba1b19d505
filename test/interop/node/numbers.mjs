// An application of samsa/streams: numbers.mjs BROKERS NAME GUARANTEE
// Sends each number of NAME-in through a repartition topic to NAME-out, and counts the numbers of
// each key into NAME-counts. Runs until SIGTERM.
import { KafkaStreams, Serdes, StreamsBuilder } from 'samsa/streams'

const [bootstrapServers, name, processingGuarantee] = process.argv.slice(2)
const text = { key: Serdes.string, value: Serdes.string }
const say = (event, more) => process.stdout.write(`${JSON.stringify({ event, ...more })}\n`)

const builder = new StreamsBuilder()
const numbers = builder
  .stream(`${name}-in`, text)
  .selectKey((_key, number) => String(Number(number) % 97), Serdes.string)
  .repartition()
numbers.to(`${name}-out`)
numbers.groupByKey().count().toStream().mapValues(String, Serdes.string).to(`${name}-counts`)

const streams = new KafkaStreams(builder.build(), {
  applicationId: name,
  bootstrapServers,
  processingGuarantee,
  warn: (message) => say('warn', { message }),
  failed: (error) => say('failed', { message: error.stack }),
})
process.once('SIGTERM', () => void streams.close())
await streams.start()
say('started')
