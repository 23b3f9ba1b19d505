// The explanations of failures with kafkajs, share consumers and MQTT, against the fixture. Each test
// waits for its state first, so that the failing wait can be short.
import { Kafka, logLevel } from 'kafkajs'
import { expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { ACKNOWLEDGE } from '../../../src/broker/share/share-partition.ts'
import { connectClient } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { sampledTest } from '../../support/full-test.ts'
import { connectMqtt } from '../../support/mqtt-client.ts'
import { ShareWorker } from '../../support/share-worker.ts'
import { until } from '../../support/until.ts'
import { captureWarnings } from '../capture-warnings.ts'
import { failureOfTopology, judgeTopology, TOPOLOGIES } from './topologies.ts'

const BRIEF = { timeoutMs: 1 }
const PATIENT = { timeoutMs: 60_000 }

async function started(options = {}) {
  const kafka = await startKafka({ topics: { orders: 1, payments: 1, invoices: 1 }, ...options })
  onTestFinished(() => kafka.stop())
  const clientOf = (clientId) =>
    new Kafka({ clientId, brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING })
  return {
    kafka,
    order: () => kafka.produce('orders', { key: '7', value: { id: 7 } }),
    noInvoice: () => linesOf(kafka.waitFor('invoices', undefined, BRIEF)),
    async serve(groupId, topic, options = {}) {
      const consumer = clientOf(groupId).consumer({ groupId, maxWaitTimeInMs: 100 })
      onTestFinished(() => consumer.disconnect())
      await consumer.subscribe({ topic })
      await consumer.run({ eachMessage: async () => {}, ...options })
      await kafka.waitForGroup(groupId, PATIENT)
    },
    async producer(clientId, options = {}) {
      const producer = clientOf(clientId).producer(options)
      onTestFinished(() => producer.disconnect())
      await producer.connect()
      return producer
    },
  }
}

/** Returns the lines after the first. */
async function linesOf(wait): Promise<string[]> {
  const { message } = await wait.catch((error) => error)
  return message.split('\n').slice(1)
}

test("uses kafkajs's own setting for a consumer that joined after the write", async () => {
  const { order, serve, noInvoice } = await started()
  await order()
  await serve('billing', 'orders')
  expect((await noInvoice())[0]).toBe(
    'Group billing has not received orders-0@0: it started at offset 1, without a committed offset. It probably has fromBeginning: false, and joined after the write.',
  )
})

test('does not advise a commit interval for kafkajs, which commits after each batch', async () => {
  const { kafka, order, serve } = await started()
  await serve('billing', 'orders', { autoCommit: false })
  await order()
  await until('the next fetch', PATIENT.timeoutMs, () =>
    kafka.requests('Fetch').some(({ body }) => body.topics[0]?.partitions[0]?.fetchOffset === 1),
  )
  expect((await linesOf(kafka.waitForNoLag('billing', BRIEF)))[0]).toBe(
    'Group billing received orders-0@0, but no commit followed. It may have autoCommit: false, and never commit.',
  )
})

test('does not say that a record of an open transaction was read', async () => {
  const { serve, producer, noInvoice } = await started()
  await serve('shipping', 'payments')
  const transaction = await (await producer('billing', { transactionalId: 'tx' })).transaction()
  await transaction.send({ topic: 'payments', messages: [{ value: 'paid' }] })
  expect(await noInvoice()).toEqual([
    'Client billing wrote payments-0@0 in transaction tx, which is still open. Readers with read_committed cannot see it.',
    '  payments-0@0  written by client billing: value="paid"',
    '                in transaction tx, which is still open',
    '                not received by group shipping',
    '  invoices      no writes since the broker started',
    'The topic has no committed records.',
  ])
})

test('shows a write that a fault rule has failed', async () => {
  const { kafka, serve, producer, noInvoice } = await started()
  await serve('shipping', 'payments')
  kafka.faults.add({ api: 'Produce', then: { error: 'MESSAGE_TOO_LARGE' } })
  const sent = (await producer('billing')).send({ topic: 'payments', messages: [{ value: '' }] })
  await expect(sent).rejects.toThrow('larger than')
  expect((await noInvoice()).slice(0, 2)).toEqual([
    'Client billing sent a record to payments, but the broker responded with MESSAGE_TOO_LARGE because of a fault rule.',
    '  payments  1 write failed with MESSAGE_TOO_LARGE; read by group shipping',
  ])
})

test('shows why the MQTT port has not routed a message', async () => {
  const { kafka, noInvoice } = await started({ mqttRoutes: ['up/+ => invoices key=$.id'] })
  captureWarnings()
  const device = await connectMqtt(kafka.mqttUrl, {})
  await device.publish('elsewhere/7', '{"id":7}')
  const lines = await noInvoice()
  expect(lines[0]).toMatch(/^The MQTT port wrote mqtt-dead-letters-0@0\./)
  expect(lines[2]).toMatch(/key="elsewhere\/7" .* mqtt.error="no route matches the MQTT topic"$/)
})

sampledTest(2).each([
  ['reject', /^Group billing rejected orders-0@0\.$/],
  ['release', /^Group billing received orders-0@0 5 times\. .* probably failed each time\.$/],
])('explains a share consumer that responds with %s', async (type, headline) => {
  const { kafka, order, noInvoice } = await started()
  const [host, port] = kafka.bootstrapServers.split(':')
  const bootstrap = [{ host, port: Number(port) }]
  const settings = { network: tcpNetwork(), clock: systemClock(), bootstrap, clientId: 'billing' }
  const worker = new ShareWorker(await connectClient(settings), {
    group: 'billing',
    memberId: 'one',
    topics: ['orders'],
    work: () => ACKNOWLEDGE[type],
  })
  onTestFinished(() => worker.leave())
  await kafka.waitForGroup('billing', PATIENT)
  await order()
  await kafka.waitForNoLag('billing', PATIENT)
  expect((await noInvoice())[0]).toMatch(headline)
})

test('counts one delivery if kafkajs discards responses after a reset', async () => {
  const { kafka, serve, noInvoice } = await started({
    topics: { orders: 3, invoices: 1 },
    trace: true,
  })
  await serve('billing', 'orders')
  await kafka.produce('orders', { value: 'a', partition: 0 }, { value: 'a', partition: 1 })
  await kafka.waitForNoLag('billing', PATIENT)
  await kafka.reset()
  await kafka.produce('orders', { value: 'b', partition: 2 })
  await kafka.waitForNoLag('billing', PATIENT)
  expect((await noInvoice()).join('\n')).not.toMatch(/twice|\d times/)
  expect((await kafka.diagnostics()).match(/received.* orders-2@0/g)).toHaveLength(1)
})

test('says why the broker has rejected an invalid record', async () => {
  const topics = { invoices: { config: { 'cleanup.policy': 'compact' } } }
  const { producer, noInvoice } = await started({ topics })
  const sent = (await producer('billing')).send({ topic: 'invoices', messages: [{ value: '' }] })
  await expect(sent).rejects.toThrow('validation')
  expect((await noInvoice())[0]).toMatch(/responded with INVALID_RECORD \(.*no key.*\)\.$/)
})

test('says that a reader without read_committed sees an aborted record', async () => {
  const { kafka, producer, noInvoice } = await started()
  const client = new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING })
  const consumer = client.consumer({
    groupId: 'ledger',
    readUncommitted: true,
    maxWaitTimeInMs: 100,
  })
  onTestFinished(() => consumer.disconnect())
  await consumer.subscribe({ topic: 'payments' })
  await consumer.run({ eachMessage: async () => {} })
  await kafka.waitForGroup('ledger', PATIENT)
  const transaction = await (await producer('billing', { transactionalId: 'tx' })).transaction()
  await transaction.send({ topic: 'payments', messages: [{ value: 'paid' }] })
  await transaction.abort()
  expect((await noInvoice()).join('\n')).toContain(
    'which it then aborted. Its readers use read_uncommitted, so they see it.',
  )
})

sampledTest(12).each(Object.entries(TOPOLOGIES))('explains %s', async (_, topology) => {
  const message = await failureOfTopology(topology, BRIEF.timeoutMs)
  expect(judgeTopology(topology, message), message).toBe('named')
})

test('names the topic of a write with the ID that it had before a reset', async () => {
  const { kafka, noInvoice } = await started({ topics: {} })
  await kafka.createTopic('invoices')
  const [host, port] = kafka.bootstrapServers.split(':')
  const bootstrap = [{ host, port: Number(port) }]
  const settings = { network: tcpNetwork(), clock: systemClock(), bootstrap, clientId: 'billing' }
  const client = await connectClient(settings)
  onTestFinished(() => client.close())
  const { topicId } = await client.topic('invoices')
  await kafka.reset()
  const topicData = [{ topicId, partitionData: [{ index: 0, records: null }] }]
  await client.send(Produce, { acks: 1, timeoutMs: 1000, topicData })
  expect((await noInvoice())[0]).toMatch(
    /^Client billing sent a record to invoices, .* UNKNOWN_TOPIC_ID\. .* reset .* in every test/,
  )
})
