// Tests the report on who writes and reads each topic.
import { beforeEach, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { ApiVersions } from '../../../protocol/api/18-api-versions.ts'
import { batchOf } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { append, createTopic, produceDraft, read } from '../../support/requests.ts'
import { TxnProducer } from '../../support/txn-producer.ts'
import { Watched } from './watched.ts'

let broker: Watched

beforeEach(async () => {
  broker = await Watched.start()
})

test('shows a healthy pipeline without problems, and hides the console', async () => {
  append(broker.link('shop'), 'orders', ['a', 'b', 'c'])
  const billing = broker.consumer('billing', { clientId: 'biller' }).fetch(0).commit(2)
  append(billing.coordinator, 'payments', ['a', 'b'])
  read(broker.link('kcat'), 'payments')
  read(broker.link('samsa-console'), 'payments')
  expect(await broker.edges()).toEqual([
    'orders > billing: 3',
    'billing > payments: 2',
    'payments > kcat: 2',
    'shop > orders: 3',
  ])
  const { topics, clients } = await broker.flow()
  expect(topics.map(({ name, offsets }) => `${name} ${offsets}`)).toEqual([
    'orders 3',
    'payments 2',
  ])
  expect(clients[0]).toMatchObject({ members: [{ partitions: 1 }], reads: [{ lag: 1 }] })
  expect(await broker.problems()).toEqual([])
})

test('separates producers with a default ID, and continues one that reconnects', async () => {
  const [one, other] = [broker.link('producer-1'), broker.link('producer-1')]
  append(one, 'orders', ['a'])
  append(other, 'payments', ['a'])
  broker.close(one, other)
  append(broker.link('producer-1'), 'orders', ['b'])
  broker.consumer('billing', { clientId: 'producer-1' })
  expect(await broker.edges()).toEqual([
    'orders > billing: 0',
    'producer-1 #1 > orders: 2',
    'producer-1 #2 > payments: 1',
  ])
})

test('combines the clients of Kafka Streams, and expects no reader of a changelog', async () => {
  const service = { id: 'service:1', name: 'app' }
  broker = await Watched.start([], async (connections) => connections.map(() => service))
  createTopic(broker.link(), 'app-counts-changelog')
  append(broker.link('shop'), 'orders', ['a'])
  broker.consumer('app', { clientId: 'app-1f-StreamThread-1-consumer' })
  append(broker.link('app-1f-StreamThread-1-producer'), 'app-counts-changelog', ['a'])
  expect(await broker.edges()).toContain('app > app-counts-changelog: 1')
  expect(await broker.problems()).toEqual([])
})

test('counts the retry of an idempotent producer once', async () => {
  const link = broker.link('shop')
  const batch = () => batchOf(['a'], { producerId: 1, producerEpoch: 0, baseSequence: 0 })
  for (let i = 0; i < 2; i++)
    link.sendRequest(Produce, 9, produceDraft('orders', batch(), { acks: -1 }))
  expect(await broker.edges()).toEqual(['shop > orders: 1'])
})

test('reports the current rate, and 0 after the writes have stopped', async () => {
  const link = broker.link('shop')
  const rate = async () => (await broker.flow()).clients[0].writes[0].recordsPerSecond
  for (let i = 0; i < 120; i++) {
    append(link, 'orders', ['a', 'b'])
    broker.harness.advance(100)
  }
  expect(await rate()).toBeCloseTo(20, 0)
  broker.harness.advance(5000)
  expect(await rate()).toBe(0)
})

test('marks unread, unwritten and missing topics, and names a similar one', async () => {
  append(broker.link('shop'), 'orders', ['a'])
  broker.consumer('billing', { topics: ['payments', 'ordres2'] })
  expect(await broker.problems()).toEqual([
    'orders: no-reader',
    'ordres2: missing-topic',
    'payments: no-writer',
    'billing: missing-topic',
  ])
  broker.consumer('audit', { topics: ['order'] })
  expect((await broker.flow()).topics[0].problems.at(-1).message).toContain('Did you mean orders?')
})

test('does not deny the reads of a client without a group that has gone', async () => {
  append(broker.link('shop'), 'orders', ['a'])
  const tool = broker.link('viewer')
  read(tool, 'orders', { offset: 0 })
  broker.close(tool)
  expect(await broker.edges()).toContain('orders > viewer: 1')
  expect((await broker.flow()).topics[0].problems).toMatchObject([
    {
      kind: 'no-reader',
      title: 'No group',
      message: 'No consumer group reads orders. It was read only by viewer, without a group.',
    },
  ])
})

test('marks a member without partitions only when the group is stable', async () => {
  append(broker.link('shop'), 'orders', ['a'])
  const first = broker.consumer('app', { clientId: 'billing' })
  broker.consumer('app', { clientId: 'shipping' })
  expect(await broker.problems()).toEqual([])
  first.heartbeat()
  expect((await broker.flow()).clients[0].problems).toMatchObject([
    { kind: 'idle-member', message: expect.stringContaining('assigned to shipping') },
  ])
})

test('marks a group without members if records wait, but not for a marker', async () => {
  const producer = new TxnProducer(broker.link('shop'), 'txn')
  producer.findCoordinator()
  producer.init()
  producer.run('orders', ['a'], true)
  broker.consumer('billing').commit(1).exit()
  expect(await broker.problems()).toEqual([])
  producer.run('orders', ['b'], true)
  expect(await broker.problems()).toEqual(['billing: no-members'])
})

test('shows a rejected record on its topic', async () => {
  createTopic(broker.link(), 'small', { configs: { 'max.message.bytes': '100' } })
  broker.link('shop').sendRequest(Produce, 9, produceDraft('small', batchOf(['x'.repeat(200)])))
  expect((await broker.flow()).topics.at(-1).problems).toMatchObject([
    { kind: 'client-error', title: 'MESSAGE_TOO_LARGE', message: expect.stringContaining('shop') },
  ])
})

test.each([
  ['apache-kafka-java', '4.3.1', [2], false],
  ['kafka-python', '3.0.13', [2], false],
  ['apache-kafka-java', '4.3.1', [2, 1, 2], true],
  ['apache-kafka-java', '3.9.2', [2], true],
  ['librdkafka', '2.16.0', [2], true],
])('%s %s with oversized batches of %j records is warned: %s', async (...row) => {
  const [clientSoftwareName, clientSoftwareVersion, counts, isWarned] = row
  const link = broker.link('shop')
  link.sendRequest(ApiVersions, 3, { clientSoftwareName, clientSoftwareVersion })
  createTopic(link, 'small', { configs: { 'max.message.bytes': '100' } })
  for (const length of counts) {
    const values = Array.from({ length }, () => 'x'.repeat(200))
    link.sendRequest(Produce, 9, produceDraft('small', batchOf(values)))
  }
  expect(await broker.problems()).toEqual(isWarned ? ['small: client-error'] : [])
})

test('shows a missing topic that a connected client only asks for', async () => {
  const link = broker.link()
  link.sendRequest(Metadata, 9, { topics: [{ name: 'ordres' }], allowAutoTopicCreation: false })
  expect(await broker.problems()).toEqual(['ordres: missing-topic'])
  broker.close(link)
  expect(await broker.problems()).toEqual([])
})

test.each([
  ['samsa.findings.enable=false', 'samsa.findings.enable'],
  ['authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer', 'authorizer'],
])('says why there is no report with %s', async (setting, reason) => {
  const harness = await BrokerHarness.start({ isWatched: true, set: [setting] })
  expect(await harness.broker().report({ about: 'flow' })).toEqual({
    unavailable: expect.stringContaining(reason),
  })
})
