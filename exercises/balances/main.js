// This program adds up payments, but it trusts every record, and its own memory. See TASK.md.
import kafkajs from 'kafkajs'

const kafka = new kafkajs.Kafka({
  brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','),
  clientId: `accounting-${process.pid}`,
  logLevel: kafkajs.logLevel.WARN,
})
const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
const consumer = kafka.consumer({ groupId: 'accounting' })
// kafkajs would only log the error, and leave the process running without a consumer.
consumer.on(consumer.events.CRASH, () => process.exit(1))

const balances = new Map()

await producer.connect()
await consumer.connect()
await consumer.subscribe({ topic: 'payments', fromBeginning: true })
await consumer.run({
  // kafkajs commits a record some time after this function has returned.
  eachMessage: async ({ message }) => {
    const { id, account, amount } = JSON.parse(message.value.toString())
    console.log('booking', id)
    balances.set(account, (balances.get(account) ?? 0) + amount)
    const value = JSON.stringify({ account, balance: balances.get(account) })
    await producer.send({ topic: 'balances', messages: [{ key: account, value }] })
  },
})
