// Tests hazards with each Fetch version and codec, fetch sessions, static members, share groups,
// streams groups and several brokers.
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { SyncGroup } from '../../../protocol/api/14-sync-group.ts'
import { ConsumerGroupHeartbeat } from '../../../protocol/api/68-consumer-group-heartbeat.ts'
import { StreamsGroupHeartbeat } from '../../../protocol/api/88-streams-group-heartbeat.ts'
import { errorName } from '../../../protocol/errors.ts'
import { BatchView, decodeRecords } from '../../../protocol/records/index.ts'
import { coordinatorOf, produce, Producer } from '../../../src/client/index.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { subtopology, topologyOf } from '../../broker/coordinator/group/streams/topologies.ts'
import { codecs } from '../../support/batches.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { ShareWorker } from '../../support/share-worker.ts'
import {
  closeAll,
  connect,
  eventually,
  fetchBatches,
  onClose,
  recordOf,
  startConsumer,
  valuesIn,
} from './clients.ts'

afterEach(closeAll)

/** The consumer protocol's version 0 assignment of orders-0, without user data. */
const ASSIGNMENT = Buffer.from('00000000000100066f72646572730000000100000000ffffffff', 'hex')

describe('with one broker', () => {
  let kafka
  let groups = 0
  beforeAll(async () => {
    kafka = await startKafka({
      topics: { orders: 1, wide: 2 },
      config: {
        'max.incremental.fetch.session.cache.slots': '10',
        'group.share.assignment.interval.ms': '0',
        'group.streams.initial.rebalance.delay.ms': '0',
        'group.streams.assignment.interval.ms': '0',
      },
    })
  })
  beforeEach(() => kafka.reset())
  afterAll(() => kafka.stop())

  /** Returns a static member of a new group, which sends one request at a time. */
  async function staticMember(protocol = 'classic') {
    const groupId = `group-${groups++}`
    const client = await connect(kafka, groupId)
    const to = await coordinatorOf(client, groupId)
    const send = (api, draft) => client.send(api, draft, { to }) as Promise<never>
    const { topicId } = await client.topic('orders')
    const self = { groupId, groupInstanceId: 'pod-0', memberId: '', generationIdOrMemberEpoch: 0 }
    const joinClassic = async () => {
      const protocols = [{ name: 'range', metadata: new Uint8Array(0) }]
      const join = { ...self, memberId: '', sessionTimeoutMs: 60_000, protocolType: 'consumer' }
      const { memberId, generationId } = await send(JoinGroup, {
        ...join,
        rebalanceTimeoutMs: 60_000,
        protocols,
      })
      Object.assign(self, { memberId, generationIdOrMemberEpoch: generationId })
      const assignments = [{ memberId, assignment: ASSIGNMENT }]
      await send(SyncGroup, { ...join, ...self, generationId, protocolName: 'range', assignments })
    }
    const joinModern = async () => {
      const { memberId, memberEpoch } = await send(ConsumerGroupHeartbeat, {
        groupId,
        memberId: groupId,
        memberEpoch: 0,
        instanceId: 'pod-0',
        rebalanceTimeoutMs: 60_000,
        subscribedTopicNames: ['orders'],
        topicPartitions: [],
      })
      Object.assign(self, { memberId, generationIdOrMemberEpoch: memberEpoch })
    }
    const join = protocol === 'classic' ? joinClassic : joinModern
    const commit = async (committedOffset) => {
      const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: '' }]
      const draft = { ...self, topics: [{ name: 'orders', topicId, partitions }] }
      const { topics } = await send(OffsetCommit, draft)
      return errorName((topics[0] as { partitions }).partitions[0].errorCode)
    }
    await join()
    const isRemoved = async () => {
      const draft = { groupId, memberId: groupId, memberEpoch: self.generationIdOrMemberEpoch }
      return (
        errorName((await client.send(ConsumerGroupHeartbeat, draft, { to })).errorCode) ===
        'UNKNOWN_MEMBER_ID'
      )
    }
    return { client, join, commit, isRemoved, fetch: fetcher(client, topicId) }
  }

  /**
   * Returns a function that fetches orders-0. Without an offset, the request lists no partition.
   */
  function fetcher(client, topicId) {
    return async (fetchOffset?: number, { version = 18, ...session } = {}) => {
      const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 10_000 }]
      const topics = fetchOffset === undefined ? [] : [{ topic: 'orders', topicId, partitions }]
      const draft = { maxWaitMs: 0, minBytes: 0, topics, forgottenTopicsData: [], ...session }
      const { responses, sessionId } = await client.send(Fetch, draft, { version })
      const bytes = responses[0].partitions[0].records
      const records: string[] = []
      for (let at = 0; at < bytes.length; at = new BatchView(bytes, at).end) {
        const decoded = decodeRecords(bytes, codecs, 10_000, at)
        if (!Array.isArray(decoded)) throw new Error(decoded.reason)
        records.push(...decoded.map(({ value, offset }) => `${String(value)}@${offset}`))
      }
      return { records, sessionId }
    }
  }

  sampledTest(2).each(['classic', 'consumer'])(
    'redeliver removes a static %s member',
    async (protocol) => {
      const hazard = kafka.hazards.add('redeliver')
      await kafka.produce('orders', 'a', 'b')
      const { join, commit, fetch } = await staticMember(protocol)
      expect((await fetch(0)).records).toEqual(['a@0'])
      expect(await commit(1)).toBe('UNKNOWN_MEMBER_ID')
      expect((await fetch(1)).records).toEqual([])
      await join()
      expect((await fetch(0)).records).toEqual(['a@0', 'b@1'])
      expect(await commit(2)).toBe('NONE')
      expect(hazard.events).toMatchObject([{ outcome: 'redelivered' }])
    },
  )

  test('a removed member that still fetches is not mistaken for manual assignment', async () => {
    const hazard = kafka.hazards.add('redeliver')
    await kafka.produce('orders', 'a', 'b')
    const { commit, isRemoved, fetch } = await staticMember('consumer')
    await fetch(0)
    await commit(1)
    expect(await isRemoved()).toBe(true)
    expect((await fetch(1)).records).toEqual([])
    expect(hazard.skipped).toEqual([])
  })

  sampledTest(7).each(Array.from({ length: 15 }, (_, i) => i + 4))(
    'redeliver splits a batch in Fetch version %i',
    async (version) => {
      kafka.hazards.add('redeliver')
      await kafka.produce('orders', 'a', 'b', 'c')
      const { fetch } = await staticMember()
      expect((await fetch(1, { version })).records).toEqual(['b@1'])
      expect((await fetch(2, { version })).records).toEqual([])
    },
  )

  test.each(['gzip', 'snappy', 'lz4', 'zstd'] as const)(
    'redeliver splits a %s batch',
    async (compression) => {
      kafka.hazards.add('redeliver')
      const records = [recordOf('a'), recordOf('b')]
      await produce(await connect(kafka), 'orders', records, { compression, codecs })
      expect((await (await staticMember()).fetch(0)).records).toEqual(['a@0'])
    },
  )

  test("a split batch has its only record's timestamp as its maximum", async () => {
    kafka.hazards.add('redeliver')
    await kafka.produce('orders', { value: 'a', timestamp: 1000 }, { value: 'b', timestamp: 2000 })
    const [batch] = await fetchBatches((await staticMember()).client)
    expect([batch.recordCount, batch.maxTimestamp, batch.verifyCrc()]).toEqual([1, 1000, true])
  })

  test('a fetch session delivers held records later, without a new offset', async () => {
    await kafka.produce('orders', 'a', 'b', 'c')
    const { fetch } = await staticMember()
    const { sessionId } = await fetch(1, { sessionEpoch: 0 } as object)
    expect(sessionId).not.toBe(0)
    const next = async (sessionEpoch, offset?) =>
      (await fetch(offset, { sessionId, sessionEpoch } as object)).records
    const hazard = kafka.hazards.add('redeliver')
    expect(await next(1)).toEqual(['b@1'])
    expect(await next(2, 2)).toEqual([])
    hazard.remove()
    expect(await next(3)).toEqual(['a@0', 'b@1', 'c@2'])
  })

  fullTest(
    'a share group gets inserted batches, and is not tried by redeliver or skew',
    async () => {
      const about = { group: 'workers', memberId: 'one', topics: ['wide'] }
      const worker = new ShareWorker(await connect(kafka), about)
      onClose(() => worker.leave())
      await kafka.waitForGroup('workers')
      const [redeliver, skew, gaps, duplicates] = ['redeliver', 'skew', 'gaps', 'duplicates'].map(
        (kind) => kafka.hazards.add(kind, { topic: 'wide', group: 'workers' }),
      )
      for (const value of ['a', 'b']) await kafka.produce('wide', { partition: 0, value })
      await kafka.waitForNoLag('workers')
      // This worker, unlike a real client, also takes transaction markers.
      expect(worker.taken.filter((text) => /^[ab]/.test(text))).toEqual([
        'a x1',
        'a x1',
        'b x1',
        'b x1',
      ])
      expect(gaps.fired).toBeGreaterThan(0)
      expect(duplicates.events).toMatchObject([{ group: 'workers' }, { group: 'workers' }])
      for (const hazard of [redeliver, skew]) {
        expect(hazard).toMatchObject({ fired: 0, skipped: [{ reason: 'share-group' }] })
      }
    },
  )

  test('a streams group gets gaps, and is not tried by redeliver', async () => {
    const client = await connect(kafka, 'streams')
    const to = await coordinatorOf(client, 'counts')
    const beat = (fields) => {
      const draft = { groupId: 'counts', memberId: 'm', endpointInformationEpoch: 0, ...fields }
      return client.send(StreamsGroupHeartbeat, draft, { to })
    }
    let response = await beat({
      activeTasks: [],
      standbyTasks: [],
      warmupTasks: [],
      memberEpoch: 0,
      rebalanceTimeoutMs: 60_000,
      topology: topologyOf(subtopology('0', { sourceTopics: ['orders'] })),
      processId: 'p',
      clientTags: [],
    })
    while (!response.activeTasks?.length)
      response = await beat({ memberEpoch: response.memberEpoch })
    const redeliver = kafka.hazards.add('redeliver', { group: 'counts' })
    const gaps = kafka.hazards.add('gaps', { group: 'counts' })
    await kafka.produce('orders', 'a', 'b')
    const { records } = await fetcher(client, (await client.topic('orders')).topicId)(0)
    expect(records.slice(0, 2)).toEqual(['a@0', 'b@1'])
    expect(gaps.events).toMatchObject([{ group: 'counts', offset: 2 }])
    expect(redeliver.skipped).toMatchObject([{ reason: 'streams-group', group: 'counts' }])
  })
})

describe('with three brokers', () => {
  let kafka
  beforeAll(async () => {
    kafka = await startKafka({ brokers: 3, topics: { orders: 3 } })
  })
  beforeEach(() => kafka.reset())
  afterAll(() => kafka.stop())

  const onePerPartition = ['a', 'b', 'c'].map((value, partition) => ({ value, partition }))

  fullTest('redeliver holds back the records of every broker', async () => {
    const hazard = kafka.hazards.add('redeliver')
    await kafka.produce('orders', ...onePerPartition)
    const { values } = await startConsumer(kafka)
    await kafka.waitForNoLag('billing', { timeoutMs: 20_000 })
    expect(values.slice(1).toSorted()).toEqual(['a', 'b', 'c'])
    expect(hazard.events).toMatchObject([{ outcome: 'redelivered' }])
  })

  fullTest('skew counts the partitions of all brokers', async () => {
    const hazard = kafka.hazards.add('skew', { hide: 'odd' })
    await kafka.produce('orders', ...onePerPartition)
    const { values } = await startConsumer(kafka)
    await kafka.waitForNoLag('billing', { timeoutMs: 20_000 })
    expect(values.toSorted()).toEqual(['a', 'b', 'c'])
    expect(hazard.events).toMatchObject([{ partition: 1 }])
  })

  test('inserted batches are replicated, and a lost response is retried', async () => {
    const lostAck = kafka.hazards.add('lost-ack')
    kafka.hazards.add('gaps')
    kafka.hazards.add('duplicates', { topic: 'orders' })
    const client = await connect(kafka, 'shop')
    const { partitions } = await client.topic('orders')
    const { leaderId } = partitions.find(({ partitionIndex }) => partitionIndex === 0)!
    const producer = new Producer({ client })
    onClose(async () => producer.close())
    await new Promise((sent) => producer.send('orders', { ...recordOf('a'), partition: 0 }, sent))
    await kafka.moveLeader('orders', 0, (leaderId % 3) + 1)
    await kafka.produce('orders', { value: 'b', partition: 0 })
    const { values, offsets } = await startConsumer(kafka)
    await eventually(() => values.at(-1) === 'b')
    expect(values).toEqual(['a', 'a', 'b', 'b'])
    expect(offsets).toEqual([0, 1, 3, 4])
    expect(await valuesIn(kafka)).toEqual(['a', 'b'])
    expect(lostAck.events).toMatchObject([{ outcome: 'deduplicated' }])
  })
})
