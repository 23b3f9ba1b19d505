// Tests joins, windows and patterns in cases that a test driver cannot cover: multiple partitions
// and restarts.
import { expect, test, vi } from 'vitest'
import {
  JoinWindows,
  Serdes,
  SessionWindows,
  StreamsBuilder,
  Suppressed,
  TimeWindows,
  TopologyTestDriver,
} from '../../../src/addons/streams/index.ts'
import { GUARANTEES, PATIENT, SAMPLED_GUARANTEES, stage, text } from './stage.ts'
import { fullTest } from '../../support/full-test.ts'
import { deleteTopics } from '../../../src/client/admin/topics.ts'

const slash = (one, other) => `${one}/${other}`
/**
 * A timestamp that is old enough not to depend on the wall clock, and recent enough to survive
 * retention.
 */
const T = Math.floor(Date.now() / 60_000) * 60_000 - 60_000

fullTest.each(GUARANTEES)(
  'a foreign-key join finds rows in any partition, and tracks them after a restart (%s)',
  async (processingGuarantee) => {
    const { kafka, run, results } = await stage({ orders: 3, customers: 2, out: 1 })
    const builder = new StreamsBuilder()
    builder
      .table('orders', text)
      .join(builder.table('customers', text), (customer) => customer, slash)
      .toStream()
      .to('out', text)
    const first = await run(builder, { processingGuarantee })
    await kafka.produce('customers', { key: 'ann', value: 'Ann' }, { key: 'bob', value: 'Bob' })
    await kafka.waitForNoLag('app', PATIENT)
    // These rows are not in the partitions that Java's partitioner would choose.
    const orders = ['ann', 'bob', 'ann', 'ann'].map((value, i) => ({
      key: `${i}`,
      value,
      partition: 1,
    }))
    await kafka.produce('orders', ...orders)
    expect((await results(4)).sort()).toEqual(['0=ann/Ann', '1=bob/Bob', '2=ann/Ann', '3=ann/Ann'])
    await kafka.waitForNoLag('app', PATIENT)
    await first.close()
    await run(builder, { processingGuarantee })
    await kafka.produce('customers', { key: 'ann', value: 'Anna' }, { key: 'bob', value: null })
    const later = (await results(8)).slice(4).sort()
    expect(later).toEqual(['0=ann/Anna', '1=null', '2=ann/Anna', '3=ann/Anna'])
  },
)

fullTest(
  'joins two rekeyed streams with different partition counts, across a restart',
  async () => {
    const { kafka, run, results } = await stage({ left: 1, right: 3, out: 1 })
    const builder = new StreamsBuilder()
    const byLetter = (topic) =>
      builder.stream(topic, text).selectKey((_key, value) => value[0], Serdes.string)
    const windows = JoinWindows.ofTimeDifferenceWithNoGrace(100)
    byLetter('left').leftJoin(byLetter('right'), slash, windows).to('out', text)
    const first = await run(builder)
    await kafka.produce('left', ...['a1', 'a2', 'b1'].map((value) => ({ value, timestamp: T })))
    await kafka.produce('right', { value: 'a3', timestamp: T })
    await results(2)
    await kafka.waitForNoLag('app', PATIENT)
    await first.close()
    await run(builder)
    await kafka.produce(
      'right',
      { value: 'a4', timestamp: T + 5 },
      { value: 'b2', timestamp: T + 101 },
    )
    const all = ['a=a1/a3', 'a=a1/a4', 'a=a2/a3', 'a=a2/a4', 'b=b1/null']
    expect((await results(5)).sort()).toEqual(all)
  },
)

test.each(SAMPLED_GUARANTEES)(
  'a window has one final result, even if a restart is followed by a late record (%s)',
  async (processingGuarantee) => {
    const { kafka, run, results } = await stage({ in: 1, out: 1 })
    const builder = new StreamsBuilder()
    builder
      .stream('in', text)
      .groupByKey()
      .windowedBy(TimeWindows.ofSizeWithNoGrace(1000))
      .count()
      .suppress(Suppressed.untilWindowCloses())
      .toStream()
      .map(({ window }, count) => [`${window.start - T}`, `${count}`], text)
      .to('out')
    const send = (...times) =>
      kafka.produce('in', ...times.map((ms) => ({ key: 'a', value: '', timestamp: T + ms })))
    const first = await run(builder, { processingGuarantee })
    await send(1, 2, 1001)
    await kafka.waitForNoLag('app', PATIENT)
    await first.close()
    const second = await run(builder, { processingGuarantee })
    await send(3, 1002, 2000)
    expect(await results(2)).toEqual(['0=2', '1000=2'])
    expect(second.dropped().late).toBe(1)
  },
)

fullTest('a pattern tracks created and deleted topics, and excludes internal topics', async () => {
  const { kafka, client, run } = await stage({ 'in-1': 2, out: 1 })
  const builder = new StreamsBuilder()
  builder
    .stream(/(?!out).*/, text)
    .groupBy(() => 'all', text)
    .count({ as: 'counts' })
  const streams = await run(builder, { metadataMaxAgeMs: 100 })
  const counts = streams.getKeyValueStore('counts', Serdes.string, Serdes.long)
  const counted = (count) => vi.waitFor(() => expect(counts.get('all')).toBe(count), 60_000)
  await kafka.produce('in-1', 'a', 'b')
  await counted(2)
  await kafka.createTopic('in-2', 1)
  await kafka.produce('in-2', 'c')
  await counted(3)
  await kafka.waitForNoLag('app', PATIENT)
  await deleteTopics(client, ['in-1'])
  await streams.close()
  const next = await run(builder)
  await kafka.produce('in-2', 'd')
  const later = next.getKeyValueStore('counts', Serdes.string, Serdes.long)
  await vi.waitFor(() => expect(later.get('all')).toBe(4), 60_000)
})

fullTest(
  'a pattern without a match waits for one, unless internal topics must be created',
  async () => {
    const { kafka, run, results } = await stage({ out: 1 })
    const counting = new StreamsBuilder()
    counting.stream(/in-.*/, text).groupByKey().count()
    await expect(run(counting)).rejects.toMatchObject({ code: 'MISSING_TOPIC' })
    const builder = new StreamsBuilder()
    builder.stream(/in-.*/, text).to('out')
    await run(builder, { metadataMaxAgeMs: 100 })
    await kafka.createTopic('in-1', 1)
    await kafka.produce('in-1', { key: 'a', value: 'b' })
    expect(await results(1)).toEqual(['a=b'])
  },
)

fullTest('window and session stores of all partitions can be queried at runtime', async () => {
  const { kafka, run } = await stage({ in: 2 })
  const builder = new StreamsBuilder()
  const grouped = () => builder.stream('in', text).groupByKey()
  grouped().windowedBy(TimeWindows.ofSizeWithNoGrace(10)).count({ as: 'windows', retentionMs: 100 })
  grouped().windowedBy(SessionWindows.ofInactivityGapWithNoGrace(20)).count({ as: 'sessions' })
  const streams = await run(builder)
  const records = [
    ['a', 0, 1],
    ['a', 0, 12],
    ['a', 0, 13],
    ['b', 1, 15],
  ] as const
  await kafka.produce(
    'in',
    ...records.map(([key, partition, ms]) => ({ key, value: '', partition, timestamp: T + ms })),
  )
  await kafka.waitForNoLag('app', PATIENT)
  const windows = streams.getWindowStore('windows', Serdes.string, Serdes.long)
  expect([...windows.fetchRange('a', 0, Infinity)]).toEqual([
    [T, 1],
    [T + 10, 2],
  ])
  expect(windows.fetch('b', T + 10)).toBe(1)
  expect(Array.from(windows.fetchAll(T + 1, T + 10), ([{ key }]) => key)).toEqual(['a', 'b'])
  const sessions = streams.getSessionStore('sessions', Serdes.string, Serdes.long)
  expect([...sessions.fetch('a')]).toEqual([
    [{ key: 'a', window: { start: T + 1, end: T + 13 } }, 3],
  ])
  expect([...sessions.findSessions('a', T + 14, Infinity)]).toEqual([])
  expect(() => streams.getSessionStore('windows', Serdes.string, Serdes.long)).toThrow(
    'a different kind of store',
  )
})

function drive(build, options = {}) {
  const builder = new StreamsBuilder()
  build(builder)
  const driver = new TopologyTestDriver(builder.build(), options)
  const input = (topic) => driver.createInputTopic(topic, text.key, text.value)
  const output = () => driver.createOutputTopic('out', text.key, text.value).readKeyValuesToList()
  return { input, output }
}

test('each stream and table of one topic reads it with its own serdes', () => {
  const { input, output } = drive((builder) => {
    const table = builder.table('in', text)
    const numbers = builder.stream('in', { key: Serdes.string, value: Serdes.json<number>() })
    numbers.join(table, (number, row) => `${number + 1} ${row + 1}`).to('out', text)
  })
  input('in').pipeInput('a', '4')
  expect(output()).toEqual([['a', '5 41']])
})

test('a rekeyed stream that is joined twice is repartitioned once', () => {
  const { input, output } = drive((builder) => {
    const table = builder.table('table', text)
    const moved = builder.stream('in', text).selectKey((key) => key, Serdes.string)
    moved.join(table, slash).to('out', text)
    moved.leftJoin(table, slash).to('out', text)
  })
  input('table').pipeInput('a', 'row')
  input('in').pipeInput('a', '1')
  input('in').pipeInput(null, '2')
  expect(output()).toEqual([
    ['a', '1/row'],
    ['a', '1/row'],
    [null, '2/null'],
  ])
})

test('an aggregation after suppress subtracts the value that it last received', () => {
  const { input, output } = drive((builder) => {
    const held = builder.table('in', text).suppress(Suppressed.untilTimeLimit(10))
    const counts = held.groupBy((key, value) => [value, key], text).count()
    counts.mapValues(String, Serdes.string).toStream().to('out')
  })
  for (const [value, time] of [
    ['a', 0],
    ['b', 10],
    ['c', 20],
    ['d', 30],
  ] as const) {
    input('in').pipeInput('row', value, time)
  }
  expect(output()).toEqual([
    ['b', '1'],
    ['b', '0'],
    ['d', '1'],
  ])
})

test('a full buffer emits early, or stops the application regardless of failedRecords', () => {
  const limited = (whenFull) => {
    const how = Suppressed.untilTimeLimit(10, { maxBytes: 200, whenFull })
    return drive((builder) => builder.table('in', text).suppress(how).toStream().to('out'), {
      failedRecords: 'skip',
    })
  }
  const large = 'x'.repeat(100)
  const [early, strict] = [limited('emit'), limited('fail')]
  for (const key of ['a', 'b']) early.input('in').pipeInput(key, large)
  expect(early.output()).toEqual([['a', large]])
  strict.input('in').pipeInput('a', large)
  expect(() => strict.input('in').pipeInput('b', large)).toThrow(
    'is full with 2 records in 242 bytes',
  )
})
