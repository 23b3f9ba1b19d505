// A cluster whose data was restored from a copy keeps returning metadata that looks stale.
import { expect, test, vi } from 'vitest'
import { ZERO_UUID } from '../../base/uuid.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { consume, Producer } from '../../src/client/index.ts'
import { KnownTopics } from '../../src/client/fetch/known-topics.ts'
import { ManualClock } from '../broker/machine/manual-clock.ts'
import { send, startHarness } from './cluster-harness.ts'

/** Returns a client whose first metadata of `t` is from a future that the cluster has lost. */
async function startRestored(change: (partition) => object[]) {
  const harness = await startHarness({ set: ['log.retention.ms=-1'] })
  await harness.create('t', 1)
  const client = harness.newClient()
  const now = await harness.pass(harness.admin.metadata(['t']))
  const topics = [{ ...now.topics[0], partitions: change(now.topics[0]!.partitions[0]) }]
  vi.spyOn(client, 'metadata').mockResolvedValueOnce({ ...now, topics } as never)
  return { ...harness, client }
}

test('a reader explains a lower leader epoch, and then resumes', async () => {
  const { client, write, pass } = await startRestored((one) => [{ ...one, leaderEpoch: 5 }])
  await write('t', 'a')
  const reports: unknown[] = []
  const onRetriableError = (error) => reports.push(error?.message)
  const reader = consume(client, 't', { codecs: new Codecs(), follow: true, onRetriableError })
  expect((await pass(reader.next(), 35_000)).value).toHaveLength(1)
  expect(reports.slice(1)).toEqual([expect.stringMatching(/older .* 30 s/), undefined])
})

test.each([
  [1, 'bxyz'],
  [4, 'xyz'],
  [9, 'xyz'],
])('a reader at offset %i gets all records written since the restore', async (offset, expected) => {
  const harness = await startRestored((one) => [{ ...one, leaderEpoch: 50 }])
  const { client, cluster, write, pass } = harness
  await write('t', 'ab')
  await cluster.kill(1)
  cluster.boot(1)
  await cluster.running(1)
  await write('t', 'xyz')
  const start = { from: new Map([[0, offset]]), reset: () => 'latest' as const }
  const reader = consume(client, 't', { codecs: new Codecs(), follow: true, ...start })
  const records = (await pass(reader.next(), 35_000)).value || []
  expect(Buffer.concat(records.map(({ value }) => value!)).toString()).toBe(expected)
})

test('a producer moves its records from a partition that stays missing', async () => {
  const { client, pass } = await startRestored((one) => [one, { ...one, partitionIndex: 1 }])
  const producer = new Producer({ client })
  const startedAt = client.clock.monotonic()
  const keyed = Array.from('abcdef', (key) => send(producer, 't', { key, value: key }))
  const pinned = send(producer, 't', { value: 'x', partition: 1 })
  expect(await pass(Promise.all(keyed), 35_000)).toEqual(
    keyed.map(() => ({ error: null, partition: 0 })),
  )
  expect(client.clock.monotonic() - startedAt).toBeGreaterThanOrEqual(30_000)
  expect((await pinned).error).toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' })
  expect((await pass(consume(client, 't', { codecs: new Codecs() }).next())).value).toHaveLength(6)
})

function topic(topicId: string, ...epochs: number[]) {
  const partitions = epochs.map((leaderEpoch, partitionIndex) => ({ partitionIndex, leaderEpoch }))
  return { name: 't', topicId, partitions } as never
}

test.each([
  ['a lower leader epoch', topic('a', 0), topic('a', 3)],
  ['a lower leader epoch without topic IDs', topic(ZERO_UUID, 0), topic(ZERO_UUID, 3)],
  ['a lower partition count', topic('a', 0), topic('a', 0, 0)],
  ['the former topic ID', topic('a', 0), topic('b', 0)],
])('%s is accepted only after 30 s of failures without newer metadata', (_, older, newer) => {
  const clock = new ManualClock()
  const topics = new KnownTopics(clock)
  const after = (ms: number, found: never, failingMs = Infinity) => {
    clock.advance(ms)
    return topics.update(found, failingMs)
  }
  for (const found of [older, newer, older, newer]) after(20_000, found)
  for (let i = 0; i < 100; i++) expect(after(300, older)).toBe(newer)
  expect(after(300, older, 29_999)).toBe(newer)
  expect(after(0, older, 30_000)).toBe(older)
})
