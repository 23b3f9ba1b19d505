// The examples' Kafka client: kafkajs, configured to survive a broker restart.
import kafkajs from 'kafkajs'

const retry = { maxRetryTime: 1000, restartOnFailure: async () => true }
const brokers = [process.env.KAFKA ?? 'localhost:9092']
export const kafka = new kafkajs.Kafka({ brokers, retry, logLevel: kafkajs.logLevel.NOTHING })

/** Returns a connected producer that partitions by key in the same way as the Java producer and samsa/streams. */
export async function connectProducer(options = {}) {
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner, ...options })
  await producer.connect()
  return producer
}

/**
 * Returns a subscribed consumer that reads only committed records. A new group starts at the beginning of each topic.
 */
export async function connectConsumer(groupId, topics) {
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 200, sessionTimeout: 10_000, retry })
  await consumer.connect()
  await consumer.subscribe({ topics, fromBeginning: true })
  return consumer
}
