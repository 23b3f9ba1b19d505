// This program publishes events, but not yet in order, and it can lose some. See TASK.md.
import { createInterface } from 'node:readline'
import kafkajs from 'kafkajs'

const kafka = new kafkajs.Kafka({
  brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','),
  clientId: `shop-${process.pid}`,
  logLevel: kafkajs.logLevel.WARN,
})
const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
await producer.connect()

for await (const line of createInterface({ input: process.stdin })) {
  const event = JSON.parse(line)
  console.log('publishing', event.id)
  void producer.send({ topic: 'events', messages: [{ value: line }] })
}
process.exit(0)
