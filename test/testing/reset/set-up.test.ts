// Tests that each test starts from what its set-up has left, for each kind of state.
import {
  afterAll,
  aroundAll,
  aroundEach,
  beforeAll,
  describe,
  expect,
  onTestFinished,
  test,
} from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { silentLogger } from '../../../base/logger.ts'
import { KafkaStreams, Serdes, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { connectClient } from '../../../src/client/index.ts'
import { committedOffsetsAndMetadata } from '../../../src/client/admin/group-offsets.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { runningInternals } from '../../../src/testing/brokers/started.ts'
import { kafkaInHooks } from '../../../src/testing/index.ts'
import { useKafka } from '../../../src/testing/vitest.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { ShareWorker } from '../../support/share-worker.ts'
import { stepUntil } from '../../support/until.ts'
import { PATIENT } from './application.ts'
import { suite } from './runner-hooks.ts'

const TOPICS = { topics: { orders: 1, invoices: 1 } }

async function clientOf(kafka, clientId = 'test') {
  const [host, port] = kafka.bootstrapServers.split(',')[0].split(':')
  const bootstrap = [{ host, port: Number(port) }]
  const client = await connectClient({
    network: tcpNetwork(),
    clock: systemClock(),
    bootstrap,
    clientId,
  })
  onTestFinished(() => client.close())
  return client
}

sampledTest(2).each([1, 3])(
  'restores offsets, gaps and aborted records (%i brokers)',
  async (brokers) => {
    const { kafka, run, connected, contents, warnings } = await suite({ ...TOPICS, brokers })
    const producer = await connected('producer', { transactionalId: 'tx', idempotent: true })
    const transact = async (value: string, end: 'abort' | 'commit') => {
      const transaction = await producer.transaction()
      await transaction.send({ topic: 'orders', messages: [{ value }] })
      await transaction[end]()
    }
    await transact('aborted', 'abort')
    await transact('committed', 'commit')
    await kafka.produce('invoices', 'deleted', 'too')
    const admin = await connected('admin')
    await admin.fetchTopicOffsets('invoices')
    await admin.deleteTopicRecords({
      topic: 'invoices',
      partitions: [{ partition: 0, offset: '2' }],
    })
    for (const value of ['a', 'b']) {
      await run(async () => {
        await transact(value, 'commit')
        await kafka.waitFor('orders', (one) => one.value === value, PATIENT)
        await kafka.produce('invoices', value)
        expect(await contents('orders')).toEqual(['2:committed', `4:${value}`])
        expect(await contents('invoices')).toEqual([`2:${value}`])
        const reader = await connected('consumer', {
          groupId: value,
          readUncommitted: true,
          maxWaitTimeInMs: 20,
        })
        const read: string[] = []
        await reader.subscribe({ topic: 'orders', fromBeginning: true })
        await reader.run({ eachMessage: async ({ message }) => void read.push(`${message.value}`) })
        await stepUntil(() => read.length === 3)
        await reader.disconnect()
        expect(read).toEqual(['aborted', 'committed', value])
      })
    }
    expect(warnings).toEqual([])
  },
)

fullTest(
  "a running consumer handles the set-up's record once, and a new one in each test",
  async () => {
    const { kafka, run, consume, connected } = await suite(TOPICS)
    const handled = await consume('billing', { fromBeginning: true })
    await kafka.produce('orders', 'set-up')
    for (const value of ['a', 'b']) {
      await run(async () => {
        await kafka.produce('orders', value)
        await kafka.waitForNoLag('billing', PATIENT)
        const committed = await (await connected('admin')).fetchOffsets({ groupId: 'audit' })
        expect(committed).toEqual([])
        const consumer = await connected('consumer', { groupId: 'audit', maxWaitTimeInMs: 20 })
        await consumer.subscribe({ topic: 'orders', fromBeginning: true })
        await consumer.run({ eachMessage: async () => {} })
        await kafka.waitForNoLag('audit', PATIENT)
        await consumer.disconnect()
      })
    }
    expect(handled).toEqual(['set-up', 'a', 'b'])
  },
)

fullTest('the followers have the saved records too, and none of their producers', async () => {
  const { kafka, run, connected, contents } = await suite({ ...TOPICS, brokers: 3 })
  const producer = await connected('producer', { idempotent: true })
  const send = (value: string) => producer.send({ topic: 'orders', messages: [{ value }] })
  await send('set-up')
  await kafka.produce('invoices', 'set-up')
  await run(() => send('a'))
  await run()
  for (const leader of [1, 2, 3]) {
    await run(async () => {
      for (const topic of ['orders', 'invoices']) await kafka.moveLeader(topic, 0, leader)
      await send('b')
      expect(await contents('orders')).toEqual(['0:set-up', '1:b'])
      expect(await contents('invoices')).toEqual(['0:set-up'])
    })
  }
})

test('restores the metadata of a commit', async () => {
  const { kafka, run, connected } = await suite(TOPICS)
  await kafka.produce('orders', 'a', 'b')
  const consumer = await connected('consumer', { groupId: 'billing', maxWaitTimeInMs: 20 })
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ autoCommit: false, eachMessage: async () => {} })
  await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '1', metadata: 'v7' }])
  await consumer.disconnect()
  await run()
  await run(async () => {
    const offsets = await committedOffsetsAndMetadata(await clientOf(kafka), 'billing')
    expect(offsets.get('orders')?.get(0)).toMatchObject({ offset: 1, metadata: 'v7' })
  })
})

fullTest.each(['keeps running', 'joins in each test'])(
  'a share group that %s continues after the set-up',
  async (how) => {
    const config = { 'group.share.assignment.interval.ms': '0' }
    const { kafka, run } = await suite({ ...TOPICS, config })
    const workers: ShareWorker[] = []
    const join = async () => {
      const memberId = `member-${workers.length}`
      workers.push(
        new ShareWorker(await clientOf(kafka, memberId), {
          group: 'workers',
          memberId,
          topics: ['orders'],
        }),
      )
    }
    const work = async (value: string) => {
      await kafka.produce('orders', value)
      if (how !== 'keeps running' && value !== 'set-up') await join()
      await stepUntil(() => workers.at(-1)!.taken.includes(`${value} x1`))
      await kafka.waitForNoLag('workers', PATIENT)
      if (how !== 'keeps running' || value === 'b') await workers.at(-1)!.leave()
    }
    await join()
    await kafka.waitForGroup('workers', PATIENT)
    await work('set-up')
    await run(() => kafka.waitForNoLag('workers', PATIENT))
    await run(() => work('a'))
    await run(() => work('b'))
    expect(workers.flatMap(({ taken }) => taken)).toEqual(['set-up x1', 'a x1', 'b x1'])
  },
)

test('fault rules and hazards start each test with the counts of the set-up', async () => {
  const { kafka, run, send, consume } = await suite(TOPICS)
  const handled = await consume('billing')
  const rule = { api: 'Produce', times: 1, then: { error: 'INVALID_RECORD' } } as const
  const used = kafka.faults.add(rule)
  await expect(send('invoices')).rejects.toMatchObject({ type: 'INVALID_RECORD' })
  const fault = kafka.faults.add(rule)
  const hazard = kafka.hazards.add('redeliver', { group: 'billing' })
  for (const value of ['a', 'b']) {
    await run(async () => {
      expect([used.fired, fault.fired, hazard.fired]).toEqual([1, 0, 0])
      await send('invoices').catch(() => {})
      await kafka.produce('orders', value)
      await kafka.waitForNoLag('billing', PATIENT)
      expect([used.fired, fault.fired, hazard.fired]).toEqual([1, 1, 1])
      fault.remove()
      hazard.remove()
      expect([kafka.faults.list(), kafka.hazards.list()]).toEqual([[used], []])
    })
  }
  expect(handled).toEqual(['a', 'a', 'b', 'b'])
})

test("keeps the set-up's ACLs through its own reset, and removes those of a test", async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin',
  }
  const { kafka, fixture, connected } = await suite({ users: { admin: 'a' }, config })
  const admin = await connected('admin')
  const allow = (resourceName: string) => {
    const rule = { principal: 'User:bob', host: '*', operation: 2, permissionType: 3 }
    return admin.createAcls({
      acl: [{ resourceType: 2, resourceName, resourcePatternType: 3, ...rule }],
    })
  }
  const allowed = async () => {
    const any = { resourceType: 1, resourcePatternType: 1, operation: 1, permissionType: 1 }
    return (await admin.describeAcls(any)).resources.map(({ resourceName }) => resourceName)
  }
  const scopes = ['file', 'block']
  await fixture.reset({ runner: 'jest', scopes, setUp: 'block' })
  await allow('of-set-up')
  await kafka.reset()
  await fixture.reset({ runner: 'jest', scopes })
  await allow('of-test')
  await fixture.reset({ runner: 'jest', scopes })
  expect(await allowed()).toEqual(['of-set-up'])
  await fixture.reset({ runner: 'jest', scopes: ['file'] })
  expect(await allowed()).toEqual([])
})

test('declareCurrentTopics() empties the topics of the set-up', async () => {
  const { kafka, run, contents } = await suite()
  await kafka.produce('prices', 'tea')
  await kafka.declareCurrentTopics()
  await run(async () => expect(await contents('prices')).toEqual([]))
})

fullTest('declareTopics() drops the earlier records of its topics from a set-up', async () => {
  const { kafka, run, consume, contents } = await suite(TOPICS)
  const handled = await consume('billing')
  for (const topic of ['orders', 'invoices', 'events']) await kafka.produce(topic, 'before')
  await kafka.declareTopics({ orders: 1, events: 1 })
  await kafka.produce('orders', 'after')
  for (const value of ['a', 'b']) {
    await run(async () => {
      const all = await Promise.all(['orders', 'invoices', 'events'].map(contents))
      expect(all).toEqual([['0:after'], ['0:before'], []])
      await kafka.produce('orders', value)
      await kafka.waitForNoLag('billing', PATIENT)
    })
  }
  expect(handled).toEqual(['before', 'after', 'a', 'b'])
})

test("an inner set-up does not end the redelivery of an outer one's kept records", async () => {
  const { kafka, fixture, consume } = await suite(TOPICS)
  await kafka.produce('orders', 'kept')
  await kafka.declareCurrentTopics({ keepRecords: true })
  const handled = await consume('billing', { fromBeginning: true })
  const scopes = ['file', 'block']
  await fixture.reset({ runner: 'jest', scopes, setUp: 'block' })
  for (const _ of [1, 2]) {
    await fixture.reset({ runner: 'jest', scopes })
    handled.length = 0
    await kafka.waitForNoLag('billing', PATIENT)
    expect(handled).toEqual(['kept'])
  }
})

fullTest('an open transaction fails the tests of its block, and no others', async () => {
  const { fixture, connected, contents } = await suite(TOPICS)
  const scopes = ['file', 'block']
  await fixture.reset({ runner: 'jest', scopes, setUp: 'block' })
  const transaction = await (await connected('producer', { transactionalId: 'tx' })).transaction()
  await transaction.send({ topic: 'orders', messages: [{ value: 'open' }] })
  for (const _ of [1, 2])
    await expect(fixture.reset({ runner: 'jest', scopes })).rejects.toThrow(
      'transaction tx is open',
    )
  await fixture.reset({ runner: 'jest', scopes: ['file'] })
  expect(await contents('orders')).toEqual([])
})

test('a test that restarts the fixture does not lose the set-up', async () => {
  const { kafka, run, contents } = await suite(TOPICS)
  await kafka.produce('prices', 'tea')
  await run(() => kafka.stop().then(() => kafka.start()))
  await run(async () => expect(await contents('prices')).toEqual(['0:tea']))
})

test('a reset rewrites only the logs that have changed or aged', async () => {
  const { kafka, fixture, run, contents } = await suite(TOPICS)
  const cluster = fixture.cluster.running()
  const { clock } = cluster.instruments
  const segmentOf = (topic: string) =>
    runningInternals(cluster)[0]!.partitions.get(topic, 0)!.log.segments().active()
  let now = clock.now()
  clock.now = () => now
  await kafka.produce('orders', 'a')
  await kafka.produce('invoices', 'b')
  await run(() => kafka.produce('orders', 'of a test'))
  const [orders, invoices] = [segmentOf('orders'), segmentOf('invoices')]
  await run()
  expect([segmentOf('orders') === orders, segmentOf('invoices') === invoices]).toEqual([
    false,
    true,
  ])
  now += 60_000
  await run()
  expect(segmentOf('invoices')).not.toBe(invoices)
  expect([await contents('orders'), await contents('invoices')]).toEqual([['0:a'], ['0:b']])
})

test('saved records do not age from test to test', async () => {
  const { kafka, run, contents } = await suite(TOPICS)
  await kafka.produce('orders', 'a')
  for (const _ of [1, 2, 3]) {
    await run(async () => {
      await kafka.clock.advance('4d')
      expect(await contents('orders')).toEqual(['0:a'])
    })
  }
})

fullTest.each(['a runner', 'its own resets'])(
  'a samsa/streams job survives %s, and restarts',
  async (how) => {
    const { kafka, run } = await suite(TOPICS)
    const text = { key: Serdes.string, value: Serdes.string }
    const start = async () => {
      const builder = new StreamsBuilder()
      const counts = builder
        .stream('orders', text)
        .groupBy((_, value) => value, text)
        .count({ as: 'counts' })
      counts.toStream().to('invoices', { key: Serdes.string, value: Serdes.long })
      const { bootstrapServers } = kafka
      const job = new KafkaStreams(builder.build(), {
        applicationId: 'shop',
        warn: () => {},
        bootstrapServers,
      })
      onTestFinished(() => job.close())
      await job.start()
      return job
    }
    const count = async (value: string) => {
      await kafka.produce('orders', { key: '1', value })
      await kafka.waitFor('invoices', ({ key }) => key === value, PATIENT)
    }
    const job = await start()
    for (const value of ['tea', 'jam'])
      await (how === 'a runner' ? run(() => count(value)) : kafka.reset().then(() => count(value)))
    await job.close()
    await start()
    await count('oil')
    // The connection that has restored the store stays open, and never fetches again.
    await kafka.waitForNoLag(PATIENT)
  },
)

test('says once that an unknown runner keeps only the first set-up', async () => {
  const hooks: (() => Promise<void>)[] = []
  const add = (run: () => Promise<void>): void => void hooks.push(run)
  const warnings: string[] = []
  const log = { ...silentLogger, error: (line: string) => void warnings.push(line) }
  const kafka = kafkaInHooks({ first: add, each: add, last: add }, { log })
  const [first, each, last] = hooks
  await first!()
  await kafka.produce('prices', 'tea')
  await each!()
  await each!()
  expect(await kafka.records('prices')).toHaveLength(1)
  await last!()
  expect(warnings).toEqual([expect.stringContaining('does not recognize this test runner')])
})

describe('Vitest', () => {
  const warnings: string[] = []
  const log = { ...silentLogger, error: (line: string) => void warnings.push(line) }
  const kafka = useKafka({ ...TOPICS, log })
  const values = async (topic = 'orders') => (await kafka.records(topic)).map(({ value }) => value)
  let resets = 0
  const reset = kafka.reset.bind(kafka)
  kafka.reset = () => reset().finally(() => resets++)
  beforeAll(() => kafka.produce('orders', 'file'))
  afterAll(() => expect(warnings.filter((one) => !one.startsWith('Concurrent tests'))).toEqual([]))

  test('calls a wrapped reset()', () => expect(resets).toBe(1))

  describe('with hooks around the others', () => {
    aroundAll((runSuite) => kafka.produce('orders', 'all').then(runSuite))
    aroundEach((runTest) => kafka.produce('orders', 'each').then(runTest))
    test.each([1, 2])('keeps both (%i)', async () =>
      expect(await values()).toEqual(['file', 'all', 'each']),
    )
  })

  let attempts = 0
  test('resets before a retry', { retry: 1 }, async () => {
    await kafka.produce('orders', 'test')
    expect([await values(), ++attempts]).toEqual([['file', 'test'], 2])
  })

  for (const topic of ['tea', 'jam']) {
    describe.concurrent(`the concurrent block ${topic}`, () => {
      beforeAll(() => kafka.produce(topic, 'set-up'))
      test('has its set-up', async () => expect(await values(topic)).toEqual(['set-up']))
    })
  }

  test('drops the set-ups of all blocks', async () => {
    expect(await values()).toEqual(['file'])
    await expect(values('tea')).rejects.toThrow('UNKNOWN_TOPIC')
  })
})

describe('with reset: false', () => {
  const kafka = useKafka({ reset: false })
  const values = async () => (await kafka.records('prices')).map(({ value }) => value)
  beforeAll(() => kafka.produce('prices', 'tea'))

  test('a test changes the broker', () => kafka.produce('prices', 'jam'))

  test("the next test's own reset returns to the set-up", async () => {
    expect(await values()).toEqual(['tea', 'jam'])
    await kafka.reset()
    expect(await values()).toEqual(['tea'])
  })
})
