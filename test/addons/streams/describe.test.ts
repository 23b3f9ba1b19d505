// Topology.describe().
import { expect, test } from 'vitest'
import { Serdes, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { text } from './stage.ts'

/** Printed by Kafka Streams 4.4.0 for the same topology. */
const WORD_COUNT = `Topologies:
   Sub-topology: 0
    Source: KSTREAM-SOURCE-0000000000 (topics: [lines])
      --> KSTREAM-FLATMAPVALUES-0000000001
    Processor: KSTREAM-FLATMAPVALUES-0000000001 (stores: [])
      --> KSTREAM-KEY-SELECT-0000000002
      <-- KSTREAM-SOURCE-0000000000
    Processor: KSTREAM-KEY-SELECT-0000000002 (stores: [])
      --> counts-repartition-filter
      <-- KSTREAM-FLATMAPVALUES-0000000001
    Processor: counts-repartition-filter (stores: [])
      --> counts-repartition-sink
      <-- KSTREAM-KEY-SELECT-0000000002
    Sink: counts-repartition-sink (topic: counts-repartition)
      <-- counts-repartition-filter

  Sub-topology: 1
    Source: counts-repartition-source (topics: [counts-repartition])
      --> KSTREAM-AGGREGATE-0000000003
    Processor: KSTREAM-AGGREGATE-0000000003 (stores: [counts])
      --> KTABLE-TOSTREAM-0000000007
      <-- counts-repartition-source
    Processor: KTABLE-TOSTREAM-0000000007 (stores: [])
      --> KSTREAM-SINK-0000000008
      <-- KSTREAM-AGGREGATE-0000000003
    Sink: KSTREAM-SINK-0000000008 (topic: words)
      <-- KTABLE-TOSTREAM-0000000007

`

test('describes a word count as Kafka Streams does', () => {
  const builder = new StreamsBuilder()
  builder
    .stream('lines', text)
    .flatMapValues((line) => line.split(' '), Serdes.string)
    .groupBy((_key, word) => word, text)
    .count({ as: 'counts' })
    .toStream()
    .to('words')
  expect(builder.build().describe()).toBe(WORD_COUNT)
})

test('describes patterns, computed topics and global tables', () => {
  const builder = new StreamsBuilder()
  builder.globalTable('world', { ...text, as: 'places' })
  builder.stream(/in-.*/, text).to((key) => key)
  const description = builder.build().describe()
  expect(description).toContain('(topics: ^(?:in-.*)$)')
  expect(description).toContain('(extractor class: TopicNameExtractor)')
  expect(description).toMatch(
    /Sub-topology: 1 for global store.*topics: \[world\].*stores: \[places\]\)\n +--> none/s,
  )
})
