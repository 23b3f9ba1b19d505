// Keeps a clean copy of a table that any client can write to. A global table cannot read such a
// topic itself: it writes no dead letters, and if a key is in two partitions, either record may win
// at the next start. Compaction would also let junk replace a valid row for good.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Kafka } from 'kafkajs'
import { type KStream, Serdes, StreamsBuilder, type Topology } from 'samsa/streams'
import { notInFuture } from './dead-letters.ts'

const CATCH_UP_MS = 30_000

/**
 * Copies each valid row to TOPIC-valid under its own key, and each tombstone as it is. `complete`
 * can add fields on the way.
 */
export function buildValidTable<Row>(
  topic: string,
  check: (value: unknown) => Row,
  keyOf: (row: Row) => string,
  complete = (rows: KStream<string, Row | null>) => rows,
): Topology {
  const builder = new StreamsBuilder()
  const value = Serdes.json<Row | null>(check)
  const rows = builder
    .stream(topic, { key: Serdes.bytes, value, timestamp: notInFuture })
    .selectKey((key, row) => (row === null ? Serdes.string.deserialize(key) : keyOf(row)))
  complete(rows).to(`${topic}-valid`, { key: Serdes.string, value })
  return builder.build()
}

/** Resolves when the group has processed the records that the topic has now, or after 30 s. */
export async function catchUp(kafka: Kafka, groupId: string, topic: string): Promise<void> {
  const admin = kafka.admin()
  await admin.connect()
  const ends = (await admin.fetchTopicOffsets(topic)).filter(({ low, high }) => low !== high)
  for (const deadline = Date.now() + CATCH_UP_MS; Date.now() < deadline; await sleep(50)) {
    const [committed] = await admin.fetchOffsets({ groupId, topics: [topic] })
    const offsets = new Map(committed?.partitions.map((each) => [each.partition, each.offset]))
    if (ends.every(({ partition, high }) => Number(offsets.get(partition)) >= Number(high))) break
  }
  await admin.disconnect()
}
