// Generates a small topology with its input, and computes each table's final rows from the whole
// input at once. Every value is a sorted list of the events that contributed to it.
import assert from 'node:assert/strict'
import { randomBelow, seededRandom } from '../../../../base/random.ts'
import {
  type KTable,
  Serdes,
  SessionWindows,
  SlidingWindows,
  StreamsBuilder,
  Suppressed,
  TimeWindows,
} from '../../../../src/addons/streams/index.ts'
import { partitionOfKey } from '../../../../src/client/index.ts'

export type Scenario = ReturnType<typeof scenarioOf>
type Rows = Map<string, string[]>

interface Event {
  topic: string
  key: string
  id: string
  timestamp: number
}

interface Table {
  table: KTable<unknown, string[]>
  rows: Rows
  /** Only tables with the same kind of key can be joined. */
  keyKind: string
  /** A repeated record subtracts twice from a regrouped table, so its events can be missing. */
  isRegrouped?: boolean
}

export const INPUTS = ['a', 'b']
const KEYS = ['x', 'y', 'z']
const SIZE_MS = 10
/** The input is out of order by less than this, so no record is late. */
const GRACE_MS = 8
/** The start of the keys of the last records, which only advance each partition's stream time. */
const LAST = 'last'

const text = { key: Serdes.string, value: Serdes.string }
const list = Serdes.json<string[]>()
const union = (one?: string[], other?: string[]) => [...(one ?? []), ...(other ?? [])].sort()
const distinct = (ids: string[]) => [...new Set(ids)]
const hashOf = (ids: string[]) => Buffer.from(distinct(ids).join()).reduce((sum, c) => sum + c, 0)
const keyFor = (ids: string[]) => KEYS[hashOf(ids) % KEYS.length]
const isDeletion = (id: string) => hashOf([id]) % 4 === 0
const nameOf = (key) => (key.window ? `${key.key}@${key.window.start}-${key.window.end}` : key)

/** Subtracting an event that is not in the list leaves a mark. */
function without(ids: string[], removed: string[]): string[] {
  return removed.reduce(
    (rest, id) => (rest.includes(id) ? rest.toSpliced(rest.indexOf(id), 1) : union(rest, ['?'])),
    ids,
  )
}

function collect(pairs: [string, string[] | null][]): Rows {
  const rows: Rows = new Map()
  for (const [key, ids] of pairs) if (ids !== null) rows.set(key, union(rows.get(key), ids))
  return rows
}

const hopping = (advanceMs: number) => ({
  windows: TimeWindows.ofSizeAndGrace(SIZE_MS, GRACE_MS).advanceBy(advanceMs),
  containing: (time: number) =>
    Array.from({ length: SIZE_MS }, (_, back) => time - back)
      .filter((start) => start % advanceMs === 0)
      .map((start) => ({ start, end: start + SIZE_MS })),
})

/** `containing` gets the timestamp of an event, and the sorted timestamps of its key. */
const WINDOWS = {
  tumbling: hopping(SIZE_MS),
  hopping: hopping(SIZE_MS / 2),
  sliding: {
    windows: SlidingWindows.ofTimeDifferenceAndGrace(SIZE_MS, GRACE_MS),
    containing: (time: number, all: number[]) =>
      [...new Set(all.flatMap((other) => [other - SIZE_MS, other + 1]))]
        .filter((start) => start <= time && time <= start + SIZE_MS)
        .map((start) => ({ start, end: start + SIZE_MS })),
  },
  session: {
    windows: SessionWindows.ofInactivityGapAndGrace(SIZE_MS, GRACE_MS),
    containing(time: number, all: number[]) {
      const start = all.findLast((one, i) => one <= time && !(one - all[i - 1] <= SIZE_MS))
      const end = all.find((one, i) => one >= time && !(all[i + 1] - one <= SIZE_MS))
      return [{ start, end }]
    },
  },
}

function eventsOf(random, partitions: number): Event[] {
  let time = 100
  const events = Array.from({ length: 10 + randomBelow(random, 50) }, (_, i) => ({
    topic: INPUTS[randomBelow(random, 2)],
    key: KEYS[randomBelow(random, KEYS.length)],
    id: `e${i}`,
    timestamp:
      (time += randomBelow(random, 5)) - randomBelow(random, 2) * randomBelow(random, GRACE_MS - 1),
  }))
  for (let partition = 0; partition < partitions; partition++) {
    let key = LAST
    while (partitionOfKey(key, partitions) !== partition) key += '+'
    events.push(
      ...INPUTS.map((topic) => ({ topic, key, id: topic.repeat(partition + 1), timestamp: 1000 })),
    )
  }
  return events
}

/** Returns the functions that create a table from the input topics. */
function sourcesOf(builder, events: Event[], retentionMs: number) {
  const of = (topic: string) => events.filter((event) => event.topic === topic)
  const grouped = (topic: string) => builder.stream(topic, text).groupByKey()
  const add = (_key, id, ids) => union(ids, [id])
  const byKey = (some: Event[]) => collect(some.map(({ key, id }) => [key, [id]]))
  const valueOf = (id: string) => (isDeletion(id) ? null : [id])
  const windowed = (kind: string) => (topic: string) => ({
    table: builder
      .stream(topic, text)
      .mapValues((id) => [id], list)
      .groupByKey()
      .windowedBy(WINDOWS[kind].windows)
      .reduce(union, { retentionMs }),
    rows: collect(
      of(topic).flatMap(({ key, id, timestamp }) => {
        const times = of(topic).flatMap((other) => (other.key === key ? other.timestamp : []))
        times.sort((one, other) => one - other)
        const windows = WINDOWS[kind].containing(timestamp, times)
        return windows.map((window) => [nameOf({ key, window }), [id]])
      }),
    ),
    // A join cannot find a window that has expired because its topic is ahead of the other one.
    keyKind: retentionMs === 0 ? `expiring ${kind} ${topic}` : kind,
  })
  return {
    latest: (topic: string) => ({
      table: builder.stream(topic, text).mapValues(valueOf, list).toTable(),
      rows: collect([...new Map(of(topic).map(({ key, id }) => [key, valueOf(id)]))]),
      keyKind: 'plain',
    }),
    aggregate: (topic: string) => ({
      table: grouped(topic).aggregate(() => [], add, { value: list }),
      rows: byKey(of(topic)),
      keyKind: 'plain',
    }),
    cogroup: () => ({
      table: grouped('a')
        .cogroup(add)
        .cogroup(grouped('b'), add)
        .aggregate(() => [], { value: list }),
      rows: byKey(events),
      keyKind: 'plain',
    }),
    ...Object.fromEntries(Object.keys(WINDOWS).map((kind) => [kind, windowed(kind)])),
  }
}

/** The same holds for a table whose updates are delayed, so it is joined only with its own kind. */
const delayed = ({ keyKind }: Table, name: string) =>
  keyKind.startsWith('expiring') ? `${keyKind} ${name}` : keyKind

function suppressed(from: Table, name: string): Table {
  const how =
    from.keyKind === 'plain' ? Suppressed.untilTimeLimit(SIZE_MS) : Suppressed.untilWindowCloses()
  const rows = new Map([...from.rows].filter(([key]) => !key.startsWith(LAST)))
  const table = from.table.suppress(how)
  // A lookup in a suppressed table reads the window store, from which a closed window has expired.
  const stored = from.keyKind.startsWith('expiring') ? table.toStream().toTable() : table
  return { table: stored, rows, keyKind: delayed(from, name) }
}

const mapRows = ({ rows }: Table, map) => collect(Array.from(rows, ([key, ids]) => [key, map(ids)]))

const UNARY: Record<string, (from: Table, name: string) => Partial<Table>> = {
  mapValues(from) {
    const map = (ids: string[]) => ids.map((id) => `m${id}`)
    return { table: from.table.mapValues(map, list), rows: mapRows(from, map) }
  },
  filter: (from) => ({
    table: from.table.filter((_key, ids) => keyFor(ids) !== 'x'),
    rows: mapRows(from, (ids) => (keyFor(ids) === 'x' ? null : ids)),
  }),
  toTable: ({ table }) => ({ table: table.toStream().toTable() }),
  async: (from, name) => ({
    table: from.table
      .toStream()
      .mapValuesAsync(async (ids) => ids, { value: list })
      .toTable(),
    keyKind: delayed(from, name),
  }),
  groupBy: ({ table, rows }) => ({
    table: table
      .groupBy((_key, ids) => [keyFor(ids), ids], { key: Serdes.string, value: list })
      .reduce(union, without)
      .filter((_key, ids) => ids.length > 0),
    rows: collect(Array.from(rows.values(), (ids) => [keyFor(ids), ids])),
    keyKind: 'plain',
    isRegrouped: true,
  }),
}

function joined(method: string, left: Table, right: Table, { isForeign, as }): Table {
  const join = (one, other) =>
    distinct(
      union(
        one,
        other?.map((id) => `r${id}`),
      ),
    )
  const keys = [...left.rows.keys(), ...(method === 'outerJoin' ? right.rows.keys() : [])]
  const rows = collect(
    distinct(keys).map((key) => {
      const one = left.rows.get(key)
      const other = right.rows.get(isForeign ? keyFor(one) : key)
      return [key, method === 'join' && other === undefined ? null : join(one, other)]
    }),
  )
  const table = isForeign
    ? left.table[method](right.table, keyFor, join, { value: list })
    : left.table[method](right.table, join, { as, value: list })
  return { ...left, table, rows, isRegrouped: left.isRegrouped || right.isRegrouped }
}

/** Every table writes its updates to the topic `out`, with keys of the form 'TABLE KEY'. */
export function scenarioOf(seed: number, partitions = 1) {
  const random = seededRandom(seed)
  const pick = <T>(options: T[]): T => options[randomBelow(random, options.length)]
  const [builder, events] = [new StreamsBuilder(), eventsOf(random, partitions)]
  const retentionMs = pick([0, 10_000])
  const sources = sourcesOf(builder, events, retentionMs)
  const tables: Table[] = []
  const steps = [`retention ${retentionMs}`]
  const add = (step: string, table: Table) => steps.push(`t${tables.push(table) - 1} = ${step}`)
  for (let left = 1 + randomBelow(random, 2); left > 0; left--) {
    const [kind, topic, i] = [pick(Object.keys(sources)), pick(INPUTS), tables.length]
    add(`${kind}(${topic})`, sources[kind](topic))
    if (kind !== 'cogroup' && randomBelow(random, 3) === 0)
      add(`t${i}.suppress()`, suppressed(tables[i], `s${i}`))
  }
  for (let left = 2 + randomBelow(random, 5); left > 0; left--) {
    const from = pick([tables.at(-1), pick(tables)])
    const method = pick([...Object.keys(UNARY), 'groupBy', 'join', 'join', 'leftJoin', 'outerJoin'])
    const call = `t${tables.indexOf(from)}.${method}`
    if (method in UNARY) add(`${call}()`, { ...from, ...UNARY[method](from, `t${tables.length}`) })
    else {
      const other = pick(tables.filter(({ keyKind }) => keyKind === from.keyKind))
      const isForeign =
        from.keyKind === 'plain' && method !== 'outerJoin' && randomBelow(random, 4) === 0
      const as = (seed + left) % 3 === 0 && !isForeign ? `t${tables.length}` : undefined
      const step = `${call}(t${tables.indexOf(other)}${isForeign ? ', foreignKey' : ''}${as ? ', as' : ''})`
      add(step, joined(method, from, other, { isForeign, as }))
    }
  }
  if (partitions > 1) {
    // With one new key, the events of all partitions meet in the same windows.
    const regrouping = {
      stream: (topic) => builder.stream(topic, text).selectKey(() => 'all', Serdes.string),
    }
    const regrouped = events.map((event) => ({ ...event, key: 'all' }))
    const [kind, topic] = [pick(Object.keys(WINDOWS)), pick(INPUTS)]
    add(`${kind}(${topic}.selectKey())`, sourcesOf(regrouping, regrouped, 10_000)[kind](topic))
  }
  for (const [i, { table }] of tables.entries()) {
    const updates = table.toStream().selectKey((key) => `t${i} ${nameOf(key)}`)
    updates.to('out', { key: Serdes.string, value: list })
  }
  return { builder, events, tables, description: steps.join('; ') }
}

/**
 * Compares the records of `out` with the model. If input may have been repeated, so may events, and
 * there may be additional rows.
 */
export function assertResults({ tables, description }: Scenario, out, { mayRepeat = false } = {}) {
  const last = new Map<string, string[] | null>()
  for (const { key, value } of out) last.set(`${key}`, JSON.parse(`${value}`))
  for (const [i, { rows, isRegrouped }] of tables.entries()) {
    if (mayRepeat && isRegrouped) continue
    const found = [...last.keys()].filter((key) => key.startsWith(`t${i} `))
    for (const key of [
      ...rows.keys(),
      ...(mayRepeat ? [] : found.map((one) => one.split(' ')[1])),
    ]) {
      const ids = last.get(`t${i} ${key}`) ?? undefined
      const [actual, expected] = [ids && mayRepeat ? distinct(ids) : ids, rows.get(key)]
      const what = `row ${key} of t${i} is ${actual} instead of ${expected}, with ${description}`
      assert.deepEqual(actual, expected, what)
    }
  }
}
