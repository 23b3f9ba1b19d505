// A correct kafkajs application with two groups that share the default client ID. `cache` reads
// `orders` from the beginning, and `mailer` only new records. With the argument `paused`, `cache`
// is paused until `mailer` has received the new record.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel, Partitioners } from 'kafkajs'

const isPaused = process.argv[2] === 'paused'
const topic = 'orders'
const brokers = process.env.KAFKA_BOOTSTRAP_SERVERS.split(',')
const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING })
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
const send = (...values) => producer.send({ topic, messages: values.map((value) => ({ value })) })

async function start(groupId, fromBeginning, startsPaused) {
  const consumer = kafka.consumer({ groupId, heartbeatInterval: 100, maxWaitTimeInMs: 100 })
  const group = { consumer, values: new Set(), isPaused: startsPaused }
  consumer.on(consumer.events.GROUP_JOIN, () => group.isPaused && consumer.pause([{ topic }]))
  const fetched = new Promise((resolve) => consumer.on(consumer.events.FETCH, resolve))
  await consumer.subscribe({ topic, fromBeginning })
  await consumer.run({ eachMessage: async ({ message }) => group.values.add(`${message.value}`) })
  if (!fromBeginning) await fetched
  return group
}

async function untilReceived({ values }, value) {
  for (let left = 300; left > 0 && !values.has(value); left--) await sleep(100)
}

await producer.connect()
await send('a', 'b', 'c')
const [cache, mailer] = await Promise.all([start('cache', true, isPaused), start('mailer', false)])
await send('new')
await untilReceived(mailer, 'new')
// The second record arrives only after any rebalance, and so after all repeats.
await send('last')
await untilReceived(mailer, 'last')
cache.isPaused = false
cache.consumer.resume([{ topic }])
await untilReceived(cache, 'last')
await Promise.all([producer, cache.consumer, mailer.consumer].map((one) => one.disconnect()))
assert.deepEqual([...cache.values], ['a', 'b', 'c', 'new', 'last'])
assert.deepEqual([...mailer.values], ['new', 'last'])
