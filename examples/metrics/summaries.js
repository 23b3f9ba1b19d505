// Aggregates the samples of all services into one feed, with one summary per service every two seconds.
import { Serdes, StreamsBuilder, Suppressed, TimeWindows } from 'samsa/streams'
import { runTopology } from '../lib/application.js'

const json = { key: Serdes.string, value: Serdes.json() }
const add = (_service, { cpuMs, memoryMb }, sum) =>
  ({ samples: sum.samples + 1, cpuMs: sum.cpuMs + cpuMs, mostMb: Math.max(sum.mostMb, memoryMb) })

const builder = new StreamsBuilder()
builder
  .stream('metrics', json)
  .groupByKey()
  // The broker assigns the timestamps on arrival, so no sample is late and the windows need no grace period.
  .windowedBy(TimeWindows.ofSizeWithNoGrace(2000))
  .aggregate(() => ({ samples: 0, cpuMs: 0, mostMb: 0 }), add, { as: 'windows', value: json.value })
  .suppress(Suppressed.untilWindowCloses())
  .toStream()
  .map(({ key, window }, sum) => [key, { from: new Date(window.start).toISOString(), ...sum }], json)
  .to('metrics-summaries')

await runTopology(builder.build(), 'summaries')
