// Consumer, consume() and Follower against topics that are recreated and leaders that change.
import { expect, test } from 'vitest'
import { Codecs } from '../../protocol/records/index.ts'
import { increasePartitions } from '../../src/client/admin/topics.ts'
import { Client, consume, Consumer, TopicFollower, produce } from '../../src/client/index.ts'
import type { ConsumedRecord, ConsumeOptions } from '../../src/client/index.ts'
import { moveLeader } from '../../src/testing/brokers/move-leader.ts'
import { startHarness } from './cluster-harness.ts'
import { FakeCluster } from './fake-cluster.ts'

const codecs = new Codecs()
const reset = () => 'earliest' as const
const valuesIn = (polled) => polled.flatMap(({ records }) => records.map((one) => `${one.value}`))

/** Follows the topic `t` in the background. */
function follow(client: Client, options: Partial<ConsumeOptions> = {}) {
  const seen = { values: '', error: undefined as unknown }
  const read = async () => {
    for await (const records of consume(client, 't', { codecs, follow: true, ...options })) {
      for (const { value } of records) seen.values += `${value}`
    }
  }
  read().catch((error: unknown) => (seen.error = error))
  return seen
}

function newFollower(client: Client) {
  const seen = { values: [] as string[], gone: [] as string[], troubles: [] as string[] }
  const follower = new TopicFollower({
    client: client.fork(),
    codecs,
    take: (_from, records) => records.forEach(({ value }) => seen.values.push(`${value}`)),
    gone: (topic) => seen.gone.push(topic),
    onRetriableError: ({ message }) => seen.troubles.push(message),
  })
  return { follower, seen }
}

test.each([undefined, 60_000])(
  'after a rebalance a recreated topic is read from its start (auto commit: %s)',
  async (autoCommitIntervalMs) => {
    const { cluster, create, remove, write, newClient, pass } = await startHarness()
    await create('t', 1)
    await write('t', 'abcde')
    const options = { codecs, reset, groupId: 'g', autoCommitIntervalMs }
    const consumer = new Consumer({ client: newClient(), ...options })
    const poll = async () => valuesIn(await pass(consumer.poll({ timeoutMs: 10_000 }))).join('')
    consumer.subscribe(['t'])
    expect(await poll()).toBe('abcde')
    await cluster.pass(1000)
    await remove('t')
    await create('t', 1)
    await write('t', '12345678')
    consumer.rejoin()
    expect(await poll()).toBe('12345678')
  },
)

test('a topic with a busy and an idle partition does not starve another topic', async () => {
  const { create, write, newClient, pass } = await startHarness()
  await create('busy', 2)
  await create('other', 1)
  for (let i = 0; i < 20; i++) await write('busy', ['x'.repeat(1000)])
  for (let i = 0; i < 2; i++) await write('other', ['y'.repeat(1000)])
  const consumer = new Consumer({ client: newClient(), codecs, reset, fetchMaxBytes: 1000 })
  const partitions = [0, 1].map((partition) => ({ topic: 'busy', partition }))
  consumer.assign([...partitions, { topic: 'other', partition: 0 }])
  const topics = []
  while (topics.length < 4) {
    for (const { topic } of await pass(consumer.poll({ timeoutMs: 1000 }))) topics.push(topic)
  }
  expect(topics).toEqual(['busy', 'other', 'busy', 'other'])
})

test('consume yields records once when a leader changes during a fetch', async () => {
  const { cluster, admin, write, newClient, pass } = await startHarness({ nodes: 2 })
  await cluster.createTopic('t', [1, 2], [2, 1])
  await write('t', 'a', 0)
  await write('t', 'b', 1)
  const client = newClient()
  const reader = consume(client, 't', { codecs, follow: true })
  // Both leaders have responded, but only one response has been taken.
  const [first] = (await pass(reader.next())).value as ConsumedRecord[]
  const moved = 1 - first!.partition
  await pass(moveLeader(admin, { topic: 't', partition: moved, to: first!.partition + 1 }))
  await cluster.pass(1000)
  await pass(client.metadata(['t']))
  const values = [`${first!.value}`]
  void (async () => {
    for await (const records of reader) values.push(...records.map(({ value }) => `${value}`))
  })()
  await cluster.pass(3000)
  expect(values.toSorted()).toEqual(['a', 'b'])
})

test('consume with `trouble` reports a broker restart and continues after it', async () => {
  const { cluster, create, write, newClient } = await startHarness()
  await create('t', 1)
  await write('t', 'a')
  const troubles = []
  const patient = follow(newClient(), {
    onRetriableError: (error) => troubles.push(error !== null),
  })
  const impatient = follow(newClient())
  await cluster.until(() => patient.values === 'a' && impatient.values === 'a')
  await cluster.stop(1)
  await cluster.pass(40_000)
  expect(troubles).toEqual([true])
  expect(impatient.error).toBeDefined()
  cluster.boot(1)
  await cluster.running(1)
  await write('t', 'b')
  await cluster.until(() => patient.values.length > 1)
  expect([patient, troubles]).toEqual([{ values: 'ab', error: undefined }, [true, false]])
})

test('consume follows a recreated topic from its start, and partitions that are added', async () => {
  const { cluster, admin, create, remove, write, newClient, pass } = await startHarness()
  await create('t', 2)
  await write('t', 'ab')
  const reader = consume(newClient(), 't', { codecs, follow: true })
  const next = async () =>
    ((await pass(reader.next(), 70_000)).value as ConsumedRecord[])
      .map(({ value }) => `${value}`)
      .join('')
  expect(await next()).toBe('ab')
  await remove('t')
  await create('t', 1)
  await write('t', '123')
  expect(await next()).toBe('123')
  await pass(increasePartitions(admin, ['t'], 2))
  await write('t', 'z', 1)
  await cluster.pass(60_000)
  expect(await next()).toBe('z')
})

test('Follower reports an outage, and does not reuse its offsets in a recreated topic', async () => {
  const { cluster, create, remove, write, newClient } = await startHarness()
  await create('t', 1)
  await write('t', 'ab')
  const { follower, seen } = newFollower(newClient())
  follower.add('t', new Map())
  await cluster.until(() => seen.values.length === 2)
  await cluster.stop(1)
  await cluster.pass(5000)
  expect(seen.troubles).toEqual([expect.stringContaining('No broker is reachable')])
  cluster.boot(1)
  await cluster.running(1)
  await remove('t')
  await create('t', 1)
  await write('t', '123')
  await cluster.pass(3000)
  expect(seen).toMatchObject({ values: ['a', 'b'], gone: ['t'] })
})

test('Follower reads a large batch while an earlier topic has a backlog', async () => {
  const { cluster, create, write, newClient } = await startHarness()
  await create('busy', 1)
  await create('large', 1)
  for (let i = 0; i < 8; i++) await write('busy', ['x'.repeat(200_000)])
  await write('large', ['y'.repeat(300_000)])
  const client = newClient()
  const { follower, seen } = newFollower(client)
  for (const topic of ['busy', 'large']) follower.add(topic, new Map())
  await cluster.until(() => seen.values.length === 9)
  expect(seen.values.findIndex((value) => value.startsWith('y'))).toBeLessThan(4)
})

test('a member that never commits keeps its position through two rebalances in a row', async () => {
  const { create, write, newClient, pass } = await startHarness()
  await create('t', 1)
  await write('t', 'ab')
  const consumer = new Consumer({ client: newClient(), codecs, reset, groupId: 'g' })
  const poll = async () => valuesIn(await pass(consumer.poll({ timeoutMs: 10_000 }))).join('')
  let joins = 0
  consumer.subscribe(['t'], { assigned: () => (++joins === 2 ? consumer.rejoin() : undefined) })
  expect(await poll()).toBe('ab')
  await write('t', 'c')
  consumer.rejoin()
  expect([await poll(), joins]).toEqual(['c', 3])
})

test('consume waits for a partition that has no leader for a moment', async () => {
  const cluster = await FakeCluster.start(1)
  const [partition] = cluster.topic('t', [0])
  const { network, clock } = cluster
  const client = new Client({ network, clock, bootstrap: [cluster.address()] })
  const seen = follow(client)
  await cluster.run(client.sleep(1000))
  partition!.leader = -1
  await cluster.run(client.sleep(3000))
  partition!.leader = 0
  await cluster.run(produce(client, 't', [{ key: null, value: Buffer.from('a') }]))
  await cluster.run(client.sleep(3000))
  expect(seen).toEqual({ values: 'a', error: undefined })
})

test('Follower keeps the order when a leader changes while records are being taken', async () => {
  const { cluster, admin, write, newClient, pass } = await startHarness({ nodes: 2 })
  await cluster.createTopic('t', [1, 2], [2, 1])
  await write('t', 'a')
  const client = newClient()
  const values: string[] = []
  let release: (() => void) | undefined
  const take = async (_from, records) => {
    if (release === undefined) await new Promise<void>((resolve) => (release = resolve))
    for (const { value } of records) values.push(`${value}`)
  }
  new TopicFollower({ client, codecs, take, gone: () => undefined }).add('t', new Map())
  await cluster.until(() => release !== undefined)
  await pass(moveLeader(admin, { topic: 't', partition: 0, to: 2 }))
  await write('t', 'b')
  await pass(client.metadata(['t']))
  await cluster.pass(1000)
  release!()
  await cluster.pass(1000)
  expect(values).toEqual(['a', 'b'])
})
