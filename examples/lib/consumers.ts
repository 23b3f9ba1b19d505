// Plain kafkajs consumers, for the services that need no stream processing.
import type { Batch, Consumer, Kafka, KafkaMessage } from 'kafkajs'
import { onExit } from './exit.ts'
import { logWarning } from './service.ts'

/** After a crash, the group may have to wait for the session to expire. */
const SESSION = { sessionTimeout: 10_000, heartbeatInterval: 1000, maxWaitTimeInMs: 200 }

/**
 * Passes batches of committed records to `handle`. If it throws, the batch is delivered again. A
 * new group starts at the beginning of each topic. Resolves when the consumer has joined its group.
 */
export async function consumeBatches(
  kafka: Kafka,
  groupId: string,
  topics: string[],
  handle: (batch: Batch) => Promise<void>,
  onJoin?: (consumer: Consumer) => void,
): Promise<void> {
  const consumer = kafka.consumer({ groupId, ...SESSION })
  consumer.on(consumer.events.CRASH, ({ payload: { error, restart } }) => {
    if (restart) logWarning(`Retrying ${topics.join(' and ')}: ${error.message}`)
    // kafkajs would swallow an error that a listener throws.
    else
      setImmediate(() => {
        throw error
      })
  })
  if (onJoin) consumer.on(consumer.events.GROUP_JOIN, () => onJoin(consumer))
  await consumer.connect()
  onExit(() => consumer.disconnect())
  await consumer.subscribe({ topics, fromBeginning: true })
  await consumer.run({ eachBatch: ({ batch }) => handle(batch) })
}

/** Like `consumeBatches`, but every start reads the records of the last `ageMs` again. */
export async function consumeRecent(
  kafka: Kafka,
  groupId: string,
  topic: string,
  ageMs: number,
  handle: (messages: KafkaMessage[]) => void | Promise<void>,
): Promise<void> {
  const admin = kafka.admin()
  await admin.connect()
  const starts = await admin.fetchTopicOffsetsByTimestamp(topic, Date.now() - ageMs)
  await admin.disconnect()
  await consumeBatches(
    kafka,
    groupId,
    [topic],
    async ({ messages }) => handle(messages),
    // After a rebalance, the list is empty, and the consumer continues at its committed offsets.
    (consumer) => starts.splice(0).forEach((start) => consumer.seek({ topic, ...start })),
  )
}
