// A samsa/streams application that counts the records of each key in `large-in` exactly once, with
// 1 KB of state per key.
//   large-state.mjs BROKERS STATE_DIR
// Prints the number of keys periodically. On a line of standard input, prints how many keys have
// each count. Runs until SIGTERM.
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
