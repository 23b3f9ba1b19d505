// Tests single situations in which a reset meets a running application.
import { expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { ConsumerGroupHeartbeat } from '../../../protocol/api/68-consumer-group-heartbeat.ts'
import { partitionFor } from '../../../src/broker/coordinator/partition-for.ts'
import { Client } from '../../../src/client/index.ts'
import { Link } from '../../../src/client/connection/link.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { application, PATIENT } from './application.ts'
import { fixtureOf } from '../../../src/testing/fixture/fixture.ts'
import { stepUntil } from '../../support/until.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { coordinatorOf } from '../../../src/client/connection/coordinator.ts'

sampledTest(2).each([1, 3])(
  'a consumer at `latest` misses no record after a reset (%i brokers)',
  async (brokers) => {
    const { kafka, consume, contents } = await application({ brokers })
    const handled = await consume('billing')
    for (const value of ['a', 'b', 'c']) {
      await kafka.produce('orders', value)
      await kafka.waitForNoLag('billing', PATIENT)
      expect(await contents('orders')).toEqual([`0:${value}`])
      await kafka.reset()
    }
    expect(handled).toEqual(['a', 'b', 'c'])
  },
)

fullTest('an admin client with the same client ID gets the true end offset', async () => {
  const { kafka, consume, connected } = await application()
  const admin = await connected('admin')
  await consume('billing')
  await kafka.produce('orders', 'a')
  await kafka.waitForNoLag('billing', PATIENT)
  await kafka.reset()
  const fault = kafka.faults.add({ api: 'OffsetFetch', times: 1, then: { delay: '1h' } })
  await kafka.produce('orders', 'b', 'c')
  await stepUntil(() => fault.fired > 0)
  expect(await admin.fetchTopicOffsets('orders')).toMatchObject([{ high: '2' }])
  await kafka.reset()
})

fullTest('restores leaders, configuration and deleted topics', async () => {
  const { kafka, connected } = await application({ brokers: 3, topics: { orders: 3, invoices: 3 } })
  const admin = await connected('admin')
  const leaders = async () => {
    const { topics } = await admin.fetchTopicMetadata({ topics: ['orders', 'invoices'] })
    const lines = topics.flatMap(({ name, partitions }) =>
      partitions.map(
        (one) => `${name}-${one.partitionId} ${one.leader} ${one.replicas} ${one.isr.length}`,
      ),
    )
    return lines.sort()
  }
  const before = await leaders()
  await kafka.produce('orders', 'a', 'b', 'c')
  const configEntries = [{ name: 'max.message.bytes', value: '100' }]
  await admin.alterConfigs({ resources: [{ type: 2, name: 'orders', configEntries }] })
  await admin.deleteTopics({ topics: ['invoices'] })
  for (const partition of [0, 1, 2]) await kafka.moveLeader('orders', partition, 2)
  await kafka.stopBroker(2)
  await kafka.reset()
  expect(await leaders()).toEqual(before)
  await kafka.produce('orders', { partition: 0, value: 'x'.repeat(200) })
  for (const leader of [1, 2, 3]) {
    await kafka.moveLeader('orders', 0, leader)
    expect(await kafka.records('orders')).toMatchObject([{ offset: 0, value: 'x'.repeat(200) }])
  }
})

sampledTest(2).each(['hang', { delay: '1h' }] as const)(
  'ends the effect of the fault %j',
  async (then) => {
    const { kafka, consume } = await application()
    const handled = await consume('billing')
    const fault = kafka.faults.add({ api: 'Fetch', then })
    await stepUntil(() => fault.fired > 0)
    await kafka.reset()
    await kafka.produce('orders', 'a')
    // kafkajs would give up on the request after 35 seconds.
    await kafka.waitForNoLag('billing', { timeoutMs: 25_000 })
    expect(handled).toEqual(['a'])
  },
)

fullTest('names a group that does not finish, and discards its transactional commit', async () => {
  const { kafka, consume, connected } = await application()
  fixtureOf(kafka).cluster.running().instruments.traffic.activity.handlerTimeoutMs = 2000
  const producer = await connected('producer', { transactionalId: 'billing' })
  const gates = []
  const work = async ({ offset }) => {
    await new Promise((resolve) => gates.push(resolve))
    const transaction = await producer.transaction()
    const partitions = [{ partition: 0, offset: String(Number(offset) + 1) }]
    await transaction.sendOffsets({
      consumerGroupId: 'billing',
      topics: [{ topic: 'orders', partitions }],
    })
    await transaction.commit()
  }
  await consume('billing', { work, autoCommit: false })
  await kafka.produce('orders', 'old')
  await stepUntil(() => gates.length === 1)
  await expect(kafka.reset()).rejects.toThrow('A handler of group billing was still running')
  await kafka.reset()
  await kafka.produce('orders', 'new')
  gates[0]()
  await stepUntil(() => gates.length === 2)
  expect(await kafka.lag('billing')).toBe(1)
  gates[1]()
  await kafka.waitForNoLag('billing', PATIENT)
})

fullTest.each(['commit', 'abort'])(
  'a transaction can %s after a reset, without a trace',
  async (end) => {
    const { kafka, connected, contents, warnings } = await application()
    const producer = await connected('producer', { transactionalId: 'tx' })
    const begin = async (value) => {
      const transaction = await producer.transaction()
      await transaction.send({ topic: 'invoices', messages: [{ value }] })
      return transaction
    }
    const open = await begin('old')
    await kafka.reset()
    expect(warnings).toEqual([expect.stringContaining('transaction tx')])
    expect(await kafka.diagnostics()).toContain(warnings[0])
    await open[end]()
    await (await begin('new')).commit()
    await kafka.waitFor('invoices', undefined, PATIENT)
    expect(await contents('invoices')).toEqual(['0:new'])
  },
)

test('removes a static member that has closed', async () => {
  const { kafka } = await application()
  const client = plainClient(kafka)
  const member = { groupId: 'billing', memberId: 'one', instanceId: 'pod-1' }
  const join = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['orders'], topicPartitions: [] }
  await coordinatorOf(client, 'billing')
  while (
    (await client.send(ConsumerGroupHeartbeat, { ...member, ...join, memberEpoch: 0 })).errorCode
  );
  await client.send(ConsumerGroupHeartbeat, { ...member, memberEpoch: -2 })
  await client.close()
  await kafka.reset()
  await expect(kafka.lag('billing', { timeoutMs: 0 })).rejects.toThrow('There are no groups')
})

fullTest(
  'waitForNoLag() waits for a chain of groups, and names the one that is behind',
  async () => {
    const { kafka, consume, connected } = await application()
    await kafka.waitForNoLag()
    const producer = await connected('producer')
    const gates = []
    const work = () => new Promise<void>((resolve) => gates.push(resolve))
    const shipped = await consume('shipping', { topic: 'invoices', work })
    await consume('billing', {
      work: ({ value }) => producer.send({ topic: 'invoices', messages: [{ value }] }),
    })
    await kafka.produce('orders', 'a')
    const finished = kafka.waitForNoLag(PATIENT).then(() => [...shipped])
    await kafka.waitForNoLag('billing', PATIENT)
    await expect(kafka.waitForNoLag({ timeoutMs: 50 })).rejects.toThrow(
      'group shipping still has lag',
    )
    await stepUntil(() => gates.length === 1)
    gates[0]()
    expect(await finished).toEqual(['a'])
  },
)

test('a Fetch rule affects a waiting fetch, and only the group that it names', async () => {
  const { kafka, consume } = await application()
  const [billed, shipped] = [await consume('billing'), await consume('shipping')]
  const fault = kafka.faults.add({ api: 'Fetch', group: 'billing', then: 'hang' })
  await kafka.produce('orders', 'a')
  await kafka.waitForNoLag('shipping', PATIENT)
  await stepUntil(() => fault.fired > 0)
  expect([billed, shipped]).toEqual([[], ['a']])
  await kafka.reset()
})

test('each rule counts all matching requests', async () => {
  const { kafka, connected, warnings } = await application()
  const then = { error: 'NOT_ENOUGH_REPLICAS' } as const
  for (const nth of [1, 2]) kafka.faults.add({ api: 'Produce', nth, then })
  await (await connected('producer')).send({ topic: 'orders', messages: [{ value: 'a' }] })
  expect(kafka.requests('Produce').map(({ error }) => error)).toEqual([
    then.error,
    then.error,
    null,
  ])
  expect(warnings).toEqual([])
})

test('stores a new commit of a consumer that had finished before the reset', async () => {
  const { kafka, connected } = await application()
  const consumer = await connected('consumer', { groupId: 'billing', maxWaitTimeInMs: 50 })
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await kafka.produce('orders', 'a', 'b', 'c')
  await consumer.run({ eachBatch: async ({ pause }) => void pause() })
  await kafka.waitForNoLag('billing', PATIENT)
  await kafka.reset()
  await kafka.produce('orders', 'd', 'e', 'f')
  await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '2' }])
  expect(await kafka.lag('billing')).toBe(1)
})

fullTest('names a group whose rebalance has not ended', async () => {
  const { kafka, warnings } = await application({
    config: { 'group.initial.rebalance.delay.ms': '600000' },
  })
  const client = plainClient(kafka)
  await coordinatorOf(client, 'replies')
  const protocols = [{ name: 'any', metadata: Buffer.alloc(0) }]
  const timeouts = { sessionTimeoutMs: 600_000, rebalanceTimeoutMs: 600_000 }
  const request = { groupId: 'replies', protocolType: 'test', protocols, ...timeouts }
  let memberId = ''
  while (memberId === '') ({ memberId } = await client.send(JoinGroup, { ...request, memberId }))
  const joining = client.send(JoinGroup, { ...request, memberId }).catch(() => {})
  await stepUntil(() => kafka.requests('JoinGroup').some(({ body }) => body.memberId === memberId))
  await kafka.reset()
  expect(warnings).toEqual([expect.stringContaining('the rebalance of group replies')])
  await Promise.all([client.close(), joining])
})

test('a response lists a topic once if a rule fails only one of its partitions', async () => {
  const { kafka } = await application({ topics: { orders: 2 } })
  const client = plainClient(kafka)
  kafka.faults.add({ api: 'ListOffsets', partition: 1, then: { error: 'LEADER_NOT_AVAILABLE' } })
  const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, timestamp: -1 }))
  const request = { replicaId: -1, isolationLevel: 0, topics: [{ name: 'orders', partitions }] }
  const { topics } = await client.send(ListOffsets, request)
  await client.close()
  expect(topics).toMatchObject([{ partitions: [{ errorCode: 0 }, { errorCode: 5 }] }])
})

fullTest('waits for a removed member whose commit has not reached the coordinator', async () => {
  const { kafka, warnings } = await application()
  const client = plainClient(kafka)
  const member = { groupId: 'billing', memberId: 'one' }
  const join = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['orders'], topicPartitions: [] }
  await coordinatorOf(client, 'billing')
  while (
    (await client.send(ConsumerGroupHeartbeat, { ...member, ...join, memberEpoch: 0 })).errorCode
  );
  await kafka.clock.advance('1m', { sessions: true })
  await client.send(OffsetCommit, { ...member, topics: [] })
  await kafka.reset()
  await client.close()
  expect(warnings).toEqual([
    expect.stringMatching(/stopped waiting for group billing.*has finished/),
  ])
})

test.each([
  [true, 0],
  [false, 1],
])('after OFFSET_OUT_OF_RANGE and a reset (%s), `latest` is %i', async (resets, offset) => {
  const { kafka } = await application()
  const client = plainClient(kafka)
  const { topicId } = await client.topic('orders')
  const fetched = [{ partition: 0, fetchOffset: 5, partitionMaxBytes: 1000 }]
  const topics = [{ topicId, partitions: fetched }]
  await client.send(Fetch, { maxWaitMs: 0, minBytes: 0, topics, forgottenTopicsData: [] })
  if (resets) await kafka.reset()
  await kafka.produce('orders', 'a')
  const partitions = [{ partitionIndex: 0, timestamp: -1 }]
  const request = { replicaId: -1, isolationLevel: 0, topics: [{ name: 'orders', partitions }] }
  const response = await client.send(ListOffsets, request)
  await client.close()
  expect(response.topics).toMatchObject([{ partitions: [{ offset }] }])
})

test('restores a deleted topic although an automatic creation overtakes the reset', async () => {
  const { kafka, connected } = await application({ topics: { orders: 2 } })
  const admin = await connected('admin')
  await admin.deleteTopics({ topics: ['orders'] })
  const original = Reflect.get(Link.prototype, 'call')
  const spy = vi.spyOn(Link.prototype, 'call')
  onTestFinished(() => spy.mockRestore())
  let hasOvertaken = false
  spy.mockImplementation(async function (this: Link, call) {
    if (call.api.name === 'CreateTopics' && !hasOvertaken) {
      hasOvertaken = true
      await kafka.createTopic('orders', 1)
    }
    return original.call(this, call)
  })
  await kafka.reset()
  expect(hasOvertaken).toBe(true)
  expect(await admin.fetchTopicOffsets('orders')).toHaveLength(2)
})

function plainClient(kafka) {
  const bootstrap = [{ host: '127.0.0.1', port: Number(kafka.bootstrapServers.split(':')[1]) }]
  return new Client({ network: tcpNetwork(), clock: systemClock(), bootstrap })
}

test('the broker does not blame a client for a topic that a reset has deleted', async () => {
  const { kafka, connected } = await application()
  const producer = await connected('producer')
  const send = () => producer.send({ topic: 'events', messages: [{ value: 'a' }] })
  await send()
  await kafka.reset()
  await send()
  expect(await kafka.diagnostics()).not.toContain('Stop that client')
})

fullTest('waits until a consumer has found the successor of its coordinator', async () => {
  const { kafka, consume, connected, warnings } = await application({ brokers: 3 })
  const handled = await consume('billing')
  const admin = await connected('admin')
  const { topics } = await admin.fetchTopicMetadata({ topics: ['__consumer_offsets'] })
  const { partitions } = topics[0]
  const index = partitionFor('billing', partitions.length)
  await kafka.restartBroker(partitions.find(({ partitionId }) => partitionId === index).leader)
  await kafka.reset()
  await kafka.produce('orders', 'b')
  await kafka.waitForNoLag('billing', PATIENT)
  expect(kafka.requests().filter(({ error }) => error === 'NOT_COORDINATOR')).toEqual([])
  expect(handled).toEqual(['b'])
  expect(warnings).toEqual([])
})
