// Sends single requests to the leaders of a topic's partitions, and follows leader changes.
import { errors } from '../../../protocol/errors.ts'
import type { Client, TopicMetadata } from '../client.ts'
import { hasCode, noLeaderError, noPartitionError } from '../errors.ts'

/** A new leader returns OFFSET_NOT_AVAILABLE until its high watermark has caught up. */
const LEADER_CHANGES = [errors.NOT_LEADER_OR_FOLLOWER, errors.OFFSET_NOT_AVAILABLE]

/**
 * Calls `send` for each leader. After a transient error, it refreshes the metadata and repeats all
 * calls, for up to the request timeout. A topic or partition that does not exist fails at once.
 */
export function sendToLeaders<Result>(
  client: Client,
  topic: string,
  partitions: readonly number[],
  send: (to: number, partitions: number[], found: TopicMetadata) => Promise<Result>,
): Promise<Result[]> {
  if (partitions.length === 0) return Promise.resolve([])
  let exists = false
  const attempt = async (): Promise<Result[]> => {
    exists = false
    const found = await client.topic(topic)
    const groups = byLeader(found, partitions)
    exists = true
    if (groups.has(-1)) throw noLeaderError(topic, groups.get(-1)![0]!)
    return Promise.all(Array.from(groups, ([to, group]) => send(to, group, found)))
  }
  return client.retry(attempt, {
    isRetriable: (error) => {
      client.invalidateTopic(topic)
      if (client.hasOwnRetries) return hasCode(error, ...LEADER_CHANGES)
      const isMissing = !exists && hasCode(error, errors.UNKNOWN_TOPIC_OR_PARTITION)
      return !isMissing && client.isTransient(error)
    },
  })
}

/** Groups partitions by their leader, or -1. Throws KafkaError if a partition does not exist. */
export function byLeader(
  topic: TopicMetadata,
  partitions: readonly number[],
): Map<number, number[]> {
  return Map.groupBy(partitions, (partition) => {
    const leader = topic.partitions.find((each) => each.partitionIndex === partition)?.leaderId
    if (leader === undefined) throw noPartitionError(topic.name!, partition)
    return leader
  })
}
