// The topics of a seed or an export share their requests, but succeed, fail and resume separately.
import { expect, test, vi } from 'vitest'
import { type Random, randomBelow, seededRandom } from '../../../base/random.ts'
import { Markers } from '../../../src/addons/seed/markers.ts'
import { waitForTopics } from '../../../src/addons/seed/reload.ts'
import { EMPTY_SEED } from '../../../src/addons/seed/seed.ts'
import { describeTopicConfigs } from '../../../src/client/admin/configs.ts'
import { produce } from '../../../src/client/producer/produce.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { sampleSize } from '../../support/sample.ts'
import { listGroups } from '../../../src/client/admin/groups.ts'
import { deleteTopics } from '../../../src/client/admin/topics.ts'
import { exportFiles, load, NOW, startTarget, text } from './harness.ts'
import { runUntilKilled } from './kill.ts'

type Target = Awaited<ReturnType<typeof startTarget>>

interface Topic {
  readonly partitions?: number
  readonly config?: Record<string, string | number>
  readonly records: readonly { value: string; partition?: number; timestamp?: string }[]
}

const AUTHORIZER = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
}

const seedOf = (topics: Record<string, Topic>) => load({ 'seed.yaml': JSON.stringify({ topics }) })

function oneRecordEach(names: readonly string[]): Record<string, Topic> {
  return Object.fromEntries(names.map((value) => [value, { records: [{ value }] }]))
}

async function valuesOf(target: Target, topic: string) {
  return (await target.records(topic)).map(({ value }) => text(value))
}

async function countRequests(work: () => Promise<unknown>): Promise<Record<string, number>> {
  const counts: Record<string, number> = {}
  await runUntilKilled(work, (api) => {
    counts[api] = (counts[api] ?? 0) + 1
    return false
  })
  // A client fetches metadata again after five seconds, so the number of those requests varies.
  const { Metadata = 0, ...others } = counts
  expect(Metadata).toBeLessThan(15)
  return others
}

/** Returns the exported values of each topic. */
async function exportValues({ client, warnings }: Target, topics: string[], done: string[] = []) {
  const files = await exportFiles(client, {
    topics,
    maxRecords: Infinity,
    registry: undefined,
    warn: (message) => warnings.push(message),
    exported: ({ name }) => done.push(name),
  })
  return topics.map((name) => {
    const lines = files.get(`records/${name}.jsonl`)?.trim().split('\n') ?? []
    return lines.map((line) => (JSON.parse(line) as { value: string }).value)
  })
}

async function deny(target: Target, topic: string, operations: string): Promise<void> {
  const acl = { principal: 'User:ANONYMOUS', topic }
  const acls = [
    { ...acl, operations: 'all' },
    { ...acl, operations, permission: 'deny' },
  ]
  await target.apply(await load({ 'seed.yaml': JSON.stringify({ acls }) }))
}

fullTest('300 topics take the requests of two batches', async () => {
  const target = await startTarget()
  // This creates __consumer_offsets, for which a client has to retry.
  await target.apply(await seedOf(oneRecordEach(['first'])))
  const names = Array.from({ length: 300 }, (_, i) => `t${i}`)
  const seed = await seedOf(oneRecordEach(names))
  const apply = () => target.apply(seed, { keepsRecords: true })
  expect(await countRequests(apply)).toEqual({
    CreateTopics: 2,
    ListOffsets: 2,
    FindCoordinator: 3,
    OffsetFetch: 3,
    DescribeConfigs: 2,
    IncrementalAlterConfigs: 2,
    OffsetCommit: 4,
    Produce: 2,
    DeleteGroups: 1,
  })
  const again = Object.values(await countRequests(apply))
  expect(again.reduce((sum, count) => sum + count)).toBeLessThan(25)
  let exported: string[][] = []
  const counts = await countRequests(async () => (exported = await exportValues(target, names)))
  expect(counts).toMatchObject({ DescribeConfigs: 3, ListOffsets: 6, Fetch: 4 })
  expect(exported).toEqual(names.map((name) => [name]))
  expect(target.warnings).toEqual([])
})

test('small topics fit a broker with a low socket.request.max.bytes', async () => {
  const config = { 'socket.request.max.bytes': '100000' }
  const target = await startTarget({ config }, { isExternal: true })
  const records = [{ value: 'x'.repeat(10_000) }]
  const topics = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`t${i}`, { records }]))
  expect(await target.apply(await seedOf(topics))).toMatchObject({ writtenRecords: 20 })
})

/** The topics differ in their number of partitions and batches, and in their deferred settings. */
function randomTopics(random: Random, prefix: string): Record<string, Topic> {
  const entries = Array.from({ length: 2 + randomBelow(random, 4) }, (_, index) => {
    const partitions = 1 + randomBelow(random, 3)
    const records = Array.from({ length: 1 + randomBelow(random, 8) }, (_record, i) => ({
      value: `v${i}`,
      partition: randomBelow(random, partitions),
      timestamp: '-1s',
    })).toSorted((one, other) => one.partition - other.partition)
    const type = random.float() < 0.5 ? 'LogAppendTime' : 'CreateTime'
    const config = { 'max.message.bytes': 150, 'message.timestamp.type': type }
    return [`${prefix}-${index}`, { partitions, config, records }] as const
  })
  return Object.fromEntries(entries)
}

fullTest.each([1, 3])('resumes after kills at random requests (%i brokers)', async (brokers) => {
  const target = await startTarget({ brokers })
  const { client } = target
  let kills = 0
  const cases = sampleSize(24)
  for (let number = 0; number < cases; number++) {
    const random = seededRandom(number)
    const topics = randomTopics(random, `case${number}`)
    const names = Object.keys(topics)
    const syncMetadata = () => target.started.nodes?.syncMetadata()
    const seed = await seedOf(topics)
    const apply = () => target.apply(seed, { keepsRecords: true, syncMetadata })
    for (let run = 0; run < 3; run++) {
      let left = randomBelow(random, 14 + 4 * brokers)
      if (await runUntilKilled(apply, () => left-- === 0, random.float() < 0.5)) kills++
    }
    await apply()
    await syncMetadata()
    await waitForTopics(client, names, new Set())
    const expected = names.map((name) => topics[name]!.records.map(({ value }) => value))
    expect(await exportValues(target, names), `case ${number}`).toEqual(expected)
    for (const name of names) {
      const times = (await target.records(name)).map(({ timestamp }) => timestamp)
      expect(new Set(times)).toEqual(new Set([NOW - 1000]))
      const keys = ['message.timestamp.type', 'retention.ms']
      const [{ configs }] = await describeTopicConfigs(client, [name], keys)
      expect(configs.map(({ value }) => value)).toEqual([topics[name]!.config![keys[0]], '-1'])
    }
    expect(await listGroups(client)).toEqual([])
    await deleteTopics(client, names)
  }
  expect(kills).toBeGreaterThan(cases)
  expect(target.warnings).toEqual([])
})

sampledTest(2).each([
  ['write', 'Failed to produce to b-0', true],
  ['read', 'Failed to commit the offset of b-0', false],
])('completes the other topics if one lacks the permission %s', async (denied, error, isMarked) => {
  const target = await startTarget({ config: AUTHORIZER }, { isExternal: true })
  for (const topic of ['b', 'd']) await deny(target, topic, denied)
  const names = ['a', 'b', 'c', 'd']
  await expect(target.apply(await seedOf(oneRecordEach(names)))).rejects.toThrow(error)
  expect([await valuesOf(target, 'a'), await valuesOf(target, 'c')]).toEqual([['a'], ['c']])
  const markers = new Markers(target.client)
  const marked = await Promise.all(
    names.map(async (name) => (await markers.get(name)) !== undefined),
  )
  expect(marked).toEqual([false, isMarked, false, isMarked])
})

fullTest('warns in the order of the topics if only some may be configured', async () => {
  const target = await startTarget({ config: AUTHORIZER }, { isExternal: true })
  for (const topic of ['a', 'c']) await deny(target, topic, 'alter-configs')
  await deny(target, 'b', 'describe-configs')
  const names = ['a', 'b', 'c', 'd']
  await target.apply(await seedOf(oneRecordEach(names)), { keepsRecords: true, nowMs: Date.now() })
  expect(await exportValues(target, names)).toEqual(names.map((name) => [name]))
  expect(target.warnings).toEqual([
    expect.stringContaining('Cannot set retention.ms=-1 for topic a '),
    expect.stringContaining('Cannot set retention.ms=-1 for topic c '),
    expect.stringContaining('Skipping the configuration of b:'),
  ])
})

fullTest('an export fails at the first topic that it may not read', async () => {
  const target = await startTarget({ config: AUTHORIZER }, { isExternal: true })
  const names = ['a', 'b', 'c', 'd']
  // The first topic needs more than one Fetch.
  const records = Array.from({ length: 4 }, () => ({ value: 'x'.repeat(300_000) }))
  await target.apply(await seedOf({ ...oneRecordEach(names), a: { records } }))
  for (const topic of ['c', 'd']) await deny(target, topic, 'read')
  const done: string[] = []
  await expect(exportValues(target, names, done)).rejects.toThrow(
    'Failed to fetch c-0: TOPIC_AUTHORIZATION_FAILED',
  )
  expect(done).toEqual(['a', 'b'])
})

fullTest('exports large and small topics from several brokers in their order', async () => {
  const target = await startTarget({ brokers: 3 })
  const random = seededRandom(5)
  const entries = Array.from({ length: 12 }, (_, index) => {
    const size = index % 4 === 1 ? 60_000 : 1
    const records = Array.from({ length: randomBelow(random, 20) }, (_record, i) => ({
      value: `${index} ${i} ${'x'.repeat(size)}`,
      partition: Math.floor(i / 12),
    }))
    return [`t${index}`, { partitions: 3, records }] as const
  })
  const topics = Object.fromEntries(entries)
  await target.apply(await seedOf(topics), {
    syncMetadata: () => target.started.nodes?.syncMetadata(),
  })
  expect(await exportValues(target, Object.keys(topics))).toEqual(
    entries.map(([, { records }]) => records.map(({ value }) => value)),
  )
})

test('an export looks up the end offsets again after a large topic', async () => {
  const target = await startTarget()
  await target.apply(await seedOf(oneRecordEach(['a', 'b'])))
  const record = { key: null, value: Buffer.from('later') }
  await produce(
    target.client,
    'a',
    Array.from({ length: 20_000 }, () => record),
  )
  await target.client.metadata(null)
  const options = { topics: ['a', 'b'], maxRecords: Infinity, registry: undefined }
  const work = () => exportFiles(target.client, { ...options, warn: vi.fn(), exported: vi.fn() })
  expect(await countRequests(work)).toMatchObject({ ListOffsets: 6 })
})

test('rejects a topic whose name collides with an earlier one', async () => {
  const target = await startTarget()
  const topics = ['a.b', 'a_b'].map((name) => ({ name, partitions: 1, config: new Map() }))
  await expect(target.apply({ ...EMPTY_SEED, topics })).rejects.toThrow(
    "Cannot create topic a_b: Topic 'a_b' collides with existing topic: a.b",
  )
})
