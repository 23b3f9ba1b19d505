// Compares what the last run of an application left on the cluster with what its topology needs
// now, and rejects a run whose results would be wrong. It changes nothing, so the next attempt
// finds the same. A task that opens commits the new topology, which ends an accepted change.
import { committedOffsetsAndMetadata } from '../../../../client/index.ts'
import { START_AGAIN, StreamsError } from '../../errors.ts'
import { inputsOf } from '../../runtime/plan.ts'
import type { Change, Comparison } from './comparison.ts'
import { layoutOf } from './layout.ts'
import { compareOffsets } from './offsets.ts'
import { compareRepartitionTopics } from './repartitions.ts'
import { compareStores } from './stores.ts'

/**
 * Rejects with the StreamsError CHANGED unless all changes are `accepted`, and with KafkaError,
 * PeerError or ClientError.
 */
export async function compareWithLastRun(
  options: Omit<Comparison, 'committed' | 'layouts'>,
  accepted: readonly string[],
): Promise<void> {
  const isAccepted = ({ acceptance }: Change) => acceptance && accepted.includes(acceptance.name)
  if ((await findChanges(options)).every(isAccepted)) return
  // Another instance may have created the topics, or made its first commit, between two lookups.
  await options.planner.findMissing()
  const changes = await findChanges(options)
  if (changes.every(isAccepted)) return
  throw new StreamsError('CHANGED', describe(options.names.applicationId, changes, accepted))
}

async function findChanges(options: Omit<Comparison, 'committed' | 'layouts'>): Promise<Change[]> {
  const { client, names, planner } = options
  const committed = await committedOffsetsAndMetadata(client, names.applicationId)
  const layouts = new Map(
    inputsOf(planner.plan()).map((topic) => [topic, layoutOf(options, topic)]),
  )
  const comparison = { ...options, committed, layouts }
  return [
    ...(await compareStores(comparison)),
    ...(await compareRepartitionTopics(comparison)),
    ...(await compareOffsets(comparison)),
  ]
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
