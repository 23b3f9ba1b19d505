// The Admin API manages and inspects a cluster. This program creates any missing topics and describes each topic.
import kafkajs from 'kafkajs'

const TOPICS = [
  { topic: 'orders', numPartitions: 3 },
  { topic: 'phone-orders', numPartitions: 1 },
  // A compacted topic retains the latest record for each key. Here, that is the latest count for each drink.
  { topic: 'sold', numPartitions: 1, configEntries: [{ name: 'cleanup.policy', value: 'compact' }] },
]

const brokers = [process.env.KAFKA ?? 'localhost:9092']
const admin = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING }).admin()
await admin.connect()

const existing = await admin.listTopics()
for (const topic of TOPICS) {
  if (existing.includes(topic.topic)) continue
  await admin.createTopics({ topics: [topic] })
  console.log(`created ${topic.topic}`)
}

for (const { topic } of TOPICS) {
  const resource = { type: kafkajs.ConfigResourceTypes.TOPIC, name: topic, configNames: ['cleanup.policy'] }
  const { resources } = await admin.describeConfigs({ resources: [resource] })
  const policy = resources[0].configEntries[0].configValue
  // Here, a partition's end offset is the number of records written, and the committed offset is the number read.
  const ends = await admin.fetchTopicOffsets(topic)
  const [committed] = await admin.fetchOffsets({ groupId: 'kitchen', topics: [topic] })
  const [written, read] = [sum(ends), sum(committed.partitions)]
  console.log(`${topic}: partitions ${ends.length}, policy ${policy}, written ${written}, read by kitchen ${read}`)
}
await admin.disconnect()

function sum(partitions) {
  // The offset is -1 if the group has not committed an offset for the partition.
  return partitions.reduce((total, { offset }) => total + Math.max(0, Number(offset)), 0)
}
