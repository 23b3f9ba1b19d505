// Authenticates with kafkajs, creates a topic, produces a record and consumes it in a group.
// Usage: kafkajs.mjs MODULES FILE
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import path from 'node:path'

const [modules, file] = process.argv.slice(2)
const { Kafka, logLevel } = createRequire(path.join(modules, 'node_modules', 'x'))('kafkajs')
const { bootstrap, mechanism, user, password, token, ca, topic, group } = JSON.parse(
  readFileSync(file, 'utf8'),
)

async function play() {
  const isToken = mechanism === 'OAUTHBEARER'
  const kafka = new Kafka({
    brokers: [bootstrap],
    logLevel: logLevel.NOTHING,
    retry: { retries: 3, initialRetryTime: 100 },
    ssl: { ca: [readFileSync(ca, 'utf8')] },
    sasl: {
      mechanism: mechanism.toLowerCase(),
      ...(isToken
        ? { oauthBearerProvider: async () => ({ value: token }) }
        : { username: user, password }),
    },
  })
  const admin = kafka.admin()
  await admin.connect()
  await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] })
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic, messages: [{ value: 'in' }] })
  const consumer = kafka.consumer({ groupId: group })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  return new Promise((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
    void consumer.run({ eachMessage: async ({ message }) => resolve([String(message.value)]) })
  })
}

const said = await play().then(
  (read) => ({ read }),
  (error) => ({ error: `${error.name}: ${error.message}` }),
)
process.stdout.write(`${JSON.stringify(said)}\n`, () => process.exit(0))
