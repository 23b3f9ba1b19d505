// Creates and reads the compacted topics in which the MQTT port and the bridge store their state.
import { Backoff } from '../../../base/retry.ts'
import { errors } from '../../../protocol/errors.ts'
import { Codecs, type DecodedRecord } from '../../../protocol/records/index.ts'
import { configsOf, ensureTopics } from '../../client/admin/topics.ts'
import { type Client, consume, KafkaError } from '../../client/index.ts'

/**
 * Creates a compacted topic with one partition. Returns false if it already exists.
 * `replicationFactor` defaults to the cluster's default. Rejects with KafkaError, PeerError or
 * ClientError.
 */
export async function createCompacted(
  client: Client,
  name: string,
  settings: Readonly<Record<string, string>> = {},
  replicationFactor = -1,
): Promise<boolean> {
  const configs = configsOf({ 'cleanup.policy': 'compact', ...settings })
  const topic = { name, numPartitions: 1, replicationFactor, configs }
  return (await ensureTopics(client, [topic])).length > 0
}

/**
 * Waits, up to the request timeout, until a new topic appears in the metadata. In a cluster, a
 * broker learns of a topic shortly after the controller creates it. Rejects with KafkaError,
 * PeerError or ClientError.
 */
export async function waitForTopic(client: Client, name: string): Promise<void> {
  const backoff = new Backoff(client.clock, { timeoutMs: client.requestTimeoutMs })
  do {
    const { topics } = await client.metadata([name])
    if (topics[0]!.errorCode !== errors.UNKNOWN_TOPIC_OR_PARTITION) return
  } while (await backoff.wait())
}

/**
 * Reads a whole topic. It starts over after a retriable failure, so the callback may see a record
 * twice. Rejects with KafkaError, PeerError or ClientError.
 */
export async function readCompacted(
  client: Client,
  name: string,
  take: (record: DecodedRecord) => void,
): Promise<void> {
  const read = async (): Promise<void> => {
    for await (const records of consume(client, name, { codecs: new Codecs() })) {
      for (const record of records) take(record)
    }
  }
  // Retry for a while: in a cluster, the topic may have just been created or its leader may still
  // be starting.
  await client.retry(read, {
    isRetriable: (error) => !(error instanceof KafkaError) || error.isRetriable,
  })
}
