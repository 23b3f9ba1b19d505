// Tests share groups on a complete broker: record delivery, acknowledgement and crash recovery.
import { expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { AlterClientQuotas } from '../../../protocol/api/49-alter-client-quotas.ts'
import { ShareGroupHeartbeat } from '../../../protocol/api/76-share-group-heartbeat.ts'
import { errorName } from '../../../protocol/errors.ts'
import { ACKNOWLEDGE } from '../../../src/broker/share/share-partition.ts'
import { AclHarness } from '../../support/acl-harness.ts'
import { batchOf, recordsIn } from '../../support/batches.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { changeConfig } from '../../support/configs.ts'
import { denyDecoderMemory } from '../../support/decoder-memory.ts'
import { append, createTopic, produced, produceDraft } from '../../support/requests.ts'
import {
  enableShareGroups,
  findShareCoordinator,
  initializeGroup,
  ShareMember,
  sharedIn,
} from '../../support/share-member.ts'
import { TxnProducer } from '../../support/txn-producer.ts'

const { accept, release, reject, renew } = ACKNOWLEDGE
const LOCK_MS = 30_000
const GROUP = 32

async function setUp({
  set = [],
  group = {},
  startOffset = 0,
}: { set?: string[]; group?: Record<string, string>; startOffset?: number } = {}) {
  const bench = await BrokerHarness.start({
    set: [
      'share.coordinator.state.topic.num.partitions=2',
      'transaction.state.log.num.partitions=2',
      ...set,
    ],
  })
  const link = bench.link()
  enableShareGroups(link)
  const topicId = createTopic(link, 't', { configs: { 'message.timestamp.type': 'LogAppendTime' } })
  for (const [key, text] of Object.entries(group)) {
    expect(changeConfig(link, 'g', key, { type: GROUP, text })).toBe(0)
  }
  findShareCoordinator(link, 'g', topicId)
  bench.advance(1000)
  expect(initializeGroup(link, 'g', topicId, { startOffset })).toEqual(['NONE'])
  const member = (memberId = 'a', of = bench.link()) => new ShareMember(of, topicId, { memberId })
  return { bench, link, topicId, member }
}

test('each record goes to one member, and to another after it is released', async () => {
  const { link, member } = await setUp()
  append(link, 't', ['one', 'two'])
  append(link, 't', ['three'])
  const [a, b] = [member('a'), member('b')]
  expect(a.fetch({ maxRecords: 2 })).toEqual({ acquired: ['0-1 x1'], values: ['one', 'two'] })
  expect(b.fetch()).toEqual({ acquired: ['2-2 x1'], values: ['three'] })
  expect(a.acknowledge(0, 1, [accept, release])).toBe('NONE')
  expect(b.fetch().acquired).toEqual(['1-1 x2'])
  expect(a.acknowledge(1, 1)).toBe('INVALID_RECORD_STATE')
  expect(b.acknowledge(1, 2)).toBe('NONE')
  expect(a.fetch()).toEqual({ acquired: [], values: [] })
})

test('a fetch waits for new or released records', async () => {
  const { bench, link, member } = await setUp()
  const [a, b] = [member('a'), member('b')]
  const first = a.send({ maxWaitMs: 5000 })
  bench.settle()
  expect(first.response).toBe(undefined)
  append(link, 't', ['one'])
  expect(sharedIn(first.response).acquired).toEqual(['0-0 x1'])
  const second = b.send({ maxWaitMs: 60_000 })
  bench.advance(LOCK_MS - 100)
  expect(second.response).toBe(undefined)
  bench.advance(200)
  expect(sharedIn(second.response)).toEqual({ acquired: ['0-0 x2'], values: ['one'] })
  const third = a.send({ maxWaitMs: 500 })
  bench.advance(600)
  expect(sharedIn(third.response)).toEqual({ acquired: [], values: [] })
})

test('only the first fetch of a session lists partitions without records', async () => {
  const { topicId, member } = await setUp()
  const a = member()
  const [{ topicId: named, partitions }] = a.sendRequest().responses
  expect(named).toBe(topicId)
  expect(partitions).toMatchObject([{ partitionIndex: 0, errorCode: 0, acquiredRecords: [] }])
  expect(a.sendRequest().responses).toEqual([])
})

test('a fetch can carry acknowledgements', async () => {
  const { link, member } = await setUp()
  append(link, 't', ['one', 'two', 'three'])
  const a = member()
  expect(a.fetch({ maxRecords: 1, shareAcquireMode: 1 }).acquired).toEqual(['0-0 x1'])
  const said = [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [accept] }]
  const { responses } = a.sendRequest({ said })
  expect(responses[0].partitions[0]).toMatchObject({
    acknowledgeErrorCode: 0,
    acquiredRecords: [{ firstOffset: 1 }],
  })
  expect(a.acknowledge(0, 0)).toBe('NONE')
  expect(a.acknowledge(1, 1, renew)).toBe('NONE')
})

test("closing a connection releases its member's acquired records", async () => {
  const { bench, link, member } = await setUp()
  append(link, 't', ['one'])
  const own = bench.link()
  expect(member('a', own).fetch().acquired).toEqual(['0-0 x1'])
  const b = member('b')
  expect(b.fetch().acquired).toEqual([])
  const waiting = b.send({ maxWaitMs: 5000 })
  own.close()
  expect(sharedIn(waiting.response).acquired).toEqual(['0-0 x2'])
})

test('closing a session applies its acknowledgements and releases the other records', async () => {
  const { link, member } = await setUp()
  append(link, 't', ['one', 'two'])
  const a = member()
  expect(a.fetch().acquired).toEqual(['0-1 x1'])
  expect(a.acknowledge(0, 0, accept, { shareSessionEpoch: -1 })).toBe('NONE')
  expect(a.fetch().error).toBe('SHARE_SESSION_NOT_FOUND')
  expect(member('b').fetch()).toEqual({ acquired: ['1-1 x2'], values: ['one', 'two'] })
})

test('checks session epochs and limits the number of sessions', async () => {
  const { bench, member } = await setUp({
    set: ['group.share.max.share.sessions=1', 'group.share.max.size=1'],
  })
  const a = member()
  expect(a.acknowledge(0, 0)).toBe('INVALID_SHARE_SESSION_EPOCH')
  expect(a.fetch({ shareSessionEpoch: 1 }).error).toBe('SHARE_SESSION_NOT_FOUND')
  expect(a.fetch().values).toEqual([])
  expect(a.fetch({ shareSessionEpoch: 5 }).error).toBe('INVALID_SHARE_SESSION_EPOCH')
  const second = member('b').send({ maxWaitMs: 500 })
  bench.advance(400)
  expect(second.response).toBe(undefined)
  bench.advance(200)
  expect(sharedIn(second.response).error).toBe('SHARE_SESSION_LIMIT_REACHED')
})

test.each([0, 500])(
  'a new session gets the slot of one whose connection is just closing (maxWaitMs %i)',
  async (maxWaitMs) => {
    const { bench, link, member } = await setUp({
      set: ['group.share.max.share.sessions=1', 'group.share.max.size=1'],
    })
    append(link, 't', ['one'])
    const first = bench.link()
    expect(member('a', first).fetch().values).toEqual(['one'])
    // The broker reads these requests before it notices the end of the first connection.
    const [b, c] = [member('b'), member('c')]
    const [second, third] = [b.send({ maxWaitMs }), c.send({ maxWaitMs })]
    first.close()
    bench.advance(1)
    expect(sharedIn(second.response).acquired).toEqual(['0-0 x2'])
    bench.advance(500)
    expect(sharedIn(third.response).error).toBe('SHARE_SESSION_LIMIT_REACHED')
    expect(b.acknowledge(0, 0)).toBe('NONE')
  },
)

test('a fetch for a group without share state fails', async () => {
  const { bench, link, topicId } = await setUp()
  append(link, 't', ['one'])
  const stranger = new ShareMember(bench.link(), topicId, { groupId: 'other' })
  const requested = stranger.send({ maxWaitMs: 60_000 })
  bench.settle()
  expect(sharedIn(requested.response).error).toBe('UNKNOWN_SERVER_ERROR')
})

test('accepted records stay accepted after a crash, and the others are redelivered', async () => {
  const { bench, link, topicId, member } = await setUp()
  append(link, 't', ['one', 'two', 'three'])
  append(link, 't', ['four'])
  const a = member()
  a.fetch()
  expect(a.acknowledge(0, 1, [accept, release])).toBe('NONE')
  bench.crash()
  await bench.start()
  const b = new ShareMember(bench.link(), topicId, { memberId: 'b' })
  const waiting = b.send({ maxWaitMs: 60_000, maxRecords: 1 })
  bench.advance(10_000)
  // The records now come from the file, and only the batches with acquired records are sent.
  expect(sharedIn(waiting.response)).toEqual({
    acquired: ['1-1 x2'],
    values: ['one', 'two', 'three'],
  })
  expect(b.fetch()).toEqual({
    acquired: ['2-3 x1'],
    values: ['one', 'two', 'three', 'four'],
  })
})

test('a new group starts at the position given by share.auto.offset.reset', async () => {
  const start = async (reset) => {
    const { bench, link, member } = await setUp({
      group: { 'share.auto.offset.reset': reset },
      startOffset: -1,
    })
    append(link, 't', ['old'])
    // Idle connections are closed during this hour.
    bench.advance(3_600_000)
    const later = bench.link()
    append(later, 't', ['newer'])
    const a = member()
    const before = a.fetch().values
    append(later, 't', ['newest'])
    return [...before, ...a.fetch().values]
  }
  expect(await start('latest')).toEqual(['newest'])
  expect(await start('earliest')).toEqual(['old', 'newer', 'newest'])
  expect(await start('by_duration:PT30M')).toEqual(['newer', 'newest'])
})

test('a read_committed group gets no records of open or aborted transactions', async () => {
  const { link, member } = await setUp({ group: { 'share.isolation.level': 'read_committed' } })
  const producer = new TxnProducer(link, 'p')
  producer.findCoordinator()
  producer.init()
  producer.run('t', ['lost'], false)
  producer.run('t', ['kept'], true)
  producer.add('t')
  producer.produce('t', ['open'])
  const shared = member().fetch()
  expect(shared.acquired).toEqual(['1-3 x1'])
  expect(shared.values).toContain('kept')
})

test('rejected and undeliverable records go to the dead-letter topic with their origin', async () => {
  const { bench, link, member } = await setUp({
    set: ['errors.deadletterqueue.auto.create.topics.enable=true'],
    group: {
      'errors.deadletterqueue.topic.name': 'dlq.t',
      'errors.deadletterqueue.copy.record.enable': 'true',
      'share.delivery.count.limit': '2',
    },
  })
  append(link, 't', ['good', 'bad', 'worse'])
  const a = member()
  a.fetch()
  expect(a.acknowledge(0, 2, [accept, reject, release])).toBe('NONE')
  expect(a.fetch().acquired).toEqual(['2-2 x2'])
  bench.advance(LOCK_MS + 5000)
  const letters = [0, 1].flatMap((partition) => lettersIn(link, partition))
  expect(letters).toEqual([
    {
      value: 'bad',
      '__dlq.errors.topic': 't',
      '__dlq.errors.partition': '0',
      '__dlq.errors.offset': '1',
      '__dlq.errors.group': 'g',
      '__dlq.errors.delivery.count': '1',
      '__dlq.errors.message': 'Offset rejected by client.',
    },
    expect.objectContaining({
      value: 'worse',
      '__dlq.errors.delivery.count': '2',
      '__dlq.errors.message': 'Offset delivery count exceeded the threshold.',
    }),
  ])
  expect(a.fetch().acquired).toEqual([])
})

function lettersIn(link, partition) {
  const partitions = [{ partition, fetchOffset: 0, partitionMaxBytes: 1 << 20 }]
  const response = link.sendRequest(Fetch, 12, {
    maxWaitMs: 0,
    minBytes: 0,
    topics: [{ topic: 'dlq.t', partitions }],
  })
  return recordsIn(response.responses[0].partitions[0].records).map(({ value, headers }) => ({
    value: String(value),
    ...Object.fromEntries(headers.map((one) => [one.key, String(one.value)])),
  }))
}

test('a throttled client gets its records later, without an extra delivery attempt', async () => {
  const { bench, link, topicId } = await setUp()
  const entity = [{ entityType: 'client-id', entityName: 'shop' }]
  const ops = [{ key: 'consumer_byte_rate', value: 1000, remove: false }]
  link.sendRequest(AlterClientQuotas, 1, { entries: [{ entity, ops }], validateOnly: false })
  for (let i = 0; i < 3; i++) append(link, 't', ['x'.repeat(4000)])
  const shop = new ShareMember(bench.link({ clientId: 'shop' }), topicId)
  expect(shop.fetch({ maxRecords: 1 }).acquired).toEqual(['0-0 x1'])
  expect(shop.fetch({ maxRecords: 1 }).acquired).toEqual(['1-1 x1'])
  const throttled = shop.sendRequest({ maxRecords: 1 })
  expect([throttled.throttleTimeMs > 0, throttled.responses]).toEqual([true, []])
  bench.advance(15_000)
  expect(shop.fetch({ maxRecords: 1 }).acquired).toEqual(['2-2 x1'])
})

test('members need READ on the group and on the topic', async () => {
  const bench = await AclHarness.start(['share.coordinator.state.topic.num.partitions=2'])
  const admin = bench.broker.link()
  enableShareGroups(admin)
  const topicId = createTopic(admin, 't')
  findShareCoordinator(admin, 'g', topicId)
  bench.broker.advance(1000)
  initializeGroup(admin, 'g', topicId)
  append(admin, 't', ['one'])
  const alice = new ShareMember(bench.as('alice'), topicId)
  expect(alice.fetch().error).toBe('GROUP_AUTHORIZATION_FAILED')
  expect(alice.acknowledge(0, 0)).toBe('GROUP_AUTHORIZATION_FAILED')
  bench.allow('alice', ['READ', 'GROUP', 'g'])
  expect(alice.fetch().error).toBe('TOPIC_AUTHORIZATION_FAILED')
  expect(alice.acknowledge(0, 0)).toBe('TOPIC_AUTHORIZATION_FAILED')
  bench.allow('alice', ['READ', 'TOPIC', 't'])
  const shared = alice.send({ maxWaitMs: 100 })
  bench.broker.advance(200)
  expect(sharedIn(shared.response).acquired).toEqual(['0-0 x1'])
  await bench.stop()
})

test('the group restarts from offset 0 after its topic is cleared', async () => {
  const { bench, link, member } = await setUp()
  append(link, 't', ['one', 'two'])
  const a = member()
  a.fetch()
  expect(a.acknowledge(0, 0)).toBe('NONE')
  const waiting = a.send({ maxWaitMs: 5000 })
  await bench.settled(bench.broker().logs.clear('t'))
  append(link, 't', ['three'])
  expect(sharedIn(waiting.response)).toEqual({ acquired: ['0-0 x1'], values: ['three'] })
  // This also holds for a new leader that loads the group's persisted state.
  expect(a.acknowledge(0, 0, release, { shareSessionEpoch: -1 })).toBe('NONE')
  append(link, 't', ['four'])
  const { acquired, values } = member('b').fetch()
  expect({ acquired, values }).toEqual({
    acquired: ['0-0 x2', '1-1 x1'],
    values: ['three', 'four'],
  })
})

test("a new group's share state is initialized when its first member joins", async () => {
  const bench = await BrokerHarness.start({
    set: ['share.coordinator.state.topic.num.partitions=2'],
  })
  const link = bench.link()
  enableShareGroups(link)
  const topicId = createTopic(link, 't')
  const reset = { type: GROUP, text: 'earliest' }
  expect(changeConfig(link, 'g', 'share.auto.offset.reset', reset)).toBe(0)
  append(link, 't', ['one', 'two'])
  link.sendRequest(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ['g'] })
  bench.advance(1000)
  const memberId = 'aaaaaaaaaaaaaaaaaaaaaA'
  const assigned = []
  for (let memberEpoch = 0, beats = 0; beats < 5 && assigned.length === 0; beats++) {
    const subscribedTopicNames = beats === 0 ? ['t'] : null
    const beat = { groupId: 'g', memberId, memberEpoch, subscribedTopicNames }
    const response = link.sendRequest(ShareGroupHeartbeat, 1, beat)
    memberEpoch = response.memberEpoch
    assigned.push(...(response.assignment?.topicPartitions ?? []))
    bench.advance(3000)
  }
  expect(assigned).toEqual([{ topicId, partitions: [0] }])
  const a = new ShareMember(bench.link(), topicId, { memberId })
  expect(a.fetch()).toEqual({ acquired: ['0-1 x1'], values: ['one', 'two'] })
  expect(a.acknowledge(0, 1)).toBe('NONE')
})

test('members keep their records while the disk is full', async () => {
  const { bench, link, member } = await setUp()
  append(link, 't', ['one', 'two'])
  const [a, b] = [member('a'), member('b')]
  expect(a.fetch()).toEqual({ acquired: ['0-1 x1'], values: ['one', 'two'] })
  const plenty = 2 ** 40
  bench.files.limit(DATA, plenty)
  bench.files.limit(DATA, plenty - bench.files.space(DATA).usableBytes)
  const draft = produceDraft('t', batchOf(['three']), { acks: -1 })
  expect(errorName(produced(link.sendRequest(Produce, 9, draft)).errorCode)).toBe(
    'KAFKA_STORAGE_ERROR',
  )
  expect(b.fetch()).toEqual({ error: 'KAFKA_STORAGE_ERROR' })
  bench.files.limit(DATA, Infinity)
  bench.advance(10_000)
  append(link, 't', ['three'])
  expect(b.fetch()).toEqual({ acquired: ['2-2 x1'], values: ['three'] })
  expect(a.acknowledge(0, 1)).toBe('NONE')
  await bench.stop()
})

test('retries the copy for a dead letter if the decoder has no memory', async () => {
  const { bench, link, member } = await setUp({
    set: ['errors.deadletterqueue.auto.create.topics.enable=true'],
    group: {
      'errors.deadletterqueue.topic.name': 'dlq.t',
      'errors.deadletterqueue.copy.record.enable': 'true',
    },
  })
  link.sendRequest(Produce, 9, produceDraft('t', batchOf(['a'], { codec: 4 })))
  const a = member()
  a.fetch()
  const restore = denyDecoderMemory()
  expect(a.acknowledge(0, 0, reject)).toBe('NONE')
  bench.advance(3000)
  restore()
  bench.advance(20_000)
  expect(lettersIn(link, 0).map(({ value }) => value)).toEqual(['a'])
})

test('copies rejected records of several batches after the last member has closed', async () => {
  const { bench, link, member } = await setUp({
    set: ['errors.deadletterqueue.auto.create.topics.enable=true'],
    group: {
      'errors.deadletterqueue.topic.name': 'dlq.t',
      'errors.deadletterqueue.copy.record.enable': 'true',
    },
  })
  for (const values of [['a'], ['b', 'c'], ['d', 'e']]) append(link, 't', values)
  const a = member()
  a.fetch()
  expect(a.acknowledge(0, 3, reject, { shareSessionEpoch: -1 })).toBe('NONE')
  bench.advance(5000)
  expect(member('b').fetch().acquired).toEqual(['4-4 x2'])
  expect(lettersIn(link, 0).map(({ value }) => value)).toEqual(['a', 'b', 'c', 'd'])
})

test.each([
  [600, 900],
  [2000, 2000],
])('a backlog satisfies minBytes %i with maxBytes %i', async (minBytes, maxBytes) => {
  const { bench, link } = await setUp()
  const topicId = createTopic(link, 'wide', { partitions: 3 })
  initializeGroup(link, 'g', topicId, { partitions: 3 })
  const request = { partitions: [0, 1, 2], minBytes, maxBytes, maxWaitMs: 5000 }
  const sent = new ShareMember(bench.link(), topicId).send(request)
  append(link, 'wide', ['x'.repeat(400)])
  bench.advance(100)
  expect(sent.response).toBeUndefined()
  for (let i = 0; i < 9; i++) append(link, 'wide', ['x'.repeat(400)], i % 3)
  bench.advance(100)
  expect(sent.response).toBeDefined()
})
