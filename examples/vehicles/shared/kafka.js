// Connects a service to Kafka. Each service has its own client ID and secret in a Java-style properties file, and
// exchanges them for tokens at login.js.
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import kafkajs from 'kafkajs'
import { Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../../lib/application.js'
import { log } from './log.js'

export const CLIENT_ID = 'sasl.oauthbearer.client.credentials.client.id'
export const CLIENT_SECRET = 'sasl.oauthbearer.client.credentials.client.secret'
export const readProperties = (file) =>
  Object.fromEntries(
    readFileSync(file, 'utf8')
      .trim()
      .split('\n')
      .map((line) => line.split(/=(.*)/, 2)),
  )

const security = readProperties(process.env.CLIENT_PROPERTIES)

/** Fetches an access token for kafkajs or for calling another service. samsa/streams fetches its own tokens. */
export async function clientToken(client = security) {
  const response = await fetch(client['sasl.oauthbearer.token.endpoint.url'], {
    method: 'POST',
    headers: { authorization: `Basic ${btoa(`${client[CLIENT_ID]}:${client[CLIENT_SECRET]}`)}` },
    body: new URLSearchParams({ grant_type: 'client_credentials' }),
  })
  if (!response.ok) throw new Error(`the login server responded with ${response.status}`)
  return (await response.json()).access_token
}

export function kafkaWith(getToken) {
  const sasl = { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: await getToken() }) }
  const timeouts = { connectionTimeout: 10_000, authenticationTimeout: 10_000 }
  const connection = { brokers: [process.env.KAFKA], clientId: security[CLIENT_ID], sasl }
  return new kafkajs.Kafka({ ...connection, ...timeouts, logLevel: kafkajs.logLevel.NOTHING })
}
export const kafka = kafkaWith(clientToken)

/**
 * Returns a function that sends [key, value] pairs with JSON values. It partitions by key in the same way as
 * samsa/streams.
 */
export async function connectSender() {
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
  await producer.connect()
  return (topic, pairs) =>
    producer.send({ topic, messages: pairs.map(([key, value]) => ({ key, value: JSON.stringify(value) })) })
}

/** Passes batches of committed records to `handleBatch`. If the handler throws, the batch is delivered again. */
export async function consumeBatches(topics, handleBatch) {
  const retry = { maxRetryTime: 1000, restartOnFailure: async () => true }
  const consumer = kafka.consumer({ groupId: security[CLIENT_ID], maxWaitTimeInMs: 500, retry })
  consumer.on(consumer.events.CRASH, ({ payload }) => log.error(payload.error.message))
  await consumer.connect()
  await consumer.subscribe({ topics, fromBeginning: true })
  await consumer.run({ eachBatch: ({ batch }) => handleBatch(batch) })
}

export const JSON_RECORDS = { key: Serdes.string, value: Serdes.json() }

/** Runs a topology with the service's client ID as the application ID, which is the name that its ACLs allow. */
export const run = (builder, options) =>
  runTopology(builder.build(), security[CLIENT_ID], { security, sessionTimeoutMs: 30_000, warn: log.warn, ...options })

/** Opens compacted topics as continuously updated tables. Each table has `get(key)`, `range(from, to)` and `all()`. */
export async function openTables(...topics) {
  const builder = new StreamsBuilder()
  for (const topic of topics) builder.globalTable(topic, { ...JSON_RECORDS, as: topic })
  const streams = await run(builder)
  return topics.map((topic) => streams.getKeyValueStore(topic, JSON_RECORDS.key, JSON_RECORDS.value))
}

export const valuesOf = (entries) => Array.from(entries, ([, value]) => value)

/**
 * Waits until the table has this value for the key. A service updates a table by writing to its topic, and waits for
 * the record before it responds, so that later requests see the change.
 */
export async function waitForValue(table, key, value) {
  const deadline = Date.now() + 10_000
  while (!isDeepStrictEqual(table.get(key), value)) {
    if (Date.now() > deadline) throw new Error('the change was written to Kafka, but is not visible in the table yet')
    await sleep(10)
  }
}
