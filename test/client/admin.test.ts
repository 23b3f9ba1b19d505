// Tests coordinators, groups and topics on a three-node cluster, in virtual time.
import { beforeAll, expect, test } from 'vitest'
import { errors } from '../../protocol/errors.ts'
import { type Client, connectClient } from '../../src/client/client.ts'
import { KafkaError } from '../../src/client/errors.ts'
import { commitOffsets, committedOffsets } from '../../src/client/admin/group-offsets.ts'
import { clientPort } from '../../src/simulation/cluster.ts'
import { ClusterHarness } from '../support/cluster-harness.ts'
import { deleteGroup, listGroups } from '../../src/client/admin/groups.ts'
import { createTopics, deleteTopics, increasePartitions } from '../../src/client/admin/topics.ts'
import { Coordinator, coordinatorOf } from '../../src/client/connection/coordinator.ts'

const GROUPS = ['a', 'b', 'c']
const OFFSETS = new Map([['t', new Map([[0, 0]])]])
let bench: ClusterHarness
let client: Client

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
    nodes: 3,
    voters: 1,
    set: [
      'broker.session.timeout.ms=1000',
      'broker.heartbeat.interval.ms=200',
      'offsets.topic.num.partitions=3',
      'offsets.topic.replication.factor=3',
    ],
  })
  const bootstrap = [{ host: '127.0.0.1', port: clientPort(1) }]
  client = await run(connectClient({ network: bench.wires.shared, clock: bench.clock, bootstrap }))
  await bench.createTopic('t', [1])
  for (const group of GROUPS) await run(commitOffsets(client, group, OFFSETS))
})

test('topic operations return a separate result for each topic', async () => {
  const codes = async (work: ReturnType<typeof deleteTopics>) =>
    (await run(work)).map(({ errorCode }) => errorCode)
  const made = await run(createTopics(client, [{ name: 'new', numPartitions: 2 }, { name: 't' }]))
  expect(made).toMatchObject([
    { name: 'new', errorCode: errors.NONE, numPartitions: 2 },
    { name: 't', errorCode: errors.TOPIC_ALREADY_EXISTS },
  ])
  expect(await codes(increasePartitions(client, ['new'], 1))).toEqual([errors.INVALID_PARTITIONS])
  expect(await codes(increasePartitions(client, ['new'], 3))).toEqual([errors.NONE])
  expect(await codes(deleteTopics(client, ['new']))).toEqual([errors.NONE])
  expect(await codes(deleteTopics(client, ['new']))).toEqual([errors.UNKNOWN_TOPIC_OR_PARTITION])
})

test('a coordinator request is retried for the listed error codes until it times out', async () => {
  const coordinator = new Coordinator(client, 'group', 'a', { patienceMs: 1000 })
  const send = (codes: number[], retries: number[]) =>
    run(
      coordinator.request({
        send: () => Promise.resolve(codes.length > 1 ? codes.shift() : codes[0]),
        errorOf: (code) => code,
        retries,
      }),
    )
  const { CONCURRENT_TRANSACTIONS: busy, NOT_COORDINATOR: moved, NONE } = errors
  expect(await send([moved, busy, NONE], [])).toBe(busy)
  expect(await send([moved, busy, NONE], [busy])).toBe(NONE)
  expect(await send([moved], [])).toBe(moved)
})

test('lists the groups of all brokers, and finds a group again after its coordinator dies', async () => {
  const listed = await run(listGroups(client))
  expect(new Set(listed.map(({ node }) => node))).toEqual(new Set([1, 2, 3]))
  const { groupId } = listed.find(({ node }) => node === 2)!
  await bench.kill(2)
  // The cluster has not noticed yet.
  expect(await run(listGroups(client, 'partial'))).toHaveLength(2)
  const whole = listGroups(client)
  expect(await run(committedOffsets(client, groupId))).toEqual(OFFSETS)
  expect(await run(whole)).toHaveLength(3)
  expect(await run(coordinatorOf(client, groupId))).not.toBe(2)
  expect(await run(deleteGroup(client, groupId))).toMatchObject({ errorCode: errors.NONE })
  expect(await run(listGroups(client))).toHaveLength(2)
})

test('reports a coordinator that stays unavailable, once and long before the timeout', async () => {
  const reports: number[] = []
  const started = bench.clock.monotonic()
  const reporting = await run(
    connectClient({
      network: bench.wires.shared,
      clock: bench.clock,
      bootstrap: [{ host: '127.0.0.1', port: clientPort(1) }],
      onOutage: () => reports.push(bench.clock.monotonic() - started),
    }),
  )
  const request = new Coordinator(reporting, 'group', 'a', { patienceMs: 8000 }).request({
    send: () => Promise.reject(new KafkaError(errors.COORDINATOR_NOT_AVAILABLE, 'Failed')),
    errorOf: () => undefined,
  })
  await expect(run(request)).rejects.toThrow('Failed')
  expect(reports).toHaveLength(1)
  expect(reports[0]).toBeLessThan(5000)
  await reporting.close()
})
