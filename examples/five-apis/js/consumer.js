// The Consumer API reads records from topics. The consumers in a group share the partitions. The broker stores the
// group's committed offsets, so a restarted consumer resumes where it stopped. This program runs until Ctrl-C.
import kafkajs from 'kafkajs'

const brokers = [process.env.KAFKA ?? 'localhost:9092']
const kafka = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'kitchen', maxWaitTimeInMs: 500 })
// Leave the group on shutdown, so that the partitions are reassigned to other members immediately.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => consumer.disconnect())

await consumer.connect()
// fromBeginning applies only to partitions for which the group has no committed offset.
await consumer.subscribe({ topics: ['orders', 'phone-orders'], fromBeginning: true })
await consumer.run({
  // The offset is committed after this function has returned, so a crash can repeat a record but not skip one.
  eachMessage: async ({ topic, partition, message }) => {
    console.log(`${topic}/${partition} offset ${message.offset}: ${message.value} for ${message.key ?? 'a caller'}`)
  },
})
