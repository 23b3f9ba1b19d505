// An idempotent producer (kafkajs) and a group member that reads the same topic:
//   node ledger.cjs BROKERS TOPIC PARTITIONS PERSECOND GROUP
// Sends 0, 1, 2 ... until SIGTERM, number N to partition N mod PARTITIONS, and prints every
// acknowledgement, as ledger.py does. A failed send() is not repeated, because that could duplicate
// records. Each send() covers one partition to avoid a bug in kafkajs 2.2.4: if a leader moves to a
// broker that has already responded to another part of the same send(), kafkajs drops the records
// and reuses their sequence numbers.
const [brokers, topic, partitions, perSecond, groupId] = process.argv.slice(2)
const { readFileSync } = require('node:fs')
const { Kafka, Partitioners, logLevel } = require('kafkajs')

// `samsa run` sets these variables.
const { KAFKA_SASL_USERNAME: username, KAFKA_SASL_PASSWORD: password } = process.env
const { KAFKA_SSL_CA_LOCATION: authority } = process.env
const login = {
  ...(authority && { ssl: { ca: [readFileSync(authority, 'utf8')] } }),
  ...(username && { sasl: { mechanism: 'plain', username, password } }),
}

const say = (event) => process.stdout.write(`${JSON.stringify(event)}\n`)
const kafka = new Kafka({
  brokers: brokers.split(','),
  ...login,
  clientId: 'ledger',
  logLevel: logLevel.NOTHING,
  retry: { initialRetryTime: 50, maxRetryTime: 500, retries: 1000 },
})
const producer = kafka.producer({
  idempotent: true,
  maxInFlightRequests: 1,
  createPartitioner: Partitioners.DefaultPartitioner,
})
const consumer = kafka.consumer({ groupId, sessionTimeout: 6000, heartbeatInterval: 500 })
const stop = new AbortController()
let read = 0

async function main() {
  await Promise.all([producer.connect(), consumer.connect()])
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({
    eachBatch: async ({ batch }) => {
      read += batch.messages.length
    },
  })
  const started = performance.now()
  let sent = 0
  while (!stop.signal.aborted) {
    const due = Math.floor(((performance.now() - started) * Number(perSecond)) / 1000)
    const ids = Array.from({ length: Math.min(500, due - sent) }, (_, i) => sent + i)
    sent += ids.length
    const ofPartition = (partition) => ids.filter((id) => id % partitions === partition)
    await Promise.all(Array.from({ length: Number(partitions) }, (_, i) => send(i, ofPartition(i))))
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
  await Promise.all([producer.disconnect(), consumer.disconnect()])
  say({ event: 'done', sent, read })
}

async function send(partition, ids) {
  const messages = ids.map((id) => ({ value: `${id}`, partition }))
  if (messages.length === 0) return
  try {
    const [{ baseOffset }] = await producer.send({ topic, messages, acks: -1 })
    const records = ids.map((id, i) => [id, partition, Number(baseOffset) + i])
    say({ event: 'acknowledged', records })
  } catch (error) {
    say({ event: 'unsent', ids: ids.length, text: String(error) })
  }
}

process.on('SIGTERM', () => {
  stop.abort()
})
main().catch((error) => {
  process.stderr.write(`${error.stack}\n`)
  process.exit(1)
})
