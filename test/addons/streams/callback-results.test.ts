// Callbacks in plain JavaScript can return null, undefined or a value of the wrong type.
import { expect, test } from 'vitest'
import {
  keyValueStoreBuilder,
  Serdes,
  SessionWindows,
  StreamsBuilder,
  TopologyTestDriver,
} from '../../../src/addons/streams/index.ts'
import { text } from './stage.ts'

/** Sends a=1 and b=2 through the stream that `build` returns, and lists its records. */
async function resultsOf(build, consumed = {}) {
  const [builder, seen] = [new StreamsBuilder(), []]
  build(builder.stream('in', { ...text, ...consumed }), builder)?.foreach((...pair) =>
    seen.push(pair),
  )
  const driver = new TopologyTestDriver(builder.build())
  const input = driver.createInputTopic('in', Serdes.string, Serdes.string)
  input.pipeInput('a', '1', 10)
  input.pipeInput('b', '2', 20)
  await driver.settled()
  return seen
}

const counts = (stream) => stream.groupByKey(text).count().toStream()
const forwarding = (change) => (context) => (record) => context.forward(change(record))
const store = keyValueStoreBuilder('rows', text)

test.each<[string, (stream, of, builder) => unknown]>([
  ['mapValues', (s, of) => counts(s.mapValues(of))],
  ['mapValuesAsync', (s, of) => counts(s.mapValuesAsync(async (v) => of(v)))],
  ['map', (s, of) => counts(s.map((_, v) => [of(v), of(v)]))],
  ['flatMap', (s, of) => counts(s.flatMap((_, v) => [[of(v), of(v)]]))],
  ['flatMapValues', (s, of) => counts(s.flatMapValues((v) => [of(v)]))],
  ['selectKey', (s, of) => counts(s.selectKey((_, v) => of(v)))],
  [
    'process',
    (s, of) =>
      counts(s.process(forwarding((r) => ({ ...r, key: of(r.value), value: of(r.value) })))),
  ],
  [
    'aggregate',
    (s, of) =>
      s
        .groupByKey()
        .aggregate(String, (_, v) => of(v), text)
        .toStream(),
  ],
  [
    'a key of table.groupBy',
    (s, of) =>
      s
        .toTable()
        .groupBy((k, v) => [of(v), k], text)
        .count()
        .toStream(),
  ],
  [
    'a value of table.groupBy',
    (s, of) =>
      s
        .toTable()
        .groupBy((k, v) => [k, of(v)], text)
        .count()
        .toStream(),
  ],
  [
    'a JSON check',
    (_, of, b) => counts(b.stream('in', { ...text, value: Serdes.json((v) => of(`${v}`)) })),
  ],
  [
    'a deserializer',
    (_, of, b) =>
      counts(
        b.stream('in', { ...text, value: { ...Serdes.string, deserialize: (v) => of(`${v}`) } }),
      ),
  ],
  [
    'a value for a store',
    (s, of) =>
      s.process(
        (context) => (record) => {
          context.getStateStore(store).put('row', of(record.value))
          context.forward({ ...record, value: context.getStateStore(store).get('row') })
        },
        { stores: [store] },
      ),
  ],
])('undefined acts as null in %s', async (_, build) => {
  const run = (missing) => resultsOf((s, b) => build(s, (v) => (v === '1' ? v : missing), b))
  const expected = await run(null)
  expect(expected).not.toEqual([])
  expect(await run(undefined)).toStrictEqual(expected)
})

test("a stream's next callback can still test for undefined", async () => {
  const known = (s) => s.mapValues((v) => ({ 1: 'one' })[v]).filter((_, v) => v !== undefined)
  expect(await resultsOf(known)).toEqual([['a', 'one']])
})

test.each([null, undefined])(
  'a global left join keeps a record whose selector returns %s',
  async (key) => {
    const joined = (s, b) =>
      s.leftJoin(
        b.globalTable('all', text),
        () => key,
        (v, o) => `${v}+${o}`,
      )
    expect((await resultsOf(joined)).join(' ')).toBe('a,1+null b,2+null')
  },
)

test('null keys pass through every repartition topic before a left join', async () => {
  const joined = (s, b) =>
    s
      .selectKey(() => null, Serdes.string)
      .repartition()
      .repartition()
      .leftJoin(b.table('rows', text), (v, o) => `${v}+${o}`)
  expect((await resultsOf(joined)).join(' ')).toBe(',1+null ,2+null')
})

const written = (value, serde) => (s) => s.mapValues(() => value, serde).to('out')

test.each<[string, (stream) => unknown]>([
  ["map expects [key, value] pairs, but got 'ab'", (s) => s.map(() => 'ab')],
  [
    'map expects [key, value] pairs, but got Object',
    (s) => s.map((key, value) => ({ key, value })),
  ],
  ["flatMap expects [key, value] pairs, but got 'ab'", (s) => s.flatMap(() => ['ab', 'cd'])],
  [
    "groupBy expects [key, value] pairs, but got 'ab'",
    (s) =>
      s
        .toTable()
        .groupBy(() => 'ab', text)
        .count()
        .toStream(),
  ],
  [
    'to expects its function to return a topic name, but got undefined',
    (s) => s.to(() => undefined),
  ],
  [
    "forward() expects a record such as { ...record, value }, but got '1'",
    (s) => s.process(forwarding((r) => r.value)),
  ],
  ['Invalid timestamp NaN', (s) => s.process(forwarding((r) => ({ ...r, timestamp: NaN })))],
  ['Serdes.string expects a string, but got the number 1', written(1, Serdes.string)],
  ['Serdes.string expects a string, but got Array', written(['a'], Serdes.string)],
  ["Serdes.long expects a number, but got '1'", written('1', Serdes.long)],
  ["Serdes.integer expects an integer, but got 'a'", written('a', Serdes.integer)],
  ['Serdes.integer expects an integer, but got the number 1.5', written(1.5, Serdes.integer)],
  ['Serdes.double expects a number, but got Object', written({}, Serdes.double)],
  ['Set cannot be serialized as JSON', written(new Set([1]), Serdes.json())],
  ['the number NaN cannot be serialized as JSON', written(NaN, Serdes.json())],
  ["expects { key, window }, but got 'a'", written('a', Serdes.timeWindowed(Serdes.string, 1))],
])('reports that %s', async (message, build) => {
  await expect(resultsOf(build)).rejects.toThrow(message)
})

const timestamps = (s) => s.process(forwarding((r) => ({ ...r, value: r.timestamp })))

test.each([new Date(70), '70', 70n])('a timestamp extractor may return %o', async (time) => {
  const results = await resultsOf(timestamps, { timestamp: () => time })
  expect(results.map(([, ms]) => ms)).toEqual([70, 70])
})

test.each(['2026-01-01', '', true, [[]]])('rejects the timestamp %o', async (time) => {
  await expect(resultsOf(timestamps, { timestamp: () => time })).rejects.toThrow('milliseconds')
})

test('a forwarded record without a timestamp gets that of its input', async () => {
  const bare = forwarding(({ key, value }) => ({ key, value }))
  expect((await resultsOf((s) => timestamps(s.process(bare)))).join(' ')).toBe('a,10 b,20')
})

test('the aggregator receives the null that a session merger returns', async () => {
  const sessions = (s) =>
    s
      .groupBy(() => 'all', text)
      .windowedBy(SessionWindows.ofInactivityGapAndGrace(10, 0))
      .aggregate(
        () => 'new',
        (_, v, sum) => `${sum}+${v}`,
        () => null,
        text,
      )
      .toStream()
  expect((await resultsOf(sessions)).map(([, sum]) => sum)).toEqual(['new+1', null, 'null+2'])
})
