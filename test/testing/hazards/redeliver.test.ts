// Tests the hazard 'redeliver' with consumers that are unaware of it.
import { Kafka, logLevel } from 'kafkajs'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { LeaveGroup } from '../../../protocol/api/13-leave-group.ts'
import {
  LATEST,
  Link,
  listOffsets,
  type PolledPartition,
  TransactionalProducer,
} from '../../../src/client/index.ts'
import {
  StandingHazards,
  withStandingHazards,
} from '../../../src/testing/hazards/run/standing-hazards.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { codecs } from '../../support/batches.ts'
import {
  closeAll,
  connect,
  eventually,
  onClose,
  recordOf,
  startConsumer,
  valuesIn,
} from './clients.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

let kafka

beforeAll(async () => {
  kafka = await startKafka({ topics: { orders: 1, wide: 2 } })
})
beforeEach(() => kafka.reset())
afterEach(closeAll)
afterAll(() => kafka.stop())

fullTest(
  'rejects the commit that a removed member repeats without its ID, as aiokafka does',
  async () => {
    const hazard = kafka.hazards.add('redeliver')
    await kafka.produce('orders', 'a', 'b')
    const calls = vi.spyOn(Link.prototype, 'call')
    onClose(async () => calls.mockRestore())
    const responses = []
    const commitAnonymously = async () => {
      const at = calls.mock.calls.findLastIndex(([{ api }]) => api.name === OffsetCommit.name)
      const [call] = calls.mock.calls[at]!
      const draft = { ...call.draft, memberId: '', generationIdOrMemberEpoch: -1 }
      responses.push(await (calls.mock.contexts[at] as Link).call({ ...call, draft }))
    }
    const commit = (consumer) => consumer.commit().catch(commitAnonymously)
    const { values } = await startConsumer(kafka, { commit })
    await kafka.waitForNoLag('billing')
    expect([values, hazard.events[0].outcome]).toEqual([['a', 'a', 'b'], 'redelivered'])
    // Apache Kafka returns UNKNOWN_MEMBER_ID for such a commit if the group has another member.
    expect(responses).toMatchObject([{ topics: [{ partitions: [{ errorCode: 25 }] }] }])
  },
)

test('notes a commit that omits the redelivered record, until one includes it', async () => {
  const hazard = kafka.hazards.add('redeliver')
  await kafka.produce('orders', 'a')
  const seen = []
  const commit = async (consumer) => {
    if (hazard.fired === 0) return consumer.commit().catch(() => undefined)
    for (const offset of [0, 1, 0]) {
      await consumer.commit([{ topic: 'orders', partition: 0, offset }])
      seen.push(hazard.events[0].lastCommit)
    }
  }
  await startConsumer(kafka, { commit })
  await eventually(() => seen.length === 3)
  expect(seen).toEqual([0, undefined, undefined])
})

describe.each([
  { name: 'classic' },
  { name: 'consumer', memberId: 'bWVtYmVyLW9mLWJpbGxpbg' },
] as const)('with the $name protocol', (protocol) => {
  test('rejects the first commit and delivers the record again', async () => {
    const hazard = kafka.hazards.add('redeliver', { group: 'billing' })
    await kafka.produce('orders', 'a', 'b', 'c')
    const { values } = await startConsumer(kafka, { protocol })
    await kafka.waitForNoLag('billing')
    expect(values).toEqual(['a', 'a', 'b', 'c'])
    expect(hazard).toMatchObject({ fired: 1, skipped: [], notTried: null })
    expect(hazard.events).toEqual([
      {
        kind: 'redeliver',
        time: expect.any(Number),
        topic: 'orders',
        partition: 0,
        offset: 0,
        group: 'billing',
        clientId: 'app',
        outcome: 'redelivered',
        commitError: 'UNKNOWN_MEMBER_ID',
        message:
          'To simulate a long pause, a member (client app) was removed from group billing after ' +
          "it received record orders-0@0. The member's commit was rejected with UNKNOWN_MEMBER_ID. " +
          'The group then received orders-0@0 again.',
        advice: expect.stringContaining('idempotent'),
      },
    ])
  })

  fullTest('removes a member that does not commit at a heartbeat', async () => {
    const hazard = kafka.hazards.add('redeliver')
    await kafka.produce('orders', 'a', 'b')
    const { values } = await startConsumer(kafka, { protocol, commit: false })
    await eventually(() => values.includes('b'))
    expect(values).toEqual(['a', 'a', 'b'])
    expect(hazard.events[0].commitError).toBeUndefined()
  })

  fullTest('loses no record of a group that resets to latest and has not committed', async () => {
    await kafka.produce('wide', { partition: 0, value: 'old' }, { partition: 1, value: 'old' })
    const options = { protocol, topics: ['wide'], reset: () => 'latest' as const }
    const { values } = await startConsumer(kafka, options)
    await kafka.waitForGroup('billing')
    const hazard = kafka.hazards.add('redeliver')
    const records = ['a', 'b', 'c', 'd'].map((value, i) => ({ value, partition: i % 2 }))
    await kafka.produce('wide', ...records)
    await eventually(() => values.length >= 5)
    expect(values.slice(1).toSorted()).toEqual(['a', 'b', 'c', 'd'])
    expect(hazard.events[0].outcome).toBe('redelivered')
  })

  test('makes a transactional application abort and process the record again', async () => {
    const hazard = kafka.hazards.add('redeliver')
    await kafka.createTopic('invoices')
    const client = await connect(kafka, 'writer')
    const producer = await TransactionalProducer.open({
      client,
      codecs,
      transactionalId: protocol.name,
    })
    onClose(() => producer.close())
    const commit = async (consumer, polled) => {
      const [{ topic, partition, records, nextOffset }] = polled
      try {
        for (const { value } of records) producer.send('invoices', recordOf(String(value)))
        await producer.sendOffsets(
          'billing',
          [{ topic, partition, offset: nextOffset }],
          consumer.committer(),
        )
        await producer.commit()
      } catch {
        await producer.abort()
      }
    }
    await kafka.produce('orders', 'a', 'b')
    const { values } = await startConsumer(kafka, { protocol, commit })
    await kafka.waitFor('invoices', ({ value }) => value === 'b')
    expect(values).toEqual(['a', 'a', 'b'])
    expect(await valuesIn(kafka, 'invoices')).toEqual(['a', 'b'])
    expect(hazard.events).toMatchObject([{ commitError: 'UNKNOWN_MEMBER_ID' }])
  })
})

describe('with a group that has no committed offset', () => {
  fullTest('reports the real end offset to a consumer that has rejoined', async () => {
    kafka.hazards.add('redeliver')
    await kafka.produce('orders', 'a', 'b', 'c')
    const client = await connect(kafka)
    const ends: unknown[] = []
    const onAssigned = async () =>
      ends.push((await listOffsets(client, 'orders', [0], LATEST)).get(0))
    const { values } = await startConsumer(kafka, { onAssigned })
    await kafka.waitForNoLag('billing')
    expect(values).toEqual(['a', 'a', 'b', 'c'])
    expect(ends).toEqual([3, 3])
  })

  fullTest('loses no record if the application looks up the end offset first', async () => {
    await kafka.produce('orders', 'old')
    const client = await connect(kafka)
    const onAssigned = () => listOffsets(client, 'orders', [0], LATEST)
    const { values } = await startConsumer(kafka, { onAssigned, reset: () => 'latest' })
    await kafka.waitForGroup('billing')
    kafka.hazards.add('redeliver')
    await kafka.produce('orders', 'a', 'b')
    await kafka.waitForNoLag('billing')
    expect(values).toEqual(['a', 'a', 'b'])
  })

  fullTest('lets a consumer that resets to earliest read everything again', async () => {
    await kafka.produce('orders', 'a')
    const { values } = await startConsumer(kafka, { commit: false })
    await eventually(() => values.length === 1)
    kafka.hazards.add('redeliver')
    await kafka.produce('orders', 'b', 'c')
    await eventually(() => values.includes('c'))
    expect(values).toEqual(['a', 'b', 'a', 'b', 'c'])
  })

  test('resumes where the consumer began, and not where it reconnected', async () => {
    const { values } = await startConsumer(kafka, { commit: false, reset: () => 'latest' })
    await kafka.waitForGroup('billing')
    await kafka.produce('orders', 'a')
    await eventually(() => values.length === 1)
    const fault = kafka.faults.add({ api: 'Fetch', times: 1, then: 'disconnect' })
    await eventually(() => fault.fired === 1)
    kafka.hazards.add('redeliver')
    await kafka.produce('orders', 'b', 'c')
    await eventually(() => values.includes('c'))
    expect(values).toEqual(['a', 'b', 'a', 'b', 'c'])
  })

  fullTest(
    'resumes kafkajs where it began, and lets a later consumer start at the end',
    async () => {
      await kafka.produce('orders', 'old')
      kafka.hazards.add('redeliver')
      const client = new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING })
      const read = async (...produced: string[]) => {
        const values: string[] = []
        const consumer = client.consumer({ groupId: 'billing', heartbeatInterval: 30 })
        onClose(() => consumer.disconnect())
        await consumer.subscribe({ topic: 'orders' })
        const eachMessage = async ({ message }) => void values.push(String(message.value))
        await consumer.run({ autoCommit: false, eachMessage })
        await kafka.waitForGroup('billing')
        await kafka.produce('orders', ...produced)
        await eventually(() => values.includes(produced.at(-1)))
        await consumer.disconnect()
        return values
      }
      expect(await read('a', 'b')).toEqual(['a', 'a', 'b'])
      expect(await read('c')).toEqual(['c'])
    },
  )
})

fullTest('fires once for each group, and starts in the middle of a batch', async () => {
  await kafka.produce('orders', 'a', 'b', 'c')
  const first = await startConsumer(kafka, { commit: false })
  await eventually(() => first.values.length === 3)
  await first.consumer.commit([{ topic: 'orders', partition: 0, offset: 1 }])
  await first.stop()
  const hazard = kafka.hazards.add('redeliver')
  const { values } = await startConsumer(kafka)
  await kafka.waitForNoLag('billing')
  await kafka.produce('orders', 'd')
  await kafka.waitForNoLag('billing')
  expect(values).toEqual(['b', 'b', 'c', 'd'])
  expect(hazard.events).toMatchObject([{ offset: 1 }])
})

fullTest('affects both of two groups that share a client ID', async () => {
  const one = await startConsumer(kafka, { groupId: 'one' })
  const two = await startConsumer(kafka, { groupId: 'two' })
  await Promise.all([kafka.waitForGroup('one'), kafka.waitForGroup('two')])
  const hazard = kafka.hazards.add('redeliver')
  await kafka.produce('orders', 'a', 'b')
  await Promise.all([kafka.waitForNoLag('one'), kafka.waitForNoLag('two')])
  expect([one.values, two.values]).toEqual([
    ['a', 'a', 'b'],
    ['a', 'a', 'b'],
  ])
  expect(hazard.fired).toBe(2)
})

describe('with kafkajs groups that share a client ID and start at different offsets', () => {
  async function start(groupId: string, fromBeginning: boolean, isPaused = false) {
    const client = new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING })
    const consumer = client.consumer({ groupId, heartbeatInterval: 30, maxWaitTimeInMs: 30 })
    onClose(() => consumer.disconnect())
    const values: string[] = []
    const topics = [{ topic: 'orders' }]
    const fetched = new Promise((resolve) => consumer.on(consumer.events.FETCH, resolve))
    if (isPaused) consumer.on(consumer.events.GROUP_JOIN, () => consumer.pause(topics))
    await consumer.subscribe({ topic: 'orders', fromBeginning })
    const run = () =>
      consumer.run({ eachMessage: async ({ message }) => void values.push(String(message.value)) })
    return { values, fetched, run, distinct: () => [...new Set(values)].toSorted(), consumer }
  }

  beforeEach(() => kafka.produce('orders', 'a', 'b', 'c'))

  sampledTest(2).each(['one after the other', 'together'])(
    'each gets its records if they start %s',
    async (order) => {
      const hazard = kafka.hazards.add('redeliver')
      const [cache, mailer] = [await start('cache', true), await start('mailer', false)]
      if (order === 'together') await Promise.all([cache.run(), mailer.run()])
      else
        await mailer
          .run()
          .then(() => mailer.fetched)
          .then(cache.run)
      await mailer.fetched
      await kafka.produce('orders', 'new')
      await eventually(() => [cache, mailer].every(({ values }) => values.includes('new')))
      await Promise.all([kafka.waitForNoLag('cache'), kafka.waitForNoLag('mailer')])
      expect([cache.distinct(), mailer.distinct()]).toEqual([['a', 'b', 'c', 'new'], ['new']])
      if (order === 'together') return
      expect(hazard.events.map(({ group, offset }) => `${group}@${offset}`).toSorted()).toEqual([
        'cache@0',
        'mailer@3',
      ])
    },
  )

  fullTest('a group that is paused at its start still gets the old records', async () => {
    const hazard = kafka.hazards.add('redeliver')
    const [cache, mailer] = [await start('cache', true, true), await start('mailer', false)]
    await cache.run()
    await mailer.run()
    await mailer.fetched
    await kafka.produce('orders', 'new')
    const isDecided = ({ group, reason }) => group === 'cache' && reason !== 'no-heartbeat'
    await eventually(() => [...hazard.events, ...hazard.skipped].some(isDecided))
    expect(hazard.skipped).toContainEqual(
      expect.objectContaining({ reason: 'unknown-position', group: 'cache' }),
    )
    await eventually(() => {
      cache.consumer.resume([{ topic: 'orders' }])
      return [cache, mailer].every(({ values }) => values.includes('new'))
    })
    expect([cache.distinct(), mailer.distinct()]).toEqual([['a', 'b', 'c', 'new'], ['new']])
  })
})

fullTest.each([
  ['a standing hazard fires again', true, ['b', 'b']],
  ['an added hazard does not fire again', false, ['b']],
])('%s when a group reads another topic', async (_, isStanding, expected) => {
  const standing = new StandingHazards(isStanding ? [{ kind: 'redeliver' }] : [])
  const cluster = await startKafka(
    withStandingHazards({ topics: { orders: 1, bills: 1 } }, standing),
  )
  onClose(() => cluster.stop())
  if (!isStanding) cluster.hazards.add('redeliver')
  const read = async (topic: string, value: string) => {
    await cluster.produce(topic, value)
    const { values, stop } = await startConsumer(cluster, { topics: [topic] })
    await eventually(() => values.length > 0)
    await cluster.waitForNoLag('billing')
    await stop()
    return values
  }
  expect(await read('orders', 'a')).toEqual(['a', 'a'])
  expect(await read('bills', 'b')).toEqual(expected)
  expect(await read('orders', 'c')).toEqual(isStanding ? ['c', 'c'] : ['c'])
})

test('reports a consumer that rejoins and keeps its position', async () => {
  const hazard = kafka.hazards.add('redeliver')
  await kafka.produce('orders', 'a', 'b')
  const { values } = await startConsumer(kafka, { keepsPosition: true })
  await eventually(() => hazard.events[0]?.keptPosition === true && values.includes('b'))
  expect(values).toEqual(['a', 'b'])
  expect(hazard.events).toMatchObject([
    { outcome: 'came-back', message: expect.stringContaining('kept its position') },
  ])
})

fullTest('advises to keep polling if the client rejoins after its loop has died', async () => {
  const hazard = kafka.hazards.add('redeliver')
  await kafka.produce('orders', 'a')
  let resume
  const dead = new Promise((resolve) => (resume = resolve))
  await startConsumer(kafka, { onAssigned: async () => hazard.fired > 0 && dead })
  onClose(async () => resume())
  await eventually(() => hazard.events[0]?.outcome === 'came-back')
  expect(hazard.events[0].advice).toMatch(/^Catch the commit error and keep polling/)
  resume()
  await kafka.waitForNoLag('billing')
})

test('advises to keep polling if the record is fetched again, but no commit follows', async () => {
  const hazard = kafka.hazards.add('redeliver')
  await kafka.produce('orders', 'a')
  const commit = async (consumer) => hazard.fired === 0 && consumer.commit()
  const { consumer } = await startConsumer(kafka, { commit })
  await eventually(() => hazard.events[0]?.outcome === 'redelivered')
  expect(hazard.events[0].advice).toMatch(/^Catch the commit error and keep polling/)
  await consumer.commit([{ topic: 'orders', partition: 0, offset: 1 }])
  expect(hazard.events[0].advice).toMatch(/^Make processing idempotent/)
})

fullTest('a group of two members loses no record, and causes no finding', async () => {
  const apps = [
    await startConsumer(kafka, { topics: ['wide'], clientId: 'one' }),
    await startConsumer(kafka, { topics: ['wide'], clientId: 'two' }),
  ]
  await eventually(() => apps.every(({ consumer }) => consumer.assignment().length === 1))
  await kafka.waitForGroup('billing')
  const hazard = kafka.hazards.add('redeliver')
  await kafka.produce('wide', { partition: 0, value: 'a' }, { partition: 0, value: 'b' })
  await kafka.waitForNoLag('billing')
  expect(apps.flatMap(({ values }) => values).toSorted()).toEqual(['a', 'a', 'b'])
  expect(hazard.events).toMatchObject([{ outcome: 'redelivered' }])
  expect(kafka.findings()).toEqual([])
})

fullTest(
  'a group that resets to latest loses no record when the removed member rejoins late',
  async () => {
    let rejoin
    const paused = new Promise((resolve) => (rejoin = resolve))
    let onAssigned = async () => {}
    const options = {
      topics: ['wide'],
      reset: () => 'latest' as const,
      onAssigned: () => onAssigned(),
    }
    const survivor = await startConsumer(kafka, { ...options, clientId: 'one', commit: false })
    await kafka.waitForGroup('billing')
    const commit = (consumer) => consumer.commit().catch(() => paused)
    const removed = await startConsumer(kafka, {
      ...options,
      clientId: 'two',
      commit,
      heartbeatIntervalMs: 40_000,
    })
    onClose(async () => rejoin())
    await eventually(() =>
      [survivor, removed].every(({ consumer }) => consumer.assignment().length === 1),
    )
    await kafka.waitForGroup('billing')
    kafka.hazards.add('redeliver')
    const [{ partition }] = removed.consumer.assignment()
    await kafka.produce('wide', { partition, value: 'a' })
    await eventually(() => survivor.values.includes('a'))
    // These records arrive during the second rebalance, before the members have their positions.
    let producing
    onAssigned = () =>
      (producing ??= kafka.produce(
        'wide',
        { partition: 0, value: 'b' },
        { partition: 1, value: 'c' },
      ))
    rejoin()
    removed.consumer.rejoin()
    await eventually(() => new Set([...survivor.values, ...removed.values]).size === 3)
  },
)

fullTest('reports transactional commits without a member ID as not tried', async () => {
  const hazard = kafka.hazards.add('redeliver')
  const client = await connect(kafka, 'writer')
  const producer = await TransactionalProducer.open({ client, transactionalId: 'anonymous' })
  onClose(() => producer.close())
  const commit = async (_, [{ topic, partition, nextOffset }]: PolledPartition[]) => {
    const offsets = [{ topic, partition, offset: nextOffset }]
    await producer.sendOffsets('billing', offsets, { memberId: '', generationId: -1 })
    await producer.commit()
  }
  await kafka.produce('orders', 'a', 'b')
  const { values } = await startConsumer(kafka, { commit, heartbeatIntervalMs: 40_000 })
  await kafka.waitForNoLag('billing')
  expect(values).toEqual(['a', 'b'])
  expect(hazard).toMatchObject({ fired: 0, skipped: [{ reason: 'transactional' }] })
})

test('skips aborted records and markers when it chooses the record', async () => {
  const client = await connect(kafka, 'writer')
  const producer = await TransactionalProducer.open({ client, codecs, transactionalId: 'tx' })
  onClose(() => producer.close())
  await new Promise((sent) => producer.send('orders', recordOf('x'), sent))
  await producer.abort()
  for (const value of ['a', 'b']) producer.send('orders', recordOf(value))
  await producer.commit()
  const hazard = kafka.hazards.add('redeliver')
  const { values } = await startConsumer(kafka, { onlyCommitted: true })
  await eventually(() => values.includes('b'))
  expect(values).toEqual(['a', 'a', 'b'])
  expect(hazard.events).toMatchObject([{ offset: 2 }])
})

sampledTest(4).each([
  [{ spare: ['a?p', 'test-*'] }, 'No consumer received a record, apart from spared clients.'],
  [{ group: 'other' }, 'No consumer of group other received a record.'],
  [{ clientId: 'other' }, 'No consumer with client ID other received a record.'],
  [{ topic: 'wide' }, 'No consumer received a record from wide.'],
])('leaves a consumer alone that %j does not select', async (options, notTried) => {
  const hazard = kafka.hazards.add('redeliver', options)
  await kafka.produce('orders', 'a', 'b')
  const { values } = await startConsumer(kafka)
  await kafka.waitForNoLag('billing')
  expect(values).toEqual(['a', 'b'])
  expect(hazard).toMatchObject({ fired: 0, notTried })
})

test('reports a consumer with manual assignment as not tried', async () => {
  const hazard = kafka.hazards.add('redeliver')
  await kafka.produce('orders', 'a', 'b')
  const { values } = await startConsumer(kafka, { assign: [{ topic: 'orders', partition: 0 }] })
  await eventually(() => values.length === 2)
  expect(hazard.skipped).toMatchObject([{ reason: 'manual-assignment', clientId: 'app' }])
  expect(hazard.notTried).toBe('Client app assigns its partitions itself, so it never rebalances.')
})

test('does not mistake the last Fetch of a spared member for manual assignment', async () => {
  const hazard = kafka.hazards.add('redeliver', { spareGroups: ['billing'] })
  await kafka.produce('orders', 'a')
  const client = new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING })
  const consumer = client.consumer({
    groupId: 'billing',
    maxWaitTimeInMs: 50,
    heartbeatInterval: 25_000,
  })
  onClose(() => consumer.disconnect())
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  let [memberId, count] = ['', 0]
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => (memberId = payload.memberId))
  await consumer.run({
    autoCommit: false,
    eachMessage: async () => {
      count++
    },
  })
  await eventually(() => count === 1)
  await (
    await connect(kafka)
  ).send(LeaveGroup, { groupId: 'billing', memberId } as never, { version: 1 })
  await kafka.produce('orders', 'b')
  await eventually(() => count === 2)
  expect(hazard.skipped).toEqual([])
})

fullTest('does not count a response that ends before the record as its redelivery', async () => {
  for (const value of 'abcde') await kafka.produce('orders', value)
  let resume
  const stalled = new Promise((resolve) => (resume = resolve))
  const commit = async () => (values.length > 6 ? stalled : undefined)
  const { values } = await startConsumer(kafka, { commit, fetchMaxBytes: 1 })
  onClose(async () => resume())
  await eventually(() => values.length === 5)
  const hazard = kafka.hazards.add('redeliver')
  await kafka.produce('orders', 'f')
  await eventually(() => values.length > 6)
  expect([values.join(''), hazard.events[0].outcome]).toEqual(['abcdefa', 'came-back'])
  resume()
  await eventually(() => hazard.notTried === null)
})

test('reports a consumer that stops after its rejected commit', async () => {
  const hazard = kafka.hazards.add('redeliver')
  await kafka.produce('orders', 'a')
  let hasFailed = false
  let resume
  const crash = new Promise((resolve) => (resume = resolve))
  const commit = (consumer) =>
    consumer.commit().catch(() => {
      hasFailed = true
      return crash
    })
  await startConsumer(kafka, { commit, heartbeatIntervalMs: 40_000 })
  onClose(async () => resume())
  await eventually(() => hasFailed)
  expect(hazard.events).toMatchObject([
    { outcome: 'never-came-back', advice: expect.stringContaining('catch it and keep polling') },
  ])
  expect(await kafka.diagnostics()).toContain(
    'redeliver: To simulate a long pause, a member (client app) was removed',
  )
})

test('does not blame the commit error if the consumer may have been closing', async () => {
  const hazard = kafka.hazards.add('redeliver')
  await kafka.produce('orders', 'a')
  let isClosed = false
  const commit = async (consumer) => {
    await consumer.commit().catch(() => undefined)
    void app.stop().then(() => (isClosed = true))
  }
  const app = await startConsumer(kafka, { commit, heartbeatIntervalMs: 40_000 })
  await eventually(() => isClosed)
  expect(hazard.events[0].advice).toMatch(/^If the commit error .* already closing/)
  expect(hazard.notTried).toMatch('Group billing received orders-0@0 only once')
})

describe('while records are held back', () => {
  /** Starts a consumer that sends neither commits nor heartbeats. */
  async function holding() {
    const hazard = kafka.hazards.add('redeliver')
    await kafka.produce('orders', 'a', 'b')
    const app = await startConsumer(kafka, { commit: false, heartbeatIntervalMs: 40_000 })
    await eventually(() => app.values.length > 0)
    expect(app.values).toEqual(['a'])
    return { hazard, ...app }
  }

  test('a consumer that seeks back gets its record again, and no later one', async () => {
    const { consumer, values } = await holding()
    consumer.seek({ topic: 'orders', partition: 0 }, 0)
    await eventually(() => values.length > 1)
    expect(values).toEqual(['a', 'a'])
  })

  test('the hazard gives up after six seconds', async () => {
    const { hazard, values } = await holding()
    await kafka.clock.advance('6s', { sessions: true })
    await eventually(() => values.length === 2)
    expect(hazard).toMatchObject({ fired: 0, skipped: [{ reason: 'no-heartbeat' }] })
  })

  fullTest(
    'a wait outlasts its timeout, and removing the hazard releases the records',
    async () => {
      const { hazard, values } = await holding()
      let isSettled = false
      const waiting = kafka.waitForNoLag('billing', { timeoutMs: 1 })
      const settled = waiting.catch(() => undefined).then(() => (isSettled = true))
      const fetches = kafka.requests('Fetch').length
      await eventually(() => kafka.requests('Fetch').length > fetches + 3)
      expect(isSettled).toBe(false)
      hazard.remove()
      await eventually(() => values.includes('b'))
      await settled
    },
  )

  fullTest('a reset ends the hazard without removing the member', async () => {
    const { hazard, values } = await holding()
    await kafka.reset()
    await kafka.produce('orders', 'next')
    await eventually(() => values.length === 2)
    expect(values).toEqual(['a', 'next'])
    expect(hazard.fired).toBe(0)
    expect(kafka.hazards.list()).toEqual([])
  })
})

fullTest('a reset waits for the removed member, which does not get the record again', async () => {
  const hazard = kafka.hazards.add('redeliver')
  await kafka.produce('orders', 'a')
  let resetting
  const commit = (consumer) => consumer.commit().catch(() => void (resetting ??= kafka.reset()))
  const { values } = await startConsumer(kafka, { commit })
  await eventually(() => resetting !== undefined)
  await resetting
  expect(hazard.events).toMatchObject([{ outcome: 'came-back' }])
  await kafka.produce('orders', 'next')
  await kafka.waitForNoLag('billing')
  expect(values).toEqual(['a', 'next'])
})

fullTest('a reset also waits for the removed member after the hazard was removed', async () => {
  const hazard = kafka.hazards.add('redeliver')
  await kafka.produce('orders', 'a')
  let resetting
  const commit = (consumer) =>
    consumer.commit().catch(() => {
      hazard.remove()
      resetting ??= kafka.reset()
    })
  const { values } = await startConsumer(kafka, { commit })
  await eventually(() => resetting !== undefined)
  await resetting
  expect(hazard.events).toMatchObject([{ outcome: 'came-back' }])
  await kafka.produce('orders', 'next')
  await kafka.waitForNoLag('billing')
  expect(values).toEqual(['a', 'next'])
})

fullTest('removing the hazard loses no records of a consumer that resets to the end', async () => {
  const hazard = kafka.hazards.add('redeliver')
  const commit = (consumer) => consumer.commit().catch(() => hazard.remove())
  const { values } = await startConsumer(kafka, { commit, reset: () => 'latest' })
  await kafka.waitForGroup('billing')
  await kafka.produce('orders', 'a', 'b')
  await kafka.waitForNoLag('billing')
  // Without the hazard, a Fetch of the removed member may deliver b before the member rejoins.
  expect(values.join('')).toMatch(/^ab?ab$/)
})
