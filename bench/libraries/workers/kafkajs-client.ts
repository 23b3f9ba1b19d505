// Runs the client jobs with kafkajs.
import kafkajs, { type Kafka } from 'kafkajs'
import { type ClientJob, ConsumedCount, MAX_PENDING_RECORDS, valueSource } from './client-job.ts'
import { type Finished, serve } from './serve.ts'

/** kafkajs does not batch records itself. Each call of `send` becomes one request. */
const RECORDS_PER_SEND = 5000

const valueAt = valueSource()

await serve((job: ClientJob, start) => {
  const brokers = [`${job.host}:${job.port}`]
  const kafka = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING })
  return (job.mode === 'produce' ? produce : consume)(kafka, job, start)
})

async function produce(kafka: Kafka, job: ClientJob, start: () => void): Promise<Finished> {
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
  await producer.connect()
  start()
  let sent = 0
  const sendInTurn = async () => {
    while (sent < job.records) {
      const length = Math.min(RECORDS_PER_SEND, job.records - sent)
      const messages = Array.from({ length }, () => ({
        partition: sent % job.partitions,
        value: valueAt(sent++),
      }))
      await producer.send({ topic: job.topic, acks: 1, messages })
    }
  }
  await Promise.all(Array.from({ length: MAX_PENDING_RECORDS / RECORDS_PER_SEND }, sendInTurn))
  return { records: sent, close: () => producer.disconnect() }
}

async function consume(kafka: Kafka, job: ClientJob, start: () => void): Promise<Finished> {
  // `disconnect` waits for the pending fetch, so its timeout is short.
  const consumer = kafka.consumer({ groupId: job.groupId, maxWaitTimeInMs: 100 })
  await consumer.connect()
  await consumer.subscribe({ topic: job.topic, fromBeginning: true })
  const count = new ConsumedCount(job.partitions)
  await new Promise<void>((resolve, reject) => {
    const stopListening = consumer.on(consumer.events.GROUP_JOIN, () => {
      stopListening()
      start()
    })
    consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
    const running = consumer.run({
      autoCommit: false,
      async eachBatch({ batch: { partition, messages } }) {
        for (const { offset, value } of messages) count.add(partition, Number(offset), value)
        if (count.records === job.records) resolve()
      },
    })
    running.catch(reject)
  })
  return { records: count.records, close: () => consumer.disconnect() }
}
