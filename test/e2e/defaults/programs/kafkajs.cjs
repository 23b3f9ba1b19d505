// The applications with kafkajs. ../README.md describes the commands and events.
const { createInterface } = require('node:readline')
const { Kafka, logLevel } = require('kafkajs')

async function consume({ kafka, topic, report }, settings) {
  const consumer = kafka.consumer({ groupId: topic, ...settings })
  const crashed = new Promise((resolve) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || resolve(payload.error))
  })
  await consumer.connect()
  await consumer.subscribe({ topic })
  await consumer.run({ eachMessage: async ({ message }) => report(`record ${message.value}`) })
  throw await crashed
}

async function send({ kafka, topic }, timestamp) {
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic, messages: [{ value: 'sent', timestamp }] })
}

async function begin({ kafka, topic }) {
  const producer = kafka.producer({ transactionalId: topic, idempotent: true })
  await producer.connect()
  const transaction = await producer.transaction()
  await transaction.send({ topic, messages: [{ value: 'sent' }] })
  return transaction
}

const ACTIONS = {
  consume,
  'consume-short-session': (job) => consume(job, { sessionTimeout: 5000, heartbeatInterval: 1000 }),
  'consume-batches': (job) => consume(job, { minBytes: 100_000, maxWaitTimeInMs: 5000 }),
  send,
  'send-old': (job) => send(job, Math.floor(Date.now() / 1000)),
  'send-future': (job) => send(job, Date.now() + 86_400_000),
  begin,
  commit: async (job) => (await begin(job)).commit(),
}

createInterface({ input: process.stdin }).on('line', (line) => {
  const [id, action, brokers, topic] = line.split(' ')
  const kafka = new Kafka({ brokers: brokers.split(','), logLevel: logLevel.NOTHING })
  const report = (event) => console.log(id, event)
  ACTIONS[action]({ kafka, topic, report }).then(
    () => report('done'),
    (error) => report(`crashed ${error}`),
  )
})
console.log('ready')
