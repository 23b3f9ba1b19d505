// Compares the final results of a topology with and without the record cache.
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { bytesOf } from '../../../protocol/records/binary.ts'
import {
  type KTable,
  Serdes,
  StreamsBuilder,
  Suppressed,
  TimeWindows,
  type Topology,
} from '../../../src/addons/streams/index.ts'
import { CacheBudget } from '../../../src/addons/streams/cache-budget.ts'
import type { RawRecord } from '../../../src/addons/streams/record-queue.ts'
import { RecordCounts } from '../../../src/addons/streams/record-counts.ts'
import { Task, type TaskOptions } from '../../../src/addons/streams/task.ts'
import { topologies } from './topologies.ts'

const text = { key: Serdes.string, value: Serdes.string }
const slash = (one: unknown, other: unknown) => `${one}/${other}`
const windowed = ({ key, window }) => `${key}@${window.start}`
const countsOf = (builder: StreamsBuilder, topic: string) =>
  builder.stream(topic, text).groupByKey().windowedBy(TimeWindows.ofSizeAndGrace(10, 5)).count()

/** Counts the rows with each value, which is correct only if every old value is. */
function countValues<K>(table: KTable<K, string>): void {
  const counts = table.groupBy((_key, value) => [value, value], text).count()
  counts.mapValues(String, Serdes.string).toStream().to('out')
}

/** Topologies in which both inputs of a join have updates in the cache at the same time. */
const joins: typeof topologies = {
  'count-of-join'(builder) {
    countValues(builder.table('a', text).join(builder.table('b', text), slash))
  },
  'count-of-outer-join'(builder) {
    countValues(builder.table('a', text).outerJoin(builder.table('b', text), slash))
  },
  'count-of-three-tables'(builder) {
    const counts = builder.stream('a', text).groupByKey().count()
    const rows = builder.table('a', text).filter((_key, value) => value !== 'x')
    countValues(counts.leftJoin(builder.table('b', text), slash).join(rows, slash))
  },
  'count-of-windows'(builder) {
    countValues(countsOf(builder, 'a').mapValues(String))
  },
  'windowed-table-join'(builder) {
    const both = countsOf(builder, 'a').outerJoin(countsOf(builder, 'b'), slash)
    both.toStream().selectKey(windowed).to('out', text)
  },
  'suppressed-join'(builder) {
    const both = builder.table('a', text).join(builder.table('b', text), slash, Serdes.string)
    both.suppress(Suppressed.untilTimeLimit(12)).toStream().to('out')
  },
  'stream-with-joined-table'(builder) {
    const both = builder.table('a', text).join(builder.table('b', text), slash)
    builder.stream('a', text).leftJoin(both, slash).to('out', text)
  },
}

/** The results of these depend on intermediate values, which fail or are part of the aggregate. */
const NOT_COMPARABLE = ['with-failures-session', 'table-aggregate']
/** In these, an intermediate value can raise the timestamp of a result or leave an empty group. */
const REGROUPED = /^(count-of|table-count|table-reduce|foreign-key)/
/** In these, a row that is created and deleted within the cache does not update the result. */
const JOINED = /^(table-.*join|to-table)/
const ALL = { ...topologies, ...joins }
export const COMPARABLE = Object.keys(ALL).filter((name) => !NOT_COMPARABLE.includes(name))

/** Runs a whole topology in one task. Records for its own input topics are fed back. */
export function cachingTask(topology: Topology, maxBytes: number, more: Partial<TaskOptions> = {}) {
  const sent: RawRecord[] = []
  const warnings: string[] = []
  const budget = new CacheBudget(maxBytes, (message) => warnings.push(message))
  const wall = { ms: 0 }
  const context = { log: () => undefined, timestamp: () => 0 }
  const globals = new Map(
    topology.globalTables.map(({ source, store }) => [source.topics[0], store.build(context)]),
  )
  const task: Task = new Task({
    counts: new RecordCounts(topology),
    topology,
    part: topology.whole(),
    partition: 0,
    now: () => wall.ms,
    after: () => ({ cancel() {} }),
    send({ key, value, ...rest }) {
      const bytes = {
        key: key === null ? null : bytesOf(key),
        value: value === null ? null : bytesOf(value),
      }
      const record = { ...rest, ...bytes, partition: 0, offset: 0 }
      if (task.queueOf(record.topic) === undefined) sent.push(record)
      else task.queueOf(record.topic).add([record])
    },
    log: () => undefined,
    globalStores: new Map(Array.from(globals.values(), (store) => [store.name, store])),
    unreadable: 'fail',
    failed: 'fail',
    cache: maxBytes === 0 ? undefined : budget,
    ...more,
  })
  task.start()
  const work = () => {
    while (task.process());
  }
  let offset = 0
  return {
    task,
    sent,
    budget,
    warnings,
    pipe(
      topic: string,
      key: string | null,
      value: string | null,
      timestamp = 0,
      headers: RawRecord['headers'] = [],
    ) {
      const [keyBytes, valueBytes] = [key, value].map((one) =>
        one === null ? null : Buffer.from(one),
      )
      if (keyBytes !== null) globals.get(topic)?.restore(keyBytes, valueBytes, timestamp)
      if (task.queueOf(topic) === undefined) return
      const raw = {
        topic,
        partition: 0,
        offset: offset++,
        key: keyBytes,
        value: valueBytes,
        timestamp,
        headers,
      }
      task.queueOf(raw.topic).add([raw])
      work()
    },
    advance(ms: number) {
      wall.ms += ms
      task.punctuate()
      work()
    },
    /** Empties the cache, as before a commit. */
    commit() {
      while (task.emitCached()) work()
    },
  }
}

/**
 * Returns the last value of each output key, and the number of output records. `lines` are the
 * input lines of a transcript, and `seed` chooses when to commit.
 */
export function finalResults(
  name: string,
  lines: readonly string[],
  maxBytes: number,
  seed: number,
) {
  const builder = new StreamsBuilder()
  ALL[name](builder)
  const failed = name.startsWith('with-failures') ? 'skip' : 'fail'
  const { pipe, advance, commit, sent } = cachingTask(builder.build(), maxBytes, { failed })
  const random = seededRandom(seed)
  const orNull = (one: string) => (one === '-' ? null : one)
  for (const line of lines) {
    const [topic, time, key, value] = line.slice(2).split('\t')
    if (topic === 'wall') advance(Number(time))
    else pipe(topic, orNull(key), orNull(value), Number(time))
    if (randomBelow(random, 25) === 0) commit()
  }
  commit()
  const results = new Map<string, string>()
  for (const { topic, key, value, timestamp } of sent) {
    const id = `${topic} ${key}`
    const result = value === null ? null : normalized(name, `${value}`)
    if (result === null) results.delete(id)
    else
      results.set(
        id,
        REGROUPED.test(name) || JOINED.test(name) ? result : `${result} at ${timestamp}`,
      )
  }
  return { results: Array.from(results, (entry) => entry.join(' = ')).sort(), records: sent.length }
}

/** Returns null for an empty group. In 'table-reduce', it cancels added and subtracted values. */
function normalized(name: string, value: string): string | null {
  if (name !== 'table-reduce') return REGROUPED.test(name) && value === '0' ? null : value
  const count = value.split('+').length - (value.split('-').length - 1)
  return count === 0 ? null : String(count)
}

/** An unlimited cache, one that holds a few rows, and one that evicts every update. */
export const CACHE_SIZES = [Infinity, 1000, 1]
