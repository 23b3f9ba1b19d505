// A planted bug for --chaos: the ledger books a payment again when Kafka redelivers it.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { KafkaContainer } from '@testcontainers/kafka'
import kafkajs from 'kafkajs'

await test('books each payment once', async (t) => {
  const kafka = await new KafkaContainer('confluentinc/cp-kafka:7.9.0').withKraft().start()
  const brokers = [`${kafka.getHost()}:${kafka.getMappedPort(9093)}`]
  const client = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING })
  const [producer, admin] = [client.producer(), client.admin()]
  const consumer = client.consumer({ groupId: 'ledger', maxWaitTimeInMs: 100 })
  t.after(async () => {
    await Promise.all([producer, admin, consumer].map((one) => one.disconnect()))
    await kafka.stop()
  })
  await Promise.all([producer.connect(), admin.connect()])
  await producer.send({ topic: 'payments', messages: [{ value: '10' }] })

  let balance = 0
  await consumer.subscribe({ topic: 'payments', fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ message }) => void (balance += Number(message.value)),
  })

  const committed = async () => {
    const [topic] = await admin.fetchOffsets({ groupId: 'ledger', topics: ['payments'] })
    return Number(topic.partitions[0].offset)
  }
  while ((await committed()) < 1) await setTimeout(50)
  assert.equal(balance, 10)
})
