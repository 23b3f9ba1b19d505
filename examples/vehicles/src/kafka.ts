// Connects a service to Kafka, with tokens from the login service.
import type { Consumer, EachBatchPayload, Kafka, KafkaMessage, Producer } from 'kafkajs'
import { type KafkaStreamsOptions, type Serde, Serdes, type Topology } from 'samsa/streams'
import { createClient } from '../../lib/client.ts'
import { onExit } from '../../lib/exit.ts'
import { bootstrapServers, logWarning, runTopology } from '../../lib/service.ts'
import { CLIENT_ID, clientToken, readClient } from './clients.ts'

/** After a crash, the next instance of a service waits this long for the old one to expire. */
const SESSION_TIMEOUT_MS = 10_000

/** Returns the serdes of a topic with JSON values. */
export function jsonRecords<Value>(): { key: Serde<string>; value: Serde<Value> } {
  return { key: Serdes.string, value: Serdes.json<Value>() }
}

/** Returns a kafkajs client, by default with the credentials of the running service. */
export function kafkaOf(client = readClient(), getToken = () => clientToken(client)): Kafka {
  return createClient(bootstrapServers(), {
    clientId: client[CLIENT_ID],
    authenticationTimeout: 10_000,
    retry: { maxRetryTime: 1000 },
    sasl: {
      mechanism: 'oauthbearer',
      oauthBearerProvider: async () => ({ value: await getToken() }),
    },
  })
}

/** Runs a topology with the service's name as the application ID, which its ACLs allow. */
export function runAsService(topology: Topology, options: Partial<KafkaStreamsOptions> = {}) {
  const security = readClient()
  return runTopology(topology, security[CLIENT_ID], {
    security,
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    ...options,
  })
}

/** Sends keys with their values as JSON. A null value deletes its key from a compacted topic. */
export async function sendJson(
  producer: Producer,
  topic: string,
  pairs: readonly (readonly [string, unknown])[],
): Promise<void> {
  const messages = pairs.map(([key, value]) => ({
    key,
    value: value === null ? null : JSON.stringify(value),
  }))
  if (messages.length > 0) await producer.send({ topic, messages })
}

/**
 * Passes batches of committed records to `handle`. If it throws, the batch is delivered again. A
 * new group starts at the beginning of each topic. Resolves when the consumer has joined its group.
 */
export async function consumeBatches(
  groupId: string,
  topics: string[],
  handle: (batch: EachBatchPayload['batch']) => Promise<void>,
  onJoin?: (consumer: Consumer) => void,
): Promise<void> {
  const consumer = kafkaOf().consumer({
    groupId,
    maxWaitTimeInMs: 500,
    sessionTimeout: SESSION_TIMEOUT_MS,
  })
  consumer.on(consumer.events.CRASH, ({ payload: { error, restart } }) => {
    if (restart) logWarning(`Retrying ${topics.join(' and ')}: ${error.message}`)
    // kafkajs would swallow an error that a listener throws.
    else
      setImmediate(() => {
        throw error
      })
  })
  if (onJoin) consumer.on(consumer.events.GROUP_JOIN, () => onJoin(consumer))
  await consumer.connect()
  onExit(() => consumer.disconnect())
  await consumer.subscribe({ topics, fromBeginning: true })
  await consumer.run({ eachBatch: ({ batch }) => handle(batch) })
}

/** Returns the keys and values of records that kafkajs has read, without tombstones. */
export async function decode<Value>(
  messages: readonly KafkaMessage[],
  serde: Serde<Value>,
): Promise<[string, Value][]> {
  const pairs: [string, Value][] = []
  for (const { key, value } of messages) {
    if (value === null) continue
    // An Avro serde fetches the record's schema, unless it is cached.
    await serde.prepare?.(value)
    pairs.push([String(key), serde.deserialize(value)])
  }
  return pairs
}
