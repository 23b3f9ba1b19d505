// An application of samsa/streams: numbers.mjs BROKERS NAME GUARANTEE OPTIONS
// Sends each number of NAME-in through a repartition topic to NAME-out, and counts the numbers of
// each key into NAME-counts. Runs until SIGTERM. OPTIONS is JSON: `library` is the module to
// import, `suffix` is appended to NAME, and `stopAfter` closes the application after that many
// numbers. All other fields are KafkaStreams options.
const [bootstrapServers, stem, processingGuarantee, options] = process.argv.slice(2)
const { library = 'samsa/streams', suffix = '', stopAfter, ...more } = JSON.parse(options)
const { KafkaStreams, Serdes, StreamsBuilder } = await import(library)
const name = stem + suffix
const text = { key: Serdes.string, value: Serdes.string }
const say = (event, facts) => process.stdout.write(`${JSON.stringify({ event, ...facts })}\n`)

const builder = new StreamsBuilder()
const numbers = builder
  .stream(`${name}-in`, text)
  .selectKey((_key, number) => String(Number(number) % 97), Serdes.string)
  .repartition()
numbers.to(`${name}-out`)
numbers.groupByKey().count().toStream().mapValues(String, Serdes.string).to(`${name}-counts`)
let seen = 0
numbers.foreach(() => {
  if (++seen === 1) say('working')
  if (seen === stopAfter) void streams.close().then(() => say('done', process.cpuUsage()))
})

const streams = new KafkaStreams(builder.build(), {
  applicationId: name,
  bootstrapServers,
  processingGuarantee,
  ...more,
  warn: (message) => say('warn', { message }),
  failed: (error) => say('failed', { message: error.stack }),
})
process.once('SIGTERM', () => void streams.close())
await streams.start()
say('started')
