// The Producer API writes records to a topic. The key determines the partition, so each customer's orders stay in
// order.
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
  // This partitioner hashes keys as the Java client does, so both languages choose the same partition.
  createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
  // Lets the broker discard duplicates when a send is retried after a lost response. This is the default in Java.
  idempotent: true,
})
await producer.connect()

for (const [customer, drink] of ORDERS) {
  // send() resolves when all in-sync replicas have the record. For higher throughput, send many records per call.
  const [stored] = await producer.send({ topic: 'orders', messages: [{ key: customer, value: drink }] })
  console.log(`orders/${stored.partition} offset ${stored.baseOffset}: ${drink} for ${customer}`)
}
await producer.disconnect()
