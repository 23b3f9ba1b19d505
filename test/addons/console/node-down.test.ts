// The console of a cluster of which a node is down: what the others have is shown, and what is missing
// is said.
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
import { writeRecords } from '../../../src/addons/console/produce.ts'
import { live, recordsPage, wholeRecord } from '../../../src/addons/console/records.ts'
import { planReset } from '../../../src/addons/console/reset.ts'
import { runSearch, search } from '../../../src/addons/console/search.ts'
import { emptyTopic, getTopicStats } from '../../../src/addons/console/topics.ts'
import { clientPort } from '../../../src/simulation/cluster.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { record } from './console-harness.ts'

let bench: ClusterHarness
let around: ClusterSession
/** Groups whose coordinators are up and down. */
let [known, hidden] = ['', '']

/** Lets virtual time run while `work` waits. */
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
    firstRecord: '',
    isReadOnly: false,
    dataDirectories: [],
  })
  await bench.createTopic('t', [1], [2])
  const client = await run(around.client())
  for (const partition of [0, 1]) {
    await run(produce(client, 't', [record(`of ${partition}`, { partition })]))
  }
  // Each node coordinates one of them.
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

test('records of the partitions that have a leader are listed at once', async () => {
  const before = bench.clock.monotonic()
  const wish = { topic: 't', partitions: null, place: { at: 'newest' }, count: 10 } as const
  const page = await run(recordsPage(around, wish))
  expect(page.rows.map(({ value }) => value!.text)).toEqual(['of 0'])
  expect(page.leaderless).toEqual([1])
  expect(bench.clock.monotonic() - before).toBeLessThan(1000)
})

test('the live view follows the others, and ends to ask for the missing one again', async () => {
  const rows: string[] = []
  const all = async () => {
    const wish = { topic: 't', from: { 0: 0, 1: 0 } }
    for await (const line of live(around, wish, new AbortController().signal)) {
      rows.push(...line.rows.map(({ value }) => value!.text))
    }
  }
  await run(all())
  expect(rows).toEqual(['of 0'])
})

test('a search says where it could not look', async () => {
  const lines: SearchLine[] = []
  const all = async () => {
    const wish = { topic: 't', partitions: null, text: 'of' }
    for await (const line of search(around, wish, new AbortController().signal)) lines.push(line)
  }
  await run(all())
  expect(lines.at(-1)).toMatchObject({ found: 1, total: 1, isDone: true, leaderless: [1] })
})

test('a record without a leader is refused with a sentence', async () => {
  const asked = run(wholeRecord(around, { topic: 't', partition: 1, offset: 0 }))
  await expect(asked).rejects.toThrow(
    'Partition 1 of t has no leader: no running broker has its records.',
  )
})

test('the node is told as down', async () => {
  const { nodes } = await run(describeNodes(around))
  expect(nodes.map(({ id, isFenced }) => [id, isFenced])).toEqual([
    [1, false],
    [2, true],
  ])
})

test('the lag of a group says that it lacks a partition, which is not deleted', async () => {
  expect(await run(describeGroup(around, { group: known }))).toMatchObject({
    lag: 1,
    unknownLags: 1,
    offsets: [{ end: 1 }, { end: null, isDeleted: false }],
  })
  expect(await run(getGroupStats(around, { groups: [known] }))).toMatchObject([
    { lag: 1, unknownLags: 1 },
  ])
})

test('a group whose coordinator is down is not said to have vanished', async () => {
  await expect(run(describeGroup(around, { group: hidden }))).rejects.toThrow(
    'Its coordinator may be down',
  )
  expect(await run(missingCoordinators(around, { of: 'groups' }))).toBe(1)
})

test('a reset leaves out the partition without a leader', async () => {
  const wish = { group: known, topic: 't', partitions: null, target: { to: 'latest' } } as const
  expect(await run(planReset(around, wish))).toMatchObject({
    changes: [{ partition: 0, after: 1 }],
    leaderless: [1],
  })
})

test('a sum of some log ends gives no rate', async () => {
  const { records, ends } = await run(getTopicStats(around, { topics: ['t'] }))
  expect({ records, ends }).toEqual({ records: [1], ends: [null] })
})

test('no records are deleted while some cannot be', async () => {
  await expect(run(emptyTopic(around, { topic: 't' }))).rejects.toThrow(
    'Partition 1 of t has no leader',
  )
  expect((await run(getTopicStats(around, { topics: ['t'] }))).records).toEqual([1])
})

test('a write to the partition without a leader is named as not done', async () => {
  const records = [{ key: null, value: null, headers: [], partition: 1, timestamp: null }]
  expect(await run(writeRecords(around, { topic: 't', records }))).toMatchObject({
    left: [0],
    failure: { unsure: 0, error: expect.stringContaining('no leader') },
  })
})
