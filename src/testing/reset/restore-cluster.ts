// Returns a cluster's data to its initial state: the declared topics, the seed and nothing else.
import { errors } from '../../../protocol/errors.ts'
import {
  createTopics as sendCreateTopics,
  deleteGroup,
  deleteTopics,
  listGroups,
} from '../../client/admin.ts'
import type { Client } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'
import { removeClientQuotas } from './client-quotas.ts'
import { type DeclaredTopics, settingsOfTopic, type TopicDeclarations } from './declared-topics.ts'
import type { KeptRecords } from './kept-records.ts'
import { runningBrokers, type StartedCluster } from '../brokers/started.ts'

/**
 * Empties the declared topics, removes other topics, empty groups, quotas and schemas, and applies
 * the seed and the kept records. All brokers must be running. Returns the groups that remain
 * because they have members.
 */
export async function restoreCluster(
  started: StartedCluster,
  client: Client,
  declarations: DeclaredTopics,
  kept: KeptRecords,
): Promise<ReadonlySet<string>> {
  const { nodes, seed, instruments } = started
  const { traffic } = instruments
  const [{ topics }, groups] = await Promise.all([
    client.metadata(null),
    listGroups(client),
    removeClientQuotas(client),
  ])
  const existing = topics.filter(({ isInternal }) => !isInternal).map(({ name }) => name!)
  const declared = new Map(Object.entries(unseededTopics(started, declarations)))
  const isKept = (name: string): boolean =>
    nodes === undefined &&
    !traffic.hasChangedTopics &&
    !declarations.isOutdated(name) &&
    (declared.has(name) || seed?.canRefill(name) === true)
  const left = new Set(existing.filter(isKept))
  const empty = groups.filter(({ groupState }) => groupState === 'Empty' || groupState === 'Dead')
  traffic.members.forget(empty.map(({ groupId }) => groupId))
  traffic.isSeeding = seed !== undefined || !kept.isEmpty
  try {
    await Promise.all([
      removeTopics(
        client,
        existing.filter((name) => !left.has(name)),
      ),
      removeGroups(
        client,
        empty.map(({ groupId }) => groupId),
      ),
    ])
    traffic.markOutdated()
    if (nodes === undefined) await runningBrokers(started)[0]!.logs.clear()
    await createTopics(
      client,
      Object.fromEntries([...declared].filter(([name]) => !left.has(name))),
    )
    started.registry?.reset()
    await seed?.apply(client, started)
    if (!kept.isEmpty) await nodes?.syncMetadata()
    await kept.restore(client)
  } finally {
    traffic.isSeeding = false
  }
  traffic.hasChangedTopics = false
  declarations.markRestored()
  return new Set(groups.filter((group) => !empty.includes(group)).map(({ groupId }) => groupId))
}

/** Returns the declared topics, except for topics that the seed also declares. */
export function unseededTopics(
  { seed }: StartedCluster,
  declarations: DeclaredTopics,
): TopicDeclarations {
  const all = Object.entries(declarations.all())
  return Object.fromEntries(all.filter(([name]) => seed?.declares(name) !== true))
}

/** Rejects with KafkaError if a topic cannot be created. */
export async function createTopics(
  client: Client,
  topics: TopicDeclarations,
  { mayExist = false } = {},
): Promise<void> {
  const requested = Object.entries(topics).map(([name, given]) => {
    const { partitions, config } = settingsOfTopic(name, given)
    const configs = Object.entries(config).map(([key, value]) => ({ name: key, value }))
    return { name, numPartitions: partitions, configs }
  })
  if (requested.length === 0) return
  for (const { name, errorCode, errorMessage } of await sendCreateTopics(client, requested)) {
    if (errorCode === errors.NONE) continue
    if (mayExist && errorCode === errors.TOPIC_ALREADY_EXISTS) continue
    const why = errorMessage === null ? '' : ` (${errorMessage})`
    throw new KafkaError(errorCode, `create topic ${name}${why}`)
  }
}

async function removeTopics(client: Client, names: readonly string[]): Promise<void> {
  if (names.length === 0) return
  for (const { name, errorCode } of await deleteTopics(client, names)) {
    if (errorCode === errors.NONE || errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) continue
    throw new KafkaError(errorCode, `delete topic ${name}`)
  }
}

/** Deletes groups, except those that a consumer has joined in the meantime. */
async function removeGroups(client: Client, names: readonly string[]): Promise<void> {
  const { NONE, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND } = errors
  for (const name of names) {
    const { errorCode } = await deleteGroup(client, name)
    if ([NONE, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND].some((code) => code === errorCode)) continue
    throw new KafkaError(errorCode, `delete group ${name}`)
  }
}
