// Deletes what an application has stored, so that its next run processes the input from the start.
import { errors } from '../../../../protocol/errors.ts'
import {
  type Client,
  committedOffsetsAndMetadata,
  describeForReset,
  KafkaError,
} from '../../../client/index.ts'
import { StreamsError } from '../errors.ts'
import type { Topology } from '../topology.ts'
import { peekMetadata } from '../../../client/admin/cluster.ts'
import { deleteGroup, findGroup } from '../../../client/admin/groups.ts'
import { removeTopics } from '../../../client/admin/topics.ts'
import { parseMetadata } from './commit-metadata.ts'
import { findRecord } from './evidence.ts'
import { layoutOf } from '../checks/last-run/layout.ts'
import { countsAgain } from '../checks/last-run/offsets.ts'
import type { Names } from './plan.ts'

/**
 * Deletes the internal topics of this topology and of the last run, and then the group. In that
 * order, a second call completes an interrupted one. Rejects with StreamsError if the group has
 * members or the next run would count records twice, and with KafkaError, PeerError or ClientError.
 */
export async function resetApplication(
  client: Client,
  topology: Topology,
  names: Names,
): Promise<void> {
  const { applicationId } = names
  const describe = async () => (await findGroup(client, applicationId))?.groupState
  const state = await describeForReset(client, applicationId, describe)
  if (state && state !== 'Empty' && state !== 'Dead') throw runningError(applicationId)
  await requireEmptyIntermediateTopics(client, topology, names)
  await deleteAll(client, await internalTopicsOf(client, topology, names))
  const { errorCode } = await deleteGroup(client, applicationId)
  if (errorCode === errors.NON_EMPTY_GROUP) throw runningError(applicationId)
  if (errorCode !== errors.NONE && errorCode !== errors.GROUP_ID_NOT_FOUND)
    throw new KafkaError(errorCode, `Failed to delete group ${applicationId}`)
}

/**
 * The next run would read the old records of a topic that it both writes and reads, and then write
 * them again. That topic is the user's, so its records are not deleted here.
 */
async function requireEmptyIntermediateTopics(
  client: Client,
  topology: Topology,
  names: Names,
): Promise<void> {
  const committed = await committedOffsetsAndMetadata(client, names.applicationId)
  const replayed = topology.sources().filter(({ reset }) => reset !== 'latest')
  for (const sink of topology.whole().nodes) {
    if (sink.kind !== 'sink' || typeof sink.topic !== 'string') continue
    const { topic } = sink
    if (topology.repartitionTopics.has(topic) || !committed.has(topic)) continue
    const ancestors = topology.ancestorsOf(sink.name)
    const isRepeated =
      replayed.some((source) => topology.reads(source, topic)) &&
      replayed.some(({ name }) => ancestors.has(name))
    const { stores } = layoutOf({ topology, names }, topic)
    const isCounted = stores.some(({ name }) => countsAgain({ topology, names }, topic, name))
    if (!isRepeated || !isCounted || !(await findRecord(client, topic))) continue
    throw new StreamsError(
      'CHANGED',
      `Cannot reset ${names.applicationId}, because it would count the records of ${topic} twice: ` +
        'it both writes and reads that topic. Recreate the topic or delete its records first',
    )
  }
}

/** It does not go by prefix, because another applicationId can start with this one. */
async function internalTopicsOf(
  client: Client,
  topology: Topology,
  names: Names,
): Promise<string[]> {
  const committed = await committedOffsetsAndMetadata(client, names.applicationId)
  const layouts = [...committed.values()]
    .flatMap((partitions) => [...partitions.values()])
    .flatMap(({ metadata }) => parseMetadata(metadata).layout ?? [])
  const stores = [...topology.stores(), ...layouts.flatMap((layout) => layout.stores)]
  const repartitions = [
    ...topology.repartitionTopics.keys(),
    ...layouts.flatMap((layout) => layout.repartitions.map(({ name }) => name)),
  ]
  return [
    ...new Set(stores.map(({ name }) => names.changelog(name))),
    ...new Set(repartitions.map((name) => `${names.applicationId}-${name}`)),
  ]
}

/** Resolves when no broker lists the topics any more. */
async function deleteAll(client: Client, topics: readonly string[]): Promise<void> {
  if (topics.length === 0) return
  await removeTopics(client, topics)
  await client.retry(async () => {
    for (const { nodeId } of (await client.metadata([])).brokers) {
      const listed = await peekMetadata(client, topics, { to: nodeId })
      const left = listed.topics.find(({ errorCode }) => errorCode === errors.NONE)
      if (left) throw new KafkaError(errors.REQUEST_TIMED_OUT, `Topic ${left.name} still exists`)
    }
  })
}

function runningError(applicationId: string): StreamsError {
  return new StreamsError(
    'APPLICATION_ID_IN_USE',
    `Cannot reset ${applicationId} while its group has members. Stop all instances. One that has ` +
      'crashed leaves the group after its session timeout (sessionTimeoutMs)',
  )
}
