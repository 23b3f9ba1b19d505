// Determines which partitions of a topic currently have a leader, so that pages do not have to wait
// for a broker that is down.
import { errors } from '../../../protocol/errors.ts'
import { type Client, KafkaError, type TopicMetadata } from '../../client/index.ts'
import { ConsoleError } from './errors.ts'

/**
 * Returns metadata in which brokers that cannot be reached lead nothing, and lists them in `silent`.
 * Without a quorum, nobody removes them. For named topics, only their leaders are checked.
 */
export async function liveMetadata(client: Client, names: readonly string[] | null) {
  const metadata = await client.metadata(names)
  const leaders = metadata.topics.flatMap(({ partitions }) => partitions.map((one) => one.leaderId))
  const nodes = [...new Set(names?.length ? leaders : metadata.brokers.map((one) => one.nodeId))]
  const links = await Promise.allSettled(nodes.map(async (node) => node < 0 || client.link(node)))
  const silent = nodes.filter((_, i) => links[i]!.status === 'rejected').toSorted((a, b) => a - b)
  const checked = (one: TopicMetadata['partitions'][number]) =>
    silent.includes(one.leaderId) ? { ...one, leaderId: -1 } : one
  const topics = metadata.topics.map((one) => ({ ...one, partitions: one.partitions.map(checked) }))
  return { ...metadata, topics, silent }
}

interface ReadablePartitions {
  readonly partitions: number[]
  /** The partitions that have no leader. */
  readonly leaderless: number[]
}

/**
 * Splits the requested partitions into those with and without a leader. Rejects with ConsoleError
 * if none has a leader.
 */
export async function readablePartitions(
  client: Client,
  topic: string,
  wanted: readonly number[] | null,
): Promise<ReadablePartitions> {
  const { count, led } = await partitionsByLeader(
    client,
    topic,
    wanted,
    liveMetadata(client, [topic]),
  )
  const all = wanted ?? Array.from({ length: count }, (_, each) => each)
  const isLed = new Set(led)
  const partitions = all.filter((each) => isLed.has(each))
  if (partitions.length === 0) throw noLeaderError(topic, all)
  return { partitions, leaderless: all.filter((each) => !isLed.has(each)) }
}

/**
 * Returns the topic's partition count and the partitions that have a leader. Rejects with
 * ConsoleError if a requested partition does not exist.
 */
export async function partitionsByLeader(
  client: Client,
  topic: string,
  wanted: readonly number[] | null,
  // This also refreshes the metadata that the client uses for the following requests.
  metadata = client.metadata([topic]),
): Promise<{ readonly count: number; readonly led: number[] }> {
  const found = (await metadata).topics[0]!
  if (found.errorCode !== errors.NONE) throw new KafkaError(found.errorCode, `topic ${topic}`)
  validatePartitions(topic, found, wanted)
  const led = found.partitions.filter(({ leaderId }) => leaderId >= 0)
  return { count: found.partitions.length, led: led.map(({ partitionIndex }) => partitionIndex) }
}

export async function partitionsOf(
  client: Client,
  topic: string,
  wanted: readonly number[] | null,
): Promise<number[]> {
  return validatePartitions(topic, await client.topic(topic), wanted)
}

export function noLeaderError(topic: string, partitions: readonly number[]): ConsoleError {
  const { length, 0: first } = partitions
  const what =
    length === 1 ? `Partition ${first} of ${topic} has` : `${length} partitions of ${topic} have`
  return new ConsoleError(`${what} no leader that responds.`, 503)
}

/**
 * Returns the requested partitions, or all of them if `wanted` is null. Throws ConsoleError if one
 * does not exist.
 */
function validatePartitions(
  topic: string,
  found: TopicMetadata,
  wanted: readonly number[] | null,
): number[] {
  const all = found.partitions.map(({ partitionIndex }) => partitionIndex)
  const missing = wanted?.find((each) => !all.includes(each))
  if (missing !== undefined) {
    const last = all.length - 1
    throw new ConsoleError(
      `Topic ${topic} has no partition ${missing}: expected 0 to ${last}.`,
      404,
    )
  }
  return [...(wanted ?? all)]
}

const COORDINATOR_TOPICS = {
  groups: '__consumer_offsets',
  transactions: '__transaction_state',
} as const

/**
 * Counts the leaderless partitions of the coordinators' internal topic. No broker lists the groups
 * or transactions stored in them.
 */
export async function coordinatorsDown(
  client: Client,
  of: keyof typeof COORDINATOR_TOPICS,
): Promise<number> {
  const { topics } = await liveMetadata(client, [COORDINATOR_TOPICS[of]])
  return topics[0]?.partitions.filter(({ leaderId }) => leaderId < 0).length ?? 0
}
