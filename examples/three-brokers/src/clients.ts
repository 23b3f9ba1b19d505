// The producer and the consumer. Neither has any code for the failover: retries are enough.
import { setTimeout as sleep } from 'node:timers/promises'
import { type Kafka, Partitioners } from 'kafkajs'

const ACKS_ALL = -1
const BATCH_SIZE = 100
const PAUSE_MS = 5
const READ_TIMEOUT_MS = 120_000
/** Any client can write to the topic, so this header marks the records of the experiment. */
const HEADER = 'experiment'

/** Writes the numbers 0, 1, 2 and so on as records, until `signal` is aborted. */
export async function produceUntil(
  kafka: Kafka,
  topic: string,
  signal: AbortSignal,
  onAcknowledged: (numbers: number[]) => void,
): Promise<void> {
  // If the leader dies after replicating a batch but before responding, the producer sends the
  // batch again. Idempotence lets the new leader recognize the duplicate.
  const producer = kafka.producer({
    idempotent: true,
    createPartitioner: Partitioners.DefaultPartitioner,
  })
  await producer.connect()
  try {
    for (let first = 0; !signal.aborted; first += BATCH_SIZE) {
      const numbers = Array.from({ length: BATCH_SIZE }, (_, i) => first + i)
      const messages = numbers.map((number) => ({
        value: String(number),
        headers: { [HEADER]: '' },
      }))
      await producer.send({ topic, messages, acks: ACKS_ALL })
      onAcknowledged(numbers)
      await sleep(PAUSE_MS)
    }
  } finally {
    await producer.disconnect()
  }
}

/** Returns the experiment's numbers before `endOffset` in a topic with one partition. */
export async function readLog(kafka: Kafka, topic: string, endOffset: number): Promise<number[]> {
  if (endOffset === 0) return []
  const consumer = kafka.consumer({ groupId: 'audit', maxWaitTimeInMs: 100 })
  await consumer.connect()
  try {
    await consumer.subscribe({ topic, fromBeginning: true })
    return await new Promise((resolve, reject) => {
      setTimeout(reject, READ_TIMEOUT_MS, new Error(`Timed out reading ${topic}.`)).unref()
      const log = new Map<string, number>()
      const running = consumer.run({
        eachBatch: async ({ batch }) => {
          // Indexing by offset keeps a redelivery from looking like a duplicate in the log.
          for (const { offset, value, headers = {} } of batch.messages) {
            if (HEADER in headers) log.set(offset, Number(value))
          }
          if (Number(batch.lastOffset()) + 1 >= endOffset) resolve([...log.values()])
        },
      })
      running.catch(reject)
    })
  } finally {
    await consumer.disconnect()
  }
}
