// Makes one central feed of the samples of all services: a summary for each service and every two seconds.
import { Serdes, StreamsBuilder, Suppressed, TimeWindows } from 'samsa/streams'
import { runTopology } from '../lib/application.js'

const json = { key: Serdes.string, value: Serdes.json() }
const add = (_service, { cpuMs, memoryMb }, sum) =>
  ({ samples: sum.samples + 1, cpuMs: sum.cpuMs + cpuMs, mostMb: Math.max(sum.mostMb, memoryMb) })

const builder = new StreamsBuilder()
builder
  .stream('metrics', json)
  .groupByKey()
  // The broker stamps the samples as they arrive, so none is late and no window has to wait.
  .windowedBy(TimeWindows.ofSizeWithNoGrace(2000))
  .aggregate(() => ({ samples: 0, cpuMs: 0, mostMb: 0 }), add, { as: 'windows', value: json.value })
  .suppress(Suppressed.untilWindowCloses())
  .toStream()
  .map(({ key, window }, sum) => [key, { from: new Date(window.start).toISOString(), ...sum }], json)
  .to('metrics-summaries')

await runTopology(builder.build(), 'summaries')
