// A service that ignores a failed send and stops at a malformed record. Do not change this file.
import kafkajs from 'kafkajs'

const { Kafka, logLevel, Partitioners } = kafkajs
const brokers = process.env.KAFKA_BOOTSTRAP_SERVERS.split(',')
const kafka = new Kafka({ clientId: 'shop', brokers, logLevel: logLevel.NOTHING })
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 20, retry: { retries: 0 } })

await Promise.all([producer.connect(), consumer.connect()])
await producer.send({ topic: 'orders', messages: [{ key: '7', value: '{"cups":3}' }] })
await consumer.subscribe({ topic: 'orders', fromBeginning: true })
const hasCommitted = new Promise((resolve) => {
  consumer.on(consumer.events.COMMIT_OFFSETS, () => resolve(true))
  consumer.on(consumer.events.CRASH, () => resolve(false))
})
await consumer.run({
  async eachMessage({ message: { key, value } }) {
    const messages = [{ key, value: String(JSON.parse(value).cups * 2) }]
    await producer.send({ topic: 'invoices', messages }).catch(() => undefined)
  },
})
const exitCode = (await hasCommitted) ? 0 : 1
await Promise.all([producer.disconnect(), consumer.disconnect()])
process.exit(exitCode)
