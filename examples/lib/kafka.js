// The Kafka client of the demos: kafkajs, set to outlast a restart of the broker.
import kafkajs from 'kafkajs'

const retry = { maxRetryTime: 1000, restartOnFailure: async () => true }
const brokers = [process.env.KAFKA ?? 'localhost:9092']
export const kafka = new kafkajs.Kafka({ brokers, retry, logLevel: kafkajs.logLevel.NOTHING })

/** Keys choose their partitions as in Java's producer and in samsa/streams. */
export async function connectProducer(options = {}) {
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner, ...options })
  await producer.connect()
  return producer
}

/** A member of a group that reads committed records, from the beginning if the group is new. */
export async function connectConsumer(groupId, topics) {
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 200, sessionTimeout: 10_000, retry })
  await consumer.connect()
  await consumer.subscribe({ topics, fromBeginning: true })
  return consumer
}
