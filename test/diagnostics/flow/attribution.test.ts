// Tests that a connection is not counted for the wrong group when clients share an ID.
import { beforeEach, expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { append, read } from '../../support/requests.ts'
import { sampleSize } from '../../support/sample.ts'
import { Consumer, Watched } from './watched.ts'
import { fullTest } from '../../support/full-test.ts'

let broker: Watched
const write = (...values: string[]) => append(broker.link('shop'), 'orders', values)

beforeEach(async () => {
  broker = await Watched.start()
  write('a', 'b')
})

function commitWithoutMember(groupId: string, committedOffset: number) {
  const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: null }]
  const link = broker.link()
  const topics = [{ name: 'orders', partitions }]
  link.sendRequest(OffsetCommit, 9, {
    groupId,
    memberId: '',
    generationIdOrMemberEpoch: -1,
    topics,
  })
  return link
}

test('a lookup of all offsets does not give the group the next reader', async () => {
  commitWithoutMember('stopped', 0).sendRequest(OffsetFetch, 7, {
    groupId: 'stopped',
    topics: null,
  })
  read(broker.link(), 'orders')
  expect(await broker.deliveries(0)).toEqual({ stopped: 0, rdkafka: 1 })
})

test('a lookup of one partition gives the group the next reader', async () => {
  const topics = [{ name: 'orders', partitionIndexes: [0] }]
  broker.link().sendRequest(OffsetFetch, 8, { groups: [{ groupId: 'manual', topics }] })
  read(broker.link(), 'orders')
  expect(await broker.deliveries(0)).toEqual({ manual: 1 })
})

test('rewinding a group does not give it an unrelated reader', async () => {
  read(broker.link(), 'orders')
  commitWithoutMember('stopped', 0)
  expect(await broker.deliveries(0)).toEqual({ stopped: 0, rdkafka: 1 })
})

test('a reader belongs to a committer without membership, unless it outlives it', async () => {
  const reader = broker.link()
  read(reader, 'orders')
  const committer = commitWithoutMember('manual', 2)
  expect(await broker.deliveries(0)).toEqual({ manual: 1 })
  broker.close(committer)
  broker.harness.advance(2000)
  read(reader, 'orders', { offset: 2 })
  expect(await broker.deliveries(0)).toEqual({ manual: '0+' })
  commitWithoutMember('manual', 2)
  expect(await broker.deliveries(0)).toEqual({ manual: 1 })
})

test('a commit before the first fetch does not take the connection of another group', async () => {
  const billing = broker.consumer('billing')
  broker.consumer('audit').fetch(0)
  billing.commit(0)
  expect(await broker.deliveries(0)).toEqual({ billing: '0+', audit: '0+' })
})

test('a consumer that seeks is not taken for a group without offsets', async () => {
  commitWithoutMember('billing', 2)
  const [billing, audit] = [broker.consumer('billing'), broker.consumer('audit')]
  billing.fetch(0)
  audit.fetch(2)
  expect(await broker.deliveries(0)).toEqual({ billing: '0+', audit: '0+' })
  expect((await broker.flow()).notes.join()).toContain('client.id')
})

test('commits rule out the connections that are behind', async () => {
  const consumers = ['a', 'b', 'slow'].map((group) => broker.consumer(group))
  for (const consumer of consumers) consumer.fetch(0)
  write('c')
  const fast = consumers.slice(0, 2).map((consumer) => consumer.fetch(2))
  for (const consumer of fast) consumer.commit(3)
  expect(await broker.deliveries(2)).toEqual({ a: 1, b: 1, slow: 0 })
})

test('a consumer that fetches before it rejoins keeps its group', async () => {
  const billing = new Consumer(broker, 'billing', 'rdkafka').fetch(2).join(['orders'])
  write('c')
  broker.harness.advance(10)
  billing.fetch(2)
  expect(await broker.deliveries(2)).toMatchObject({ billing: '0+' })
  billing.commit(3)
  expect(await broker.deliveries(2)).toEqual({ billing: 1 })
})

test('a member that has not fetched does not take an earlier reader', async () => {
  read(broker.link(), 'orders')
  const billing = broker.consumer('billing').commit(2)
  billing.fetch(2)
  expect(await broker.deliveries(0)).toEqual({ billing: 0, rdkafka: 1 })
})

test('the connection pool of a producer without a client ID is one producer', async () => {
  for (const topic of ['orders', 'orders', 'payments']) append(broker.link(''), topic, ['a'])
  expect(await broker.edges()).toEqual([
    '(no client ID) #1 > orders: 2',
    '(no client ID) #2 > payments: 1',
    'shop > orders: 2',
  ])
})

fullTest(
  '100 groups that start together have exact counts only while their readers agree',
  async () => {
    const consumers = Array.from({ length: 100 }, (_, i) => broker.consumer(`group-${i}`))
    for (const consumer of consumers) consumer.fetch(0)
    expect(Object.values(await broker.deliveries(0))).toEqual(Array(100).fill(1))
    write('c')
    consumers[0].fetch(2)
    broker.consumer('late').fetch(2)
    expect(await broker.deliveries(2)).toMatchObject({ 'group-0': '0+', 'group-1': '0+', late: 1 })
  },
)

const SEEDS = Array.from({ length: sampleSize(60, 1) }, (_, seed) => seed)

test.each(SEEDS)('counts no delivery for the wrong group (seed %d)', async (seed) => {
  const random = seededRandom(seed)
  const groups = ['a', 'b', 'c'].map((name) => {
    return { name, consumer: undefined as Consumer, position: 0, committed: 0, received: [] }
  })
  let end = 2
  for (let step = 0; step < 60; step++) {
    const group = groups[random.uint32() % groups.length]
    const action = random.uint32() % 8
    if (group.consumer === undefined) {
      group.consumer = broker.consumer(group.name)
      group.position = group.committed
    } else if (action < 3) {
      group.consumer.fetch(group.position)
      while (group.position < end) group.received.push(group.position++)
    } else if (action < 5) group.consumer.commit((group.committed = group.position))
    else if (action < 7) write(`record ${end++}`)
    else {
      group.consumer.exit()
      group.consumer = undefined
    }
    broker.harness.advance(300)
  }
  for (let offset = 0; offset < end; offset++) {
    for (const { name, deliveries, isExact } of (await broker.way(offset)).readers) {
      const { received } = groups.find((one) => one.name === name)
      const { length } = received.filter((one) => one === offset)
      expect(deliveries).toBe(isExact ? length : Math.min(deliveries, length))
    }
  }
})
