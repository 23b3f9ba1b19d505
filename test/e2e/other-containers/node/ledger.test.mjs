// A planted bug for --chaos: the ledger inserts a payment again when Kafka redelivers it. The
// database has a fixed name and is never stopped, so each round depends on Samsa's cleanup.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { KafkaContainer } from '@testcontainers/kafka'
import kafkajs from 'kafkajs'
import { GenericContainer, Wait } from 'testcontainers'

await test('books each payment once', async (t) => {
  const postgres = await new GenericContainer('postgres:16')
    .withName('db')
    .withExposedPorts(5432)
    .withWaitStrategy(Wait.forLogMessage(/ready to accept connections/, 2))
    .start()
  const sql = async (statement) => (await postgres.exec(['psql', '-Atc', statement])).stdout.trim()
  await sql('create table payments (amount int)')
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

  await consumer.subscribe({ topic: 'payments', fromBeginning: true })
  await consumer.run({
    eachMessage: ({ message }) => sql(`insert into payments values (${message.value})`),
  })

  const committed = async () => {
    const [topic] = await admin.fetchOffsets({ groupId: 'ledger', topics: ['payments'] })
    return Number(topic.partitions[0].offset)
  }
  while ((await committed()) < 1) await setTimeout(50)
  const rows = await sql('select count(*) from payments')
  assert.equal(rows, '1', `the table has ${rows} rows`)
})
