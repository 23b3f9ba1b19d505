// The Admin API manages a cluster and watches it. This makes the topics that are missing, and says what is in each.
import kafkajs from 'kafkajs'

const TOPICS = [
  { topic: 'orders', numPartitions: 3 },
  { topic: 'phone-orders', numPartitions: 1 },
  // A compacted topic keeps the last record of each key for ever: here the last count of each drink.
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
  // The end offset of a partition counts the records that were written to it. A group's offset counts those it has read.
  const ends = await admin.fetchTopicOffsets(topic)
  const [committed] = await admin.fetchOffsets({ groupId: 'kitchen', topics: [topic] })
  const [written, read] = [sum(ends), sum(committed.partitions)]
  console.log(`${topic}: partitions ${ends.length}, policy ${policy}, written ${written}, read by kitchen ${read}`)
}
await admin.disconnect()

function sum(partitions) {
  // The offset is -1 where a group has committed nothing.
  return partitions.reduce((total, { offset }) => total + Math.max(0, Number(offset)), 0)
}
