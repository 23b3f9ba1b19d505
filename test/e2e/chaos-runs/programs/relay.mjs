// A kafkajs relay and its test. ../relays.ts describes them. Usage: node relay.mjs VARIANT
import { deepEqual } from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel, Partitioners } from 'kafkajs'

const variant = process.argv[2]
const brokers = process.env.KAFKA_BOOTSTRAP_SERVERS.split(',')
const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING })
const send = (from, topic, value) => from.send({ topic, messages: [{ value }] })

async function producer() {
  const created = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  await created.connect()
  return created
}

async function member(groupId, topic, handle) {
  const consumer = kafka.consumer({ groupId, heartbeatInterval: 500 })
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: ({ message }) => handle(`${message.value}`) })
  return consumer
}

async function until(isDone) {
  for (let tries = 0; !isDone(); tries++) {
    if (tries === 1500) throw new Error('Timed out')
    await sleep(20)
  }
}

const [test, output] = [await producer(), await producer()]
let [handled, latest, committed] = [0, 0, 0]
const app = await member('billing', 'orders', async (value) => {
  try {
    latest = JSON.parse(value).id
  } catch {
    if (variant === 'fragile') process.exit(1)
    return
  }
  const invoice = `invoice ${variant === 'counting' ? ++handled : latest}`
  await send(output, 'invoices', invoice).catch(async () => {
    if (variant === 'swallowing') return
    await send(output, variant === 'dead-letter' ? 'orders.dlq' : 'invoices', invoice)
  })
})
app.on(app.events.COMMIT_OFFSETS, () => (committed = latest))
for (const id of [1, 2]) {
  await send(test, 'orders', JSON.stringify({ id }))
  await until(() => committed === id)
}
await send(test, 'invoices', 'end')
const seen = []
const checker = await member('checker', 'invoices', (value) => seen.push(value))
await until(() => seen.includes('end'))
await Promise.all([app, checker, test, output].map((client) => client.disconnect()))
deepEqual(seen, ['invoice 1', 'invoice 2', 'end'])
