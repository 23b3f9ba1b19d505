// The service with Confluent's JavaScript client.
const { Kafka } = require('@confluentinc/kafka-javascript').KafkaJS
const { handle } = require('./handler.cjs')

const [brokers, mode, group, input, output] = process.argv.slice(2)

async function main() {
  const kafka = new Kafka({ 'bootstrap.servers': brokers })
  const producer = kafka.producer()
  const consumer = kafka.consumer({ 'group.id': group, 'group.protocol': mode })
  const send = (value) => producer.send({ topic: output, messages: [{ value }] })
  await producer.connect()
  await consumer.connect()
  await consumer.subscribe({ topic: input })
  await consumer.run({ eachMessage: ({ message }) => handle(String(message.value), send) })
}

void main()
