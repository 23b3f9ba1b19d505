// One small topology for each operator and window type, by name. They mirror the topologies in
// test/e2e/streams-operators/Topologies.java.
import {
  JoinWindows,
  keyValueStoreBuilder,
  type KGroupedStream,
  type KStream,
  type ProcessorContext,
  Serdes,
  SessionWindows,
  SlidingWindows,
  type StreamRecord,
  StreamsBuilder,
  Suppressed,
  TimeWindows,
  type Windowed,
} from '../../../src/addons/streams/index.ts'

const text = { key: Serdes.string, value: Serdes.string }
const isLong = (_key: string, value: string) => value !== null && value.length > 1
const withSlash = (value: string | null, other: string | null) => `${value}/${other}`
const joined = (one: string, other: string) => one + other
const byValue = (_key: string, value: string) => value
const foreignKey = (value: string) => (value === 'zzz' ? null : value)
const near = (ms: number, graceMs: number) => JoinWindows.ofTimeDifferenceAndGrace(ms, graceMs)
const streamA = (builder: StreamsBuilder) => builder.stream('a', text)
const streamB = (builder: StreamsBuilder) => builder.stream('b', text)
const nothing = () => ''
const inText = { value: Serdes.string }

export const topologies: Record<string, (builder: StreamsBuilder) => void> = {
  filter(builder) {
    const a = builder.stream('a', text)
    a.filter(isLong).to('out')
    a.filterNot(isLong).to('out-2')
  },
  map(builder) {
    const a = builder.stream('a', text)
    a.map((key, value) => [value, key], text).to('out')
    a.mapValues((value, key) => `${key}=${value}`, Serdes.string).to('out-2')
  },
  'flat-map'(builder) {
    const a = builder.stream('a', text)
    const isThere = (_key: string, value: string) => value !== null
    const letters = (key: string, value: string) =>
      value.split('').map((each) => [each, key] as const)
    a.filter(isThere).flatMap(letters, text).to('out')
    a.filter(isThere)
      .flatMapValues((value) => value, Serdes.string)
      .to('out-2')
  },
  split(builder) {
    const all = builder
      .stream('a', text)
      .split()
      .branch((_key, value) => value === null, 'none')
      .branch(isLong, 'long')
      .defaultBranch('rest')
    all.none.to('out')
    all.long.to('out-2')
    all.rest.to('out-3')
  },
  merge(builder) {
    builder.stream('a', text).merge(builder.stream('b', text)).to('out')
  },
  repartition(builder) {
    const a = builder.stream('a', text)
    const moved = () => a.selectKey(byValue)
    moved().repartition(text).to('out')
    moved()
      .repartition({ ...text, name: 'named' })
      .to('out-2')
  },
  count(builder) {
    const counts = builder.stream('a', text).groupByKey().count()
    counts.mapValues(String, Serdes.string).toStream().to('out')
  },
  'count-by-value'(builder) {
    const a = builder.stream('a', text)
    const counts = a.groupBy((_key, value) => value, text).count()
    counts.toStream().mapValues(String, Serdes.string).to('out')
  },
  reduce(builder) {
    builder.stream('a', text).groupByKey().reduce(joined).toStream().to('out')
  },
  aggregate(builder) {
    const a = builder.stream('a', text).groupByKey()
    const how = { as: 'sums', value: Serdes.string }
    a.aggregate(
      () => '',
      (key, value, sum) => sum + key + value,
      how,
    )
      .toStream()
      .to('out')
  },
  tumbling(builder) {
    const windows = TimeWindows.ofSizeWithNoGrace(10)
    const a = builder.stream('a', text).groupByKey().windowedBy(windows)
    windowed(a.count().toStream()).to('out')
  },
  hopping(builder) {
    const windows = TimeWindows.ofSizeAndGrace(10, 7).advanceBy(4)
    const a = builder.stream('a', text).groupByKey().windowedBy(windows)
    windowed(a.reduce(joined).toStream()).to('out')
  },
  session(builder) {
    const windows = SessionWindows.ofInactivityGapAndGrace(5, 6)
    const a = builder.stream('a', text).groupByKey().windowedBy(windows)
    const sums = a.aggregate(
      () => '',
      (_key, value, sum) => sum + value,
      (_key, one, other) => `${one}+${other}`,
      { value: Serdes.string },
    )
    windowed(sums.toStream()).to('out')
  },
  'session-count'(builder) {
    const windows = SessionWindows.ofInactivityGapWithNoGrace(5)
    const a = builder.stream('a', text).groupBy((_key, value) => value, text)
    windowed(a.windowedBy(windows).count().toStream()).to('out')
  },
  'stream-table-join'(builder) {
    const a = builder.stream('a', text)
    const table = builder.table('b', text)
    a.join(table, withSlash).to('out', text)
    a.leftJoin(table, withSlash).to('out-2', text)
    a.selectKey((_key, value) => value, Serdes.string)
      .join(table, withSlash)
      .to('out-3', text)
  },
  'global-table-join'(builder) {
    const a = builder.stream('a', text)
    const table = builder.globalTable('b', text)
    a.join(table, (_key, value) => value, withSlash).to('out', text)
    a.leftJoin(table, (_key, value) => value, withSlash).to('out-2', text)
  },
  'table-join'(builder) {
    const a = builder.table('a', text)
    a.join(builder.table('b', text), withSlash, Serdes.string).toStream().to('out')
  },
  'table-left-join'(builder) {
    const a = builder.table('a', text)
    a.leftJoin(builder.table('b', text), withSlash, Serdes.string).toStream().to('out')
  },
  'table-outer-join'(builder) {
    const a = builder.table('a', text)
    a.outerJoin(builder.table('b', text), withSlash, Serdes.string).toStream().to('out')
  },
  table(builder) {
    const a = builder.table('a', text)
    a.toStream().to('out')
    a.filter(isLong).toStream().to('out-2')
    a.mapValues((value) => value + value, Serdes.string)
      .toStream()
      .to('out-3')
  },
  'table-store'(builder) {
    builder
      .table('a', { ...text, as: 'rows' })
      .filter(isLong)
      .toStream()
      .to('out')
  },
  'table-count'(builder) {
    const groups = builder.table('a', text).groupBy((key, value) => [value, key], text)
    groups.count().toStream().mapValues(String, Serdes.string).to('out')
  },
  'table-reduce'(builder) {
    const groups = builder.table('a', text).groupBy((_key, value) => [value[0]!, value], text)
    const sums = groups.reduce(
      (sum, value) => `${sum}+${value}`,
      (sum, value) => `${sum}-${value}`,
    )
    sums.toStream().to('out')
  },
  'table-aggregate'(builder) {
    const groups = builder.table('a', text).groupBy((_key, value) => [value[0]!, value], text)
    const sums = groups.aggregate(
      () => '',
      (_key, value, sum) => `${sum}+${value}`,
      (_key, value, sum) => `${sum}-${value}`,
      { value: Serdes.string },
    )
    sums
      .filter((_key, value) => value.length < 12)
      .toStream()
      .to('out')
  },
  'to-table'(builder) {
    const a = builder.stream('a', text)
    const table = a.toTable()
    const moved = a.selectKey(byValue, Serdes.string).toTable()
    table.join(moved, withSlash, Serdes.string).toStream().to('out')
  },
  processor(builder) {
    const last = keyValueStoreBuilder('last', text)
    const supplier = (context: ProcessorContext<string, string>) => {
      const store = context.getStateStore(last)
      const all = (kind: string) => (timestamp: number) => {
        for (const [key, value] of store.all()) {
          context.forward({ key, value: `${kind} ${value}`, timestamp, headers: [] })
        }
      }
      context.schedule(10, 'stream-time', all('stream'))
      context.schedule(10, 'wall-clock-time', all('wall'))
      return ({ key, value }: StreamRecord<string, string>) => {
        if (key !== null) store.put(key, value)
      }
    }
    builder
      .stream('a', text)
      .process(supplier, { ...text, stores: [last] })
      .to('out')
  },
  'same-topic'(builder) {
    streamA(builder)
      .filter((_key, value) => value !== null)
      .to('out')
    streamA(builder).groupByKey().reduce(joined).toStream().to('out')
  },
  pattern(builder) {
    builder.stream(/a|c/, text).to('out')
    builder.stream(/b.*/g, text).to('out-2')
  },
  'stream-join'(builder) {
    streamA(builder).join(streamB(builder), withSlash, near(6, 4)).to('out', text)
  },
  'stream-left-join'(builder) {
    streamA(builder).leftJoin(streamB(builder), withSlash, near(5, 0)).to('out', text)
  },
  'stream-outer-join'(builder) {
    streamA(builder).outerJoin(streamB(builder), withSlash, near(3, 8).before(9)).to('out', text)
  },
  'stream-later-join'(builder) {
    streamA(builder)
      .outerJoin(streamB(builder), withSlash, near(12, 3).before(-2), { name: 'later' })
      .to('out', text)
  },
  'stream-moved-join'(builder) {
    const moved = streamA(builder).selectKey(byValue, Serdes.string)
    moved.leftJoin(streamB(builder).selectKey(byValue), withSlash, near(8, 20)).to('out', text)
  },
  'stream-self-join'(builder) {
    const a = streamA(builder)
    a.join(a, withSlash, near(4, 2)).to('out', text)
  },
  sliding(builder) {
    const a = streamA(builder)
      .groupByKey()
      .windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(10, 12))
    windowed(a.reduce(joined).toStream()).to('out')
  },
  'sliding-count'(builder) {
    const a = streamA(builder).groupBy(byValue, text)
    windowed(a.windowedBy(SlidingWindows.ofTimeDifferenceWithNoGrace(25)).count().toStream()).to(
      'out',
    )
  },
  'suppress-windows'(builder) {
    const windows = TimeWindows.ofSizeAndGrace(10, 5).advanceBy(5)
    const counts = streamA(builder).groupByKey().windowedBy(windows).count()
    windowed(counts.suppress(Suppressed.untilWindowCloses()).toStream()).to('out')
  },
  'suppress-sessions'(builder) {
    const windows = SessionWindows.ofInactivityGapAndGrace(5, 4)
    const counts = streamA(builder).groupByKey().windowedBy(windows).count()
    windowed(counts.suppress(Suppressed.untilWindowCloses({ name: 'final' })).toStream()).to('out')
  },
  'suppress-sliding'(builder) {
    const windows = SlidingWindows.ofTimeDifferenceAndGrace(6, 3)
    const counts = streamA(builder).groupByKey().windowedBy(windows).count()
    windowed(counts.suppress(Suppressed.untilWindowCloses()).toStream()).to('out')
  },
  'suppress-time'(builder) {
    const held = builder.table('a', text).suppress(Suppressed.untilTimeLimit(12, { maxRecords: 2 }))
    held.toStream().to('out')
    streamB(builder).leftJoin(held, withSlash).to('out-2', text)
  },
  cogroup(builder) {
    const both = cogroup(streamA(builder).groupByKey(), streamB(builder).groupBy(byValue, text))
    both.aggregate(nothing, inText).toStream().to('out')
  },
  'cogroup-windows'(builder) {
    const both = cogroup(streamA(builder).groupByKey(), streamB(builder).groupByKey())
    const sums = both.windowedBy(TimeWindows.ofSizeAndGrace(10, 5)).aggregate(nothing, inText)
    windowed(sums.toStream()).to('out')
  },
  'cogroup-sliding'(builder) {
    const both = cogroup(streamA(builder).groupByKey(), streamB(builder).groupByKey())
    const sums = both
      .windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(7, 9))
      .aggregate(nothing, inText)
    windowed(sums.toStream()).to('out')
  },
  'cogroup-sessions'(builder) {
    const both = cogroup(streamA(builder).groupByKey(), streamB(builder).groupByKey())
    const sums = both
      .windowedBy(SessionWindows.ofInactivityGapAndGrace(5, 6))
      .aggregate(nothing, (_key, one, other) => `${one}|${other}`, inText)
    windowed(sums.toStream()).to('out')
  },
  'foreign-key-join'(builder) {
    const a = builder.table('a', text)
    a.join(builder.table('b', text), foreignKey, withSlash).toStream().to('out', text)
  },
  'foreign-key-left-join'(builder) {
    const a = builder.table('a', text)
    const how = { name: 'named', as: 'joined', ...inText }
    a.leftJoin(builder.table('b', text), foreignKey, withSlash, how).toStream().to('out')
  },
  'foreign-key-count'(builder) {
    const rows = builder
      .table('a', text)
      .join(builder.table('b', text), foreignKey, withSlash, inText)
    const counts = rows.groupBy((key, value) => [value, key], text).count()
    counts.toStream().mapValues(String, Serdes.string).to('out')
  },
  // These run with failedRecords: 'skip'.
  'with-failures-flat-map'(builder) {
    const parts = streamA(builder).flatMapValues(
      (value) => ['first', value ?? 'null', 'last'],
      Serdes.string,
    )
    failing(parts).to('out')
    parts.to('out-2')
  },
  'with-failures-left-join'(builder) {
    failing(streamA(builder).leftJoin(streamB(builder), withSlash, near(5, 3))).to('out')
  },
  'with-failures-outer-join'(builder) {
    failing(streamA(builder).outerJoin(streamB(builder), withSlash, near(5, 3))).to('out')
  },
  'with-failures-session'(builder) {
    const grouped = streamA(builder)
      .filter((_key, value) => value !== null)
      .groupByKey()
    const table = grouped
      .windowedBy(SessionWindows.ofInactivityGapAndGrace(5, 10))
      .reduce(withSlash)
    failing(windowed(table.toStream())).to('out')
  },
  'with-failures-suppress'(builder) {
    const grouped = streamA(builder)
      .filter((_key, value) => value !== null)
      .groupByKey()
    const table = grouped
      .windowedBy(TimeWindows.ofSizeAndGrace(10, 5).advanceBy(5))
      .reduce(withSlash)
    failing(windowed(table.suppress(Suppressed.untilWindowCloses()).toStream())).to('out')
  },
  'with-failures-punctuator'(builder) {
    const punctuated = streamA(builder).process((context) => {
      for (const type of ['stream-time', 'wall-clock-time'] as const) {
        context.schedule(10, type, (timestamp) => {
          for (const value of ['first', 'zzz', 'last']) {
            context.forward({ key: 'k', value, timestamp, headers: [] })
          }
          throw new Error('punctuator')
        })
      }
      return () => undefined
    }, text)
    failing(punctuated).to('out')
  },
}

function failing(stream: KStream<string, string>): KStream<string, string> {
  return stream.mapValues((value) => {
    if (value?.includes('zzz')) throw new Error(value)
    return value
  }, Serdes.string)
}

function cogroup(one: KGroupedStream<string, string>, other: KGroupedStream<string, string>) {
  return one
    .cogroup<string>((_key, value, sum) => `${sum}+${value}`)
    .cogroup(other, (_key, value, sum) => `${sum}-${value}`)
}

function windowed(stream: KStream<Windowed<string>, string | number | null>) {
  return stream.map(
    ({ key, window }, value) => [
      `${key}@${window.start}..${window.end}`,
      value === null ? null : String(value),
    ],
    { key: Serdes.string, value: Serdes.string },
  )
}
