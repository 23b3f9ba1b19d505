// Tests the console while one broker is down. It shows the data of the other brokers and reports
// what is missing.
import { beforeAll, expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { commitOffsets, connectClient, produce } from '../../../src/client/index.ts'
import { ClusterSession } from '../../../src/addons/console/cluster-session.ts'
import type { SearchLine } from '../../../src/addons/console/contract.ts'
import {
  describeGroup,
  getGroupStats,
  missingCoordinators,
} from '../../../src/addons/console/groups.ts'
import { describeNodes } from '../../../src/addons/console/nodes.ts'
import { describeOverview } from '../../../src/addons/console/overview.ts'
import { writeRecords } from '../../../src/addons/console/produce.ts'
import {
  streamLiveRecords,
  recordsPage,
  readFullRecord,
} from '../../../src/addons/console/records.ts'
import { planReset } from '../../../src/addons/console/reset.ts'
import { runSearch, search } from '../../../src/addons/console/search.ts'
import { describeTopic, emptyTopic, getTopicStats } from '../../../src/addons/console/topics.ts'
import { clientPort } from '../../../src/simulation/cluster.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { record } from './console-harness.ts'

let bench: ClusterHarness
let around: ClusterSession
/** A group whose coordinator is up, and a group whose coordinator is down. */
let [known, hidden] = ['', '']

/** Advances virtual time until `work` settles. */
async function run<T>(work: Promise<T>): Promise<T> {
  const state = { isDone: false }
  const finish = () => {
    state.isDone = true
  }
  work.then(finish, finish)
  await bench.until(() => state.isDone)
  return work
}

beforeAll(async () => {
  bench = await ClusterHarness.start({
    nodes: 2,
    voters: 1,
    set: [
      'broker.session.timeout.ms=1000',
      'broker.heartbeat.interval.ms=200',
      'offsets.topic.num.partitions=2',
      'offsets.topic.replication.factor=1',
    ],
  })
  const { clock } = bench
  const network = bench.wires.shared
  const bootstrap = [{ host: '127.0.0.1', port: clientPort(1) }]
  around = new ClusterSession({
    bootstrap,
    network,
    clock,
    random: seededRandom(1),
    fs: bench.disk(1)!,
    startSearch: async function* (job) {
      yield* runSearch(await connectClient({ network, clock, bootstrap }), job)
    },
    version: 'test',
    consoleCommand: '',
    firstRecord: '',
    isReadOnly: false,
    dataDirectories: [],
  })
  await bench.createTopic('t', [1], [2])
  const client = await run(around.client())
  for (const partition of [0, 1]) {
    await run(produce(client, 't', [record(`of ${partition}`, { partition })]))
  }
  // Each broker coordinates one of these groups.
  for (const group of ['a', 'b']) {
    await run(
      commitOffsets(
        client,
        group,
        new Map([
          [
            't',
            new Map([
              [0, 0],
              [1, 0],
            ]),
          ],
        ]),
      ),
    )
  }
  const { coordinator } = await run(describeGroup(around, { group: 'a' }))
  ;[known, hidden] = coordinator === 1 ? ['a', 'b'] : ['b', 'a']
  await bench.kill(2)
  const isLed = async () => {
    const { topics } = await run(client.metadata(['t']))
    return topics[0]!.partitions.every(({ leaderId }) => leaderId >= 0)
  }
  while (await isLed()) await bench.pass(1000)
})

test('lists the records of partitions that have a leader without delay', async () => {
  const before = bench.clock.monotonic()
  const wish = { topic: 't', partitions: null, place: { at: 'newest' }, count: 10 } as const
  const page = await run(recordsPage(around, wish))
  expect(page.rows.map(({ value }) => value!.text)).toEqual(['of 0'])
  expect(page.leaderless).toEqual([1])
  expect(bench.clock.monotonic() - before).toBeLessThan(1000)
})

test('the live view streams the online partitions, then ends to retry the offline one', async () => {
  const rows: string[] = []
  const all = async () => {
    const wish = { topic: 't', from: { 0: 0, 1: 0 } }
    for await (const line of streamLiveRecords(around, wish, new AbortController().signal)) {
      rows.push(...line.rows.map(({ value }) => value!.text))
    }
  }
  await run(all())
  expect(rows).toEqual(['of 0'])
})

test('a search reports the partitions that it could not read', async () => {
  const lines: SearchLine[] = []
  const all = async () => {
    const wish = { topic: 't', partitions: null, text: 'of' }
    for await (const line of search(around, wish, new AbortController().signal)) lines.push(line)
  }
  await run(all())
  expect(lines.at(-1)).toMatchObject({ found: 1, total: 1, isDone: true, leaderless: [1] })
})

test('reading a record from a leaderless partition fails with an explanation', async () => {
  const request = run(readFullRecord(around, { topic: 't', partition: 1, offset: 0 }))
  await expect(request).rejects.toThrow('Partition 1 of t has no leader that responds.')
})

test('reports the broker as fenced', async () => {
  const { nodes } = await run(describeNodes(around))
  expect(nodes.map(({ id, isFenced }) => [id, isFenced])).toEqual([
    [1, false],
    [2, true],
  ])
})

test('group lag counts the offline partition as unknown, not as deleted', async () => {
  expect(await run(describeGroup(around, { group: known }))).toMatchObject({
    lag: 1,
    unknownLags: 1,
    offsets: [{ end: 1 }, { end: null, isDeleted: false }],
  })
  expect(await run(getGroupStats(around, { groups: [known] }))).toMatchObject([
    { lag: 1, unknownLags: 1 },
  ])
})

test('a group whose coordinator is down is reported as unavailable, not as missing', async () => {
  await expect(run(describeGroup(around, { group: hidden }))).rejects.toThrow(
    'Its coordinator may be down',
  )
  expect(await run(missingCoordinators(around, { of: 'groups' }))).toBe(1)
})

test('an offset reset skips the leaderless partition', async () => {
  const wish = { group: known, topic: 't', partitions: null, target: { to: 'latest' } } as const
  expect(await run(planReset(around, wish))).toMatchObject({
    changes: [{ partition: 0, after: 1 }],
    leaderless: [1],
  })
})

test('reports no total of records or log end offsets if a partition is offline', async () => {
  const { records, ends } = await run(getTopicStats(around, { topics: ['t'] }))
  expect({ records, ends }).toEqual({ records: [null], ends: [null] })
})

test('emptying a topic deletes nothing if a partition has no leader', async () => {
  await expect(run(emptyTopic(around, { topic: 't' }))).rejects.toThrow(
    'Partition 1 of t has no leader',
  )
  const { partitions } = await run(describeTopic(around, { topic: 't' }))
  expect(partitions[0]).toMatchObject({ start: 0, end: 1 })
})

test('reports a write to the leaderless partition as not written', async () => {
  const records = [{ key: null, value: null, headers: [], partition: 1, timestamp: null }]
  expect(await run(writeRecords(around, { topic: 't', records }))).toMatchObject({
    left: [0],
    failure: { unsure: 0, error: expect.stringContaining('no leader') },
  })
})

test('the overview reports the broker and its offline partitions', async () => {
  const { problems, failures, lag } = await run(describeOverview(around))
  expect(problems).toContainEqual({ kind: 'brokerDown', node: 2 })
  expect(problems).toContainEqual({ kind: 'offline', topic: 't', partitions: 1 })
  expect({ failures, lag }).toEqual({
    failures: ['Could not check all groups: a coordinator is unavailable.'],
    lag: { lag: 1, unknownLags: 1, isPartial: true },
  })
})

test('the live view keeps streaming if another partition loses its leader', async () => {
  bench.boot(2)
  await bench.pass(5000)
  const wish = { topic: 't', from: { 0: 1, 1: 0 } }
  const live = streamLiveRecords(around, wish, new AbortController().signal)
  const next = async () => (await run(live.next())).value.rows.map(({ value }) => value.text)
  expect([await next(), await next()]).toEqual([[], ['of 1']])
  await bench.kill(2)
  await run(produce(await around.client(), 't', [record('later', { partition: 0 })]))
  expect(await next()).toEqual(['later'])
  await run(live.return(undefined))
})
