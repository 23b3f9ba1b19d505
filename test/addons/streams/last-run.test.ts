// Tests the comparison at startup in the cases that random/changed-job.test.ts does not generate.
import { hash } from 'node:crypto'
import { cpSync } from 'node:fs'
import path from 'node:path'
import { startBroker } from 'samsa'
import * as streams from 'samsa/streams'
import { startKafka } from 'samsa/testing'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { errors } from '../../../protocol/errors.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import {
  JoinWindows,
  keyValueStoreBuilder,
  SessionWindows,
  Suppressed,
  TimeWindows,
} from '../../../src/addons/streams/index.ts'
import { formatMetadata } from '../../../src/addons/streams/runtime/commit-metadata.ts'
import { OPERATIONS, RESOURCE_TYPES } from '../../../src/broker/controller/authorizer.ts'
import { Client, commitOffsets, Consumer, KafkaError } from '../../../src/client/index.ts'
import { partitionOfKey } from '../../../src/client/partitioner.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { AT_STAGE, samsa } from './printed-command.ts'
import { topologyOf } from '../../release/shop-application.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { readManual } from '../../support/manual.ts'
import { scratchDirectory } from '../../support/samsa-process.ts'
import { deleteGroup } from '../../../src/client/admin/groups.ts'
import { deleteTopics, increasePartitions } from '../../../src/client/admin/topics.ts'
import { GUARANTEES, text } from './stage.ts'
import {
  acceptanceIn,
  crashAtWrite,
  DAY_MS,
  HOUR_MS,
  timed,
  virtualStage,
} from './virtual-stage.ts'

const matching = (...patterns: RegExp[]) => patterns.map((one) => expect.stringMatching(one))
const input = (builder) => builder.stream('in', text)
const write = (table) => table.toStream().mapValues(String, text.value).to('out')
const counting = (builder) => write(input(builder).groupByKey().count({ as: 'n' }))
const windowed = (windows) => (builder) =>
  input(builder).groupByKey().windowedBy(windows).count({ as: 'n' })
const joining = (ms) => (builder) =>
  input(builder).join(
    builder.stream('other', text),
    String,
    JoinWindows.ofTimeDifferenceWithNoGrace(ms),
    { name: 'j' },
  )
const suppressing = (before) => (builder) =>
  before(input(builder))
    .groupByKey()
    .count({ as: 'n' })
    .suppress(Suppressed.untilTimeLimit(HOUR_MS))

async function commit({ admin, pass }, topic: string, offset: number, metadata = '') {
  const tool = new Consumer({ client: admin, groupId: 'app', codecs: new Codecs() })
  await pass(tool.commit([{ topic, partition: 0, offset, metadata }]))
  await pass(tool.close())
}

sampledTest(9).each([
  [
    'the gap of sessions',
    windowed(SessionWindows.ofInactivityGapWithNoGrace(1000)),
    windowed(SessionWindows.ofInactivityGapWithNoGrace(2000)),
    [/n has changed from sessions with a gap of 1000 ms to sessions with a gap of 2000 ms/],
  ],
  ['the window of a join', joining(1000), joining(2000), [/from join windows of 1000 ms/]],
  [
    'the type of a store',
    windowed(TimeWindows.ofSizeWithNoGrace(1000)),
    counting,
    [/from windows of 1000 ms every 1000 ms to a key-value store/],
  ],
  [
    'a grace period',
    windowed(TimeWindows.ofSizeWithNoGrace(1000)),
    windowed(TimeWindows.ofSizeAndGrace(1000, 5000)),
    [],
  ],
  [
    'the generated name of a suppress buffer',
    suppressing((stream) => stream),
    suppressing((stream) => stream.peek(String)),
    [/SUPPRESS.* is gone.*undo the edit/],
  ],
  ['an added suppress buffer', counting, suppressing((stream) => stream), []],
  ['a removed count', counting, (builder) => input(builder).to('out'), []],
])('compares %s', async (_, first, second, expected) => {
  const { send, run, close, messages } = await virtualStage({ in: 1, other: 1, out: 1 })
  for (const define of [first, second, second]) {
    await send('in', ['a'])
    await run(define)
    await close()
  }
  expect(messages).toEqual(matching(...expected, ...expected))
})

describe('a change that would give a wrong total', () => {
  const unnamed =
    (change = (stream) => stream, how = {}) =>
    (builder) =>
      write(change(input(builder)).groupByKey().count(how))
  const filtered = (stream) => stream.filter(() => true)
  const recreate = async (stage) => {
    await stage.remove('in')
    await stage.create('in', 1)
    stage.admin.invalidateTopic('in')
    await stage.send('in', ['a', 'b', 'c'])
  }
  /** The job has counted two of three records. Each has its total if the change is accepted. */
  const CHANGES = {
    'a renamed store': {
      edited: unnamed(filtered),
      message: /STORE-0+2 has no state.*as: 'KSTREAM-AGGREGATE-STATE-STORE-0+1'/,
      total: '1',
    },
    'a deleted changelog': {
      change: ({ admin, pass }) =>
        pass(deleteTopics(admin, ['app-KSTREAM-AGGREGATE-STATE-STORE-0000000001-changelog'])),
      message: /changelog was deleted/,
      total: '1',
    },
    'a reset': {
      change: (stage) => samsa(stage, `samsa groups reset app --to-earliest ${AT_STAGE}`),
      message: /in-0 was reset to 0/,
      total: '5',
    },
    'a skipped record': {
      change: (stage) => commit(stage, 'in', 3),
      message: /in-0 was reset to 3/,
      total: '2',
    },
    'a deleted group': {
      change: ({ admin, pass }) => pass(deleteGroup(admin, 'app')),
      message: /has no offsets for in/,
      total: '5',
    },
    'a recreated source': { change: recreate, message: /has no offsets for in/, total: '5' },
  }

  describe.each(sampleAt([0, 2, 4], Object.keys(CHANGES)))('%s', (name) => {
    const { edited = unnamed(), change, message, total } = CHANGES[name]
    async function rejected() {
      const stage = await virtualStage({ in: 1, out: 1 })
      await stage.send('in', ['a', 'b'])
      await stage.run(unnamed())
      await stage.close()
      await stage.send('in', ['c'])
      await change?.(stage)
      const before = await stage.snapshot()
      for (let i = 0; i < 2; i++) await stage.run(edited)
      expect(await stage.snapshot()).toEqual(before)
      expect(stage.failures).toMatchObject([{ code: 'CHANGED' }, { code: 'CHANGED' }])
      const printed = stage.messages.splice(0)
      expect(printed).toEqual(
        matching(message, /To (keep the state|continue), .*To start again.*reset\(\)/s),
      )
      return { ...stage, accepted: acceptanceIn(printed[0]!) }
    }

    fullTest('is rejected until the job is reset', async () => {
      const { reset, run, values, messages } = await rejected()
      await reset(edited)
      await run(edited)
      expect([await values('out'), messages]).toEqual([['1', '2', '1', '2', '3'], []])
    })

    test('is rejected until it is accepted once', async () => {
      const { run, close, values, messages, accepted } = await rejected()
      await run(edited, accepted)
      await close()
      await run(edited)
      expect([(await values('out')).at(-1), messages]).toEqual([total, []])
    })
  })

  test('keeps the total with the printed store name', async () => {
    const { send, run, close, messages, values } = await virtualStage({ in: 2, out: 1 })
    for (const define of [unnamed(), unnamed(filtered)]) {
      await send('in', ['a'])
      await run(define)
      await close()
    }
    await run(unnamed(filtered, { as: /as: '(.+?)'/.exec(messages.pop()!)![1] }))
    expect([await values('out'), messages]).toEqual([['1', '2'], []])
  })

  test('is accepted for idle partitions too, and undoing it is a change again', async () => {
    const { send, run, close, messages } = await virtualStage({ in: 2, out: 1 })
    for (const partition of [0, 1]) await send('in', ['a'], { key: `${partition}`, partition })
    const acceptChanges = ['store:KSTREAM-AGGREGATE-STATE-STORE-0000000002']
    for (const [define, options] of [
      [unnamed(), {}],
      [unnamed(filtered), { acceptChanges }],
      [unnamed(filtered), {}],
    ] as const) {
      await run(define, options)
      await close()
    }
    expect(messages).toEqual([])
    await run(unnamed())
    expect(messages).toEqual(matching(/STORE-0+1 has missed records of in/))
  })

  test('is not accepted by the option for an earlier reset', async () => {
    const stage = await virtualStage({ in: 1, out: 1 })
    await stage.send('in', ['a'])
    await stage.run(counting)
    let accepted = {}
    for (let i = 0; i < 2; i++) {
      await stage.close()
      await commit(stage, 'in', 0)
      await stage.run(counting, accepted)
      accepted = acceptanceIn(stage.messages.pop()!)
      await stage.run(counting, accepted)
    }
    expect([await stage.values('out'), stage.messages]).toEqual([['1', '2', '3'], []])
  })

  fullTest('cannot start because the comparison has failed', async () => {
    const kafka = await startKafka({ topics: { in: 1, out: 1 } })
    onTestFinished(() => kafka.stop())
    const start = (define) => {
      const builder = new streams.StreamsBuilder()
      define(builder)
      const options = { applicationId: 'app', bootstrapServers: kafka.bootstrapServers }
      const application = new streams.KafkaStreams(builder.build(), options)
      onTestFinished(() => application.close())
      return application.start().then(() => application)
    }
    await kafka.produce('in', { key: 'k', value: 'a' })
    const first = await start(unnamed())
    await kafka.waitForNoLag('app', { timeoutMs: 100_000 })
    await first.close()
    kafka.faults.add({ api: 'OffsetFetch', times: 1, then: { error: 'UNKNOWN_SERVER_ERROR' } })
    await expect(start(unnamed(filtered))).rejects.toThrow('UNKNOWN_SERVER_ERROR')
  })
})

test('a sum whose serde has changed from long to double is rejected', async () => {
  const { send, run, close, values, messages } = await virtualStage({ in: 1, out: 1 })
  for (const value of [streams.Serdes.long, streams.Serdes.double, streams.Serdes.long]) {
    await send('in', [2])
    const add = (_key, amount, sum) => sum + Number(amount)
    await run((builder) =>
      write(
        input(builder)
          .groupByKey()
          .aggregate(() => 0, add, { as: 'sum', value }),
      ),
    )
    await close()
  }
  expect(messages).toEqual(matching(/store sum have changed from Serdes.long to Serdes.double/))
  expect(await values('out')).toEqual(['2', '4', '6'])
})

test('a recreated side of a join is rejected, although the other side has offsets', async () => {
  const { send, run, close, remove, create, messages } = await virtualStage({ in: 1, other: 1 })
  await send('in', ['a'])
  await run(joining(1000))
  await send('other', ['a'])
  await run(joining(1000))
  await close()
  await remove('other')
  await create('other', 1)
  await run(joining(1000))
  expect(messages).toEqual(matching(/has no offsets for other/))
})

sampledTest(2).each([
  ['a stateless job', (builder) => input(builder).repartition().to('out')],
  [
    'a regrouped table',
    (builder) =>
      write(
        builder
          .table('in', text)
          .groupBy((key, value) => [key, value], text)
          .count(),
      ),
  ],
])('a reset of the source of %s is not rejected', async (_, job) => {
  const stage = await virtualStage({ in: 1, out: 1 })
  await stage.send('in', ['a', 'b'])
  await stage.run(job)
  await stage.close()
  const last = (await stage.values('out')).at(-1)
  await commit(stage, 'in', 0)
  await stage.run(job)
  expect([(await stage.values('out')).at(-1), stage.messages]).toEqual([last, []])
})

fullTest(
  'open windows that retention has deleted under an earlier release are rejected',
  async () => {
    const stage = await virtualStage({ in: 1, 'app-n-changelog': 1 })
    const timestamp = stage.now() - 3 * DAY_MS
    await stage.configure('app-n-changelog', 'retention.ms', `${DAY_MS}`)
    for (const topic of ['in', 'app-n-changelog']) await stage.send(topic, ['a'], { timestamp })
    await commit(stage, 'in', 1, JSON.stringify({ times: [['n', timestamp]], isOld: true }))
    await stage.cluster.pass(5000)
    const job = windowed(TimeWindows.ofSizeWithNoGrace(HOUR_MS))
    await stage.run(job)
    expect(stage.messages).toEqual(matching(/Store n lacks open windows/))
    for (const options of [acceptanceIn(stage.messages.pop()!), {}]) {
      await stage.run(job, options)
      await stage.close()
    }
    expect(stage.messages).toEqual([])
  },
)

test('a reset of the right side of a join is reported', async () => {
  const stage = await virtualStage({ in: 1, other: 1 })
  await stage.send('other', ['a', 'b'])
  await stage.run(joining(1000))
  await stage.close()
  await commit(stage, 'other', 1)
  await stage.run(joining(1000))
  expect(stage.messages).toEqual(matching(/other-0 was reset to 1.*j-other-join-store/))
})

sampledTest(2).each([
  ['no metadata', '', [/or committed by Samsa 0.3.0 or earlier/]],
  ['no layout', '{"times":[]}', []],
])('state of a release that committed %s is kept', async (_, metadata, warnings) => {
  const stage = await virtualStage({ in: 1, out: 1, 'app-n-changelog': 1 })
  const earlier = { timestamp: stage.now() - 1 }
  await stage.send('in', ['a'], earlier)
  await stage.send('app-n-changelog', ['\0\0\0\0\0\0\0\x01'], earlier)
  await commit(stage, 'in', 1, metadata)
  await stage.send('in', ['b'])
  await stage.run(counting)
  if (warnings.length > 0) await stage.run(counting, acceptanceIn(stage.messages[0]!))
  expect([await stage.values('out'), stage.messages]).toEqual([['2'], matching(...warnings)])
})

test('a reset is reported if the state has the event times of an extractor', async () => {
  const stage = await virtualStage({ in: 1 })
  const historic = (builder) => builder.stream('in', timed).groupByKey().count({ as: 'n' })
  await stage.send('in', [stage.now() - DAY_MS, stage.now() - HOUR_MS])
  await stage.run(historic)
  await stage.close()
  await commit(stage, 'in', 1)
  await stage.run(historic)
  expect(stage.messages).toEqual(matching(/in-0 was reset to 1/))
})

test('a reset is reported if only a partition with a higher offset repeats records', async () => {
  const stage = await virtualStage({ in: 2, out: 1 })
  await stage.send('in', ['a'], { partition: 0 })
  await stage.send('in', ['a', 'b', 'c'], { key: 'other', partition: 1 })
  await stage.run(counting)
  await stage.close()
  const offsets = new Map([1, 2].entries())
  await stage.pass(commitOffsets(stage.admin, 'app', new Map([['in', offsets]])))
  await stage.send('in', ['b'], { partition: 0 })
  await stage.run(counting)
  expect(stage.messages).toEqual(matching(/in-0 was reset to 1|in-1 was reset to 2/))
})

fullTest(
  'the offsets that 6cc728f5 has committed, without a layout, cause no warning',
  async () => {
    const dataDir = scratchDirectory()
    const recorded = path.join(import.meta.dirname, '../../release/6cc728f5/changelogs/node1')
    cpSync(recorded, dataDir, { recursive: true })
    // The broker has the real clock, so retention would delete the old records.
    const config = { 'log.initial.task.delay.ms': '86400000' }
    const broker = await startBroker({ port: 0, dataDir, config })
    onTestFinished(() => broker.stop())
    const warn = vi.fn()
    const bootstrapServers = `localhost:${broker.listeners[0]!.port}`
    const options = { applicationId: 'shop', bootstrapServers, warn }
    const application = new streams.KafkaStreams(topologyOf(streams), options)
    await application.start()
    await application.close()
    expect(warn.mock.calls).toEqual([])
  },
)

fullTest.each(['classic', 'streams'] as const)(
  'restarts of two instances with minimal ACLs cause no warning (%s)',
  async (groupProtocol) => {
    const stage = await virtualStage({ in: 2, out: 1 }, [
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found=true',
      'group.streams.initial.rebalance.delay.ms=0',
    ])
    const [LITERAL, DENY, ALLOW, ALL] = [3, 2, 3, 2]
    const acl = (resourceType, resourceName, operation, permissionType = ALLOW) => {
      const who = { principal: 'User:*', host: '*', resourcePatternType: LITERAL }
      return { ...who, resourceType, resourceName, operation, permissionType }
    }
    const creations = [
      acl(RESOURCE_TYPES.TOPIC, 'out', OPERATIONS.WRITE),
      acl(RESOURCE_TYPES.TOPIC, 'out', OPERATIONS.READ),
      acl(RESOURCE_TYPES.CLUSTER, 'kafka-cluster', ALL),
      acl(RESOURCE_TYPES.CLUSTER, 'kafka-cluster', OPERATIONS.DESCRIBE, DENY),
      acl(RESOURCE_TYPES.CLUSTER, 'kafka-cluster', OPERATIONS.DESCRIBE_CONFIGS, DENY),
    ]
    const { results } = await stage.pass(stage.admin.send(CreateAcls, { creations }))
    expect(results.map(({ errorCode }) => errorCode)).toEqual([0, 0, 0, 0, 0])
    const job = (builder) => write(input(builder).groupBy(String, text).count())
    for (let i = 0; i < 3; i++) {
      for (const partition of [0, 1]) {
        await stage.send('in', ['a'], { partition, timestamp: stage.now() - 2 * HOUR_MS })
        await stage.run(job, { groupProtocol })
      }
      await stage.close()
    }
    expect([(await stage.values('out')).at(-1), stage.messages]).toEqual(['6', []])
  },
)

test('a renamed store is reported without listing the topics', async () => {
  const { send, run, close, messages } = await virtualStage({ in: 1 })
  const metadata = vi.spyOn(Client.prototype, 'metadata')
  for (const before of [(stream) => stream, (stream) => stream.peek(String)]) {
    await send('in', ['a'])
    await run((builder) => before(input(builder)).groupByKey().count())
    await close()
  }
  expect(messages).toEqual(matching(/probably named KSTREAM-AGGREGATE-STATE-STORE-0+1\./))
  expect(metadata).not.toHaveBeenCalledWith(null)
})

describe('one unread record in a repartition topic', () => {
  const routes = (outputs) => (builder) => {
    const stream = input(builder)
    for (const to of outputs) stream.repartition().to(to)
  }
  async function afterFirstRun() {
    const stage = await virtualStage({ in: 1, a: 1, b: 1 })
    await stage.send('in', ['a'])
    await stage.run(routes(['a', 'b']))
    await stage.close()
    const { topics } = await stage.pass(stage.admin.metadata(null))
    const topic = topics.find(({ name }) => name!.endsWith('-repartition'))!.name!
    await stage.send(topic, ['b'])
    return stage
  }

  test('is reported in the singular if another operator takes the topic', async () => {
    const { run, messages } = await afterFirstRun()
    await run(routes(['b', 'a']))
    expect(messages).toEqual(matching(/has 1 unread record, but another operator/))
  })

  test('is reported although the first attempt to count it fails', async () => {
    const { run, messages } = await afterFirstRun()
    const real = Client.prototype.topic
    let hasFailed = false
    vi.spyOn(Client.prototype, 'topic').mockImplementation(function (name, ...rest) {
      if (hasFailed || !name.endsWith('-repartition')) return real.call(this, name, ...rest)
      hasFailed = true
      return Promise.reject(new KafkaError(errors.LEADER_NOT_AVAILABLE, name))
    })
    await run((builder) => input(builder).to('a'))
    expect([hasFailed, messages]).toEqual([true, matching(/has 1 unread record/)])
  })
})

describe('a group without offsets', () => {
  const regrouping = (builder) => write(input(builder).groupBy(String, text).count({ as: 'n' }))
  const moving = (builder) => input(builder).repartition().to('out')

  describe.each(GUARANTEES)('is not left by a crash (%s)', (processingGuarantee) => {
    const cases = [counting, regrouping, moving].flatMap((job, i) =>
      [1, 2, 3, 4].map((nth) => [i, nth, job] as const),
    )
    sampledTest(3).each(cases)('of job %i before write %i', async (_, nth, job) => {
      const { send, startMortal, start, messages, cluster } = await virtualStage({ in: 1, out: 1 })
      await send('in', ['a'])
      const options = { processingGuarantee, warn: () => undefined }
      const stop = crashAtWrite(nth, startMortal(job, options).crash)
      await cluster.pass(6000)
      stop()
      const second = start(job, options)
      await cluster.until(() => second.state !== 'REBALANCING', 60_000)
      expect([second.state, messages]).toEqual(['RUNNING', []])
    })
  })

  sampledTest(2).each(GUARANTEES)(
    'is not left by a punctuator (%s)',
    async (processingGuarantee) => {
      const { send, run, close, messages, values } = await virtualStage({ in: 1 })
      const ticks = keyValueStoreBuilder('ticks', text)
      const ticking = (context) => {
        context.schedule(1000, 'wall-clock-time', () => context.getStateStore(ticks).put('k', 'v'))
        return () => undefined
      }
      for (let i = 0; i < 2; i++) {
        await run((one) => input(one).process(ticking, { stores: [ticks] }), {
          processingGuarantee,
        })
        await close()
        await send('in', ['a'])
      }
      expect([(await values('app-ticks-changelog'))[0], messages]).toEqual(['v', []])
    },
  )

  test('is reported before any new input has arrived', async () => {
    const { send, run, now, messages } = await virtualStage({ in: 1, out: 1, 'app-n-changelog': 1 })
    await send('app-n-changelog', ['\0\0\0\0\0\0\0\x01'], { timestamp: now() - 1 })
    await run(counting)
    expect(messages).toEqual(matching(/has no offsets/))
  })

  test('is reported after its deletion, with advice on the output topics', async () => {
    const { send, run, close, messages, pass, admin } = await virtualStage({ in: 1, out: 1 })
    await send('in', ['a'])
    await run(counting)
    await close()
    await pass(deleteGroup(admin, 'app'))
    await run(counting)
    expect(messages).toEqual(matching(/has no offsets.*count again.*recreate.* output topics/s))
  })
})

test('a changelog record has no headers, as in 0.6.0', async () => {
  const { send, run, records } = await virtualStage({ in: 1, out: 1 })
  await send('in', ['a'])
  await run(counting)
  const [record] = await records('app-n-changelog')
  expect(record!.headers).toEqual([])
})

test.each(GUARANTEES)(
  'a job runs if offset.metadata.max.bytes has no room for its layout (%s)',
  async (processingGuarantee) => {
    const stage = await virtualStage({ in: 1, out: 1 }, ['offset.metadata.max.bytes=150'])
    const peek = vi.fn()
    const job = (builder) => write(input(builder).peek(peek).groupByKey().count({ as: 'n' }))
    for (let i = 0; i < 2; i++) {
      await stage.send('in', ['a'])
      await stage.run(job, { processingGuarantee })
      await stage.close()
    }
    expect([await stage.values('out'), stage.messages]).toEqual([['1', '2'], []])
    expect(peek).toHaveBeenCalledTimes(2)
  },
)

test("a reset of only a table's topic is not reported", async () => {
  const stage = await virtualStage({ in: 1 })
  const table = (builder) => builder.table('in', { ...text, as: 'rows' })
  await stage.send('in', ['a', 'b'])
  await stage.run(table)
  await stage.close()
  await commit(stage, 'in', 0)
  await stage.run(table)
  expect(stage.messages).toEqual([])
})

test('a rolling upgrade from a release without metadata is not taken for a reset', async () => {
  const stage = await virtualStage({ in: 1, out: 1 })
  await stage.send('in', ['a'])
  await stage.run(counting, { processingGuarantee: 'at_least_once' })
  const real = Consumer.prototype.commit
  // The running instance now acts as an early release, and then falls behind.
  const early = vi.spyOn(Consumer.prototype, 'commit').mockImplementation(function (offsets) {
    return real.call(
      this,
      offsets!.map((one) => ({ ...one, offset: 2, metadata: '' })),
    )
  })
  onTestFinished(() => early.mockRestore())
  await stage.send('in', ['b', 'c'])
  await stage.cluster.pass(1000)
  early.mockRestore()
  await stage.run(counting)
  expect(stage.messages).toEqual([])
})

describe('an edit of two unnamed counts', () => {
  const counts =
    (outputs, before = (stream) => stream) =>
    (builder) => {
      const stream = before(input(builder))
      for (const to of outputs)
        stream.groupByKey().count().toStream().mapValues(String, text.value).to(to)
    }
  async function messagesAfter(...versions) {
    const { send, run, close, messages } = await virtualStage({ in: 1, other: 1, a: 1, b: 1, c: 1 })
    for (const define of versions) {
      for (const topic of ['in', 'other']) await send(topic, ['a'])
      await run(define)
      await close()
    }
    return messages
  }

  test('is not reported if it only changes their output topics', async () => {
    expect(await messagesAfter(counts(['a', 'b']), counts(['b', 'c']))).toEqual([])
  })

  test('pairs the old names with the new ones', async () => {
    const moved = counts(['b', 'a'], (stream) => stream.peek(String))
    expect(await messagesAfter(counts(['a', 'b']), moved)).toEqual(
      matching(/\S+02 has no state.*as: '\S+06'.*\n.*\S+07 has no state.*as: '\S+01'/),
    )
  })

  test('is not reported if a processor of another input starts to read a store', async () => {
    const seen = keyValueStoreBuilder('seen', text)
    const reading = (stores) => (builder) => {
      input(builder).process(() => () => undefined, { stores: [seen] })
      builder.stream('other', text).process(() => () => undefined, { stores })
    }
    expect(await messagesAfter(reading([]), reading([seen]))).toEqual([])
  })
})

fullTest.each([30, 100])('a changed window is found among %i stores', async (count) => {
  const job = (lastMs) => (builder) => {
    const grouped = input(builder).groupByKey()
    for (let i = 1; i <= count; i++)
      grouped.windowedBy(TimeWindows.ofSizeWithNoGrace(i === count ? lastMs : i * 1000)).count()
  }
  const { send, run, close, messages } = await virtualStage({ in: 1 })
  for (const lastMs of [HOUR_MS, HOUR_MS, DAY_MS]) {
    expect(messages).toEqual([])
    await send('in', ['a'])
    await run(job(lastMs))
    await close()
  }
  expect(messages.at(-1)).toMatch(/has changed from/)
})

test('metadata that is too large loses its layout first', () => {
  const kept = { times: [['n', 5] as const], stores: [1] }
  const layout = {
    stores: [],
    repartitions: [{ name: hash('shake256', '', { outputLength: 4096 }), outputs: 0 }],
  }
  expect(formatMetadata({ ...kept, layout })).toBe('{"times":[["n",5]],"stores":[1]}')
})

describe('after partitions were added to a running job', () => {
  const moving = Array.from('abcdefgh').find(
    (key) => partitionOfKey(key, 2) === 0 && partitionOfKey(key, 3) === 1,
  )
  const pinned = (builder) =>
    write(input(builder).repartition({ partitions: 2 }).groupByKey().count({ as: 'n' }))

  sampledTest(2).each([
    ['safe', 2, /keeping the state is safe/, []],
    ['not safe', 1, /not safe, because the key '\w' was processed from in-1/, [/separates keys/]],
  ])('keeping the state is %s', async (_, partition, advice, expected) => {
    const { send, run, close, messages, failures, admin, pass, cluster } = await virtualStage({
      in: 2,
      out: 1,
    })
    // A key that the job has seen would stop it before its state is separated.
    await send('in', ['a'], { key: partition === 2 ? moving : 'other', partition: 0 })
    await run(counting)
    await pass(increasePartitions(admin, ['in'], 3))
    admin.invalidateTopic('in')
    await send('in', ['a'], { key: moving, partition })
    await cluster.pass(6000)
    expect(failures).toMatchObject([{ code: 'NOT_COPARTITIONED' }])
    expect(messages.splice(0)).toEqual(matching(advice))
    for (let i = 0; i < 2; i++) {
      await close()
      await send('in', ['a'], { key: moving, partition: 1 })
      await run(pinned)
    }
    expect(messages.slice(0, 1)).toEqual(matching(...expected))
  })

  test('the error names the inputs of all sub-topologies', async () => {
    const { run, messages, admin, pass, cluster } = await virtualStage({ in: 1, other: 2 })
    await run((builder) =>
      ['in', 'other'].map((one) => builder.stream(one, text).groupByKey().count()),
    )
    await pass(increasePartitions(admin, ['in', 'other'], 3))
    await cluster.pass(6000)
    expect(messages).toEqual(
      matching(
        /added to in, other.*: 1 }\) after the source in and .*: 2 }\) after the source other/,
      ),
    )
  })

  test('the error of a join names that cause', async () => {
    const { run, messages, admin, pass, cluster } = await virtualStage({ in: 1, other: 1 })
    await run(joining(1000))
    await pass(increasePartitions(admin, ['other'], 2))
    await cluster.pass(6000)
    await run(joining(1000))
    expect(messages).toEqual(matching(/probably added to other/, /probably added to other/))
  })
})

test('deleting the group and the internal topics by hand starts a job again', async () => {
  const stage = await virtualStage({ in: 1, out: 1 })
  await stage.send('in', ['a', 'b'])
  await stage.run(counting)
  await stage.close()
  for (const words of ['groups delete app', 'topics delete app-n-changelog'])
    await samsa(stage, `samsa ${words} ${AT_STAGE}`)
  await stage.run(counting)
  expect([await stage.values('out'), stage.messages]).toEqual([['1', '2', '1', '2'], []])
})

describe('reset()', () => {
  const totals = (name, as) => (builder) =>
    write(
      input(builder)
        .groupBy(String, { ...text, name })
        .count({ as }),
    )

  sampledTest(2).each(['classic', 'streams'] as const)(
    'starts an edited job again, with the %s protocol',
    async (groupProtocol) => {
      const stage = await virtualStage({ in: 1, out: 1, 'app-2-n-changelog': 1 }, [
        'group.streams.initial.rebalance.delay.ms=0',
      ])
      await stage.send('in', ['a', 'b'])
      await stage.run(totals('old', 'old'), { groupProtocol })
      await stage.close()
      await stage.reset(totals('new', 'new'), { groupProtocol })
      expect([...(await stage.snapshot()).ends.keys()].sort()).toEqual([
        'app-2-n-changelog',
        'in',
        'out',
      ])
      await stage.run(totals('new', 'new'), { groupProtocol })
      expect([await stage.values('out'), stage.messages]).toEqual([['1', '2', '1', '2'], []])
    },
  )

  test('deletes nothing while an instance runs', async () => {
    const stage = await virtualStage({ in: 1, out: 1 })
    await stage.send('in', ['a'])
    await stage.run(counting)
    const before = await stage.snapshot()
    await expect(stage.reset(counting)).rejects.toMatchObject({ code: 'APPLICATION_ID_IN_USE' })
    expect(await stage.snapshot()).toEqual(before)
  })

  fullTest('works before the first run, and with state on disk, as the guide shows', async () => {
    const kafka = await startKafka({ topics: { in: 1, out: 1 } })
    onTestFinished(() => kafka.stop())
    const [, code] = /### Start again.*?```js\n(.*?)\n```/s.exec(
      readManual('docs/add-ons/streams-running.md'),
    )!
    const AsyncFunction = (async () => {}).constructor as FunctionConstructor
    const options = {
      applicationId: 'app',
      bootstrapServers: kafka.bootstrapServers,
      stateDir: scratchDirectory(),
      warn: vi.fn(),
    }
    await kafka.produce('in', { key: 'k', value: 'a' })
    for (let i = 0; i < 2; i++) {
      const builder = new streams.StreamsBuilder()
      counting(builder)
      const application = new streams.KafkaStreams(builder.build(), options)
      await new AsyncFunction('streams', code!)(application)
      await kafka.waitForNoLag('app', { timeoutMs: 100_000 })
      await application.close()
      await expect(application.reset()).rejects.toMatchObject({ code: 'CLOSED' })
    }
    const values = (await kafka.records('out')).map(({ value }) => value)
    expect([values, options.warn.mock.calls]).toEqual([['1', '1'], []])
  })
})

test('late records name a tombstone whose Kafka timestamp has advanced stream time', async () => {
  const { send, run, now, messages } = await virtualStage({ in: 1 })
  const timestamp = (_key, value) => (value === null ? null : Number(value))
  await send('in', [null, now() - HOUR_MS])
  await run((builder) =>
    builder
      .stream('in', { ...text, timestamp })
      .groupByKey()
      .windowedBy(TimeWindows.ofSizeWithNoGrace(1000))
      .count(),
  )
  expect(messages).toEqual(matching(/because the record at offset 0 of in-0 has.*returns null/))
})
