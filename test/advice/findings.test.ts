// Runs an application with a mistake, and again with each remedy that its finding prints.
import { describe, expect, test } from 'vitest'
import * as api from '../../protocol/api/index.ts'
import { buildBatch } from '../../protocol/records/index.ts'
import { type ProblemsReport } from '../../src/telemetry/problem.ts'
import { LIBRDKAFKA, type ScriptedClient, Wire } from '../diagnostics/findings/wire.ts'
import { Consumer, Watched } from '../diagnostics/flow/watched.ts'
import { START_TIME } from '../support/batches.ts'
import {
  append,
  createTopic,
  fetchDraft,
  offsetAt,
  produced,
  produceDraft,
  read,
} from '../support/requests.ts'
import { TxnProducer } from '../support/txn-producer.ts'
import { Machine } from './machine.ts'
import {
  FINDING_KINDS,
  LENIENCY_KINDS,
  WARNING_KINDS,
  PROBLEM_KINDS,
} from '../../base/finding-kinds.ts'

const NOT_FOLLOWED = {
  'client-error': 'Its advice has the rows of client-errors.ts.',
  'broker-fault': 'lasting-faults.test.ts ends each kind of fault.',
  'topic-auto-created': 'It has no advice.',
  'removed-version': 'Only samsa run reports it, which needs real time and sockets.',
  'shortened-fetch-wait': 'Only the fixture shortens the wait, which needs real time and sockets.',
  'linked-lz4-blocks': 'test/cli/run/leniencies.test.ts applies both remedies with kafkajs.',
}

interface Row<Subject> {
  kind: string
  /** The defaults of the options are the mistake. */
  run(subject: Subject, options): unknown
  /** Each key is a quote from the printed fix, and its value has the options that follow it. */
  remedies: Record<string, object>
}

/** `play` runs the row on a new broker, and returns what the broker has reported. */
function follow<Subject>(
  rows: Row<Subject>[],
  play: (row: Row<Subject>, options) => Promise<readonly { kind: string; fix?: string }[]>,
) {
  for (const row of rows) {
    test.each(Object.entries(row.remedies))(
      `${row.kind} ends with "%s"`,
      async (quote, options) => {
        expect((await play(row, {})).find(({ kind }) => kind === row.kind)?.fix).toContain(quote)
        expect((await play(row, options)).map(({ kind }) => kind)).toEqual([])
      },
    )
  }
}

// The partitions of the keys customer-0 to customer-7, out of three.
const MURMUR2 = [1, 0, 2, 1, 1, 0, 1, 1]
const CRC32 = [1, 0, 0, 2, 0, 1, 2, 2]

function sendKeys(client: ScriptedClient, partitions: number[]) {
  partitions.forEach((partition, i) => client.produce('orders', partition, [`customer-${i}`]))
}

const SCRIPTED: Row<Wire>[] = [
  {
    kind: 'two-partitioners',
    run(wire, { partitions = CRC32 }) {
      sendKeys(wire.connect('billing', LIBRDKAFKA), partitions)
      sendKeys(wire.connect(), MURMUR2)
    },
    remedies: { 'partitioner=murmur2_random': { partitions: MURMUR2 } },
  },
  {
    kind: 'two-partitioners',
    run(wire, { partitions = MURMUR2 }) {
      sendKeys(wire.connect('billing', LIBRDKAFKA), CRC32)
      sendKeys(wire.connect('samsa-cli', 'samsa'), partitions)
    },
    remedies: { '--partitioner crc32': { partitions: CRC32 } },
  },
  {
    kind: 'key-in-several-partitions',
    run: (wire, { second = 1 }) => wire.connect().produce('orders', 0).produce('orders', second),
    remedies: { 'a partitioner that hashes the key': { second: 0 } },
  },
  {
    kind: 'mistyped-topic',
    run(wire, { topic = 'ordres' }) {
      wire.connect('billing').createTopics('orders').join('orders')
      wire.connect().produce(topic)
    },
    remedies: { 'Use the same topic name': { topic: 'orders' } },
  },
  ...(
    [
      ['commit-beyond-fetched', [6], 'record.offset() + 1'],
      ['commit-one-behind', [0, 1, 2, 3, 4], 'record.offset() + 1'],
      ['commit-never-advances', [0, 0, 0], 'record.offset() + 1'],
      ['commit-moved-back', [3, 1, 2], 'only when all earlier records'],
    ] as const
  ).map(([kind, wrong, quote]) => ({
    kind,
    run(wire: Wire, { commits = wrong }) {
      const app = wire.connect().join().append(4).fetch(0, { end: 5 }).fetch(5, { end: 5 })
      for (const offset of commits) app.commit(offset)
    },
    remedies: { [quote]: { commits: [1, 2, 3, 4, 5] } },
  })),
]

describe('with scripted responses', () => {
  follow(SCRIPTED, async (row, options) => {
    const wire = new Wire({ orders: 3, ordres: 1 })
    await row.run(wire, options)
    return [...wire.detectors.findings(), ...wire.detectors.warningsSinceStart()]
  })
})

function pass(broker: Watched, seconds: number, ...living: Consumer[]) {
  for (let i = 0; i < seconds; i++) {
    broker.harness.advance(1000)
    for (const consumer of living) consumer.heartbeat()
  }
}

function beginTransaction(broker: Watched, timeoutMs?: number) {
  const producer = new TxnProducer(broker.link('shop'), 'txn')
  producer.findCoordinator()
  producer.init(timeoutMs)
  producer.add('orders')
  producer.produce('orders', ['d'])
  return producer
}

function twoServices(library: string) {
  return (broker: Watched, { group = 'app', count = 1 }) => {
    const topics = [{ name: 'orders', count, assignments: null }]
    if (count > 1)
      broker
        .link()
        .sendRequest(api.CreatePartitions, 3, { topics, timeoutMs: 1000, validateOnly: false })
    const members = [
      ['app', 'librdkafka'],
      [group, library],
    ].map(([id, clientSoftwareName]) => {
      const consumer = new Consumer(broker, id, 'service')
      consumer.coordinator.sendRequest(api.ApiVersions, 3, {
        clientSoftwareName,
        clientSoftwareVersion: '1',
      })
      return consumer.join(['orders'])
    })
    pass(broker, 4, ...members)
  }
}

/** Forms a classic group whose leader assigns only the topic that it subscribes to, as in kafkajs. */
function formClassicGroup(broker: Watched, groupId: string, topics: string[]) {
  const named = (topic: string) => [0, 0, 0, 0, 0, 1, 0, topic.length, ...Buffer.from(topic)]
  const joins = topics.map((topic) => {
    const link = broker.link()
    const protocols = [{ name: 'range', metadata: Buffer.of(...named(topic), 0, 0, 0, 0) }]
    const draft = {
      groupId,
      memberId: '',
      sessionTimeoutMs: 30_000,
      rebalanceTimeoutMs: 30_000,
      protocolType: 'consumer',
      protocols,
    }
    return {
      link,
      draft: { ...draft, memberId: link.sendRequest(api.JoinGroup, 4, draft).memberId },
    }
  })
  for (const { link, draft } of joins) link.send(api.JoinGroup, 4, draft)
  pass(broker, 2)
  const assignments = joins.map(({ draft: { memberId } }, i) => ({
    memberId,
    assignment: Buffer.of(...named(topics[0]), 0, 0, 0, 1, 0, 0, 0, i, 0, 0, 0, 0),
  }))
  for (const { link, draft } of joins)
    expect(
      link.sendRequest(api.SyncGroup, 3, { ...draft, generationId: 1, assignments }).errorCode,
    ).toBe(0)
}

const OWN_GROUP = { 'its own group.id': { group: 'own' } }

const WATCHED: Row<Watched>[] = [
  {
    kind: 'stuck-on-record',
    run(broker, { skips = false }) {
      const app = broker.consumer('app')
      for (let i = 0; i < 5; i++) app.fetch(1)
      if (skips) app.commit(2)
    },
    remedies: { 'skip the record': { skips: true } },
  },
  {
    kind: 'repeated-record',
    run(broker, { skips = false }) {
      for (let i = 0; i < 3; i++) broker.consumer('app').fetch(0).exit()
      if (skips) broker.consumer('app').fetch(0).commit(3)
    },
    remedies: { 'skip that record': { skips: true } },
  },
  {
    kind: 'too-slow',
    run(broker, { workSeconds = 60, rebalanceTimeoutMs = 60_000 }) {
      const app = broker.consumer('app').heartbeat({ rebalanceTimeoutMs }).fetch(0)
      pass(broker, workSeconds, app)
      if (workSeconds * 1000 < rebalanceTimeoutMs) return app.commit(3)
      app.heartbeat({ memberEpoch: -1 })
      pass(broker, 1)
      return app.heartbeat({
        memberEpoch: 0,
        rebalanceTimeoutMs,
        subscribedTopicNames: ['orders'],
        topicPartitions: [],
      })
    },
    remedies: {
      'Raise max.poll.interval.ms': { rebalanceTimeoutMs: 90_000 },
      'do less work': { workSeconds: 10 },
    },
  },
  {
    kind: 'member-lost',
    run(broker) {
      broker.consumer('app').fetch(0).commit(3)
      pass(broker, 50)
    },
    remedies: {
      "broker's group.consumer.session.timeout.ms": {
        set: ['group.consumer.session.timeout.ms=60000'],
      },
    },
  },
  {
    kind: 'stalled-group',
    run(broker, { resumes = false }) {
      const app = broker.consumer('app').fetch(0).commit(1)
      pass(broker, 65, app)
      if (resumes) app.fetch(1).commit(3)
    },
    remedies: { 'may be paused': { resumes: true } },
  },
  {
    kind: 'missing-topic',
    run(broker, { topic = 'refunds', creates = false }) {
      const app = broker.consumer('app', { topics: [topic] })
      pass(broker, 61, app)
      if (creates) createTopic(broker.link(), topic)
    },
    remedies: {
      'Correct the topic name': { topic: 'payments' },
      'create the topic': { creates: true },
    },
  },
  {
    kind: 'similar-topics',
    run(broker, { name = 'ordres' }) {
      broker.consumer('app')
      const link = broker.link('shop')
      link.sendRequest(api.Metadata, 9, { topics: [{ name }], allowAutoTopicCreation: true })
      append(link, name, ['a'])
    },
    remedies: { 'use the same name': { name: 'orders' } },
  },
  { kind: 'shared-group', run: twoServices('apache-kafka-java'), remedies: OWN_GROUP },
  {
    kind: 'idle-member',
    run: twoServices('librdkafka'),
    remedies: { ...OWN_GROUP, 'add partitions': { count: 2 } },
  },
  {
    kind: 'unassigned-topic',
    run(broker, { groups = [['refunds', 'payments']] }) {
      createTopic(broker.link(), 'refunds', { partitions: 2 })
      groups.forEach((topics, i) => formClassicGroup(broker, `app-${i}`, topics))
    },
    remedies: {
      'its own group.id': { groups: [['refunds'], ['payments']] },
      'the same topics': { groups: [['refunds', 'refunds']] },
    },
  },
  {
    kind: 'transaction-timeout',
    run(broker, { timeoutMs = 5000, commits = false }) {
      const producer = beginTransaction(broker, timeoutMs)
      if (commits) producer.end(true)
      pass(broker, 20)
    },
    remedies: {
      'commits each transaction': { commits: true },
      'raise transaction.timeout.ms': { timeoutMs: 60_000 },
    },
  },
  {
    kind: 'open-transaction',
    run(broker, { commits }) {
      const producer = beginTransaction(broker)
      const app = broker.consumer('app').fetch(0).commit(3)
      app.fetcher.sendRequest(api.Fetch, 12, {
        ...fetchDraft('orders', { offset: 3 }),
        isolationLevel: 1,
      })
      pass(broker, 35, app)
      if (commits !== undefined) producer.end(commits)
    },
    remedies: { 'it commits': { commits: true }, 'or aborts': { commits: false } },
  },
]

async function brokerWithRecords(set: string[] = []) {
  const broker = await Watched.start([
    'group.initial.rebalance.delay.ms=500',
    'transaction.state.log.num.partitions=1',
    ...set,
  ])
  append(broker.link('shop'), 'orders', ['a', 'b', 'c'])
  return broker
}

const reportOf = async ({ harness }: Watched) =>
  (await harness.broker().report({ about: 'problems' })) as ProblemsReport

describe('on a broker', () => {
  follow(WATCHED, async (row, options) => {
    const broker = await brokerWithRecords(options.set)
    row.run(broker, options)
    return (await reportOf(broker)).problems
  })
})

/** Starts at the committed offset, or else as auto.offset.reset says, and commits its position. */
function consume(broker: Watched, groupId: string, reset: 'earliest' | 'latest') {
  const app = broker.consumer(groupId)
  const { topics } = app.coordinator.sendRequest(api.OffsetFetch, 7, {
    groupId,
    topics: [{ name: 'orders', partitionIndexes: [0] }],
  })
  const [{ committedOffset }] = topics[0].partitions
  const offset =
    committedOffset >= 0
      ? committedOffset
      : offsetAt(app.fetcher, 'orders', reset === 'latest' ? -1 : -2).offset
  const values = read(app.fetcher, 'orders', { offset })
  return { app: app.commit(offset + values.length), values }
}

/** These run twice on the same broker, because the first run's commit outlives the mistake. */
const SKIPPED = [
  ['began-at-end', 0],
  ['skipped-records', 20],
] as const

test.each(SKIPPED)('%s ends although the group has committed', async (kind, delaySeconds) => {
  const broker = await brokerWithRecords()
  pass(broker, delaySeconds)
  const { app } = consume(broker, 'app', 'latest')
  const { fix } = (await reportOf(broker)).problems.find((one) => one.kind === kind)
  app.exit()
  expect(fix).toContain('auto.offset.reset=earliest')
  const group = fix.includes('a new group.id') ? 'new' : 'app'
  expect(consume(broker, group, 'earliest').values).toEqual(['a', 'b', 'c'])
})

test.each(['classic', 'consumer'])(
  'a %s group has no members after its session expired',
  async (type) => {
    const broker = await brokerWithRecords()
    if (type === 'classic') formClassicGroup(broker, 'app', ['orders'])
    else broker.consumer('app').fetch(0)
    pass(broker, 50)
    expect((await reportOf(broker)).groups).toMatchObject([{ kind: 'no-members' }])
  },
)

function writeAt(wrong: number) {
  return (machine: Machine, { timestamp = wrong, configs = {} }) => {
    createTopic(machine.link(), 'orders', { configs })
    const batch = buildBatch([{ key: null, value: null, timestamp }])
    expect(
      produced(machine.link().sendRequest(api.Produce, 9, produceDraft('orders', batch))).errorCode,
    ).toBe(0)
  }
}

const brokerKey = (setting: string) => ({ [setting]: { set: [setting] } })

const LENIENT: Row<Machine>[] = [
  {
    kind: 'future-timestamp',
    run: writeAt(START_TIME + 7e6),
    remedies: {
      'Correct the timestamp': { timestamp: START_TIME },
      ...brokerKey('log.message.timestamp.after.max.ms=9223372036854775807'),
    },
  },
  {
    kind: 'old-timestamp',
    run: writeAt(START_TIME / 1000),
    remedies: {
      'in milliseconds': { timestamp: START_TIME },
      'raise retention.ms': { configs: { 'retention.ms': String(START_TIME) } },
      ...brokerKey('samsa.record.age=arrival'),
    },
  },
  {
    kind: 'short-session-timeout',
    run(machine, { sessionTimeoutMs = 500 }) {
      const link = machine.link()
      link.sendRequest(api.FindCoordinator, 0, { key: 'app' })
      const protocols = [{ name: 'range', metadata: new Uint8Array(10) }]
      expect(
        link.sendRequest(api.JoinGroup, 0, {
          groupId: 'app',
          memberId: '',
          sessionTimeoutMs,
          protocolType: 'consumer',
          protocols,
        }).errorCode,
      ).toBe(0)
    },
    remedies: {
      'at least 6000': { sessionTimeoutMs: 6000 },
      ...brokerKey('group.min.session.timeout.ms=500'),
    },
  },
  {
    kind: 'topic-not-ready',
    run(machine, { creates = false }) {
      // A writer of kafka-go sends this version, and no client ID.
      const link = machine.link(9092, '')
      if (creates) createTopic(link, 'orders')
      link.sendRequest(api.Metadata, 8, {
        topics: [{ name: 'orders' }],
        allowAutoTopicCreation: true,
      })
      append(link, 'orders', ['a'])
    },
    remedies: {
      'Create the topic before': { creates: true },
      ...brokerKey('samsa.auto.create.wait=true'),
    },
  },
]

describe("with the fixture's defaults", () => {
  follow(LENIENT, async (row, options) => {
    const machine = new Machine()
    await machine.start({
      scopes: ['fixture'],
      set: ['offsets.topic.num.partitions=1', ...(options.set ?? [])],
    })
    row.run(machine, options)
    return machine.warnings
  })
})

test('each kind has either a row or a reason why it has none', () => {
  const followed = new Set([...SCRIPTED, ...WATCHED, ...LENIENT].map(({ kind }) => kind))
  expect(
    [...followed, ...SKIPPED.map(([kind]) => kind), ...Object.keys(NOT_FOLLOWED)].toSorted(),
  ).toEqual([FINDING_KINDS, WARNING_KINDS, LENIENCY_KINDS, PROBLEM_KINDS].flat().toSorted())
})
