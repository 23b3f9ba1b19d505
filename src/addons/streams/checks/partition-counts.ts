// Finds partition counts that would separate a key from its state, or from its partner in a join.
import { canPassStoreName, isGeneratedName } from '../describe.ts'
import { START_AGAIN, StreamsError } from '../errors.ts'
import type { InternalTopic, Names, Plan } from '../runtime/plan.ts'
import type { Topology } from '../topology.ts'

type Counts = ReadonlyMap<string, number>

const RESTORE_COUNT = `restore that count with repartition(). Or, to start again, ${START_AGAIN}`

/** `by` describes the operator that joins the topics. */
export function copartitionProblem(
  by: string,
  topics: readonly string[],
  counts: Counts,
): StreamsError | null {
  if (new Set(topics.map((topic) => counts.get(topic))).size <= 1) return null
  const found = topics.map((topic) => `${topic} has ${counts.get(topic)}`).join(', ')
  const hint = 'send one side through repartition({ partitions }) first'
  const what = `${by} requires topics with the same number of partitions: ${found}; ${hint}`
  return new StreamsError('NOT_COPARTITIONED', what)
}

export function internalCountProblem(
  { name, partitions }: InternalTopic,
  found: number,
): StreamsError | null {
  if (found === partitions) return null
  const what = `${name} has ${found} partitions, but the topology needs ${partitions}`
  return new StreamsError('NOT_COPARTITIONED', `${what}; ${RESTORE_COUNT}`)
}

/** Finds an internal topic that cannot follow the new partition counts of a running application. */
export function outgrownProblem(
  names: Names,
  before: { readonly plan: Plan; readonly counts: Counts },
  now: { readonly plan: Plan; readonly counts: Counts },
): StreamsError | null {
  const present = new Map(before.plan.internalTopics.map((one) => [one.name, one.partitions]))
  const misfit = now.plan.internalTopics.find((one) => one.partitions !== present.get(one.name))
  if (misfit === undefined) return null
  const sources = [...now.counts]
    .filter(([topic, count]) => count !== before.counts.get(topic) && !names.isOwn(topic))
    .map(([topic, count]) => {
      const previous = before.counts.get(topic)
      return `${topic} has ${count} partitions (${previous ? `previously ${previous}` : 'new topic'})`
    })
  const what = `${sources.join(', ')}, but ${misfit.name} still has ${present.get(misfit.name)}`
  return new StreamsError('NOT_COPARTITIONED', `${what}; ${RESTORE_COUNT}`)
}

/**
 * Says how to continue after inputs have gained partitions. `grown` has their previous counts, and
 * `movedKey` describes a key that was found separated from its state.
 */
export function growthAdvice(topology: Topology, grown: Counts, movedKey: string | null): string {
  const storeNames = topology.stores().map(({ name }) => name)
  const list = storeNames.join(', ')
  const unnamed = storeNames.find((name) => isGeneratedName(name) && !canPassStoreName(name))
  const risk = movedKey ?? (unnamed && `adding a repartition can rename the store ${unnamed}`)
  const pins = [...grown].map(
    ([topic, before]) => `repartition({ partitions: ${before} }) after the source ${topic}`,
  )
  const advice =
    risk === undefined
      ? 'No key was found separated from its state, so keeping the state is safe: stop all ' +
        `instances, and add ${pins.join(' and ')}` +
        `${list && `, with the present names of the stores (${list})`}. Or, to`
      : `Keeping the state is not safe, because ${risk}. To`
  return (
    `Partitions were probably added to ${[...grown.keys()].join(', ')}. ` +
    `${advice} read the input again, ${START_AGAIN}. Also add repartition() after each of these ` +
    'sources, because the old and new records of a key can be in different partitions'
  )
}
