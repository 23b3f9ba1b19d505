// The Producer API writes records to a topic. The key chooses the partition, so a customer's orders stay in order.
import kafkajs from 'kafkajs'

const ORDERS = [
  ['anna', 'espresso'],
  ['ben', 'tea'],
  ['chen', 'espresso'],
  ['anna', 'cocoa'],
  ['eva', 'espresso'],
  ['ben', 'tea'],
]

const brokers = [process.env.KAFKA ?? 'localhost:9092']
const producer = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING }).producer({
  // The same hash of the key as in Java, so both languages choose the same partition.
  createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
  // The broker recognises a record that is sent again after a lost answer. Java does this by default.
  idempotent: true,
})
await producer.connect()

for (const [customer, drink] of ORDERS) {
  // The answer comes when all in-sync replicas have the record. Where speed matters, send many in one call.
  const [stored] = await producer.send({ topic: 'orders', messages: [{ key: customer, value: drink }] })
  console.log(`orders/${stored.partition} offset ${stored.baseOffset}: ${drink} for ${customer}`)
}
await producer.disconnect()
