// The compacted topics in which the port keeps its own state: making one, and reading it whole.
import { errors } from '../../../protocol/errors.ts'
import { Codecs, type DecodedRecord } from '../../../protocol/records/index.ts'
import { createTopics } from '../../client/admin.ts'
import { type Client, consume, KafkaError } from '../../client/index.ts'

const READ_AGAIN_MS = 200

/** False: it was there. Without `replicationFactor` the cluster's default counts.
 * Rejects with KafkaError, PeerError, ClientError. */
export async function createCompacted(
  client: Client,
  name: string,
  settings: Readonly<Record<string, string>> = {},
  replicationFactor = -1,
): Promise<boolean> {
  const all = Object.entries({ 'cleanup.policy': 'compact', ...settings })
  const configs = all.map(([name, value]) => ({ name, value }))
  const [made] = await createTopics(client, [
    { name, numPartitions: 1, replicationFactor, configs },
  ])
  const errorCode = made?.errorCode ?? errors.UNKNOWN_SERVER_ERROR
  if (errorCode === errors.NONE || errorCode === errors.TOPIC_ALREADY_EXISTS) {
    return errorCode === errors.NONE
  }
  throw new KafkaError(errorCode, `create ${name}`)
}

/** In a cluster a node hears of a new topic a moment after the controller has made it. Rejects
 * with KafkaError, PeerError, ClientError. */
export async function untilKnown(client: Client, name: string): Promise<void> {
  const { clock } = client
  const deadline = clock.monotonic() + client.requestTimeoutMs
  while (clock.monotonic() < deadline) {
    const { topics } = await client.metadata([name])
    if (topics[0]!.errorCode !== errors.UNKNOWN_TOPIC_OR_PARTITION) return
    await client.sleep(READ_AGAIN_MS)
  }
}

/** After a failure it begins again, so `take` may see a record twice. Rejects with KafkaError,
 * PeerError, ClientError. */
export async function readCompacted(
  client: Client,
  name: string,
  take: (record: DecodedRecord) => void,
): Promise<void> {
  const { clock } = client
  // In a cluster the topic may be a moment old, or its leader may still be starting.
  const deadline = clock.monotonic() + client.requestTimeoutMs
  for (;;) {
    try {
      for await (const records of consume(client, name, { codecs: new Codecs() })) {
        for (const record of records) take(record)
      }
      return
    } catch (error) {
      const isFinal = error instanceof KafkaError && !error.isRetriable
      if (isFinal || clock.monotonic() > deadline) throw error
      await client.sleep(READ_AGAIN_MS)
    }
  }
}
