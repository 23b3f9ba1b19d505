// Typical failing tests with kafkajs. Each runs on a fixture with the topics of TOPICS, and
// resolves with its failure message.
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import type { EachMessagePayload } from 'kafkajs'
import type { TestKafka } from '../../../src/testing/index.ts'
import { until } from '../../support/until.ts'

export const TOPICS = { orders: 1, bookings: 1 }
export const PATIENT = { timeoutMs: 60_000 }
const BRIEF = { timeoutMs: 300 }
const retry = { initialRetryTime: 5, maxRetryTime: 20, retries: 100 }

export const order = (id: number) => ({
  key: `order-${id}`,
  value: JSON.stringify({ id, customer: 'Ada', seats: 2, total: 59.9 }),
  headers: { source: 'web' },
})

/** The clients of a test. */
export class Shop {
  readonly kafka: TestKafka
  heartbeatInterval = 500
  readonly #open: { disconnect(): Promise<void> }[] = []

  constructor(kafka: TestKafka) {
    this.kafka = kafka
  }

  client(clientId: string) {
    const settings = this.kafka.clientSettings().kafkajs as never as { brokers: string[] }
    return new Kafka({ ...settings, clientId, logLevel: logLevel.NOTHING, retry })
  }

  async producer(clientId: string, options = {}) {
    const createPartitioner = Partitioners.DefaultPartitioner
    const producer = this.client(clientId).producer({ createPartitioner, ...options })
    this.#open.push(producer)
    await producer.connect()
    return producer
  }

  async consume(
    eachMessage: (each: EachMessagePayload) => unknown,
    fromBeginning = true,
    clientId = 'billing',
  ) {
    const consumer = this.client(clientId).consumer({
      groupId: 'billing',
      heartbeatInterval: this.heartbeatInterval,
      retry,
    })
    this.#open.push(consumer)
    await consumer.connect()
    await consumer.subscribe({ topic: 'orders', fromBeginning })
    await consumer.run({
      eachMessage: async (each) => {
        await eachMessage(each)
      },
    })
  }

  /** Starts a service that books each order. */
  async book(fromBeginning = true) {
    const producer = await this.producer('billing')
    await this.consume(({ message: { key, value } }) => {
      const { id, seats } = JSON.parse(`${value}`) as { id: number; seats: number }
      const messages = [{ key, value: JSON.stringify({ order: id, seats }) }]
      return producer.send({ topic: 'bookings', messages })
    }, fromBeginning)
  }

  untilFound(kind: string) {
    const isFound = async () => this.kafka.findings().some((finding) => finding.kind === kind)
    return until(`the finding ${kind}`, PATIENT.timeoutMs, isFound)
  }

  async close() {
    for (const client of this.#open.splice(0).reverse()) await client.disconnect()
  }
}

const messageOf = (wait: Promise<unknown>) =>
  wait.then(
    () => Promise.reject(new Error('The wait did not time out.')),
    (error: Error) => error.message,
  )

export const FAILURES = {
  async 'a mistyped topic'(shop: Shop) {
    await (await shop.producer('shop')).send({ topic: 'ordres', messages: [order(1)] })
    await shop.book()
    await shop.untilFound('mistyped-topic')
    return messageOf(shop.kafka.waitFor('bookings', undefined, BRIEF))
  },

  async 'a consumer that starts at latest'(shop: Shop) {
    await (await shop.producer('shop')).send({ topic: 'orders', messages: [order(1)] })
    await shop.book(false)
    await shop.untilFound('began-at-end')
    return messageOf(shop.kafka.waitFor('bookings', undefined, BRIEF))
  },

  async 'a poison record'(shop: Shop) {
    const messages = [order(1), { key: 'order-2', value: '{"id":2,' }, order(3)]
    await (await shop.producer('shop')).send({ topic: 'orders', messages })
    await shop.book()
    // kafkajs does not retry after a SyntaxError. The consumer crashes and leaves its group.
    const hasLeft = async () => shop.kafka.requests('LeaveGroup').length > 0
    await until('the crash', PATIENT.timeoutMs, hasLeft)
    return messageOf(shop.kafka.waitFor('bookings', ({ key }) => key === 'order-3', BRIEF))
  },

  async 'a double booking'(shop: Shop) {
    // If a heartbeat tells the member of its removal first, it sends no commit that could fail.
    shop.heartbeatInterval = 25_000
    shop.kafka.hazards.add('redeliver')
    await shop.book()
    await shop.kafka.waitForGroup('billing', PATIENT)
    await (await shop.producer('shop')).send({ topic: 'orders', messages: [order(1)] })
    await shop.kafka.waitForNoLag('billing', PATIENT)
    return `expected 1 booking, but got ${(await shop.kafka.records('bookings')).length}`
  },

  async 'a read that is too early'(shop: Shop) {
    await (await shop.producer('shop')).send({ topic: 'orders', messages: [order(1)] })
    const { length } = await shop.kafka.records('bookings')
    await shop.book()
    const hasBooked = async () => shop.kafka.requests('OffsetCommit').length > 0
    await until('the booking', PATIENT.timeoutMs, hasBooked)
    return `expected 1 booking, but got ${length}`
  },

  async 'a record that misses the filter'(shop: Shop) {
    await (await shop.producer('shop')).send({ topic: 'orders', messages: [order(1), order(2)] })
    return messageOf(shop.kafka.waitFor('orders', (one) => one.json<{ id }>().id === '2', BRIEF))
  },

  async 'two services in one group'(shop: Shop) {
    await Promise.all(
      ['billing', 'mailer'].map((name) => shop.consume(() => undefined, true, name)),
    )
    await shop.kafka.waitForGroup('billing', PATIENT)
    // The services started before the test, so the trace does not have their joins.
    await shop.kafka.reset()
    await shop.kafka.produce('orders', order(1))
    await shop.kafka.waitForNoLag('billing', PATIENT)
    return messageOf(shop.kafka.waitFor('bookings', undefined, BRIEF))
  },

  async 'a transaction that times out'(shop: Shop) {
    const options = { transactionalId: 'checkout', transactionTimeout: 300_000, idempotent: true }
    const transaction = await (await shop.producer('shop', options)).transaction()
    await transaction.send({ topic: 'orders', messages: [order(1)] })
    await shop.kafka.clock.advance('6m')
    return messageOf(shop.kafka.waitFor('orders', undefined, BRIEF))
  },

  async 'an aborted transaction'(shop: Shop) {
    const options = { transactionalId: 'checkout', maxInFlightRequests: 1, idempotent: true }
    const transaction = await (await shop.producer('shop', options)).transaction()
    await transaction.send({ topic: 'orders', messages: [order(1)] })
    await transaction.abort()
    await shop.book()
    await shop.kafka.waitForGroup('billing', PATIENT)
    return messageOf(shop.kafka.waitFor('bookings', undefined, BRIEF))
  },
}
