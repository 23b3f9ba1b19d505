import { expect, test } from 'vitest'
import {
  Serdes,
  SessionWindows,
  StreamsBuilder,
  TimeWindows,
} from '../../../src/addons/streams/index.ts'
import { Names, planOf } from '../../../src/addons/streams/runtime/plan.ts'

const text = { key: Serdes.string, value: Serdes.string }

test('internal topics are named as in Kafka Streams, and changelogs are only compacted', () => {
  const builder = new StreamsBuilder()
  const grouped = builder.stream('in', text).groupBy((_key, value) => value, text)
  grouped.count({ as: 'all' })
  grouped.windowedBy(TimeWindows.ofSizeAndGrace(1000, 500)).count({ as: 'windows' })
  grouped
    .windowedBy(SessionWindows.ofInactivityGapWithNoGrace(300))
    .count({ as: 'sessions', retentionMs: 9000 })
  const topology = builder.build()
  const { internalTopics } = planOf(topology, new Names(topology, 'app'), new Map([['in', 3]]))
  const time = { 'message.timestamp.type': 'CreateTime' }
  const passage = { 'cleanup.policy': 'delete', 'segment.bytes': '52428800', 'retention.ms': '-1' }
  const expected = {
    'app-all-repartition': passage,
    'app-windows-repartition': passage,
    'app-sessions-repartition': passage,
    'app-all-changelog': { 'cleanup.policy': 'compact' },
    'app-windows-changelog': { 'cleanup.policy': 'compact' },
    'app-sessions-changelog': { 'cleanup.policy': 'compact' },
  }
  expect(Object.fromEntries(internalTopics.map(({ name, configs }) => [name, configs]))).toEqual(
    Object.fromEntries(Object.entries(expected).map(([name, own]) => [name, { ...time, ...own }])),
  )
  expect(internalTopics.every(({ partitions }) => partitions === 3)).toBe(true)
})

test('a repartition topic for a join has the partition count of the other side', () => {
  const builder = new StreamsBuilder()
  const table = builder.table('five', text)
  const moved = builder.stream('two', text).selectKey((_key, value) => value, Serdes.string)
  moved.join(table, (a, b) => a + b).to('out', text)
  moved.repartition({ ...text, name: 'own', partitions: 7 }).to('out')
  const topology = builder.build()
  const counts = new Map([
    ['two', 2],
    ['five', 5],
  ])
  const { internalTopics, tasks } = planOf(topology, new Names(topology, 'app'), counts)
  const found = Object.fromEntries(internalTopics.map(({ name, partitions }) => [name, partitions]))
  expect(found).toMatchObject({
    'app-KSTREAM-KEY-SELECT-0000000004-repartition': 5,
    'app-own-repartition': 7,
  })
  expect([...tasks.keys()].filter((id) => id.startsWith('0_'))).toHaveLength(5)
})
