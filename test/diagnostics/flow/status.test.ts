// Tests the status of each group, and that a problem ends with its cause in all views.
import { beforeEach, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { EndTxn } from '../../../protocol/api/26-end-txn.ts'
import { DescribeTopicPartitions } from '../../../protocol/api/75-describe-topic-partitions.ts'
import { graphOf, warningCount } from '../../../src/addons/console/page/flow/graph.ts'
import { brokerWarnings } from '../../../src/addons/console/problems.ts'
import type { ProblemsReport } from '../../../src/telemetry/problem.ts'
import { batchOf } from '../../support/batches.ts'
import { sampledTest } from '../../support/full-test.ts'
import { append, createTopic, fetchDraft, newTopic, produceDraft } from '../../support/requests.ts'
import { TxnProducer } from '../../support/txn-producer.ts'
import { Consumer, Watched } from './watched.ts'

let broker: Watched

beforeEach(async () => {
  broker = await Watched.start()
  write('a', 'b', 'c')
})

const write = (...values: string[]) => append(broker.link('shop'), 'orders', values)
const clients = () => broker.harness.broker().report({ about: 'clients' })

function pass(seconds: number, ...living: Consumer[]) {
  for (let i = 0; i < seconds; i++) {
    broker.harness.advance(1000)
    for (const consumer of living) consumer.heartbeat()
  }
}

/** Also checks that the map and the Overview page agree. */
async function current() {
  const report = (await broker.harness.broker().report({ about: 'problems' })) as ProblemsReport
  const { problems, groups, resolved } = report
  const warnings = problems.filter(({ severity }) => severity === 'warning').map(({ kind }) => kind)
  const flow = await broker.flow()
  expect(flow.groups).toEqual(groups)
  expect(warningCount(graphOf(flow))).toBe(warnings.length)
  expect(brokerWarnings(problems, [await clients()], 0)).toHaveLength(warnings.length)
  return { ...groups[0], problems, warnings, resolved: resolved.map(({ kind }) => kind) }
}

function startProducer() {
  const producer = new TxnProducer(broker.link('shop'), 'txn')
  producer.findCoordinator()
  producer.init()
  return producer
}

test('follows a group through a restart', async () => {
  const first = broker.consumer('app')
  expect((await current()).kind).toBe('unknown')
  first.fetch(0).commit(2)
  expect((await current()).kind).toBe('behind')
  first.commit(3).exit()
  expect((await current()).message).toBe('Group app has no members.')
  const second = broker.consumer('app').fetch(3)
  expect((await current()).message).toMatch(
    /^Group app is caught up, after resuming orders-0 at committed offset 3\. .*auto.offset.reset/,
  )
  broker.close(second.coordinator, second.fetcher)
  expect((await current()).kind).toBe('waiting-for-member')
})

test.each([0, 2])(
  'names offset %d, at which a consumer stops, until it resumes',
  async (offset) => {
    const app = broker.consumer('app').fetch(0)
    if (offset > 0) app.commit(offset)
    const other = broker.consumer('other').fetch(0).fetch(3).commit(3)
    pass(55, app, other)
    expect((await current()).warnings).toEqual([])
    pass(10, app, other)
    expect(await current()).toMatchObject({
      kind: 'stalled',
      problems: [{ kind: 'stalled-group', group: 'app', offset }],
    })
    expect(broker.observer.findingsSinceStart()).toEqual([])
    app.commit(3)
    expect(await current()).toMatchObject({ kind: 'caught-up', warnings: [] })
  },
)

test('does not count the time for which the machine slept', async () => {
  const app = broker.consumer('app').fetch(0).commit(1)
  pass(5, app)
  expect((await current()).warnings).toEqual([])
  broker.harness.clock.suspend(300_000)
  pass(5, app)
  expect((await current()).warnings).toEqual([])
  pass(60, app)
  expect((await current()).warnings).toEqual(['stalled-group'])
})

test('gives a consumer that prefetches two minutes for its next commit', async () => {
  const app = broker.consumer('app').fetch(0).fetch(3).commit(1)
  pass(115, app)
  expect((await current()).warnings).toEqual([])
  write('d')
  pass(10, app.fetch(3).fetch(4))
  expect((await current()).problems).toMatchObject([{ kind: 'stalled-group', offset: 1 }])
})

sampledTest(2).each<[string, (app: Consumer) => unknown]>([
  ['never commits', (app) => app.fetch(0).fetch(3)],
  ['commits only its start', (app) => app.commit(0).fetch(0).fetch(3)],
  ['is idle', (app) => app.fetch(0).commit(3).fetch(3)],
  [
    'has only a marker left',
    (app) => (startProducer().run('orders', ['d'], true), app.fetch(0).commit(4)),
  ],
])('a consumer that %s is caught up', async (_, run) => {
  const app = broker.consumer('app')
  run(app)
  pass(130, app)
  expect(await current()).toMatchObject({ kind: 'caught-up', warnings: [] })
  write('e')
  app.fetch(3)
  expect(await current()).toMatchObject({ kind: 'behind', warnings: [] })
})

test('the consumer of a retry topic may pause', async () => {
  createTopic(broker.link(), 'orders-retry-0')
  append(broker.link('shop'), 'orders-retry-0', ['a'])
  pass(130, broker.consumer('app', { topics: ['orders-retry-0'] }).fetch(0, 'orders-retry-0'))
  expect(await current()).toMatchObject({ kind: 'behind', warnings: [] })
})

test('names the transaction that blocks a read_committed group, until it ends', async () => {
  const producer = startProducer()
  producer.add('orders')
  producer.produce('orders', ['d'])
  const app = broker.consumer('app')
  app.fetcher.sendRequest(Fetch, 12, { ...fetchDraft('orders', { offset: 3 }), isolationLevel: 1 })
  const hasty = broker.consumer('hasty').fetch(3).fetch(4)
  pass(5, app, hasty)
  expect(await current()).toMatchObject({
    message: 'Group app is waiting at offset 3 of orders-0 for the transaction of txn.',
    warnings: [],
  })
  pass(30, app, hasty)
  expect((await current()).warnings).toEqual(['open-transaction'])
  producer.end(true)
  expect((await current()).warnings).toEqual([])
})

sampledTest(2).each(['orders', 'payments'])(
  'an old transaction is only a notice while its producer keeps writing to %s',
  async (topic) => {
    const producer = startProducer()
    producer.init(600_000)
    for (const name of ['orders', 'payments']) producer.add(name)
    producer.produce('orders', ['d'])
    const app = broker.consumer('app').fetch(0).commit(3)
    const draft = { ...fetchDraft('orders', { offset: 3 }), isolationLevel: 1 }
    for (let round = 0; round < 15; round++) {
      app.fetcher.sendRequest(Fetch, 12, draft)
      pass(10, app)
      producer.produce(topic, ['e'])
      expect((await current()).warnings).toEqual([])
    }
    expect((await current()).problems).toMatchObject([
      { kind: 'open-transaction', severity: 'notice', fix: expect.stringContaining('checkpoint') },
    ])
    pass(31, app)
    write('from another connection of the same client')
    expect((await current()).warnings).toEqual(['open-transaction'])
  },
)

function commitWithEpochBump({ id: transactionalId, producerId, epoch: producerEpoch }) {
  const draft = { transactionalId, producerId, producerEpoch, committed: true }
  expect(broker.link('shop').sendRequest(EndTxn, 5, draft).errorCode).toBe(0)
}

test('a repeated commit with the epoch from before that commit is only a notice', async () => {
  const producer = startProducer()
  producer.add('orders')
  commitWithEpochBump(producer)
  for (let i = 0; i < 3; i++) {
    expect(producer.end(true)).toBe('PRODUCER_FENCED')
    pass(12)
    expect((await current()).problems).toMatchObject([
      { severity: 'notice', message: expect.stringContaining('had already committed') },
    ])
  }
  expect(producer.end(false)).toBe('PRODUCER_FENCED')
  expect((await current()).warnings).toEqual(['client-error'])
})

test.each([
  ['without', (next: TxnProducer) => next.end(true)],
  ['with', commitWithEpochBump],
])('a fenced commit warns after a successor has committed %s an epoch bump', async (_, commit) => {
  const [old, next] = [startProducer(), startProducer()]
  next.add('orders')
  commit(next)
  pass(1)
  expect(old.end(true)).toBe('PRODUCER_FENCED')
  expect((await current()).warnings).toEqual(['client-error'])
})

test.each([
  ['wide', 3, 'other', ['client-error']],
  ['wide', 3, 'wide', []],
  ['no spaces', 1, 'no-spaces', []],
])(
  'a failed creation of %s with %i replicas, and then one of %s, leave %j',
  async (name, replicationFactor, created, warnings) => {
    const topics = [{ ...newTopic(name, 1), replicationFactor }]
    broker.link('tool').sendRequest(CreateTopics, 7, { topics, timeoutMs: 1000 })
    pass(1)
    expect((await current()).warnings).toEqual(['client-error'])
    createTopic(broker.link('tool'), created)
    pass(40)
    expect((await current()).warnings).toEqual(warnings)
  },
)

test('a failed creation stays resolved if the topic was created and has been deleted', async () => {
  const tool = broker.link('tool')
  const topics = [{ ...newTopic('wide', 1), replicationFactor: 3 }]
  tool.sendRequest(CreateTopics, 7, { topics, timeoutMs: 1000 })
  pass(1)
  createTopic(broker.link('tool'), 'wide')
  tool.sendRequest(DeleteTopics, 5, { topicNames: ['wide'], timeoutMs: 1000 })
  pass(40)
  expect((await current()).warnings).toEqual([])
})

test.each([{}, { memberId: 'new' }])(
  'a lost member that rejoins with %o stays resolved',
  async (id) => {
    const app = broker.consumer('app').fetch(0).commit(3)
    pass(50)
    expect((await current()).warnings).toEqual(['member-lost'])
    rejoin(app, id).fetch(3)
    expect(await current()).toMatchObject({ warnings: [], resolved: ['member-lost'] })
    write('d')
    expect((await current()).warnings).toEqual([])
  },
)

test('too-slow ends with the next commit, returns, and stays a finding of the run', async () => {
  const app = broker.consumer('app')
  for (const offset of [0, 1]) {
    pass(60, app.fetch(offset))
    app.heartbeat({ memberEpoch: -1 })
    pass(1)
    pass(1, rejoin(app).fetch(offset).fetch(3))
    expect((await current()).warnings).toEqual(['too-slow'])
    app.commit(offset + 1)
    expect(await current()).toMatchObject({ warnings: [], resolved: ['too-slow'] })
  }
  expect(broker.observer.findingsSinceStart()).toMatchObject([{ kind: 'too-slow' }])
})

function rejoin(app: Consumer, id = {}) {
  const fields = {
    subscribedTopicNames: ['orders'],
    rebalanceTimeoutMs: 60_000,
    topicPartitions: [],
  }
  return app.heartbeat({ memberEpoch: 0, ...fields, ...id })
}

test.each(['a restart', '15 minutes'])('a rejected write is resolved after %s', async (how) => {
  const link = broker.link('app')
  const count = async () => (await broker.harness.broker().report({ about: 'refused' })).count
  createTopic(link, 'small', { configs: { 'max.message.bytes': '100' } })
  link.sendRequest(Produce, 9, produceDraft('small', batchOf(['x'.repeat(200)])))
  if (how === 'a restart') {
    pass(20)
    append(link, 'small', ['a'])
  }
  expect([(await current()).warnings, await count()]).toEqual([['client-error'], 1])
  broker.close(link)
  if (how === 'a restart') append(broker.link('app'), 'small', ['a'])
  else broker.harness.advance(15 * 60_000)
  expect([(await current()).resolved, await count()]).toEqual([['client-error'], 0])
})

test('checking for a topic and then creating it leaves no error', async () => {
  const link = broker.link('app')
  link.sendRequest(DescribeTopicPartitions, 0, { topics: [{ name: 'work' }] })
  createTopic(link, 'work')
  const own = (await clients()).refusals.filter(({ client }) => client.id === 'app')
  expect(own).toMatchObject([{ isUsual: true }])
})

test('listeners that read separate, idle topics in one group have no problem', async () => {
  createTopic(broker.link(), 'refunds')
  pass(5, ...['payments', 'refunds'].map((topic) => broker.consumer('app', { topics: [topic] })))
  expect(await current()).toMatchObject({ kind: 'caught-up', problems: [] })
  expect((await broker.flow()).clients[0].problems).toEqual([])
})

test('the finding of a consumer that is gone ends after 15 minutes', async () => {
  const app = broker.consumer('app')
  for (let i = 0; i < 5; i++) app.fetch(1)
  app.exit()
  expect((await current()).warnings).toEqual(['stuck-on-record'])
  broker.harness.advance(15 * 60_000)
  expect(await current()).toMatchObject({ warnings: [], resolved: ['stuck-on-record'] })
})

test.each([
  ['many', Array.from({ length: 150 }, () => 'x')],
  ['few', ['x']],
])('%s aborted records after the committed offset are no stall', async (_, values) => {
  startProducer().run('orders', values, false)
  const app = broker.consumer('app').fetch(0).commit(3)
  pass(130, app.fetch(values.length + 4))
  expect((await current()).warnings).toEqual([])
})

test('the time for a commit does not start with a transaction marker', async () => {
  startProducer().run('orders', ['d'], true)
  const app = broker.consumer('app').fetch(0).commit(4)
  pass(130, app.fetch(5))
  app.fetch(5)
  write('e')
  expect((await current()).warnings).toEqual([])
  pass(20, app.fetch(5).fetch(6))
  expect((await current()).warnings).toEqual([])
})

test('a paused consumer is stalled only when a record has waited for a minute', async () => {
  const app = broker.consumer('app').fetch(0).commit(3).fetch(3)
  pass(70, app)
  for (const warnings of [[], [], ['stalled-group']]) {
    write('d')
    expect((await current()).warnings).toEqual(warnings)
    pass(35, app)
  }
})

test('a stall does not end when a later transaction begins', async () => {
  pass(65, broker.consumer('app').fetch(0).commit(1))
  expect((await current()).warnings).toEqual(['stalled-group'])
  const producer = startProducer()
  producer.add('orders')
  producer.produce('orders', ['d'])
  expect((await current()).warnings).toEqual(['stalled-group'])
})

test('a resolved finding returns only if the next consumer repeats it', async () => {
  const first = broker.consumer('app')
  for (let i = 0; i < 5; i++) first.fetch(1)
  first.exit()
  broker.harness.advance(15 * 60_000)
  expect((await current()).warnings).toEqual([])
  const second = broker.consumer('app').fetch(1)
  expect((await current()).warnings).toEqual([])
  pass(65, second)
  expect((await current()).warnings).toEqual(['stalled-group'])
  for (let i = 0; i < 5; i++) second.fetch(1)
  expect((await current()).warnings).toEqual(['stuck-on-record'])
})

test('the offset lookup of a monitor does not hide a manual assignment', async () => {
  const [monitor, app] = ['monitor', 'app'].map((id) => new Consumer(broker, 'app', id))
  monitor.lookUp()
  app.lookUp().fetch(0).fetch(3)
  const partitions = [{ partitionIndex: 0, committedOffset: 3, committedMetadata: null }]
  app.coordinator.sendRequest(OffsetCommit, 8, {
    groupId: 'app',
    topics: [{ name: 'orders', partitions }],
  })
  expect((await current()).kind).toBe('caught-up')
})

test('too-slow does not end between a rejoin and the next fetch', async () => {
  const app = broker.consumer('app').fetch(0).fetch(3)
  pass(60, app)
  app.heartbeat({ memberEpoch: -1 })
  pass(1)
  pass(1, rejoin(app))
  expect(await current()).toMatchObject({
    warnings: ['too-slow'],
    kind: 'warning',
    isWarning: true,
  })
})

test('says that a group has committed its last record, instead of the offset after it', async () => {
  broker.consumer('app').fetch(0).commit(2).exit()
  broker.consumer('app').fetch(2).commit(2).fetch(3)
  const { kind, message } = await current()
  expect([kind, message]).toEqual(['behind', expect.stringContaining('it has to commit 3')])
})

test.each(['before', 'after'])(
  'a commit of the start position is not one behind if one record is written %s it',
  async (order) => {
    broker.consumer('app').fetch(0).commit(3).exit()
    if (order === 'before') write('d')
    const app = broker.consumer('app').commit(3)
    pass(1, app)
    if (order === 'after') write('d')
    app.fetch(3).fetch(4)
    expect((await current()).message).toMatch(/^Group app has fetched all records without/)
    app.commit(4)
    expect((await current()).message).toMatch(/^Group app is caught up/)
  },
)

test('the map counts a warning that belongs to none of its nodes', async () => {
  broker.link().bytes(Buffer.from('160301020001', 'hex'))
  pass(1)
  expect((await current()).warnings).toEqual(['client-error'])
})

test.each([true, false])(
  'a consumer that prefetches and rejoins is too slow if its commits had stopped: %s',
  async (isSlow) => {
    const app = broker.consumer('app').fetch(0)
    for (let offset = 3; offset < 9; offset++) {
      pass(10, app)
      write('x')
      app.fetch(offset)
      if (!isSlow) app.commit(offset)
    }
    app.heartbeat({ memberEpoch: -1 })
    pass(1)
    pass(1, rejoin(app).fetch(8).commit(9))
    expect((await current()).warnings).toEqual(isSlow ? ['too-slow'] : [])
    expect(broker.observer.findingsSinceStart()).toEqual([])
    expect(broker.observer.warningsSinceStart()).toEqual([])
    pass(130, app)
    expect(await current()).toMatchObject({ warnings: [], resolved: [] })
  },
)

test.each([
  ['a TLS client', { error: null, api: null, cause: 'unexpected-tls' as const }, null],
  ['a wrong password', { error: 'SASL_AUTHENTICATION_FAILED', api: 'SaslAuthenticate' }, 'app'],
])('the warning about %s ends once a new connection works instead', async (_, failure, id) => {
  const { telemetry, clock } = broker.harness
  const { host } = [...telemetry.connections][0].socket.remote
  const rest = { message: null, version: 1, subject: {}, isUsual: false }
  const fail = () =>
    telemetry.rejections.add(
      { ...rest, ...failure, client: { id, host, software: null } },
      clock.now(),
    )
  append(broker.link('app'), 'orders', ['older connection'])
  pass(1)
  fail()
  pass(40)
  broker.link('samsa-cli').sendRequest(Metadata, 9, { topics: [] })
  expect((await current()).warnings).toEqual(['client-error'])
  append(broker.link('app'), 'orders', ['repaired'])
  expect((await current()).warnings).toEqual([])
  fail()
  pass(1)
  append(broker.link('app'), 'orders', ['another instance'])
  expect((await current()).warnings).toEqual(['client-error'])
})

test('rejected writes end on the same connection if all had failed and now succeed', async () => {
  const link = broker.link('app')
  createTopic(link, 'small', { configs: { 'max.message.bytes': '100' } })
  for (let i = 0; i < 15; i++, pass(1))
    link.sendRequest(Produce, 9, produceDraft('small', batchOf(['x'.repeat(200)])))
  expect((await current()).warnings).toEqual(['client-error'])
  pass(15)
  append(link, 'small', ['a'])
  expect(await current()).toMatchObject({ warnings: [], resolved: ['client-error'] })
})

test.each([
  ['countries', true, /create it automatically.*replication factor of 3.*default\.replication/],
  ['ordres', false, /Did you mean orders\?/],
])('explains why topic %s is missing, on the Overview page too', async (name, creates, cause) => {
  if (creates) {
    await broker.harness.stop()
    await broker.harness.start(['default.replication.factor=3'])
  }
  const link = broker.link('app')
  append(link, 'orders', ['a'])
  for (let i = 0; i < 31; i++, pass(1))
    link.sendRequest(Metadata, 9, { topics: [{ name }], allowAutoTopicCreation: creates })
  const { problems } = await current()
  expect(`${problems[0].message} ${problems[0].fix}`).toMatch(cause)
  expect(JSON.stringify(brokerWarnings(problems, [await clients()], 0))).toMatch(cause)
})

test('names the deleted topic whose ID a client keeps fetching', async () => {
  const link = broker.link('app')
  link.sendRequest(DeleteTopics, 5, { topicNames: ['orders'], timeoutMs: 1000 })
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }]
  const topics = [{ topicId: broker.ordersId, partitions }]
  for (let i = 0; i < 25; i++, pass(1))
    link.sendRequest(Fetch, 13, { maxWaitMs: 0, minBytes: 0, topics })
  expect((await current()).problems).toMatchObject([{ error: 'UNKNOWN_TOPIC_ID', topic: 'orders' }])
})
