// Runs a topology and records its output in the format of test/e2e/streams-operators/StreamsGolden.java.
import { Serdes, StreamsBuilder, TopologyTestDriver } from '../../../src/addons/streams/index.ts'
import type { ErrorPolicy, Topology } from '../../../src/addons/streams/index.ts'
import { topologies } from './topologies.ts'

/** Returns Samsa's transcript for the input lines of the transcript `lines`. */
export function transcriptFor(name: string, lines: readonly string[]): string[] {
  const builder = new StreamsBuilder()
  topologies[name]!(builder)
  return run(
    builder.build(),
    lines.filter((line) => line.startsWith('> ')),
    name.startsWith('with-failures') ? 'skip' : 'fail',
  )
}

function run(topology: Topology, input: readonly string[], failedRecords: ErrorPolicy): string[] {
  const driver = new TopologyTestDriver(topology, { failedRecords })
  const { string } = Serdes
  const lines = made(topology)
  for (const line of input) {
    lines.push(line)
    const [what, time, key, value] = line.slice(2).split('\t')
    if (what === 'wall') driver.advanceWallClockTime(Number(time))
    else
      driver
        .createInputTopic(what!, string, string)
        .pipeInput(read(key!), read(value!), Number(time))
    for (const topic of ['out', 'out-2', 'out-3']) {
      for (const record of driver.createOutputTopic(topic, string, string).readRecordsToList()) {
        lines.push(
          [`< ${topic}`, record.timestamp, record.key ?? '-', record.value ?? '-'].join('\t'),
        )
      }
    }
  }
  const { 'null-key-before-repartition': _, ...counted } = driver.dropped
  const dropped = Object.values(counted).reduce((sum, count) => sum + count, 0)
  return [...lines, `= dropped ${dropped}`]
}

function made(topology: Topology): string[] {
  const stores = [...topology.stores(), ...topology.globalTables.map(({ store }) => store)]
  const topics = [...topology.repartitionTopics.keys()]
  return [
    ...stores.map((store) => `= store ${store.name}`),
    ...topics.map((topic) => `= topic ${topic}`),
  ].sort()
}

function read(text: string): string | null {
  return text === '-' ? null : text
}
