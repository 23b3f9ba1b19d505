// Replaces the existing topics of a seed.
//
// Nothing is deleted until a check has shown that the cluster accepts the new topics.
import { Backoff } from '../../../base/retry.ts'
import { OPERATIONS } from '../../../protocol/acls.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { ClientError } from '../../client/errors.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { peekMetadata } from '../../client/admin/cluster.ts'
import { createTopics, deleteTopics } from '../../client/admin/topics.ts'
import { PeerError } from '../../net/peer.ts'
import type { SeedTopic } from './seed.ts'
import { type CreateOptions, createTopic } from './topics.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

const CHECK_SUFFIX = '-reload-check'
const MAX_NAME_LENGTH = 249
/** An ACL or a naming policy may allow only a topic's real name. */
const NAME_ERRORS: readonly number[] = [errors.TOPIC_AUTHORIZATION_FAILED, errors.POLICY_VIOLATION]
/** With too few brokers, `createTopic` reduces the replication factor. */
const HARMLESS_ERRORS: readonly number[] = [
  errors.NONE,
  errors.TOPIC_ALREADY_EXISTS,
  errors.INVALID_REPLICATION_FACTOR,
]

/**
 * Asks the cluster whether it would let this client replace or create each topic, without changing
 * anything. Rejects with StartFailure if it would not.
 */
export async function checkReload(client: Client, topics: readonly SeedTopic[]): Promise<void> {
  const metadata = await peekMetadata(client, null, { withOperations: true })
  const allowed = new Map(metadata.topics.map((one) => [one.name, one.topicAuthorizedOperations]))
  for (const topic of topics) {
    const { name } = topic
    const bits = allowed.get(name)
    const isAllowed = (operation: (typeof OPERATIONS)[number]): boolean =>
      bits !== undefined && (bits & (1 << OPERATIONS.indexOf(operation))) !== 0
    // A broker that reports permissions lists only the topics that the client may describe.
    const denied =
      isAllowed('DESCRIBE') && (['DELETE', 'WRITE'] as const).find((one) => !isAllowed(one))
    if (denied) {
      throw new StartFailure(
        `Cannot reload topic ${name} without the permission ${denied}. Nothing was changed.`,
      )
    }
    // The topic may be new, or the client may have the permission CREATE on the whole cluster.
    if (!isAllowed('CREATE')) await checkCreation(client, topic, name, HARMLESS_ERRORS)
    // A broker does not validate the settings of a topic that exists, so they get another name.
    const unused = name.slice(0, MAX_NAME_LENGTH - CHECK_SUFFIX.length) + CHECK_SUFFIX
    if (bits !== undefined)
      await checkCreation(client, topic, unused, [...HARMLESS_ERRORS, ...NAME_ERRORS])
  }
}

async function checkCreation(
  client: Client,
  topic: SeedTopic,
  name: string,
  ignored: readonly number[],
): Promise<void> {
  const { partitions: numPartitions, replicationFactor = -1 } = topic
  const configs = Array.from(topic.config, ([key, value]) => ({ name: key, value }))
  const wanted = { name, numPartitions, replicationFactor, configs }
  const [result] = await createTopics(client, [wanted], { validateOnly: true })
  const { errorCode, errorMessage } = result!
  if (ignored.includes(errorCode)) return
  const why = (errorMessage ?? errorName(errorCode)).replace(/\.$/, '')
  throw new StartFailure(`Cannot create topic ${topic.name}: ${why}. Nothing was changed.`)
}

/** Deletes each topic and creates it with the seed's settings. Rejects with StartFailure. */
export async function recreateTopics(
  client: Client,
  topics: readonly SeedTopic[],
  { log }: CreateOptions,
): Promise<void> {
  const requests = new TopicRequests(client)
  // One topic at a time, so that a failure leaves at most one topic deleted.
  for (const topic of topics) {
    const { name } = topic
    // In ZooKeeper mode, deletion takes a moment. A running client can also create the topic again.
    const backoff = new Backoff(client.clock, { timeoutMs: client.requestTimeoutMs })
    for (;;) {
      const { errorCode, errorMessage } = (await deleteTopics(client, [name]))[0]!
      if (errorCode !== errors.NONE && errorCode !== errors.UNKNOWN_TOPIC_OR_PARTITION) {
        throw new StartFailure(
          `Cannot delete topic ${name}: ${errorMessage ?? errorName(errorCode)}`,
        )
      }
      if (await createTopic(requests, topic, 0, log)) break
      if (await backoff.wait()) continue
      throw new StartFailure(
        `Cannot reload topic ${name}, because its deletion has not finished or a client keeps ` +
          'creating it. Stop any such client, and run the command again.',
      )
    }
  }
}

/**
 * Waits until every reachable broker knows the topics, and none by an ID in `deletedIds`. Otherwise
 * a broker could still report the records of a deleted topic.
 */
export async function waitForTopics(
  client: Client,
  names: readonly string[],
  deletedIds: ReadonlySet<string>,
): Promise<void> {
  const backoff = new Backoff(client.clock, { timeoutMs: client.requestTimeoutMs, initialMs: 50 })
  const isCurrent = async (to: number): Promise<boolean> => {
    try {
      const { topics } = await peekMetadata(client, null, { to })
      const known = new Set(
        topics.filter((each) => !deletedIds.has(each.topicId)).map((each) => each.name),
      )
      return names.every((name) => known.has(name))
    } catch (error) {
      if (error instanceof PeerError || error instanceof ClientError) return true
      throw error
    }
  }
  for (const { nodeId } of (await fetchMetadata(client, [])).brokers) {
    while (!(await isCurrent(nodeId))) if (!(await backoff.wait())) break
  }
  for (const name of names) client.invalidateTopic(name)
}
