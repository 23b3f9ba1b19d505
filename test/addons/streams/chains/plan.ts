// Generates a topology as data, so that Samsa (run.ts), the model (model.ts) and Kafka Streams
// (RandomTopologies.java in test/e2e/streams-operators) can all run it.
import { randomBelow, seededRandom } from '../../../../base/random.ts'

export interface Step {
  id: number
  operator: string
  /** The kind of join, window or input table, or the topic of a source. */
  variant: string
  parents: number[]
  /** 'stream', 'table', or the kind of window of a windowed table. */
  yields: string
}

export type Plan = ReturnType<typeof planOf>

export const JOIN_MS = 5
export const GAP_MS = 5
export const GRACE_MS = 3
const KEYS = ['x', 'y', 'z']
const WINDOWS = ['tumbling', 'hopping', 'sliding', 'session']
const TABLES = ['table', ...WINDOWS]
const JOINS = ['join', 'leftJoin', 'outerJoin']
const STREAM = ['stream']

/** The kinds that each parent may have, the kind of the result, and the variants. */
const OPERATORS: Record<string, [string[][], string, string[]?]> = {
  filter: [[STREAM], 'stream'],
  map: [[STREAM], 'stream'],
  mapValues: [[STREAM], 'stream'],
  flatMap: [[STREAM], 'stream'],
  flatMapValues: [[STREAM], 'stream'],
  selectKey: [[STREAM], 'stream'],
  process: [[STREAM], 'stream'],
  split: [[STREAM], 'stream'],
  repartition: [[STREAM], 'stream'],
  merge: [[STREAM, STREAM], 'stream'],
  joinStream: [[STREAM, STREAM], 'stream', JOINS],
  joinTable: [[STREAM, ['table']], 'stream', JOINS.slice(0, 2)],
  joinGlobal: [[STREAM], 'stream', JOINS.slice(0, 2)],
  toTable: [[STREAM], 'table'],
  count: [[STREAM], 'variant', ['table', ...TABLES]],
  reduce: [[STREAM], 'variant', ['table', ...TABLES]],
  aggregate: [[STREAM], 'variant', ['table', ...TABLES]],
  cogroup: [[STREAM, STREAM], 'table'],
  toStream: [[TABLES], 'stream'],
  filterRows: [[TABLES], 'same'],
  mapRows: [[TABLES], 'same'],
  suppress: [[TABLES], 'same'],
  regroup: [[TABLES], 'table', ['count', 'reduce', 'aggregate']],
  joinRows: [[['table'], ['table']], 'table', JOINS],
  joinForeign: [[['table'], ['table']], 'table', JOINS.slice(0, 2)],
}

export function planOf(seed: number) {
  const random = seededRandom(seed)
  const pick = <T>(options: T[]): T => options[randomBelow(random, options.length)]
  const topics = ['a', 'b', 'c'].slice(0, 2 + randomBelow(random, 2))
  const steps: Step[] = topics.map((variant, id) => {
    const operator = pick(['stream', 'stream', 'table'])
    return { id, operator, variant, parents: [], yields: operator }
  })
  for (const size = steps.length + 3 + randomBelow(random, 6); steps.length < size;) {
    const [operator, [takes, gives, variants = ['-']]] = pick(Object.entries(OPERATORS))
    const parents = takes.map((kinds) => {
      const fitting = steps.filter(({ yields }) => kinds.includes(yields))
      // Preferring the latest step makes long chains.
      return fitting.length === 0 ? null : pick([fitting.at(-1), pick(fitting)]).id
    })
    if (parents.includes(null) || parents[0] === parents[1]) continue
    const same = steps[parents[0]].yields
    const variant = ['suppress', 'toStream'].includes(operator) ? same : pick(variants)
    const yields = { variant, same }[gives] ?? gives
    steps.push({ id: steps.length, operator, variant, parents, yields })
  }
  if (steps.some(({ operator }) => operator === 'joinGlobal')) topics.push('global')
  let time = 100
  const input = Array.from({ length: 40 }, () => ({
    topic: pick(topics),
    timestamp: (time += randomBelow(random, 4)) - pick([0, 0, 0, randomBelow(random, 25)]),
    key: pick([...KEYS, ...KEYS, null]),
    value: randomBelow(random, 7) === 0 ? null : `${randomBelow(random, 100)}`,
  }))
  return { steps, input }
}

export const describePlan = ({ steps }: Plan) =>
  steps.map((step) =>
    `${step.id} ${step.operator} ${step.variant} ${step.parents.join(' ')}`.trim(),
  )

/** Returns the tables from which a step gets its old values and looks up rows. */
export function tablesBefore({ steps }: Plan, { parents }: Step): Step[] {
  const tables = new Set(parents.map((id) => steps[id]).filter(({ yields }) => yields !== 'stream'))
  for (const table of tables) {
    if (['filterRows', 'mapRows', 'joinRows', 'suppress'].includes(table.operator))
      for (const id of table.parents) tables.add(steps[id])
  }
  return [...tables]
}

/** Returns a key or value as text. A windowed key has the form KEY@START-END. */
export const textOf = (of): string | null =>
  of?.window ? `${of.key}@${of.window.start}-${of.window.end}` : (of?.toString() ?? null)

/** Returns a step's callbacks. Each result depends on all arguments, and some are `missing`. */
export function callbacksOf({ id }: Step, missing: null | undefined) {
  const hash = (salt: string, values: unknown[]) => {
    const text = [id, salt, ...values].map((each) => textOf(each) ?? 'null').join()
    return Buffer.from(text).reduce((sum, byte) => (sum * 131 + byte) % 1_000_003, 0)
  }
  const orMissing = (number: number, result: string) => (number % 7 === 0 ? missing : result)
  const key = (...of) => orMissing(hash('k', of), KEYS[hash('k', of) % KEYS.length])
  const value = (...of) => orMissing(hash('v', of), `${1 + (hash('v', of) % 100)}`)
  return {
    key,
    value,
    test: (...of) => hash('t', of) % 4 !== 0,
    pair: (...of) => [key(...of), value(...of)],
    indexes: (...of) => [0, 1].slice(hash('i', of) % 3),
    plus: (sum, added) => `${Number(sum) + Number(added)}`,
    minus: (sum, removed) => (sum === removed ? missing : `${sum - removed}`),
  }
}
