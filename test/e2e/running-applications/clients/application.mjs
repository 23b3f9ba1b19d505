// An application with kafkajs and Confluent's serializers. See ../applications.ts for its arguments
// and events. An extra first argument is the folder in which the serializers are installed.
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import kafkajs from 'kafkajs'

const [packages, servers, url, topic, schema, ...roles] = process.argv.slice(2)
const require = createRequire(`${packages}/`)
const parts = ['schemaregistry-client', 'serde/serde', 'serde/avro']
const sr = Object.assign({}, ...parts.map((part) => require(`./package/dist/${part}`)))
const registry = () => new sr.SchemaRegistryClient({ baseURLs: [url] })
const useSchemaId = await registry().register(`${topic}-value`, { schemaType: 'AVRO', schema })
const serializer = new sr.AvroSerializer(registry(), sr.SerdeType.VALUE, { useSchemaId })
const deserializer = new sr.AvroDeserializer(registry(), sr.SerdeType.VALUE, {})
const kafka = new kafkajs.Kafka({ brokers: [servers], logLevel: kafkajs.logLevel.NOTHING })
let count = 0

const say = (event, role, fields) =>
  process.stdout.write(`${JSON.stringify({ event, role, at: Date.now(), ...fields })}\n`)

async function produce(role) {
  const transactionalId = role === 'transactional' ? 'kafkajs' : undefined
  const producer = kafka.producer({ idempotent: true, transactionalId, retry: { retries: 5 } })
  try {
    await producer.connect()
    for (let left = role === 'short-lived' ? 5 : Infinity; left > 0; left--) {
      const key = `kafkajs-${count++}`
      const messages = [{ key, value: await serializer.serialize(topic, { kafkajs: key }) }]
      const transaction = transactionalId && (await producer.transaction())
      await (transaction ?? producer).send({ topic, messages })
      await transaction?.commit()
      say('acknowledged', role, { key })
      await sleep(100)
    }
  } finally {
    await producer.disconnect()
  }
}

async function consume(role) {
  const retry = { restartOnFailure: async () => false }
  const consumer = kafka.consumer({ groupId: 'kafkajs', maxWaitTimeInMs: 500, retry })
  const crashed = new Promise((resolve) => consumer.on(consumer.events.CRASH, resolve))
  try {
    await consumer.subscribe({ topic, fromBeginning: true })
    const eachMessage = async ({ message: { key, value } }) =>
      void say('read', role, { key: `${key}`, value: await deserializer.deserialize(topic, value) })
    await consumer.run({ eachMessage })
    throw (await crashed).payload.error
  } finally {
    await consumer.disconnect()
  }
}

async function supervise(role) {
  for (;;) {
    await (role === 'classic' ? consume : produce)(role).catch((error) => {
      say('failed', role, { error: String(error) })
      return sleep(500)
    })
  }
}

await Promise.all(roles.map(supervise))
