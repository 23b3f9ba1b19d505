// Prints all records of the three topics. It uses a new consumer group on every start, so it always reads from the
// beginning.
import { randomUUID } from 'node:crypto'
import { connectConsumer } from '../../lib/kafka.js'

const consumer = await connectConsumer(randomUUID(), ['sma-kafka', 'sma-quarters', 'mqtt-dead-letters'])
await consumer.run({
  eachMessage: async ({ topic, message }) => {
    const [key, value] = [String(message.key), String(message.value)]
    if (topic === 'sma-kafka') return console.log(`Kafka: ${topic} / ${key} / ${value}`)
    if (topic !== 'sma-quarters') return console.log(`Malformed: ${value}`)
    const { from, kWh } = JSON.parse(value)
    const time = new Date(from * 1000).toISOString().slice(0, 16).replace('T', ' ')
    console.log(`kWh: ${key} / ${time} / ${kWh.toFixed(3)} ${'█'.repeat(Math.round(kWh * 30))}`)
  },
})
console.log('the consumer is running')
