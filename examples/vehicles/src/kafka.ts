// Connects a service to Kafka, with tokens from the login service.
import type { Kafka, KafkaMessage, Producer } from 'kafkajs'
import { type KafkaStreamsOptions, type Serde, Serdes, type Topology } from 'samsa/streams'
import { createClient } from '../../lib/client.ts'
import { deadLettersTo } from '../../lib/dead-letters.ts'
import { bootstrapServers, runTopology } from '../../lib/service.ts'
import { CLIENT_ID, clientToken, readClient } from './clients.ts'
import { log } from './log.ts'

/** After a crash, the next instance of a service waits this long for the old one to expire. */
const SESSION_TIMEOUT_MS = 10_000

/** Returns the serdes of a topic with JSON values. `check` throws if a value is invalid. */
export function jsonRecords<Value>(check?: (value: unknown) => Value): {
  key: Serde<string>
  value: Serde<Value>
} {
  return { key: Serdes.string, value: Serdes.json<Value>(check) }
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
    ...deadLettersTo('unreadable'),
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

/** Returns the keys and values of records that kafkajs has read, without the invalid ones. */
export async function decode<Value>(
  messages: readonly KafkaMessage[],
  serde: Serde<Value>,
): Promise<[string, Value][]> {
  const pairs: [string, Value][] = []
  for (const { key, value, offset } of messages) {
    if (!key?.length || value === null) continue
    // An Avro serde fetches the record's schema, unless it is cached.
    await serde.prepare?.(value)
    try {
      pairs.push([String(key), serde.deserialize(value)])
    } catch (error) {
      log.warn(`skipped the record at offset ${offset}: ${(error as Error).message}`)
    }
  }
  return pairs
}
