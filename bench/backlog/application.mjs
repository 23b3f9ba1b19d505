// Regroups a backlog and counts it per minute, then prints its measurements as JSON.
// Usage: node application.mjs JOB_AS_JSON
const { library, topic, records, graceMs, options } = JSON.parse(process.argv[2])
const { KafkaStreams, Serdes, StreamsBuilder, TimeWindows } = await import(library)

const text = { key: Serdes.string, value: Serdes.string }
const builder = new StreamsBuilder()
let counted = 0
builder
  .stream(topic, text)
  .groupBy((_, view) => view.slice(0, view.indexOf(' ')), text)
  .windowedBy(TimeWindows.ofSizeAndGrace(60_000, graceMs))
  .count()
  .toStream()
  .foreach(() => counted++)

const streams = new KafkaStreams(builder.build(), options)
await streams.start()
const [startMs, startCpu] = [performance.now(), process.cpuUsage()]
const isFinished = () => counted + streams.dropped().late >= records
while (!isFinished()) await new Promise((resolve) => setTimeout(resolve, 10))
const seconds = (performance.now() - startMs) / 1000
const { user, system } = process.cpuUsage(startCpu)
const megabytes = process.memoryUsage.rss() / 1e6
await streams.close()
console.log(JSON.stringify({ counted, seconds, cpuSeconds: (user + system) / 1e6, megabytes }))
