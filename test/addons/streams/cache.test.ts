// Tests the record cache, in a single task and on a broker.
import { expect, test, vi } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import {
  KafkaStreams,
  Serdes,
  SessionWindows,
  SlidingWindows,
  StreamsBuilder,
} from '../../../src/addons/streams/index.ts'
import { input } from '../../e2e/streams-operators/main.ts'
import { CACHE_SIZES, cachingTask, COMPARABLE, finalResults } from './cached-results.ts'
import { PATIENT, SAMPLED_GUARANTEES, stage, text } from './stage.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { IS_FULL } from '../../support/sample.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

const CACHED = { stateStoreCacheMaxBytes: 1_000_000 }
const pairs = (sent) => sent.splice(0).map(({ key, value }) => `${key}=${value}`)

function counting(after = (stream) => stream) {
  const builder = new StreamsBuilder()
  const counts = builder.stream('in', text).groupByKey().count({ as: 'counts' })
  after(counts.toStream().mapValues(String, Serdes.string)).to('out', text)
  return builder
}

sampledTest(3).each(COMPARABLE)(
  '%s: the final results are the same with and without a cache',
  (name) => {
    let compared = 0
    for (const seed of [1, 2, 3, 4]) {
      // The sample ends with the first seed that has results.
      if (!IS_FULL && compared > 0) break
      const lines = input(seed)
      const { results } = finalResults(name, lines, 0, seed)
      compared += results.length
      for (const bytes of CACHE_SIZES) {
        expect(finalResults(name, lines, bytes, seed).results).toEqual(results)
      }
    }
    expect(compared).toBeGreaterThan(0)
  },
)

test.each(['count', 'hopping', 'session', 'sliding', 'cogroup', 'table-join', 'table-count'])(
  '%s: a cache reduces the number of results',
  (name) => {
    const records = (bytes) => finalResults(name, input(1), bytes, 1).records
    expect(records(Infinity)).toBeLessThan(records(0))
  },
)

test('emits rows in the order of their last update, with its headers and the highest timestamp', () => {
  const { pipe, commit, sent, budget } = cachingTask(counting().build(), Infinity)
  const headers = [{ key: 'last', value: null }]
  pipe('in', 'a', '', 30, [{ key: 'first', value: null }])
  pipe('in', 'b', '', 10)
  pipe('in', 'a', '', 20, headers)
  expect(sent).toEqual([])
  commit()
  expect(sent).toMatchObject([
    { timestamp: 10, headers: [] },
    { timestamp: 30, headers },
  ])
  expect([pairs(sent), budget.usedBytes]).toEqual([['b=1', 'a=2'], 0])
})

test('evicts the least recently updated row, and returns its memory when the task is closed', () => {
  const { pipe, sent, budget, task } = cachingTask(counting().build(), 700)
  for (const key of 'abac') pipe('in', key, '')
  expect(pairs(sent)).toEqual(['b=1'])
  expect(budget.usedBytes).toBeGreaterThan(0)
  task.close()
  expect([sent, budget.usedBytes]).toEqual([[], 0])
})

fullTest('a cache that is too small warns once, and stays in use', () => {
  const { pipe, commit, sent, warnings } = cachingTask(counting().build(), 10_000)
  for (let key = 0; key < 25_000; key++) pipe('in', `${key}`, '')
  for (const key of 'aaa') pipe('in', key, '')
  commit()
  expect(pairs(sent).slice(25_000)).toEqual(['a=3'])
  expect(warnings).toEqual([expect.stringContaining('cache of 10000 bytes is too small')])
})

test.each(
  sampleAt(
    [0],
    [
      ['is full but combines half of the updates', 10_000, (i) => i >> 1],
      ['is emptied only by commits', Infinity, (i) => i],
    ],
  ),
)('a cache that %s does not warn', (_, maxBytes, keyOf) => {
  const { pipe, commit, warnings } = cachingTask(counting().build(), maxBytes)
  for (let i = 0; i < 25_000; i++) pipe('in', `${keyOf(i)}`, '')
  commit()
  expect(warnings).toEqual([])
})

test('every update that leaves the cache has passed through the serde', () => {
  const [builder, types] = [new StreamsBuilder(), new Set()]
  const dated = () => ({ at: new Date(0) })
  const rows = builder
    .stream('in', text)
    .groupByKey()
    .aggregate(dated, dated, { value: Serdes.json() })
  rows.toStream().foreach((_key, { at }) => types.add(typeof at))
  const { pipe } = cachingTask(builder.build(), 10_000)
  for (let key = 0; key < 6000; key++) pipe('in', `${key}`, '')
  expect([...types]).toEqual(['string'])
})

test('a broken invariant stops the task, even if failed records are skipped', () => {
  const { pipe, task, budget } = cachingTask(counting().build(), Infinity, { failed: 'skip' })
  pipe('in', 'a', '')
  expect(() => task.assertDrained()).toThrow('the record cache is empty at a commit')
  budget.usedBytes = 0
  expect(() => pipe('in', 'b', '')).toThrow('a part of the used budget')
})

test.each([0, 1, Infinity])(
  'a session that is updated in place is counted once (cache size %s)',
  (maxBytes) => {
    const builder = new StreamsBuilder()
    const windows = SessionWindows.ofInactivityGapAndGrace(5, 100)
    const sessions = builder.stream('in', text).groupByKey().windowedBy(windows).count()
    const perKey = sessions.groupBy(({ key }) => [key, ''], text).count()
    perKey.mapValues(String, Serdes.string).toStream().to('out')
    const { pipe, commit, sent } = cachingTask(builder.build(), maxBytes)
    for (const time of [100, 100]) pipe('in', 'a', '', time)
    commit()
    expect(pairs(sent).at(-1)).toBe('a=1')
  },
)

test.each([
  [undefined, 'a=2'],
  [9, 'a=1'],
])(
  'with retentionMs %s, a record at the end of a closing session gives %s',
  (retentionMs, total) => {
    const builder = new StreamsBuilder()
    const windows = SessionWindows.ofInactivityGapAndGrace(5, 3)
    const sessions = builder
      .stream('in', text)
      .groupByKey()
      .windowedBy(windows)
      .count({ retentionMs })
    const perKey = sessions.groupBy(({ key }) => [key, ''], text).count()
    perKey.mapValues(String, Serdes.string).toStream().to('out')
    const { pipe, commit, sent } = cachingTask(builder.build(), 0)
    pipe('in', 'a', '', 100)
    pipe('in', 'b', '', 108)
    pipe('in', 'a', '', 100)
    commit()
    expect(pairs(sent).at(-1)).toBe(total)
  },
)

test.each([0, 1, Infinity])(
  'a sliding window that one record writes twice is counted once (cache size %s)',
  (maxBytes) => {
    const builder = new StreamsBuilder()
    const windows = SlidingWindows.ofTimeDifferenceAndGrace(5, 100)
    const counts = builder.stream('in', text).groupByKey().windowedBy(windows).count()
    const perKey = counts.groupBy(({ key }) => [key, ''], text).count()
    perKey.mapValues(String, Serdes.string).toStream().to('out')
    const { pipe, commit, sent } = cachingTask(builder.build(), maxBytes)
    // The window from 11 to 16 is the right window of 10 and the left window of 16.
    for (const time of [5, 10, 16]) pipe('in', 'a', '', time)
    commit()
    expect(pairs(sent).at(-1)).toBe('a=4')
  },
)

test.each([
  [false, ['0-0=1', '0-0=null', '0-1=null', '0-2=3']],
  [true, ['0-0=1', '0-0=null', '0-2=3']],
])(
  'deletes a session that was merged away in the cache, unless exactly once is %s',
  (isExactlyOnce, expected) => {
    const builder = new StreamsBuilder()
    const windows = SessionWindows.ofInactivityGapAndGrace(5, 100)
    const counts = builder.stream('in', text).groupByKey().windowedBy(windows).count()
    counts
      .toStream()
      .map(({ window }, count) => [`${window.start}-${window.end}`, `${count}`], text)
      .to('out')
    const { pipe, commit, sent } = cachingTask(builder.build(), Infinity, { isExactlyOnce })
    pipe('in', 'a', '', 0)
    commit()
    for (const time of [1, 2]) pipe('in', 'a', '', time)
    commit()
    expect(pairs(sent)).toEqual(expected)
  },
)

test.each(sampleAt([0], [[['x', null]], [[null]]]))(
  'forwards the deletion of a row that an earlier run may have emitted (input %j)',
  async (values) => {
    const { kafka, run, results } = await stage({ in: 1, out: 1 })
    // An earlier run wrote this result, and was killed before it wrote its changelog.
    await kafka.produce('out', { key: 'a', value: 'x' })
    await kafka.produce('in', ...values.map((value) => ({ key: 'a', value })))
    const builder = new StreamsBuilder()
    builder
      .table('in', { ...text, as: 'rows' })
      .toStream()
      .to('out', text)
    await run(builder, { ...CACHED, processingGuarantee: 'at_least_once' })
    await kafka.waitForNoLag('app', PATIENT)
    expect(await results(1)).toEqual(['a=x', 'a=null'])
  },
)

test.each([0, Infinity])(
  'an aggregator that modifies large bytes leaves the old value intact (cache size %s)',
  (maxBytes) => {
    const builder = new StreamsBuilder()
    const increment = (_key, _value, bytes) => bytes.fill(bytes[0] + 1)
    builder
      .stream('in', text)
      .groupByKey()
      .aggregate(() => new Uint8Array(1000), increment, { value: Serdes.bytes })
      .groupBy((key, bytes) => [String(bytes[0]), key], text)
      .count()
      .mapValues(String, Serdes.string)
      .toStream()
      .to('out')
    const { pipe, commit, sent } = cachingTask(builder.build(), maxBytes)
    for (const key of 'aa') {
      pipe('in', key, '')
      commit()
    }
    expect(pairs(sent)).toEqual(['1=1', '1=0', '2=1'])
  },
)

test.each([10, 1000])("a user's serde reads a cached value of %i bytes as a Buffer", (size) => {
  const value = { serialize: (of: string) => Buffer.from(of), deserialize: String }
  const builder = new StreamsBuilder()
  builder.table('in', { key: Serdes.string, value, as: 'rows' }).toStream().to('out', text)
  const { pipe, commit, sent } = cachingTask(builder.build(), Infinity)
  pipe('in', 'a', 'x'.repeat(size))
  commit()
  expect(pairs(sent)).toEqual([`a=${'x'.repeat(size)}`])
})

test('a failure downstream of the cache names the record that made the update', () => {
  const builder = counting((stream) => stream.peek((key) => expect(key).not.toBe('a')))
  const { pipe, commit } = cachingTask(builder.build(), Infinity)
  for (const key of 'baab') pipe('in', key, '')
  expect(commit).toThrow('the record at offset 2 of in-0 could not be processed')
})

test('the dead letter for a cached update is the record that made the update', () => {
  const builder = counting((stream) => stream.peek((key) => expect(key).not.toBe('a')))
  const { pipe, commit, sent } = cachingTask(builder.build(), Infinity, {
    failed: { deadLetterTopic: 'dead' },
  })
  for (const [key, value] of ['a1', 'a2', 'b3']) pipe('in', key, value)
  commit()
  expect(sent.map(({ topic }) => topic)).toEqual(['dead', 'out'])
  expect(pairs(sent)).toEqual(['a=2', 'b=1'])
})

test('a table upstream of an asynchronous operator emits every update', async () => {
  const builder = counting((stream) => stream.mapValuesAsync(async (count) => count))
  const { pipe, task, sent } = cachingTask(builder.build(), Infinity)
  for (const key of 'aa') pipe('in', key, '')
  while (task.isWaiting()) await task.release()
  expect(pairs(sent)).toEqual(['a=1', 'a=2'])
})

test.each(SAMPLED_GUARANTEES)(
  'a commit includes the cached updates (%s)',
  async (processingGuarantee) => {
    const { kafka, run, results } = await stage({ in: 1, out: 1 })
    await kafka.produce('in', ...Array.from('abaab', (key) => ({ key, value: '' })))
    const first = await run(counting(), { ...CACHED, processingGuarantee })
    await kafka.waitForNoLag('app', PATIENT)
    expect(await results(2)).toEqual(['a=3', 'b=2'])
    await first.close()
    await kafka.produce('in', ...Array.from('aa', (key) => ({ key, value: '' })))
    await run(counting(), { ...CACHED, processingGuarantee })
    expect(await results(3)).toEqual(['a=3', 'b=2', 'a=5'])
  },
)

fullTest.each([
  [250, 1],
  [1500, 2],
])('a backlog that takes %i ms leaves the cache in %i commits', async (ms, commits) => {
  const { kafka, run, results } = await stage({ in: 1, out: 1 })
  await kafka.produce('in', ...Array.from({ length: 5000 }, () => ({ key: 'a', value: '' })))
  const builder = counting()
  // Only processing moves this clock.
  let now = 0
  builder.stream('in', text).foreach(() => (now += ms / 5000))
  const clock = systemClock({ now: Date.now, monotonic: () => now, setImmediate })
  await run(builder, { ...CACHED, clock })
  await kafka.waitForNoLag('app', PATIENT)
  const counts = await results(1)
  expect([counts.length, counts.at(-1)]).toEqual([commits, 'a=5000'])
})

test('a query sees an update that is still in the cache', async () => {
  const { kafka, run, results } = await stage({ in: 1, out: 1 })
  const builder = counting()
  const seen: unknown[] = []
  builder.stream('in', text).foreach(() => seen.push([counts.get('a'), [...counts.all()]]))
  const streams = await run(builder, CACHED)
  const counts = streams.getKeyValueStore('counts', Serdes.string, Serdes.long)
  await kafka.produce('in', { key: 'a', value: '' }, { key: 'a', value: '' })
  expect(await results(1)).toEqual(['a=2'])
  expect(seen).toEqual([1, 2].map((count) => [count, [['a', count]]]))
})

fullTest('the updates of an aborted transaction are emitted exactly once', async () => {
  const { kafka, run, results } = await stage({ in: 1, out: 1 })
  await kafka.produce('in', ...Array.from('aba', (key) => ({ key, value: '' })))
  const fault = kafka.faults.add({
    api: 'EndTxn',
    times: 1,
    then: { error: 'TRANSACTION_ABORTABLE' },
  })
  await run(counting(), { ...CACHED, processingGuarantee: 'exactly_once_v2' })
  expect([await results(2), fault.fired]).toEqual([['b=1', 'a=2'], 1])
})

fullTest('counts stay exact when a second instance takes over tasks during a backlog', async () => {
  const { kafka, run } = await stage({ in: 2, out: 1 })
  const records = Array.from({ length: 6000 }, (_, i) => ({
    key: `${i % 6}`,
    value: '',
    partition: i % 2,
  }))
  const options = { ...CACHED, processingGuarantee: 'exactly_once_v2' } as const
  const first = await run(counting(), options)
  await Promise.all([run(counting(), options), kafka.produce('in', ...records)])
  await vi.waitFor(() => expect(first.tasks().active).toHaveLength(1), { timeout: 60_000 })
  await kafka.produce('in', ...records)
  await kafka.waitForNoLag('app', PATIENT)
  const isFinal = (all) => all.filter(({ value }) => value === '2000').length === 6
  await kafka.waitFor('out', (_record, all) => isFinal(all), PATIENT)
  const counts = new Map((await kafka.records('out')).map(({ key, value }) => [key, value]))
  expect([...counts.values()]).toEqual(Array(6).fill('2000'))
})

test.each([-1, 1.5, '10MB', null])('rejects the cache size %s', (stateStoreCacheMaxBytes) => {
  const options = { applicationId: 'app', bootstrapServers: 'localhost:1', stateStoreCacheMaxBytes }
  expect(() => new KafkaStreams(counting().build(), options as never)).toThrow(
    'Invalid value for stateStoreCacheMaxBytes: expected 0 or a positive integer',
  )
})
