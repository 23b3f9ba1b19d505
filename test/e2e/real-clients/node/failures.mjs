// An application of samsa/streams whose functions throw: failures.mjs BROKERS NAME OPTIONS
// Reads NAME-orders, NAME-payments and NAME-lines, and writes NAME-joined, NAME-words and
// NAME-ticks. Runs until SIGTERM. OPTIONS is JSON with options of KafkaStreams.
import { JoinWindows, KafkaStreams, Serdes, StreamsBuilder } from 'samsa/streams'

const [bootstrapServers, name, options] = process.argv.slice(2)
const text = { key: Serdes.string, value: Serdes.string }
const say = (event, facts) => process.stdout.write(`${JSON.stringify({ event, ...facts })}\n`)

function check(value) {
  if (value === 'bad') throw new Error('bad value')
  return value
}

const builder = new StreamsBuilder()
const windows = JoinWindows.ofTimeDifferenceWithNoGrace(10)
builder
  .stream(`${name}-orders`, text)
  .leftJoin(builder.stream(`${name}-payments`, text), (order) => order, windows)
  .mapValues(check)
  .to(`${name}-joined`, text)

const lines = builder.stream(`${name}-lines`, text)
lines
  .flatMapValues((line) => line.split(' '))
  .mapValuesAsync(async (word) => check(await Promise.resolve(word)))
  .to(`${name}-words`, text)
lines
  .process((context) => {
    context.schedule(1000, 'stream-time', (timestamp) => {
      for (const value of ['x', 'bad', 'z']) {
        context.forward({ key: 'tick', value, timestamp, headers: [] })
      }
    })
    return () => undefined
  })
  .mapValues(check)
  .to(`${name}-ticks`, text)

const streams = new KafkaStreams(builder.build(), {
  applicationId: name,
  bootstrapServers,
  ...JSON.parse(options),
  warn: (message) => say('warn', { message }),
  failed: (error) => say('failed', { message: error.stack }),
})
process.once('SIGTERM', () => void streams.close())
await streams.start()
say('started')
