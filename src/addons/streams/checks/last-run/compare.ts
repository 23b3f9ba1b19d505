// Compares what the last run of an application left on the cluster with what its topology needs
// now, and rejects a run whose results would be wrong. It changes nothing, so the next attempt
// finds the same. A task that opens commits the new topology, which ends an accepted change.
import { START_AGAIN, StreamsError } from '../../errors.ts'
import { inputsOf } from '../../runtime/plan.ts'
import type { Change, Comparison } from './comparison.ts'
import type { Inquiry } from './facts.ts'
import { layoutOf } from './layout.ts'
import { compareOffsets } from './offsets.ts'
import { compareRepartitionTopics } from './repartitions.ts'
import { compareStores } from './stores.ts'

/** Returns the error CHANGED, unless all changes are `accepted`. */
export function* lastRunProblem(
  known: Omit<Comparison, 'layouts'>,
  accepted: readonly string[],
): Inquiry<StreamsError | null> {
  const layouts = new Map(inputsOf(known.plan).map((topic) => [topic, layoutOf(known, topic)]))
  const comparison = { ...known, layouts }
  const changes = [
    ...(yield* compareStores(comparison)),
    ...(yield* compareRepartitionTopics(comparison)),
    ...(yield* compareOffsets(comparison)),
  ]
  if (changes.every(({ acceptance }) => acceptance && accepted.includes(acceptance.name)))
    return null
  return new StreamsError('CHANGED', describe(known.names.applicationId, changes, accepted))
}

function describe(id: string, changes: readonly Change[], accepted: readonly string[]): string {
  const open = changes.filter(
    ({ acceptance }) => !acceptance || !accepted.includes(acceptance.name),
  )
  const items = open.map(({ problem, remedy, acceptance }) => {
    const ways = [remedy, acceptance && `accept that ${acceptance.effect}`].filter(Boolean)
    const goal = remedy === undefined ? 'continue' : 'keep the state'
    return `- ${problem}. To ${goal}, ${ways.join(', or ')}.`
  })
  const names = new Set(changes.flatMap(({ acceptance }) => acceptance?.name ?? []))
  const list = Array.from(names, (name) => `'${name}'`).join(', ')
  const isAcceptable = open.some(({ acceptance }) => acceptance !== undefined)
  return [
    `Cannot run ${id}, because its results would be wrong:`,
    ...items,
    ...(isAcceptable ? [`To accept, pass the option acceptChanges: [${list}].`] : []),
    `To start again with empty stores, ${START_AGAIN}.`,
  ].join('\n')
}
