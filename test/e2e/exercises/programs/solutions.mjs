// Solutions to the exercises with kafkajs: node solutions.mjs EXERCISE VARIANT
// The variant 'right' is the reference solution. cases.ts has the verdicts of the others.
import { createInterface } from 'node:readline'
import kafkajs from 'kafkajs'

const [exercise, variant] = process.argv.slice(2)
const kafka = new kafkajs.Kafka({
  brokers: [process.env.KAFKA_BOOTSTRAP_SERVERS],
  logLevel: kafkajs.logLevel.ERROR,
})
const isTransactional = exercise === 'exactly-once'
const producer = kafka.producer({
  createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
  ...(isTransactional && {
    transactionalId: 'invoicing',
    idempotent: true,
    maxInFlightRequests: 1,
  }),
})
await producer.connect()

const send = (topic, message, sender = producer) => sender.send({ topic, messages: [message] })

function invoiceOf({ value }) {
  const { id, quantity, price } = JSON.parse(value.toString())
  const isValid = variant === 'any-number' ? Number.isFinite : Number.isInteger
  if (typeof id !== 'string' || !isValid(quantity) || !isValid(price)) throw new Error('No order')
  if (variant === 'rejects-zero' && !price) throw new Error('No price')
  return { key: id, value: JSON.stringify({ order: id, total: quantity * price }) }
}

async function consume(topic, eachMessage, { autoCommit = true, ...options } = {}) {
  const consumer = kafka.consumer({ groupId: 'invoicing', ...options })
  consumer.on(consumer.events.CRASH, () => process.exit(1))
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: variant !== 'latest' })
  await consumer.run({ autoCommit, eachMessage: (payload) => eachMessage(payload, consumer) })
  return consumer
}

const nextOffset = ({ message }) =>
  variant === 'string-offset' ? message.offset + 1 : String(Number(message.offset) + 1)
const commit = (consumer, payload) =>
  consumer.commitOffsets([{ ...payload, offset: nextOffset(payload) }])

async function orderedEvents() {
  const sending = []
  for await (const value of createInterface({ input: process.stdin })) {
    const { id, customer } = JSON.parse(value)
    const message = { key: variant === 'event-key' ? id : customer, value }
    if (variant === 'no-acks')
      await producer.send({ topic: 'events', acks: 0, messages: [message] })
    else if (variant === 'concurrent') sending.push(send('events', message))
    else if (variant === 'ignores-errors') await send('events', message).catch(console.error)
    else if (variant === 'retries-forever') await retry(() => send('events', message), Infinity)
    else await send('events', message)
  }
  await Promise.all(sending)
  await producer.disconnect()
}

function atLeastOnce() {
  const handle = async (payload, consumer) => {
    if (variant === 'commit-first') await commit(consumer, payload)
    const invoice = () => send('invoices', invoiceOf(payload.message))
    await invoice().catch(async (error) => {
      if (variant === 'sends-again') await invoice()
      else if (variant === 'three-retries') await retry(invoice, 3)
      else if (variant === 'retries-forever') await retry(invoice, Infinity)
      else if (variant !== 'ignores-errors') throw error
    })
    if (variant === 'string-offset') await commit(consumer, payload)
  }
  return consume('orders', handle, { autoCommit: variant !== 'string-offset' })
}

async function retry(action, times) {
  for (let attempt = 0; attempt < times; attempt++) {
    try {
      await action()
      return
    } catch (error) {
      console.error(error.message)
    }
  }
}

/** Gives each invalid record a second attempt later, without blocking its partition. */
async function retryTopic() {
  const admin = kafka.admin()
  await admin.createTopics({ topics: [{ topic: 'orders-retry', numPartitions: 1 }] })
  const giveUp = async ({ message: { key, value } }) => {
    await new Promise((resolve) => setTimeout(resolve, 1000))
    await send('orders-dlt', { key, value, headers: { error: 'Failed twice' } })
  }
  await consume('orders-retry', giveUp, { groupId: 'invoicing-retry' })
}

async function deadLetters() {
  if (variant === 'retry-topic') await retryTopic()
  return consume('orders', async ({ message }) => {
    if (variant === 'skips-tombstones' && message.value === null) return
    let invoice
    try {
      invoice = invoiceOf(message)
    } catch (error) {
      if (variant === 'swallow') return
      const value = variant === 'as-text' ? message.value.toString() : message.value
      const sent = send(variant === 'retry-topic' ? 'orders-retry' : 'orders-dlt', {
        key: message.key,
        value,
        headers: { error: error.message },
      })
      if (variant !== 'no-await') await sent
      return
    }
    await send('invoices', invoice)
  })
}

async function twoInstances() {
  const consumer = await consume('orders', async ({ message }) => {
    const sent = send('invoices', invoiceOf(message))
    if (variant !== 'no-await') await sent
  })
  process.stdin.resume().on('end', async () => {
    if (variant !== 'no-close' && variant !== 'keeps-running') await consumer.disconnect()
    if (variant !== 'keeps-running') process.exit(0)
  })
}

/** Rebuilds its state by reading all payments again at each start. */
function balances() {
  const totals = new Map()
  const seen = new Set()
  const book = async ({ message }) => {
    const { id, account, amount } = JSON.parse(message.value.toString())
    if (seen.has(id)) return
    seen.add(id)
    if (variant === 'last-100-ids' && seen.size > 100) seen.delete(seen.values().next().value)
    totals.set(account, (totals.get(account) ?? 0) + amount)
    const value = JSON.stringify({ account, balance: totals.get(account) })
    await send('balances', { key: account, value })
  }
  return consume('payments', book, { groupId: 'accounting', autoCommit: variant === 'forgets' })
}

function exactlyOnce() {
  const copy = async (payload, consumer) => {
    const { topic, partition, message } = payload
    const transaction = await producer.transaction()
    try {
      await send('invoices', invoiceOf(message), transaction)
    } catch (error) {
      await transaction.abort()
      if (variant === 'no-rewind') return
      if (variant !== 'rewinds') throw error
      consumer.seek({ topic, partition, offset: message.offset })
      return
    }
    if (variant !== 'commit-after') {
      const topics = [{ topic, partitions: [{ partition, offset: nextOffset(payload) }] }]
      await transaction.sendOffsets({ consumerGroupId: 'invoicing', topics })
    }
    await transaction.commit()
    if (variant === 'commit-after') await commit(consumer, payload)
  }
  return consume('orders', copy, { autoCommit: false, readUncommitted: variant === 'uncommitted' })
}

await {
  'ordered-events': orderedEvents,
  'at-least-once': atLeastOnce,
  'dead-letters': deadLetters,
  'two-instances': twoInstances,
  balances,
  'exactly-once': exactlyOnce,
}[exercise]()
