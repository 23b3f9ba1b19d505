// Tests invalid arguments that only plain JavaScript can pass, and async functions, which the types
// allow.
import { expect, test } from 'vitest'
import {
  JoinWindows,
  KafkaStreams,
  type KStream,
  type KTable,
  type ProcessorContext,
  Serdes,
  SessionWindows,
  StreamsBuilder,
  Suppressed,
  TopologyTestDriver,
} from '../../../src/addons/streams/index.ts'

const text = { key: Serdes.string, value: Serdes.string }
type Stream = KStream<string, string>
type Table = KTable<string, string>

/** Every operator argument that is a function whose return value is used. */
const PLACES: Record<string, (stream: Stream, work: never, table: Table) => unknown> = {
  filter: (stream, work) => stream.filter(work),
  filterNot: (stream, work) => stream.filterNot(work),
  map: (stream, work) => stream.map(work, text),
  mapValues: (stream, work) => stream.mapValues(work, Serdes.json()).to('out'),
  flatMap: (stream, work) => stream.flatMap(work, text),
  flatMapValues: (stream, work) => stream.flatMapValues(work, Serdes.string),
  selectKey: (stream, work) => stream.selectKey(work, Serdes.string),
  groupBy: (stream, work) => stream.groupBy(work, text).count(),
  branch: (stream, work) => stream.split().branch(work, 'a').noDefaultBranch(),
  to: (stream, work) => stream.to(work),
  reduce: (stream, work) => stream.groupByKey().reduce(work),
  aggregate: (stream, work) => stream.groupByKey().aggregate(() => 'a', work, text),
  'aggregate ': (stream, work) => stream.groupByKey().aggregate(work, () => 'a', text),
  'aggregate  ': (stream, work) =>
    stream
      .groupByKey()
      .windowedBy(SessionWindows.ofInactivityGapWithNoGrace(10))
      .aggregate(
        () => 'a',
        () => 'a',
        work,
        text,
      ),
  join: (stream, work, table) => stream.join(table, work),
  leftJoin: (stream, work, table) => stream.leftJoin(table, work),
  outerJoin: (stream, work) =>
    stream.outerJoin(stream, work, JoinWindows.ofTimeDifferenceWithNoGrace(5)),
  cogroup: (stream, work) =>
    stream
      .groupByKey()
      .cogroup<string>(work)
      .aggregate(() => 'a', text),
  'leftJoin ': (_stream, work, table) => table.leftJoin(table, work, String),
  'filter ': (_stream, work, table) => table.filter(work),
  'filterNot ': (_stream, work, table) => table.filterNot(work),
  'mapValues ': (_stream, work, table) => table.mapValues(work),
  'groupBy ': (_stream, work, table) => table.groupBy(work, text).count(),
  'join ': (_stream, work, table) => table.join(table.mapValues(String), work),
  'outerJoin ': (_stream, work, table) => table.outerJoin(table.mapValues(String), work),
}

function run(build: (stream: Stream, table: Table) => unknown): void {
  const builder = new StreamsBuilder()
  build(builder.stream('in', text), builder.table('table', { ...text, as: 'table' }))
  // A `failedRecords` policy must not hide the error.
  const driver = new TopologyTestDriver(builder.build(), {
    failedRecords: 'skip',
    unreadableRecords: 'skip',
  })
  driver.createInputTopic('table', text.key, text.value).pipeInput('a', '1', 1)
  const input = driver.createInputTopic('in', text.key, text.value)
  input.pipeInput('a', '2', 2)
  input.pipeInput('a', '3', 3)
}

for (const [place, build] of Object.entries(PLACES)) {
  const operator = place.trim()
  test(`${place} rejects async functions, promises and non-functions`, () => {
    const rejected = `${operator} got an async function, but operators are synchronous`
    expect(() => run((stream, table) => build(stream, (async () => 'a') as never, table))).toThrow(
      rejected,
    )
    const compiled = () => Promise.reject(new Error('later'))
    expect(() => run((stream, table) => build(stream, compiled as never, table))).toThrow(rejected)
    const nothing = () => run((stream, table) => build(stream, { a: 1 } as never, table))
    expect(nothing).toThrow(`${operator} expects a function, but got Object`)
  })
}

test('rejects a serde that returns promises, regardless of the error policy', () => {
  const late = { serialize: async () => Buffer.of(1), deserialize: async () => 'a' } as never
  expect(() => run((stream) => stream.to('out', { value: late }))).toThrow(
    'serialize() of a serde returned a promise',
  )
  const builder = new StreamsBuilder()
  builder.stream('in', { key: Serdes.string, value: late }).to('out', text)
  const driver = new TopologyTestDriver(builder.build(), { unreadableRecords: 'skip' })
  expect(() => driver.createInputTopic('in', text.key, text.value).pipeInput('a', 'b')).toThrow(
    'deserialize() of a serde returned a promise',
  )
})

test.each<[string, (stream: Stream) => unknown]>([
  ['foreach', (stream) => stream.foreach(async () => undefined)],
  ['foreach', (stream) => stream.foreach(() => Promise.resolve())],
  ['peek', (stream) => stream.peek(async () => undefined)],
  ['a processor', (stream) => stream.process(() => async () => undefined)],
  ['a processor', (stream) => stream.processValues(() => () => Promise.resolve())],
  [
    'schedule',
    (stream) =>
      stream.process((context) => {
        context.schedule(10, 'stream-time', async () => undefined)
        return () => undefined
      }),
  ],
])('%s refuses work that would outlast the commit of its record', (operator, build) => {
  expect(() => run(build)).toThrow(new RegExp(`${operator} got an async function.* foreachAsync`))
})

test('foreach and peek may return any other value', () => {
  const seen: string[] = []
  run((stream) => stream.peek((key) => seen.push(key)).foreach((key) => seen.push(key)))
  expect(seen).toEqual(['a', 'a', 'a', 'a'])
})

test('a processor cannot forward a record after its call has returned', async () => {
  let context: ProcessorContext<string, string> | undefined
  run((stream) =>
    stream.process<string, string>((given) => {
      context = given
      return (record) => given.forward(record)
    }),
  )
  const record = { key: 'a', value: 'b', timestamp: 0, headers: [] }
  expect(() => context!.forward(record)).toThrow(
    'KSTREAM-PROCESSOR-0000000003 called forward() after it had returned',
  )
})

const windows = { sizeMs: 10 } as never
const near = JoinWindows.ofTimeDifferenceWithNoGrace(5)
const byKey = (value: string) => value
const options = { applicationId: 'a', bootstrapServers: 'a:1' }
const topology = () => new StreamsBuilder().build()

/** Code that the compiler would reject, with the expected error message. */
const REJECTED: [string, (stream: Stream, table: Table, builder: StreamsBuilder) => unknown][] = [
  ['join of two streams expects JoinWindows, but got undefined', (a) => a.join(a as never, byKey)],
  ['leftJoin of two streams expects JoinWindows', (a) => a.leftJoin(a as never, byKey)],
  [
    'outerJoin on a stream expects another KStream, but got KTable',
    (a, b) => a.outerJoin(b as never, String, near),
  ],
  [
    'the size of a join window: expected an integer of 0 or more, but got -1',
    () => near.before(-6),
  ],
  ['suppress expects Suppressed.untilWindowCloses()', (_a, table) => table.suppress(5 as never)],
  [
    'untilWindowCloses requires a windowed table',
    (_a, table) => table.suppress(Suppressed.untilWindowCloses()),
  ],
  [
    "whenFull: expected 'fail' with untilWindowCloses",
    () => Suppressed.untilWindowCloses({ whenFull: 'emit' }),
  ],
  [
    'maxRecords of suppress: expected an integer greater than 0, but got 0',
    () => Suppressed.untilTimeLimit(1, { maxRecords: 0 }),
  ],
  [
    'cogroup expects the result of groupByKey() or groupBy(), but got KStream',
    (a) =>
      a
        .groupByKey()
        .cogroup(byKey)
        .cogroup(a as never, byKey),
  ],
  [
    "topic in is read with both reset 'earliest' and reset 'latest'",
    (_a, _b, all) => all.stream(/i./, { ...text, reset: 'latest' }),
  ],
  [
    'two different streams use the repartition topic one-repartition',
    (a) => a.repartition({ name: 'one' }).repartition({ name: 'one' }),
  ],
  ['join expects a table or a stream, but got undefined', (a) => a.join(undefined as never, byKey)],
  [
    'join with a GlobalKTable expects the arguments (table, select, joiner)',
    (a, _table, builder) => a.join(builder.globalTable('all', text) as never, byKey),
  ],
  [
    'join with a KTable expects the arguments (table, joiner)',
    (a, table) => a.join(table as never, byKey, {} as never),
  ],
  [
    'outerJoin does not support a foreign key',
    (_a, table) => table.outerJoin(table, String, byKey as never),
  ],
  [
    'leftJoin on a table expects another KTable, but got KStream',
    (a, b) => b.leftJoin(a as never, byKey),
  ],
  ['merge expects a KStream, but got KTable', (a, table) => a.merge(table as never)],
  [
    'windowedBy expects TimeWindows, SlidingWindows or Sess',
    (a) => a.groupByKey().windowedBy(windows),
  ],
  [
    'but got RegExp. A pattern is supported only by stream()',
    (_a, _b, all) => all.table(/a.*/ as never, text),
  ],
  ['at most one pattern', (_a, _b, all) => all.stream([/a.*/, /b.*/], text)],
  ['value: Serdes.string }, but key is undefined', (_a, _b, all) => all.stream('x', {} as never)],
  ['stream expects serdes', (_a, _b, all) => all.stream('x', undefined as never)],
  ['table expects a single topic name', (_a, _b, all) => all.table(['x', 'y'] as never, text)],
  [
    'KafkaStreams expects the result of builder.build(), but got StreamsBuilder',
    (_a, _b, builder) => new KafkaStreams(builder as never, options),
  ],
  [
    'bootstrapServers: expected a non-empty string, but got Array',
    () => new KafkaStreams(topology(), { ...options, bootstrapServers: ['a:1'] as never }),
  ],
  [
    "processingGuarantee: expected 'at_least_once' or 'exactly_once_v2', but got 'exactly_once'",
    () =>
      new KafkaStreams(topology(), { ...options, processingGuarantee: 'exactly_once' as never }),
  ],
  [
    "failedRecords: expected 'fail', 'skip' or { deadLetterTopic: 'TOPIC' }, but got 'ignore'",
    () => new TopologyTestDriver(topology(), { failedRecords: 'ignore' as never }),
  ],
]

test.each(REJECTED)('%s', (sentence, write) => {
  const builder = new StreamsBuilder()
  const [stream, table] = [builder.stream('in', text), builder.table('table', text)]
  expect(() => write(stream, table, builder)).toThrow(sentence)
})

test.each([
  ['flatMap', undefined, 'flatMap expects its mapper to return an array, but got undefined'],
  ['flatMap', [1], 'flatMap expects [key, value] pairs, but got the number 1'],
  ['flatMapValues', null, 'flatMapValues expects its mapper to return an array, but got null'],
] as const)('%s names itself when its mapper returns %j', (operator, result, message) => {
  const builder = new StreamsBuilder()
  const stream = builder.stream('in', text)
  if (operator === 'flatMap') stream.flatMap(() => result as never)
  else stream.flatMapValues(() => result as never)
  const input = new TopologyTestDriver(builder.build()).createInputTopic('in', text.key, text.value)
  expect(() => input.pipeInput('a', 'b')).toThrow(message)
})
