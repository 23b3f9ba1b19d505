// Tests the mirror's topics, configuration and groups, its requests to the source, and its command
// line.
import { expect, test } from 'vitest'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { ListGroups } from '../../../protocol/api/16-list-groups.ts'
import { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import { DeleteGroups } from '../../../protocol/api/42-delete-groups.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { errors } from '../../../protocol/errors.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { fullTest } from '../../support/full-test.ts'
import type { RawLink } from '../../support/raw-link.ts'
import { append, createTopic, deleteTopic, readAll } from '../../support/requests.ts'
import { commit, committed, MirrorHarness, SMALL } from './mirror-harness.ts'

/** Lists the topics as `name/partitions`. */
function topicsOf(link: RawLink, withInternal = false): string[] {
  const { topics } = link.sendRequest(Metadata, 12, {
    topics: null,
    includeTopicAuthorizedOperations: false,
  })
  return topics
    .filter(({ isInternal }) => withInternal || !isInternal)
    .map(({ name, partitions }) => `${name}/${partitions.length}`)
    .toSorted()
}

function settingsOf(bench: MirrorHarness, topic: string) {
  const settings = [...bench.parts!.metadata.image().config(2, topic)]
  // Every broker in the harness is configured with small indexes.
  return Object.fromEntries(settings.filter(([name]) => name !== 'segment.index.bytes'))
}

test('sends only read requests to the source, and creates nothing there', async () => {
  const { bench, source, there, requested, hooks } = await MirrorHarness.withSource()
  const bodies = new Set<string>()
  hooks.intervene = ({ api, request }) => {
    const { allowAutoTopicCreation, sessionEpoch } = request as Record<string, unknown>
    if (api.name === 'Metadata') bodies.add(`creates: ${String(allowAutoTopicCreation)}`)
    if (api.name === 'Fetch') bodies.add(`session: ${String(sessionEpoch)}`)
    return null
  }
  createTopic(there, 't')
  createTopic(there, 'short-lived')
  append(there, 't', ['one'])
  const run = await bench.follow('-t', 't,short-lived,absent', '-g', 'readers')
  deleteTopic(there, 'short-lived')
  await bench.pass(3000)
  expect(topicsOf(there, true)).toEqual(['t/1'])
  commit(there, 'readers', 't', 1)
  const { offset } = source.parts!.metadata.image()
  await bench.pass(3000)
  await run.stop()
  expect([...new Set(requested)].toSorted()).toEqual([
    'ApiVersions',
    'DescribeConfigs',
    'Fetch',
    'ListGroups',
    'ListOffsets',
    'Metadata',
    'OffsetFetch',
  ])
  expect([...bodies]).toEqual(['creates: false', 'session: -1'])
  expect(source.parts!.metadata.image().offset).toBe(offset)
  expect(run.printed()).toContain("No topic in the source cluster matches 'absent'")
})

fullTest(
  'follows topics that are created, expanded, reconfigured, recreated and deleted',
  async () => {
    const { bench, there } = await MirrorHarness.withSource(['log.retention.hours=1000'])
    const configs = { 'segment.ms': '5000000', 'leader.replication.throttled.replicas': '0:1' }
    for (const name of ['shop.grown', 'shop.anew', 'shop.deleted', 'shop.tmp', 'shopXother']) {
      createTopic(there, name, { configs })
      append(there, name, ['old'])
    }
    const run = await bench.follow('--topic', 'shop.*', '--exclude', '*.tm?')
    const here = bench.link()
    expect(topicsOf(here)).toEqual(['shop.anew/1', 'shop.deleted/1', 'shop.grown/1'])
    expect(settingsOf(bench, 'shop.grown')).toEqual({
      'retention.ms': '3600000000',
      'segment.ms': '5000000',
    })
    createTopic(there, 'shop.made', { partitions: 2 })
    const topics = [{ name: 'shop.grown', count: 3, assignments: null }]
    there.sendRequest(CreatePartitions, 3, { topics, timeoutMs: 1000, validateOnly: false })
    append(there, 'shop.grown', ['third'], 2)
    const changes = [
      { name: 'segment.ms', configOperation: 1, value: null },
      { name: 'retention.ms', configOperation: 0, value: '-1' },
    ]
    const resources = [{ resourceType: 2, resourceName: 'shop.grown', configs: changes }]
    there.sendRequest(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
    deleteTopic(there, 'shop.deleted')
    deleteTopic(there, 'shop.anew')
    createTopic(there, 'shop.anew')
    append(there, 'shop.anew', ['new', 'newer'])
    await bench.pass(6000)
    expect(topicsOf(here)).toContain('shop.deleted/1')
    await bench.pass(8000)
    expect(topicsOf(here)).toEqual(['shop.anew/1', 'shop.grown/3', 'shop.made/2'])
    expect(readAll(here, 'shop.grown', 2)).toEqual(['third'])
    expect(readAll(here, 'shop.anew')).toEqual(['new', 'newer'])
    expect(settingsOf(bench, 'shop.grown')).toEqual({ 'retention.ms': '-1' })
    deleteTopic(here, 'shop.anew')
    await bench.pass(3000)
    expect(readAll(here, 'shop.anew')).toEqual(['new', 'newer'])
    await run.stop()
    expect(run.printed().match(/(?<=WARN  ).*/g)).toEqual([
      'Not copying the topic configuration leader.replication.throttled.replicas: it is specific to the source cluster, or Samsa does not support its value',
      'Copying topic shop.anew again because it was recreated in the source cluster',
      'Mirroring is stalled: shop.deleted-0: the source cluster returned UNKNOWN_TOPIC_OR_PARTITION',
      'Deleted topic shop.deleted because it was deleted in the source cluster',
    ])
  },
)

fullTest(
  'keeps records that local producers wrote between two runs, unless --overwrite is given',
  async () => {
    const { bench, there } = await MirrorHarness.withSource()
    for (const name of ['used', 'deleted', 'unused']) {
      createTopic(there, name)
      append(there, name, ['one'])
    }
    await bench.once()
    await bench.served((here) => {
      createTopic(here, 'namesake')
      for (const name of ['used', 'deleted', 'namesake']) append(here, name, ['mine'])
    })
    deleteTopic(there, 'deleted')
    createTopic(there, 'namesake')
    for (const name of ['used', 'unused', 'namesake']) append(there, name, ['two'])
    const contents = (here: RawLink) =>
      ['used', 'deleted', 'unused', 'namesake'].map((name) => readAll(here, name).join())
    expect((await bench.once()).outcome).toBe('2 topics were not copied.')
    const run = await bench.follow()
    expect(run.printed()).toContain(
      'Skipping topic used: local producers have written to it; use samsa mirror --overwrite to discard their records',
    )
    append(bench.link(), 'used', ['still mine'])
    expect(contents(bench.link())).toEqual(['one,mine,still mine', 'one,mine', 'one,two', 'mine'])
    await run.stop()
    expect((await bench.once('--overwrite')).outcome).toBe(0)
    expect(await bench.served(contents)).toEqual(['one,two', 'one,mine', 'one,two', 'two'])
  },
)

test('committed offsets follow the source until local consumers commit in their group', async () => {
  const { bench, there } = await MirrorHarness.withSource()
  for (const name of ['t', 'other']) createTopic(there, name)
  append(there, 't', ['a', 'b', 'c', 'd'])
  for (const group of ['app-1', 'app-2', 'app-3', 'foreign']) commit(there, group, 't', 1)
  commit(there, 'app-1', 'other', 0)
  const words = ['-t', 't', '-g', 'app-*']
  const first = await bench.follow(...words)
  expect(first.printed()).toMatch(/Caught up: .* 3 groups/)
  expect(committed(bench.link(), 'app-1')).toEqual(['t 1 at t'])
  commit(bench.link(), 'app-2', 't', 2)
  await bench.kill(first)
  commit(there, 'app-1', 't', 99)
  commit(there, 'app-2', 't', 3)
  there.sendRequest(DeleteGroups, 2, { groupsNames: ['app-3'] })
  const second = await bench.follow(...words)
  const here = bench.link()
  const { groups } = here.sendRequest(ListGroups, 4, { statesFilter: [] })
  expect(groups.map(({ groupId }) => groupId).toSorted()).toEqual(['app-1', 'app-2'])
  expect([committed(here, 'app-1'), committed(here, 'app-2')]).toEqual([['t 4 at t'], ['t 2 at t']])
  expect(second.printed()).toContain(
    'Not copying the offsets of group app-2, because local consumers have committed',
  )
  await second.stop()
  await bench.once(...words, '--overwrite')
  expect(await bench.served((link) => committed(link, 'app-2'))).toEqual(['t 3 at t'])
})

test('mirrors a Kafka 1.1 source: no topic ids, no leader epochs, one group per request', async () => {
  const { bench, there, hooks } = await MirrorHarness.withSource()
  const newest = new Map([
    [1, 7],
    [2, 2],
    [3, 5],
    [9, 3],
    [16, 1],
    [32, 1],
  ])
  hooks.intervene = ({ api }) => {
    if (api.name !== 'ApiVersions') return null
    return {
      response: (response) => {
        const { apiKeys } = response as { apiKeys: { apiKey: number; maxVersion: number }[] }
        const older = apiKeys.map((one) => ({
          ...one,
          maxVersion: newest.get(one.apiKey) ?? one.maxVersion,
        }))
        return { ...(response as object), apiKeys: older }
      },
    }
  }
  for (const name of ['a', 'b']) createTopic(there, name)
  for (const name of ['a', 'b']) append(there, name, [`old ${name}`])
  commit(there, 'readers', 'a', 1)
  expect((await bench.once()).outcome).toBe(0)
  deleteTopic(there, 'b')
  createTopic(there, 'b')
  for (const value of ['new', 'newer']) append(there, 'b', [value])
  expect((await bench.once()).outcome).toBe(0)
  await bench.served((here) => {
    expect([readAll(here, 'a'), readAll(here, 'b')]).toEqual([['old a'], ['new', 'newer']])
    expect(committed(here, 'readers')).toEqual(['a 1 at a'])
  })
})

test('reports an unauthorized topic, and copies a topic whose configuration is unreadable', async () => {
  const { bench, there, hooks } = await MirrorHarness.withSource()
  const secret = createTopic(there, 'secret')
  createTopic(there, 'open')
  for (const name of ['secret', 'open']) append(there, name, ['one'])
  const denied = { errorCode: errors.TOPIC_AUTHORIZATION_FAILED }
  hooks.intervene = ({ api }) => ({
    response: (response) => {
      const { results, responses } = response as {
        results: object[]
        responses: { topicId: string; partitions: object[] }[]
      }
      if (api.name === 'DescribeConfigs') {
        return { throttleTimeMs: 0, results: results.map((one) => ({ ...one, ...denied })) }
      }
      if (api.name !== 'Fetch') return response
      const rejected = responses.map(({ topicId, partitions }) => ({
        topicId,
        partitions: partitions.map((one) => (topicId === secret ? { ...one, ...denied } : one)),
      }))
      return { ...(response as object), responses: rejected }
    },
  })
  const run = await bench.once()
  expect(run.outcome).toBe(
    'Skipping topic secret: the source cluster returned TOPIC_AUTHORIZATION_FAILED.',
  )
  expect(run.printed()).toContain('Copied: 1 topic, 1 record')
  expect(settingsOf(bench, 'open')).toEqual({ 'retention.ms': '-1' })
  for (const limit of ['--max-age=2h', '--max-size=1MB']) {
    expect((await bench.once('--topic', 'open', limit)).outcome).toMatch(
      /^Skipping topic open: it may be compacted.*DescribeConfigs/,
    )
  }
})

test('survives and reports a source outage, while a single run gives up', async () => {
  const { bench, source, there, hooks } = await MirrorHarness.withSource()
  createTopic(there, 't')
  const run = await bench.follow('--json')
  await bench.settled(source.broker().stop())
  await bench.pass(5000)
  await source.start()
  append(source.link(), 't', ['back'])
  await bench.pass(4000)
  expect(readAll(bench.link(), 't')).toEqual(['back'])
  await run.stop()
  expect(
    run
      .printed()
      .trim()
      .split('\n')
      .map((line): unknown => JSON.parse(line)),
  ).toMatchObject([
    { message: 'Ready', address: 'localhost:9092', dataDirectory: '/copy' },
    { message: 'Caught up', topics: 1, partitions: 1, records: 0, lag: 0 },
    { level: 'warn', message: expect.stringContaining('Mirroring is stalled: ') },
    { message: 'Mirroring resumed' },
    { message: 'Stopped', records: 1 },
  ])
  hooks.intervene = ({ api }) => (api.name === 'Fetch' ? { reject: 'hang' } : null)
  expect((await bench.once()).outcome).toMatch(/^The mirror made no progress for a minute: t-0: /)
})

test('rejects invalid options, and the directory of a broker or of another cluster', async () => {
  const { bench } = await MirrorHarness.withSource()
  const rejection = async (...words: string[]) => (await bench.once(...words)).outcome
  expect(await rejection('--from', 'localhost:1')).toBe(
    'No broker is responding at localhost:1. Check the address in --from.',
  )
  expect(await rejection('--from', 'a:b')).toBe(
    "Invalid value 'a:b' for --from: expected HOST:PORT.",
  )
  expect(await rejection('--max-size', '100')).toMatch(
    /^Invalid value '100' for --max-size: expected a number with/,
  )
  expect(await rejection('--topic', '^a.+')).toMatch(
    /^Invalid value '\^a.\+' for --topic: expected a topic name/,
  )
  expect(await rejection('--memory')).toMatch('--memory and --once cannot be used together')
  await bench.served((here) => createTopic(here, 'mine'))
  expect(await rejection()).toBe(
    '/copy already contains topics and is not a mirror. Choose another --data-dir.',
  )
  expect(await rejection('-d', '/second')).toBe(0)
  const other = await BrokerHarness.start({ seed: 5 })
  const second = new MirrorHarness(other.clock, () => other.network)
  second.files = bench.files
  expect((await second.once('-d', '/second')).outcome).toMatch(
    /^\/second holds a mirror of cluster \S+, but localhost:9092 belongs to cluster \S+\. Choose another/,
  )
})

test.each([
  ['records', '1h', 'ListGroups'],
  ['groups', '1s', 'ListOffsets'],
])(
  'a different cluster at the source address removes no %s from the copy',
  async (_, refresh, slow) => {
    const { bench, source, there, hooks } = await MirrorHarness.withSource()
    createTopic(there, 't')
    append(there, 't', ['a', 'b'])
    commit(there, 'g', 't', 1)
    const run = await bench.follow('--refresh', refresh)
    await bench.settled(source.broker().stop())
    // The Metadata request for all topics, which would reveal the change, gets its response last.
    hooks.intervene = ({ api, request }) => {
      const isOfAll = api.name === 'Metadata' && (request as { topics: unknown }).topics === null
      return isOfAll || api.name === slow ? { reject: 'hang' } : null
    }
    await source.start([...SMALL, 'log.dirs=/other'])
    createTopic(source.link(), 't')
    await bench.pass(4000)
    await run.stop()
    const kept = await bench.served((here) => [readAll(here, 't'), committed(here, 'g')])
    expect(kept).toEqual([['a', 'b'], ['t 1 at t']])
    expect(run.outcome).toMatch(
      /^The source address now belongs to cluster \S+, but this is a mirror of cluster \S+ The mirrored data is unchanged/,
    )
  },
)

test('--once stops at the end offsets that the source had at the start', async () => {
  const { bench, there, hooks } = await MirrorHarness.withSource()
  createTopic(there, 't')
  append(there, 't', ['early'])
  let isListed = false
  hooks.intervene = ({ api }) =>
    api.name === 'ListOffsets' ? ((isListed = true), { delayMs: 1000 }) : null
  const run = bench.start('--once')
  await bench.until(() => isListed)
  append(there, 't', ['late'])
  await bench.until(() => run.outcome !== undefined)
  expect([run.outcome, await bench.served((here) => readAll(here, 't'))]).toEqual([0, ['early']])
})

test('--once fails if ACLs hide a topic that is selected by name', async () => {
  const { bench, hooks } = await MirrorHarness.withSource()
  const deny = (one) => ({ ...one, partitions: [], errorCode: errors.TOPIC_AUTHORIZATION_FAILED })
  hooks.intervene = ({ api, request }) => {
    const { topics } = request as { topics: object[] | null }
    if (api.name !== 'Metadata' || !topics?.length) return null
    return { response: (real: object) => ({ ...real, topics: topics.map(deny) }) }
  }
  expect((await bench.once('-t', 'secret')).outcome).toMatch(/secret.*TOPIC_AUTHORIZATION_FAILED/)
})
