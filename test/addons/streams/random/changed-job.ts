// Generates a small job, a change of it, and the results that a plain model expects.
import { type Random, randomBelow } from '../../../../base/random.ts'
import { JoinWindows, Suppressed, TimeWindows } from '../../../../src/addons/streams/index.ts'
import { text } from '../stage.ts'
import { HOUR_MS } from '../virtual-stage.ts'

export interface Event {
  readonly id: number
  readonly key: string
  readonly timestamp: number
}

/** A part of the job that writes to the topic `out<id>`. */
export interface Branch {
  id: number
  /** Only 'filter' drops records. */
  steps: ('peek' | 'mapValues' | 'filter')[]
  route: 'direct' | 'groupBy' | 'repartition' | 'join'
  repartitionName: string | undefined
  /** The branch's side of a join with a stream that has each key once, if it has that join. */
  side?: 'left' | 'right'
  isCount: boolean
  storeName: string | undefined
  windowMs: number
  suppress: 'none' | 'named' | 'unnamed'
}

export interface Job {
  branches: Branch[]
  /** The partition count of a repartition right after the source. */
  pinned?: number
  /** The grace period of the counts. Default: one hour. */
  graceMs?: number
}

export const pick = <T>(random: Random, items: readonly T[]): T =>
  items[randomBelow(random, items.length)]!

const STEPS = ['peek', 'mapValues', 'filter'] as const
const WINDOWS_MS = [4000, 8000, 10_000]

export function jobOf(random: Random): Job {
  const branchOf = (_, id: number): Branch => ({
    id,
    steps: Array.from({ length: randomBelow(random, 3) }, () => pick(random, STEPS)),
    route: pick(random, ['direct', 'direct', 'groupBy', 'repartition', 'join'] as const),
    repartitionName: pick(random, [undefined, `route${id}`]),
    isCount: randomBelow(random, 5) > 0,
    storeName: pick(random, [undefined, `store${id}`]),
    windowMs: pick(random, [0, pick(random, WINDOWS_MS)]),
    suppress: pick(random, ['none', 'none', 'none', 'named', 'unnamed'] as const),
  })
  return { branches: Array.from({ length: 1 + randomBelow(random, 2) }, branchOf) }
}

/** Each edit changes a job in place. It may leave the job as it is. */
export const EDITS: Record<string, (branch: Branch, random: Random, job: Job) => unknown> = {
  'add an operator': ({ steps }, random) =>
    steps.splice(randomBelow(random, steps.length + 1), 0, pick(random, STEPS)),
  'remove an operator': ({ steps }, random) => steps.splice(randomBelow(random, 2), 1),
  'move an operator': ({ steps }) => steps.reverse(),
  'move a branch': (_branch, _random, { branches }) => branches.reverse(),
  'add or remove suppress': (branch) =>
    (branch.suppress = branch.suppress === 'none' ? 'named' : 'none'),
  'add or remove a repartition': (branch) => {
    if (branch.route === 'direct') branch.route = 'repartition'
    else if (branch.route === 'repartition') branch.route = 'direct'
  },
  'swap the sides of a join': (branch) => (branch.side = branch.side === 'left' ? 'right' : 'left'),
  'another window': (branch, random) =>
    (branch.windowMs &&= pick(
      random,
      WINDOWS_MS.filter((ms) => ms !== branch.windowMs),
    )),
}

/** Builds the job, and returns the internal names of each branch. `see` gets each input's ID. */
export function define(
  builder,
  { branches, pinned, graceMs = HOUR_MS }: Job,
  see: (id: number) => void,
) {
  const topology = builder.build()
  const stores = () => topology.stores().map(({ name }) => name)
  const all = () => [...stores(), ...topology.repartitionTopics.keys()]
  const hasJoin = branches.some(({ route }) => route === 'join')
  const rows = hasJoin && builder.table('rows', { ...text, as: 'rows', timestamp: () => 0 })
  const partners = branches[0]!.side && builder.stream('partners', text)
  let input = builder.stream('in', text).peek((_key, id) => see(Number(id)))
  if (pinned) input = input.repartition({ partitions: pinned, name: 'pinned' })
  const names: { all: string[]; count?: string }[] = []
  for (const branch of branches) {
    const { id, route, repartitionName: name, storeName: as, windowMs, suppress } = branch
    const known = all()
    let stream = input.filter((_key, value) => belongs(Number(value), branch))
    for (const step of branch.steps) {
      if (step === 'peek') stream = stream.peek(String)
      if (step === 'mapValues') stream = stream.mapValues(String, text.value)
      if (step === 'filter') stream = stream.filter((_key, value) => isKept(Number(value)))
    }
    if (branch.side) {
      const [left, right] = branch.side === 'left' ? [stream, partners] : [partners, stream]
      const joiner = (one, other) => (branch.side === 'left' ? one : other)
      const windows = JoinWindows.ofTimeDifferenceAndGrace(HOUR_MS, HOUR_MS)
      stream = left
        .join(right, joiner, windows, { name: `pair${id}` })
        .mapValues(String, text.value)
    }
    if (route === 'groupBy' || route === 'join')
      stream = stream.selectKey((key) => newKey(key), text.key)
    if (route === 'repartition' || (route === 'join' && name)) stream = stream.repartition({ name })
    if (route === 'join') stream = stream.join(rows, String).mapValues(String, text.value)
    let count
    if (branch.isCount) {
      const grouped = stream.groupByKey({ name: route === 'groupBy' ? name : undefined })
      const windows = windowMs && TimeWindows.ofSizeAndGrace(windowMs, graceMs)
      let table = (windows ? grouped.windowedBy(windows) : grouped).count({ as })
      count = stores().at(-1)
      const buffer = suppress === 'named' ? { name: `buffer${id}` } : {}
      if (suppress !== 'none') table = table.suppress(Suppressed.untilTimeLimit(0, buffer))
      const label = (key) => (windows ? `${key.key} ${key.window.start} ${key.window.end}` : key)
      stream = table.toStream().map((key, n) => [label(key), `${n}`], text)
    }
    stream.to(`out${id}`, text)
    names[id] = { all: all().filter((one) => !known.includes(one)), count }
  }
  return names
}

export const newKey = (key: string) => `${key.at(-1)}!`
const belongs = (id: number, branch: Branch) => branch.id === 0 || id % 2 === 0
const isKept = (id: number) => id % 3 !== 0

/**
 * Returns the results of a branch, from each event with the job that has seen it. A count takes an
 * event only once. Without a count, each reading of an event gives a result.
 */
export function modelOf(branch: Branch, seen: readonly [Event, Job][]): string[] {
  const [counts, copies, counted] = [new Map<string, number>(), [] as string[], new Set<number>()]
  for (const [{ id, key: original, timestamp }, job] of seen) {
    const { steps } = job.branches.find((one) => one.id === branch.id)!
    if (!belongs(id, branch) || (steps.includes('filter') && !isKept(id))) continue
    const key = branch.route === 'groupBy' || branch.route === 'join' ? newKey(original) : original
    copies.push(`${key}=${id}`)
    if (counted.has(id)) continue
    counted.add(id)
    const start = timestamp - (timestamp % branch.windowMs)
    const label = branch.windowMs ? `${key} ${start} ${start + branch.windowMs}` : key
    counts.set(label, (counts.get(label) ?? 0) + 1)
  }
  return (branch.isCount ? Array.from(counts, (row) => row.join('=')) : copies).sort()
}
