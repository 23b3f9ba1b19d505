// Which partitions of a topic can be asked now. Nothing here waits for a leader, which may take as
// long as its node is down.
import { errors } from '../../../protocol/errors.ts'
import { type Client, KafkaError, type TopicMetadata } from '../../client/index.ts'
import { Refused } from './sentences.ts'

interface Readable {
  readonly partitions: number[]
  /** No node that is up has their records. */
  readonly leaderless: number[]
}

/** Rejects with Refused when none of the wanted partitions has a leader. */
export async function readablePartitions(
  client: Client,
  topic: string,
  wanted: readonly number[] | null,
): Promise<Readable> {
  const { count, led } = await partitionsByLeader(client, topic, wanted)
  const all = wanted ?? Array.from({ length: count }, (_, each) => each)
  const isLed = new Set(led)
  const partitions = all.filter((each) => isLed.has(each))
  if (partitions.length === 0) throw withoutLeader(topic, all)
  return { partitions, leaderless: all.filter((each) => !isLed.has(each)) }
}

/** How many partitions the topic has, and those with a leader. Rejects with Refused when it lacks a
 * wanted one. */
export async function partitionsByLeader(
  client: Client,
  topic: string,
  wanted: readonly number[] | null,
): Promise<{ readonly count: number; readonly led: number[] }> {
  // The client goes by this answer in the requests that follow.
  const found = (await client.metadata([topic])).topics[0]!
  if (found.errorCode !== errors.NONE) throw new KafkaError(found.errorCode, `topic ${topic}`)
  known(topic, found, wanted)
  const led = found.partitions.filter(({ leaderId }) => leaderId >= 0)
  return { count: found.partitions.length, led: led.map(({ partitionIndex }) => partitionIndex) }
}

export async function partitionsOf(
  client: Client,
  topic: string,
  wanted: readonly number[] | null,
): Promise<number[]> {
  return known(topic, await client.topic(topic), wanted)
}

export function withoutLeader(topic: string, partitions: readonly number[]): Refused {
  const [what, its] =
    partitions.length === 1
      ? [`Partition ${partitions[0]} of ${topic} has`, 'its']
      : [`${partitions.length} partitions of ${topic} have`, 'their']
  return new Refused(`${what} no leader: no running broker has ${its} records.`, 503)
}

/** Throws Refused for a partition that the topic does not have. */
function known(topic: string, found: TopicMetadata, wanted: readonly number[] | null): number[] {
  const all = found.partitions.map(({ partitionIndex }) => partitionIndex)
  const missing = wanted?.find((each) => !all.includes(each))
  if (missing !== undefined) {
    const last = all.length - 1
    throw new Refused(`Topic ${topic} has no partition ${missing}: expected 0 to ${last}.`, 404)
  }
  return [...(wanted ?? all)]
}

const COORDINATED = { groups: '__consumer_offsets', transactions: '__transaction_state' } as const

/** Partitions of the coordinators' topic that have no leader: no node lists what they keep. */
export async function coordinatorsDown(
  client: Client,
  of: keyof typeof COORDINATED,
): Promise<number> {
  const { topics } = await client.metadata([COORDINATED[of]])
  return topics[0]?.partitions.filter(({ leaderId }) => leaderId < 0).length ?? 0
}
