// An application of samsa/streams with 1 KB of state for each key of `large-in`, which counts the
// key's records exactly once: large-state.mjs BROKERS STATE_DIR. Says how many keys it has. A line on
// standard input makes it add up the counts. Runs until SIGTERM.
import { KafkaStreams, Serdes, StreamsBuilder } from 'samsa/streams'

const [bootstrapServers, stateDir] = process.argv.slice(2)
const say = (event, facts) => process.stdout.write(`${JSON.stringify({ event, ...facts })}\n`)
const countIn = (bytes) => bytes[0]
const add = (_key, _value, before) => Buffer.alloc(1000, countIn(before) + 1)

const builder = new StreamsBuilder()
builder
  .stream('large-in', { key: Serdes.string, value: Serdes.string })
  .groupByKey()
  .aggregate(() => Buffer.of(0), add, { as: 'large', value: Serdes.bytes })

const streams = new KafkaStreams(builder.build(), {
  applicationId: 'large',
  bootstrapServers,
  stateDir,
  processingGuarantee: 'exactly_once_v2',
  warn: (message) => say('warn', { message }),
  failed: (error) => say('failed', { message: error.stack }),
})
process.once('SIGTERM', () => void streams.close().then(() => process.exit()))
await streams.start()
const store = streams.getKeyValueStore('large', Serdes.string, Serdes.bytes)
say('started', { keys: store.size, ...process.cpuUsage() })
setInterval(() => say('state', { keys: store.size, rss: process.memoryUsage.rss() }), 200)
process.stdin.on('data', () => {
  const counts = {}
  for (const [, value] of store.all()) counts[countIn(value)] = (counts[countIn(value)] ?? 0) + 1
  say('counts', { counts })
})
