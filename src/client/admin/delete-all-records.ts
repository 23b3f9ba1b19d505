// Deletes the oldest records of partitions, or empties topics. New records continue from the
// current end offsets. Topics share their requests, because a broker writes a checkpoint of all its
// partitions for each one.
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client, TopicMetadata } from '../client.ts'
import { byTopic, formatTopicPartition, type TopicPartition } from '../topic-partition.ts'
import { flatPartitions } from './requests.ts'
import { type LedPartition, persist, sendForPartitions } from './retries.ts'
import { LATEST, sendOffsetLookup } from './topic-offsets.ts'

/** In DeleteRecords, this offset stands for the high watermark. */
const TO_HIGH_WATERMARK = -1

export interface Deletion extends TopicPartition {
  /** The records before this offset are deleted. */
  readonly offset: number
}

export interface DeletionResult {
  readonly errorCode: number
  readonly lowWatermark: number
}

export interface FailedDeletion {
  readonly partition: number
  readonly errorCode: number
}

/** Like `emptyTopics`, for one topic. Rejects with KafkaError if the topic does not exist. */
export async function deleteAllRecords(
  client: Client,
  name: string,
): Promise<FailedDeletion | undefined> {
  const topic = await persist(client, () => client.topic(name), { errorOf: () => errors.NONE })
  return (await emptyTopics(client, [topic])).get(name)
}

/**
 * Returns the first partition that failed, by topic. Nothing is deleted from a topic if one of its
 * partitions has no leader. After a failure on one leader, the topic's other leaders are not asked.
 */
export async function emptyTopics(
  client: Client,
  topics: readonly TopicMetadata[],
): Promise<Map<string, FailedDeletion>> {
  const failures = new Map<string, FailedDeletion>()
  const deletions: (Deletion & { readonly to: number })[] = []
  for (const { name, partitions } of topics) {
    const topic = name!
    for (const { partitionIndex: partition, leaderId: to } of partitions) {
      if (to >= 0) deletions.push({ topic, partition, to, offset: TO_HIGH_WATERMARK })
      else if (!failures.has(topic))
        failures.set(topic, { partition, errorCode: errors.LEADER_NOT_AVAILABLE })
    }
  }
  for (const [to, led] of Map.groupBy(deletions, (one) => one.to)) {
    const open = led.filter(({ topic }) => !failures.has(topic))
    for (const [index, { errorCode }] of (await deleteRecordsAt(client, to, open)).entries()) {
      const { topic, partition } = open[index]!
      if (errorCode !== errors.NONE && !failures.has(topic))
        failures.set(topic, { partition, errorCode })
    }
  }
  return failures
}

/**
 * Starts at the leader `to`, and returns the results in the order of `deletions`. A high watermark
 * is looked up once, so that a repeated request keeps the records that have arrived since.
 */
export async function deleteRecordsAt(
  client: Client,
  to: number,
  deletions: readonly Deletion[],
  retryMs?: number,
): Promise<DeletionResult[]> {
  if (deletions.length === 0) return []
  const distinct = new Map(deletions.map((one) => [formatTopicPartition(one), one]))
  const places = Array.from(distinct.values(), (one) => ({ ...one, leaderId: to }))
  const ends = new Map<string, number>()
  const withEnd = (one: Deletion): Deletion => ({
    ...one,
    offset: ends.get(formatTopicPartition(one)) ?? one.offset,
  })
  const send = async (leader: number, own: readonly (Deletion & LedPartition)[]) => {
    const unknown = own.map(withEnd).filter(({ offset }) => offset === TO_HIGH_WATERMARK)
    const failed: (DeletionResult & TopicPartition)[] = []
    for (const found of await sendOffsetLookup(client, leader, unknown, LATEST)) {
      if (found.errorCode === errors.NONE) ends.set(formatTopicPartition(found), found.offset)
      else failed.push({ ...found, lowWatermark: -1 })
    }
    const known = own.map(withEnd).filter(({ offset }) => offset !== TO_HIGH_WATERMARK)
    return [...failed, ...(await sendDeletions(client, leader, known))]
  }
  const results = await sendForPartitions(client, places, send, retryMs)
  const missing = { errorCode: errors.UNKNOWN_SERVER_ERROR, lowWatermark: -1 }
  return deletions.map((one) => results.get(formatTopicPartition(one)) ?? missing)
}

async function sendDeletions(client: Client, to: number, deletions: readonly Deletion[]) {
  if (deletions.length === 0) return []
  const topics = Array.from(byTopic(deletions), ([name, ofTopic]) => ({
    name,
    partitions: ofTopic.map(({ partition, offset }) => ({ partitionIndex: partition, offset })),
  }))
  const draft = { topics, timeoutMs: client.requestTimeoutMs }
  return flatPartitions((await client.send(DeleteRecords, draft, { to })).topics)
}
