// Tests the throughput, lag and problems on the Overview page.
import { expect, test, vi } from 'vitest'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import {
  limitProblems,
  partitionProblems,
  restartNotices,
} from '../../../src/addons/console/problems.ts'
import { commitOffsets, GroupMember } from '../../../src/client/index.ts'
import { clientOf, passing } from '../../support/broker-client.ts'
import { createTopic } from '../../support/requests.ts'
import { TxnProducer } from '../../support/txn-producer.ts'
import { ConsoleHarness, record } from './console-harness.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { createTopics } from '../../../src/client/admin/topics.ts'

async function start(set: string[] = []) {
  const harness = await ConsoleHarness.ofBroker(set)
  await harness.create('t', 1)
  const client = await harness.run(harness.around.client())
  return {
    harness,
    client,
    put: (count: number) =>
      harness.produce(
        't',
        Array.from({ length: count }, () => record('x')),
      ),
    commit: (group: string, offset: number) =>
      harness.run(commitOffsets(client, group, new Map([['t', new Map([[0, offset]])]]))),
    after: (ms: number) => {
      harness.broker.advance(ms)
      return harness.sendRequest('overview', {})
    },
  }
}

test('measures throughput between two samples, and starts again after a long gap', async () => {
  const { put, after } = await start()
  await put(7)
  expect(await after(0)).toMatchObject({ brokers: 1, topics: 1, rate: null, problems: [] })
  await put(500)
  const { rate, busiestTopics, history } = await after(10_000)
  expect(rate).toBeCloseTo(50, 0)
  expect(busiestTopics).toEqual([{ topic: 't', rate }])
  expect(history).toHaveLength(2)
  expect(await after(100_000)).toMatchObject({ rate: null, history: [{ rate: null }] })
})

test('reports a stopped group only if its lag grows, and until it commits again', async () => {
  const { put, commit, after } = await start()
  await put(300)
  await commit('slow', 100)
  await commit('done', 300)
  expect(await after(0)).toMatchObject({
    groups: 2,
    lag: { lag: 200 },
    laggingGroups: [{ group: 'slow', lag: 200 }],
  })
  expect((await after(61_000)).problems).toEqual([])
  await put(1)
  expect((await after(5000)).problems).toMatchObject([
    { kind: 'stalledGroup', group: 'slow', hasMembers: false, lag: 201 },
  ])
  await commit('slow', 101)
  expect((await after(5000)).problems).toEqual([])
})

test('reports a group whose members do not advance in a topic that they read', async () => {
  const { harness, put, commit, after } = await start()
  await harness.create('other', 1)
  await put(5)
  const members: GroupMember[] = []
  for (const [group, topic] of Object.entries({ stuck: 't', moved: 'other' })) {
    await commit(group, 2)
    members.push(new GroupMember(await clientOf(harness.broker), group, [topic]))
    await passing(harness.broker, members.at(-1)!.join())
  }
  const problemsAfter = async (seconds: number) => {
    for (let passed = 0; passed < seconds; passed += 5) {
      for (const member of members) await passing(harness.broker, member.heartbeat())
      await after(5000)
    }
    return (await after(0)).problems
  }
  expect(await problemsAfter(50)).toEqual([])
  expect(await problemsAfter(20)).toMatchObject([{ group: 'stuck', hasMembers: true, lag: 3 }])
})

test('excludes transaction markers from lag, and reports an old open transaction', async () => {
  const { harness, commit, after } = await start()
  const producer = new TxnProducer(harness.broker.link(), 'payments')
  producer.findCoordinator()
  producer.init()
  producer.run('t', ['a'], true)
  await commit('reader', 1)
  expect(await after(0)).toMatchObject({ lag: { lag: 0 }, laggingGroups: [] })
  producer.add('t')
  producer.produce('t', ['open'])
  expect((await after(20_000)).problems).toEqual([])
  expect((await after(15_000)).problems).toMatchObject([
    { kind: 'oldTransaction', transactionalId: 'payments' },
  ])
})

test('runs all checks with samsa.like=3.6', async () => {
  const { put, commit, after } = await start(['samsa.like=3.6'])
  await put(5)
  await commit('g', 2)
  expect(await after(0)).toMatchObject({ groups: 1, lag: { lag: 3 }, problems: [], failures: [] })
})

test('lists a client error for 15 minutes', async () => {
  const { harness, after } = await start()
  const topic = { name: 'x', numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] }
  const draft = { topics: [topic], timeoutMs: 1000, validateOnly: false }
  harness.broker.link({ clientId: 'app' }).sendRequest(CreateTopics, 7, draft)
  expect((await after(0)).problems).toMatchObject([
    { kind: 'clientError', error: 'INVALID_REPLICATION_FACTOR', clientId: 'app', topic: 'x' },
  ])
  expect((await after(15 * 60_000)).problems).toEqual([])
})

test('does not list an application that creates an existing topic at startup', async () => {
  const { harness, after } = await start()
  const topic = { name: 't', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }
  const draft = { topics: [topic], timeoutMs: 1000, validateOnly: false }
  harness.broker.link({ clientId: 'app' }).sendRequest(CreateTopics, 7, draft)
  expect((await after(0)).problems).toEqual([])
})

test('lists an unknown topic only while a consumer waits for it', async () => {
  const { harness, after } = await start()
  const lookup = { topics: [{ name: 'orders' }], allowAutoTopicCreation: false }
  const link = harness.broker.link({ clientId: 'app' })
  link.sendRequest(FindCoordinator, 0, { key: 'g' })
  for (let round = 0; round < 6; round++) {
    link.sendRequest(Metadata, 9, lookup)
    expect((await after(0)).problems).toEqual([])
    harness.broker.advance(5000)
  }
  link.sendRequest(Metadata, 9, lookup)
  expect((await after(0)).problems).toMatchObject([
    { error: 'UNKNOWN_TOPIC_OR_PARTITION', topic: 'orders' },
  ])
  await harness.create('orders', 1)
  expect((await after(5000)).problems).toEqual([])
})

test('shares samples, and sends no more requests for 300 topics than for one', async () => {
  const { harness, client, put, commit, after } = await start()
  await put(5)
  await commit('g', 1)
  await after(0)
  const send = vi.spyOn(client, 'send')
  const requestsAfter = async (ms: number) => {
    send.mockClear()
    await after(ms)
    return send.mock.calls.length
  }
  expect(await requestsAfter(0)).toBe(0)
  const few = await requestsAfter(30_000)
  const topics = Array.from({ length: 300 }, (_, n) => {
    return { name: `t${n}`, numPartitions: 1, replicationFactor: 1, configs: [] }
  })
  await harness.run(createTopics(client, topics))
  expect(await requestsAfter(30_000)).toBe(few)
})

test('reports a failed check, and still shows the results of the others', async () => {
  const { harness, after } = await start()
  vi.spyOn(harness.around, 'reports').mockRejectedValue(new Error('no report'))
  expect(await after(0)).toMatchObject({
    groups: 0,
    failures: [
      expect.stringContaining('Could not check client errors.'),
      expect.stringContaining('Could not check warnings.'),
    ],
  })
})

test('lists five problems of each kind, and counts the rest', () => {
  const partitions = [
    { leaderId: 1, replicaNodes: [1, 2], isrNodes: [1] },
    { leaderId: 1, replicaNodes: [1], isrNodes: [1] },
  ]
  const topics = Array.from({ length: 7 }, (_, n) => ({ name: `t${n}`, partitions }))
  const all = partitionProblems({ brokers: [{ nodeId: 1 }], topics: topics as never })
  const { problems, problemCounts } = limitProblems(all)
  expect(problemCounts).toEqual({ brokerDown: 1, underReplicated: 7 })
  expect(problems).toHaveLength(6)
  expect(problems[1]).toEqual({ kind: 'underReplicated', topic: 't0', partitions: 1 })
})

test('names a wrong advertised address instead of a broker that is down', async () => {
  const harness = await ConsoleHarness.ofBroker(['advertised.listeners=PLAINTEXT://localhost:9099'])
  createTopic(harness.broker.link(), 't')
  const { problems, brokers } = await harness.sendRequest('overview', {})
  const text = expect.stringMatching(/localhost:9099.*advertised\.listeners/)
  expect([brokers, problems]).toEqual([1, [{ kind: 'unreachable', text }]])
})

test('the lag of a group that has never committed is unknown', async () => {
  const { harness, put, after } = await start()
  await put(5)
  await passing(harness.broker, new GroupMember(await clientOf(harness.broker), 'g', ['t']).join())
  expect((await after(0)).lag).toEqual({ lag: null, unknownLags: 1 })
  // After the member's session has expired, even the group's topics are unknown.
  expect(await after(60_000)).toMatchObject({ groups: 1, lag: { lag: null } })
})

test('of all notices, shows only that a group keeps exiting at a record', () => {
  const all = [
    { kind: 'repeated-record', severity: 'notice', message: 'First.' },
    { kind: 'repeated-record', severity: 'warning', message: 'Later.' },
    { kind: 'idle-member', severity: 'notice', message: 'Idle.' },
  ]
  expect(restartNotices(all as never)).toEqual([expect.stringContaining('First.')])
})

test.each([
  ['admin', expect.stringMatching(/User:ANONYMOUS.*--command-config/)],
  ['ANONYMOUS', undefined],
])('names its user only if ACLs restrict it (super user %s)', async (user, note) => {
  const harness = await ConsoleHarness.ofBroker([
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    `super.users=User:${user}`,
  ])
  expect((await harness.sendRequest('cluster', {})).accessNote).toEqual(note)
})
