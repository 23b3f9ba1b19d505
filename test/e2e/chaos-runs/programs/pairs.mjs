// Pairs of a wrong and a right kafkajs application, each with a test that both pass on a calm
// broker. ../cases.ts describes the cases. Usage: node pairs.mjs CASE wrong|right
import { deepEqual } from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel, Partitioners } from 'kafkajs'

const TOPIC = 'orders'
const TIMEOUT_MS = 15_000
/** Each payment is ID:AMOUNT. The digits of a total show how often each payment was counted. */
const PAYMENTS = ['1:1', '2:10', '3:100', '4:1000', '5:10000']
const TOTAL = 11_111

const [name, variant] = process.argv.slice(2)
const isRight = variant === 'right'
const brokers = process.env.KAFKA_BOOTSTRAP_SERVERS.split(',')
const app = new Kafka({ brokers, clientId: 'shop.app', logLevel: logLevel.NOTHING })
const test = new Kafka({ brokers, clientId: 'shop.test', logLevel: logLevel.NOTHING })
let crash

const CASES = {
  async 'double-booking'() {
    await seed(PAYMENTS)
    const seen = new Set()
    let total = 0
    await consume(app.consumer({ groupId: 'shop.app' }), (message) => {
      const { id, amount } = paymentOf(message)
      if (isRight && seen.has(id)) return
      seen.add(id)
      total += amount
    })
    await until(() => seen.has(5))
    deepEqual(total, TOTAL)
  },

  async 'duplicate-write'() {
    const producer = await producerOf(app, isRight && { idempotent: true, maxInFlightRequests: 1 })
    for (const value of PAYMENTS) await producer.send({ topic: TOPIC, messages: [{ value }] })
    const values = []
    await consume(test.consumer({ groupId: 'shop.test' }), ({ value }) => values.push(`${value}`))
    await until(() => values.length >= PAYMENTS.length)
    deepEqual(values, PAYMENTS)
  },

  async 'consecutive-offsets'() {
    await seed(PAYMENTS)
    const seen = new Set()
    let last
    await consume(app.consumer({ groupId: 'shop.app', retry: { retries: 0 } }), (message) => {
      const offset = Number(message.offset)
      if (!isRight && last !== undefined && offset > last + 1) throw new Error('records were lost')
      last = offset
      seen.add(paymentOf(message).id)
    })
    await until(() => seen.has(5))
    deepEqual(seen.size, PAYMENTS.length)
  },

  async 'end-offset'() {
    await seed(PAYMENTS)
    const [{ high }] = await app.admin().fetchTopicOffsets(TOPIC)
    const consumer = app.consumer({ groupId: 'shop.app' })
    const seen = new Set()
    let lastRecord = -1
    let lastFetched = -1
    consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => {
      lastFetched = Number(payload.lastOffset)
    })
    await consume(consumer, (message) => {
      seen.add(paymentOf(message).id)
      lastRecord = Number(message.offset)
    })
    await until(() => (isRight ? lastFetched : lastRecord) >= Number(high) - 1)
    deepEqual(seen.size, PAYMENTS.length)
  },

  async 'stale-buffer'() {
    await seed(PAYMENTS)
    const consumer = app.consumer({ groupId: 'shop.app' })
    let buffered = 0
    let written
    if (isRight) consumer.on(consumer.events.GROUP_JOIN, () => (buffered = 0))
    const add = async (message) => {
      const { id, amount } = paymentOf(message)
      buffered += amount
      if (id !== 5) return
      written = buffered
      const offset = `${Number(message.offset) + 1}`
      await consumer.commitOffsets([{ topic: TOPIC, partition: 0, offset }])
    }
    await consume(consumer, add, { autoCommit: false })
    await until(() => written !== undefined)
    deepEqual(written, TOTAL)
  },

  async 'partition-order'() {
    const seen = new Set()
    const hasBoth = () => seen.has('created') && seen.has('paid')
    let isShipped = false
    await seed(['first'], 0)
    await seed(['second'], 1)
    await consume(app.consumer({ groupId: 'shop.app' }), ({ value }) => {
      seen.add(`${value}`)
      if (hasBoth() && (isRight || `${value}` === 'paid')) isShipped = true
    })
    await until(() => seen.has('first') && seen.has('second'))
    await seed(['created'], 0)
    // Without skew, this pause lets the first record reach the consumer before the second.
    await sleep(300)
    await seed(['paid'], 1)
    await until(hasBoth)
    deepEqual(isShipped, true)
  },
}

function paymentOf({ value }) {
  const [id, amount] = `${value}`.split(':').map(Number)
  return { id, amount }
}

async function producerOf(kafka, options) {
  const producer = kafka.producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    ...options,
  })
  await producer.connect()
  return producer
}

/** Writes each value in its own batch, as the test. */
async function seed(values, partition = 0) {
  const producer = await producerOf(test)
  for (const value of values)
    await producer.send({ topic: TOPIC, messages: [{ value, partition }] })
  await producer.disconnect()
}

async function consume(consumer, handle, options) {
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    if (payload.error.message.includes('records were lost')) crash = payload.error
  })
  await consumer.subscribe({ topic: TOPIC, fromBeginning: true })
  await consumer.run({ ...options, eachMessage: async ({ message }) => handle(message) })
}

async function until(isDone) {
  for (const end = Date.now() + TIMEOUT_MS; !isDone(); await sleep(25)) {
    if (crash !== undefined) throw crash
    if (Date.now() > end) throw new Error('timed out')
  }
}

await CASES[name]()
process.exit(0)
