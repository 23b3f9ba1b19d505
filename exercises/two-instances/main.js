// This program writes invoices, but it neither shares its work nor stops cleanly. See TASK.md.
import kafkajs from 'kafkajs'

const kafka = new kafkajs.Kafka({
  brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','),
  clientId: `invoicing-${process.pid}`,
  logLevel: kafkajs.logLevel.WARN,
})
const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
const consumer = kafka.consumer({ groupId: `invoicing-${process.pid}` })
// kafkajs would only log the error, and leave the process running without a consumer.
consumer.on(consumer.events.CRASH, () => process.exit(1))

process.stdin.resume().on('end', () => process.exit(0))

await producer.connect()
await consumer.connect()
await consumer.subscribe({ topic: 'orders', fromBeginning: true })
await consumer.run({
  // kafkajs commits a record some time after this function has returned.
  eachMessage: async ({ message }) => {
    const order = JSON.parse(message.value.toString())
    console.log('invoicing', order.id)
    const value = JSON.stringify({ order: order.id, total: order.quantity * order.price })
    await producer.send({ topic: 'invoices', messages: [{ key: order.id, value }] })
  },
})
