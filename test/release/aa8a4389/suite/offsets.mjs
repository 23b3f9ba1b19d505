// A node:test suite whose assertion fails under the hazard lost-ack. Do not change this file.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import kafkajs from 'kafkajs'

const { Kafka, logLevel, Partitioners } = kafkajs

void test('the first order has offset 0', async () => {
  const brokers = [process.env.SHOP_KAFKA]
  const kafka = new Kafka({ brokers, retry: { initialRetryTime: 1 }, logLevel: logLevel.NOTHING })
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  await producer.connect()
  const [sent] = await producer.send({ topic: 'orders', messages: [{ value: 'tea' }] })
  await producer.disconnect()
  assert.equal(sent.baseOffset, '0')
})
