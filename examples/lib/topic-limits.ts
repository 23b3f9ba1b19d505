// Keeps the topics of an example that runs for days from filling the disk.
import type { Kafka } from 'kafkajs'
import { configureTopics } from './topic-configs.ts'

/** Retention and compaction skip the newest segment of a partition, which has 1 GB by default. */
const SEGMENT = { 'segment.bytes': 4 * 2 ** 20 }
/** Kafka's own two topics have 50 partitions each. */
const INTERNAL_SEGMENT = { 'segment.bytes': 2 ** 20 }
/** Compaction keeps tombstones and transaction markers this long. The default is a day. */
const TOMBSTONES = { 'delete.retention.ms': 600_000 }
/** For each partition. */
const RETENTION = { 'retention.bytes': 8 * 2 ** 20 }

/**
 * Lets compaction work on all topics, and deletes the oldest records of the topics in `events`.
 * Call this after the services have started, because they create their internal topics.
 */
export async function limitTopics(kafka: Kafka, events: readonly string[]): Promise<void> {
  const admin = kafka.admin()
  await admin.connect()
  const topics = await admin.listTopics()
  await admin.disconnect()
  const limitsOf = (topic: string) => ({
    ...(topic.startsWith('__') ? INTERNAL_SEGMENT : SEGMENT),
    ...TOMBSTONES,
    ...(events.includes(topic) && RETENTION),
  })
  await configureTopics(kafka, Object.fromEntries(topics.map((topic) => [topic, limitsOf(topic)])))
}
