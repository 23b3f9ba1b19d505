// The Consumer API reads topics, until Ctrl-C. The consumers of a group share the partitions, and the broker keeps the
// group's offsets: the next start goes on where this one has ended.
import kafkajs from 'kafkajs'

const brokers = [process.env.KAFKA ?? 'localhost:9092']
const kafka = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'kitchen', maxWaitTimeInMs: 500 })
// Leaving the group hands the partitions to the other members at once.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => consumer.disconnect())

await consumer.connect()
// fromBeginning applies only where the group has no offset yet.
await consumer.subscribe({ topics: ['orders', 'phone-orders'], fromBeginning: true })
await consumer.run({
  // The offset is committed after this function has returned, so a crash can repeat a record but not skip one.
  eachMessage: async ({ topic, partition, message }) => {
    console.log(`${topic}/${partition} offset ${message.offset}: ${message.value} for ${message.key ?? 'a caller'}`)
  },
})
