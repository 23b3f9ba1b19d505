// Checks one step of a run against its definition, given what its parents emitted in the same run.
// It knows nothing about stores or old values, and it does not model windowed aggregations or
// suppression.
import { isDeepStrictEqual } from 'node:util'
import { callbacksOf, GRACE_MS, JOIN_MS, type Plan, type Step, tablesBefore } from './plan.ts'
import type { Emitted } from './run.ts'

type Pair = [string | null, string | null]

/** Returns the table that a list of updates leaves. */
const rowsOf = (updates: Pair[]) =>
  new Map([...new Map(updates)].filter(([key, value]) => key !== null && value !== null))

const pairsOf = (records: Pick<Emitted, 'key' | 'value'>[]): Pair[] =>
  records.map(({ key, value }) => [key, value])

const isComplete = ({ key, value }: Emitted) => key !== null && value !== null

function folded(records: Pair[], add) {
  const rows = new Map()
  for (const [key, value] of records)
    if (key !== null && value !== null) rows.set(key, add(key, value, rows.get(key) ?? null))
  return [...rows]
}

/** The results of one record. */
const STREAMS = {
  filter: (k, v, { f }) => (f.test(k, v) ? [[k, v]] : []),
  split: (k, v, { f }) => (f.test(k, v) ? [[k, v]] : []),
  map: (k, v, { f }) => [f.pair(k, v)],
  process: (k, v, { f }) => [f.pair(k, v)],
  mapValues: (k, v, { f }) => [[k, f.value(k, v)]],
  selectKey: (k, v, { f }) => [[f.key(k, v), v]],
  flatMap: (k, v, { f }) => f.indexes(k, v).map((i) => f.pair(k, v, i)),
  flatMapValues: (k, v, { f }) => f.indexes(k, v).map((i) => [k, f.value(k, v, i)]),
  merge: (k, v) => [[k, v]],
  toStream: (k, v) => [[k.split('@')[0], v]],
  joinGlobal(k, v, { f, variant, global }) {
    const row = global.get(f.key(k, v))
    return v === null || (row === undefined && variant === 'join') ? [] : [[k, f.value(v, row, k)]]
  },
}

/** The rows, from all records that the parents have emitted so far. */
const TABLES = {
  toTable: ({ records }) => records,
  count: ({ records }) => folded(records, (_k, _v, sum) => `${Number(sum) + 1}`),
  reduce: ({ records, f }) => folded(records, (_, v, sum) => (sum === null ? v : f.value(sum, v))),
  aggregate: ({ records, f }) => folded(records, (k, v, sum) => f.value(k, v, sum ?? '0')),
  filterRows: ({ left, f }) => [...left].filter(([k, v]) => f.test(k, v)),
  mapRows: ({ left, f }) => [...left].map(([k, v]) => [k, f.value(k, v)]),
  regroup: ({ left, variant, f }) =>
    folded(
      [...left].map(([k, v]) => f.pair(k, v)),
      (_, v, sum) => f.plus(sum, variant === 'count' ? 1 : v),
    ),
  joinRows: ({ left, right, variant, f }) =>
    [...left.keys(), ...(variant === 'outerJoin' ? right.keys() : [])]
      .filter((k) => variant !== 'join' || right.has(k))
      .map((k) => [k, f.value(left.get(k), right.get(k))]),
  joinForeign: ({ left, right, variant, f }) =>
    [...left]
      .filter(([, v]) => variant !== 'join' || right.has(f.key(v)))
      .map(([k, v]) => [k, f.value(v, right.get(f.key(v)))]),
}

/**
 * If one input record reaches both parents, their records can arrive in any order. These functions
 * return true if some order explains the results. `now` has the records that the parents and the step
 * emitted for this input record, and `before` those for earlier ones.
 */
const RACES = {
  joinTable({ before, now, variant, f }) {
    const explains = ([record, ...rest]: Emitted[], updates: number, results: Emitted[]) => {
      if (record === undefined) return results.length === 0
      if (updates < now.right.length && explains([record, ...rest], updates + 1, results))
        return true
      const { key, value } = record
      const row = rowsOf(pairsOf([...before.right, ...now.right.slice(0, updates)])).get(key)
      if (value === null || (row === undefined && variant === 'join'))
        return explains(rest, updates, results)
      const isNext = results[0]?.key === key && results[0].value === f.value(value, row, key)
      return isNext && explains(rest, updates, results.slice(1))
    }
    return explains(now.left, 0, now.own)
  },
  cogroup({ before, now, f }) {
    const explains = (left: Emitted[], right: Emitted[], done: number) => {
      if (done === now.own.length) return left.length + right.length === 0
      const { key, value } = now.own[done]
      const sum = rowsOf(pairsOf([...before.own, ...now.own.slice(0, done)])).get(key) ?? '0'
      const isNext = ([first]: Emitted[]) =>
        first?.key === key && f.value(key, first.value, sum) === value
      return (
        (isNext(left) && explains(left.slice(1), right, done + 1)) ||
        (isNext(right) && explains(left, right.slice(1), done + 1))
      )
    }
    return explains(now.left.filter(isComplete), now.right.filter(isComplete), 0)
  },
  /** Pairs whose records have not expired are required. Older pairs and unmatched records are allowed. */
  joinStream({ before, now, variant, f }) {
    const [left, right] = ['left', 'right'].map((side) => [...before[side], ...now[side]])
    const streamTime = Math.max(...[...left, ...right].map(({ timestamp }) => timestamp))
    const unexplained = now.own.map(({ key, value, timestamp }) => `${key} ${value} ${timestamp}`)
    const [required, allowed] = [[], []]
    for (const one of left.filter(isComplete)) {
      for (const other of right.filter(isComplete)) {
        const [first, last] = [one.timestamp, other.timestamp].sort((a, b) => a - b)
        const isNew = now.left.includes(one) || now.right.includes(other)
        if (!isNew || one.key !== other.key || last - first > JOIN_MS) continue
        const list = streamTime - first < 2 * JOIN_MS + GRACE_MS ? required : allowed
        list.push(`${one.key} ${f.value(one.value, other.value, one.key)} ${last}`)
      }
    }
    for (const record of { join: [], leftJoin: left, outerJoin: [...left, ...right] }[variant]) {
      const { key, value, timestamp } = record
      if (value === null) continue
      const sides = left.includes(record) ? [value, null] : [null, value]
      const isDue = key === null && [...now.left, ...now.right].includes(record)
      ;(isDue ? required : allowed).push(`${key} ${f.value(...sides, key)} ${timestamp}`)
    }
    const take = (result) =>
      unexplained.includes(result) && unexplained.splice(unexplained.indexOf(result), 1)
    if (!required.every(take)) return false
    for (const result of allowed) take(result)
    return unexplained.length === 0
  },
}

export function isModelled({ operator, variant, yields }: Step): boolean {
  const isWindowing = variant === yields && yields !== 'table'
  return operator in STREAMS || operator in RACES || (operator in TABLES && !isWindowing)
}

/**
 * As in Kafka Streams, a lookup sees an update that is in a store but has yet to reach `suppress`.
 * Returns true if the stream's record may have come from such an update.
 */
function overtakesSuppress(plan: Plan, step: Step, now: Emitted[]): boolean {
  const ancestors = new Set([step.parents[0]])
  for (const id of ancestors) for (const parent of plan.steps[id].parents) ancestors.add(parent)
  return tablesBefore(plan, step)
    .filter(({ operator }) => operator === 'suppress')
    .flatMap((suppress) => tablesBefore(plan, suppress))
    .some(({ id }) => ancestors.has(id) && now.some((one) => one.step === id))
}

/** Describes the first input record after which a modelled step is wrong, or returns null. */
export function violationOf(plan: Plan, step: Step, run: Emitted[]): string | null {
  const { id, operator, variant, parents } = step
  const f = callbacksOf(step, null)
  for (const index of plan.input.keys()) {
    if (operator in RACES) {
      const [before, now] = [(input) => input < index, (input) => input === index].map((isIn) => {
        const [left, right, own] = [...parents, id].map((of) =>
          run.filter((one) => one.step === of && isIn(one.input)),
        )
        return { left, right, own }
      })
      if (
        operator === 'joinTable' &&
        overtakesSuppress(
          plan,
          step,
          run.filter(({ input }) => input === index),
        )
      )
        continue
      if (RACES[operator]({ before, now, variant, f })) continue
      return `no order of arrival explains the results of step ${id} for input ${index}`
    }
    const isStream = operator in STREAMS
    const relevant = run.filter(({ input }) => (isStream ? input === index : input <= index))
    const emittedBy = (...ids) => pairsOf(relevant.filter((one) => ids.includes(one.step)))
    const records = emittedBy(...parents)
    let [expected, actual] = [[], emittedBy(id)]
    if (isStream) {
      const global = rowsOf(
        pairsOf(plan.input.slice(0, index).filter(({ topic }) => topic === 'global')),
      )
      expected = records.flatMap(([k, v]) => STREAMS[operator](k, v, { f, variant, global }))
    } else {
      const [left, right] = parents.map((parent) => rowsOf(emittedBy(parent)))
      expected = [...rowsOf(TABLES[operator]({ records, left, right, variant, f }))]
      // A group that all rows have left keeps a count of 0.
      actual = [...rowsOf(actual)].filter(([, value]) => operator !== 'regroup' || value !== '0')
    }
    const [wanted, found] = [expected, actual].map((pairs) =>
      pairs.map(([k, v]) => `${k}=${v}`).sort(),
    )
    if (isDeepStrictEqual(wanted, found)) continue
    return `after input ${index}, step ${id} has [${found}] instead of [${wanted}]`
  }
  return null
}
