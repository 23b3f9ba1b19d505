// Tests which errors and events are warnings, which are notices, and which are left out.
import { expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { similarTopic } from '../../../src/diagnostics/findings/problems.ts'
import { Telemetry } from '../../../src/telemetry/telemetry.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { createTopic } from '../../support/requests.ts'
import { TxnProducer } from '../../support/txn-producer.ts'
import { Wire } from './wire.ts'
import { MISSING_TOPIC_GRACE_MS } from '../../../src/telemetry/missing-topics.ts'
import { listProblems } from '../../../src/telemetry/problem-list.ts'

function harness() {
  const clock = new VirtualClock()
  const wire = new Wire()
  const telemetry = new Telemetry(clock)
  const topics = new Map([['orders', { name: 'orders', partitions: [{}] } as never]])
  const client = { id: 'shop', host: '::1', software: null }
  const list = (ignore = []) =>
    listProblems({
      telemetry,
      topics,
      similarTo: (topic) => similarTopic(topic, topics),
      findings: [],
      ignore,
      subscriptions: wire.detectors.subscriptions(),
    })
  return {
    clock,
    wire,
    telemetry,
    topics,
    list,
    severities: () => list().map(({ severity }) => severity),
    connect: (name: string) =>
      telemetry.connections.add({ clientId: 'shop', requestStats: [{ api: { name } }] } as never),
    reject(api: string, error: string, more = {}, afterMs = 0) {
      clock.advance(afterMs)
      const rest = { message: null, version: 0, subject: { topic: 'orders' }, isUsual: false }
      telemetry.rejections.add({ api, error, client, ...rest, ...more }, clock.now())
    },
  }
}

test.each([
  ['Produce', 'MESSAGE_TOO_LARGE', {}],
  ['Produce', 'CORRUPT_MESSAGE', {}],
  ['Produce', 'UNKNOWN_TOPIC_OR_PARTITION', { subject: { topic: 'orders', partition: 1 } }],
  ['JoinGroup', 'INCONSISTENT_GROUP_PROTOCOL', {}],
  ['CreateTopics', 'INVALID_REPLICATION_FACTOR', {}],
  [null, null, { message: 'any wording', cause: 'unexpected-tls' }],
])('warns of %s %s unless it is ignored', (api, error, more) => {
  const { reject, list } = harness()
  reject(api, error, more)
  expect(list()).toMatchObject([{ kind: 'client-error', severity: 'warning' }])
  expect(list(['client-error:client=sh*'])).toEqual([])
})

test.each([
  ['CreateTopics', 'TOPIC_ALREADY_EXISTS', {}],
  ['CreatePartitions', 'INVALID_PARTITIONS', {}],
  ['DescribeConfigs', 'INVALID_REQUEST', {}],
  ['DeleteTopics', 'UNKNOWN_TOPIC_OR_PARTITION', { subject: { topic: 'old' } }],
  ['ConsumerGroupHeartbeat', 'GROUP_ID_NOT_FOUND', { message: 'Consumer group g not found.' }],
  ['Heartbeat', 'UNKNOWN_MEMBER_ID', {}],
  ['OffsetCommit', 'ILLEGAL_GENERATION', {}],
  ['Fetch', 'OFFSET_OUT_OF_RANGE', {}],
  ['Produce', 'REQUEST_TIMED_OUT', {}],
  ['Produce', 'MESSAGE_TOO_LARGE', { isIntended: true }],
  [null, null, { message: 'the client sent an HTTP request' }],
  [null, null, { message: 'unknown user "max.connections"' }],
])('leaves out %s %s', (api, error, more) => {
  const { reject, list } = harness()
  reject(api, error, more)
  expect(list()).toEqual([])
})

test.each([
  ['Metadata', 'ordres', MISSING_TOPIC_GRACE_MS, 'notice'],
  ['FindCoordinator', 'ordres', 1000, 'warning'],
  ['FindCoordinator', 'payments', 1000, 'notice'],
  ['FindCoordinator', 'payments', MISSING_TOPIC_GRACE_MS, 'warning'],
])('a client that sent %s and waits for %s for %d ms gets a %s', (api, topic, ms, severity) => {
  const { reject, connect, severities, topics } = harness()
  connect(api)
  for (const afterMs of [0, 0, ms])
    reject('Metadata', 'UNKNOWN_TOPIC_OR_PARTITION', { subject: { topic } }, afterMs)
  expect(severities()).toEqual([severity])
  topics.set(topic, topics.get('orders'))
  expect(severities()).toEqual([])
})

test.each([
  ['disconnected', 'notice'],
  ['expired', 'notice'],
  ['suspended', 'notice'],
  ['silent', 'warning'],
] as const)('a lost member that is %s is a %s', (cause, severity) => {
  const { telemetry, list } = harness()
  const unfinished = [{ topic: 'orders', partition: 0, committedOffset: 3, endOffset: 9 }]
  telemetry.lostMembers.add({ group: 'billing', clientId: 'shop', cause, unfinished })
  expect(list()).toMatchObject([{ severity, group: 'billing', topic: 'orders', offset: 3 }])
})

test('does not warn of a topic that the client has stopped asking for', () => {
  const { reject, connect, severities, clock } = harness()
  connect('Fetch')
  const subject = { topic: 'ordres' }
  for (let i = 0; i < 5; i++) reject('Metadata', 'UNKNOWN_TOPIC_OR_PARTITION', { subject })
  clock.advance(9000)
  expect(severities()).toEqual(['notice'])
})

test('warns of a subscription for which the client asks for no metadata', () => {
  const { wire, list } = harness()
  const client = wire.connect().consumerHeartbeat(0)
  expect(list()).toEqual([])
  const change = {
    groupId: 'billing',
    memberId: 'm',
    memberEpoch: 1,
    subscribedTopicNames: ['ordres'],
  }
  client.send('ConsumerGroupHeartbeat', change)
  expect(list()).toMatchObject([{ kind: 'missing-topic', severity: 'warning', topic: 'ordres' }])
  client.consumerHeartbeat(-1)
  expect(list()).toEqual([])
})

test('warns of a member whose group is gone, and names a reset as a cause', () => {
  const { reject, list } = harness()
  reject('ConsumerGroupHeartbeat', 'GROUP_ID_NOT_FOUND', { cause: 'lost-group' })
  expect(list()).toMatchObject([{ severity: 'warning', fix: expect.stringContaining('reset') }])
})

test.each(['ShareGroupHeartbeat', 'ConsumerGroupHeartbeat'])(
  'warns of a %s request for a group of another type',
  (api) => {
    const { reject, list } = harness()
    reject(api, 'GROUP_ID_NOT_FOUND', { cause: 'other-group-type' })
    expect(list()).toMatchObject([
      { severity: 'warning', fix: expect.stringContaining('group.id') },
    ])
  },
)

test.each([
  ['Produce', 'REQUEST_TIMED_OUT', {}, true],
  ['FindCoordinator', 'COORDINATOR_NOT_AVAILABLE', { isUsual: true }, true],
  [
    null,
    null,
    { message: 'the client is not using TLS (wrong version number)', cause: 'missing-tls' },
    true,
  ],
  [null, null, { message: 'tlsv1 alert unknown ca', cause: 'broker-certificate' }, true],
  [null, null, { message: 'the client is not using TLS (http request)', cause: 'not-tls' }, false],
  [
    null,
    null,
    { message: 'the client is not using TLS (unknown protocol)', cause: 'not-tls' },
    false,
  ],
  [
    null,
    null,
    { message: 'the client disconnected during the TLS handshake', cause: 'unfinished-tls' },
    false,
  ],
  ['JoinGroup', 'MEMBER_ID_REQUIRED', { isUsual: true }, false],
  ['Produce', 'KAFKA_STORAGE_ERROR', { isIntended: true }, false],
])('%s %s %j is a warning while it lasts: %s', (api, error, more, isWarned) => {
  const { reject, severities, clock } = harness()
  const fail = (times: number) => {
    const client = { id: null, host: '::1', software: null }
    for (let i = 0; i < times; i++) reject(api, error, { ...more, client }, 5000)
  }
  // Two short outages do not add up.
  for (const _ of [1, 2]) {
    clock.advance(20_000)
    fail(3)
    expect(severities()).toEqual([])
  }
  fail(2)
  expect(severities()).toEqual(isWarned ? ['warning'] : [])
  clock.advance(30_000)
  expect(severities()).toEqual([])
})

test.each(['payments', '__transaction_state'])('a long wait for %s is no client error', (topic) => {
  const { reject, list, topics } = harness()
  const kinds = () => list().map(({ kind }) => kind)
  for (let i = 0; i < 25; i++)
    reject('Metadata', 'UNKNOWN_TOPIC_OR_PARTITION', { subject: { topic } }, 1000)
  expect(kinds()).not.toContain('client-error')
  topics.set(topic, { name: topic, partitions: [{}] } as never)
  expect(kinds()).toEqual([])
})

test('warns of a write that waits for its transaction coordinator only if that lasts', async () => {
  const broker = await BrokerHarness.start({ isWatched: true })
  const link = broker.link()
  createTopic(link, 'orders')
  // No client has looked for a coordinator, so there is none.
  const producer = Object.assign(new TxnProducer(link, 'payments'), { producerId: 1, epoch: 0 })
  const { telemetry } = broker
  const sources = { telemetry, topics: new Map(), findings: [], ignore: [], subscriptions: [] }
  const list = () => listProblems({ ...sources, similarTo: () => undefined })
  expect(producer.produce('orders', ['a'])).toBe('NOT_ENOUGH_REPLICAS')
  expect(list()).toEqual([])
  for (let second = 0; second < 25; second++) {
    broker.advance(1000)
    producer.produce('orders', ['a'])
  }
  expect(list()).toMatchObject([
    { severity: 'warning', fix: expect.stringContaining('coordinator') },
  ])
})
