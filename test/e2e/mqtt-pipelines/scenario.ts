// Generates a pipeline: routes, a topology, the messages of devices, and one disturbance.
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { type Plan, planOf } from '../../addons/streams/chains/plan.ts'
import { addSteps, type Library } from '../../addons/streams/chains/run.ts'

export type Scenario = ReturnType<typeof scenarioOf>
export type Reading = Scenario['before'][number]

const DISTURBANCES = ['reset', 'wipe', 'edited route', 'undone edit', 'rewind'] as const
const MISTAKES = {
  header: (stream, text) =>
    stream
      .process(
        (to) => (one) => to.forward({ ...one, headers: [{ key: 'a', value: 'text' }] }),
        text,
      )
      .to('out'),
  topic: (stream) => stream.to((key) => `cars/${key}`),
  store: (stream) => stream.groupByKey().count({ as: 'per car' }),
  callback: (stream) => stream.foreach(() => JSON.parse('{')),
}

export function scenarioOf(seed: number) {
  const random = seededRandom(seed)
  const pick = <T>(options: readonly T[]): T => options[randomBelow(random, options.length)]
  const needsGlobal = pick([true, false, false])
  let plan: Plan
  do plan = planOf(randomBelow(random, 2 ** 30))
  while (!isOrdered(plan) || needsGlobal !== plan.input.some(({ topic }) => topic === 'global'))
  // A value is also the event time. Empty payloads are tombstones.
  const readings = plan.input.map(({ topic, key, value, timestamp }) => ({
    topic,
    key: key ?? 'x',
    payload: value === null ? '' : randomBelow(random, 10) === 0 ? 'unreadable' : `${timestamp}`,
    expires: randomBelow(random, 16) === 0,
  }))
  return {
    plan,
    before: readings.slice(0, 6),
    after: readings.slice(6, 12),
    inbound: pick(['wildcard', 'each', 'each', 'copied'] as const),
    outbound: pick(['alerts/{key}', 'cars/{key}/alerts/new']),
    retains: pick([true, false]),
    mistake: randomBelow(random, 10) === 0 ? pick(Object.keys(MISTAKES)) : null,
    disturbance: pick(DISTURBANCES),
    disturbsPort: pick([true, false]),
    /** The mistake in the outbound route that the edit corrects. */
    routeEdit: pick(['typo', 'retain'] as const),
    keepsRunning: pick([true, false]),
    keepsTopics: pick([true, true, false]),
    hasStateDir: pick([true, true, false]),
    guarantee: pick(['at_least_once', 'at_least_once', 'exactly_once_v2'] as const),
  }
}

/** Returns false if the results of one record can race each other through repartition topics. */
function isOrdered({ steps }: Plan): boolean {
  const sourcesOf = (id: number): number[] =>
    steps[id].parents.length === 0 ? [id] : steps[id].parents.flatMap(sourcesOf)
  return steps.every(({ id, operator, parents }) =>
    operator === 'joinForeign'
      ? parents.every((parent) => steps[parent].operator === 'table')
      : new Set(sourcesOf(id)).size === sourcesOf(id).length,
  )
}

export const INPUTS = ['a', 'b', 'c', 'global']

export function routesOf(scenario: Scenario, prefix: string): string[] {
  const each = INPUTS.map((topic) => `cars/+/${topic} => ${topic} key={1} empty=null`)
  const inbound = {
    each,
    wildcard: ['cars/+/+ => {2} key={1} empty=null'],
    copied: ['cars/+/+ => archive continue', ...each],
  }[scenario.inbound]
  const outbound = `${scenario.outbound} <= out${scenario.retains ? ' retain' : ''}`
  return [...inbound, 'settings => settings', outbound].map((route) => `${prefix}/${route}`)
}

/** Every step writes its results to `out`. The edit renames all stores but the global one. */
export function topologyOf(library: Library, { plan, mistake }: Scenario, isEdited = false) {
  const { string } = library.Serdes
  const text = { key: string, value: string }
  const value = {
    serialize: (one: string) => string.serialize(one),
    deserialize: (bytes: Uint8Array) => `${JSON.parse(string.deserialize(bytes))}`,
  }
  const consumed = { key: string, value, timestamp: (_key, time) => Number(time ?? 100) }
  const builder = new library.StreamsBuilder()
  const global = builder.globalTable('global', { ...consumed, as: 'global' })
  if (isEdited) builder.stream('a', consumed).peek(String)
  addSteps(plan, { library, builder, global, consumed, missing: null }, (records, { id }) =>
    records.map((key, result) => [`step${id}`, JSON.stringify([key, result])], text).to('out'),
  )
  if (mistake !== null) MISTAKES[mistake](builder.stream('a', consumed), text)
  return builder.build()
}

/** Returns the [key, value] pairs in `out`, or null if the driver rejects the topology. */
export function runInDriver(library: Library, scenario: Scenario, readings: Reading[]) {
  const { string } = library.Serdes
  try {
    const driver = new library.TopologyTestDriver(topologyOf(library, scenario), {
      unreadableRecords: 'skip',
    })
    for (const { topic, key, payload } of readings)
      driver.createInputTopic(topic, string, string).pipeInput(key, payload || null)
    return driver.createOutputTopic('out', string, string).readKeyValuesToList()
  } catch (error) {
    if (
      error.code === 'PROCESSING_FAILED' ||
      /Invalid (output topic|changelog topic|header)/.test(error.message)
    )
      return null
    throw error
  }
}
