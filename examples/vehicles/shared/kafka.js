// How a service gets to Kafka. It has an id and a secret of its own, in the properties that a Java client would take,
// and gets its tokens for them from login.js.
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

/** A token of this service, for kafkajs and for calls of other services. samsa/streams fetches its own. */
export async function clientToken(client = security) {
  const answer = await fetch(client['sasl.oauthbearer.token.endpoint.url'], {
    method: 'POST',
    headers: { authorization: `Basic ${btoa(`${client[CLIENT_ID]}:${client[CLIENT_SECRET]}`)}` },
    body: new URLSearchParams({ grant_type: 'client_credentials' }),
  })
  if (!answer.ok) throw new Error(`the login server answers ${answer.status}`)
  return (await answer.json()).access_token
}

export function kafkaWith(getToken) {
  const sasl = { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: await getToken() }) }
  const patience = { connectionTimeout: 10_000, authenticationTimeout: 10_000 }
  return new kafkajs.Kafka({ brokers: [process.env.KAFKA], sasl, ...patience, logLevel: kafkajs.logLevel.NOTHING })
}
export const kafka = kafkaWith(clientToken)

/** Resolves with a function that sends [key, value] pairs as JSON. Keys choose their partitions as in samsa/streams. */
export async function connectSender() {
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
  await producer.connect()
  return (topic, pairs) =>
    producer.send({ topic, messages: pairs.map(([key, value]) => ({ key, value: JSON.stringify(value) })) })
}

/** Hands batches of committed records to `take`. A batch for which it fails comes again. */
export async function consumeBatches(topics, take) {
  const retry = { maxRetryTime: 1000, restartOnFailure: async () => true }
  const consumer = kafka.consumer({ groupId: security[CLIENT_ID], maxWaitTimeInMs: 500, retry })
  consumer.on(consumer.events.CRASH, ({ payload }) => log.error(payload.error.message))
  await consumer.connect()
  await consumer.subscribe({ topics, fromBeginning: true })
  await consumer.run({ eachBatch: ({ batch }) => take(batch) })
}

export const JSON_RECORDS = { key: Serdes.string, value: Serdes.json() }

/** Runs a topology under the service's name, which its ACLs have too. */
export const run = (builder, options) =>
  runTopology(builder.build(), security[CLIENT_ID], { security, sessionTimeoutMs: 30_000, warn: log.warn, ...options })

/** Compacted topics as tables that follow them. Each has `get(key)`, `range(from, to)` and `all()`. */
export async function openTables(...topics) {
  const builder = new StreamsBuilder()
  for (const topic of topics) builder.globalTable(topic, { ...JSON_RECORDS, as: topic })
  const streams = await run(builder)
  return topics.map((topic) => streams.getKeyValueStore(topic, JSON_RECORDS.key, JSON_RECORDS.value))
}

export const valuesOf = (entries) => Array.from(entries, ([, value]) => value)

/** A service changes a table by writing to its topic. It answers when the record has come back, so that its next
 * answer has the change. */
export async function untilIn(table, key, value) {
  const deadline = Date.now() + 10_000
  while (!isDeepStrictEqual(table.get(key), value)) {
    if (Date.now() > deadline) throw new Error('the change is in Kafka, but has not come back yet')
    await sleep(10)
  }
}
