// Tests that a follower keeps up with its leader, or logs why it cannot.
import { beforeEach, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { errors } from '../../../protocol/errors.ts'
import { BatchView } from '../../../protocol/records/batch.ts'
import { batchOf } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { fullTest } from '../../support/full-test.ts'
import { fetched, produced, produceDraft } from '../../support/requests.ts'

const [LEADER, FOLLOWER] = [2, 3]

let cluster: ClusterHarness

beforeEach(async () => {
  cluster = await ClusterHarness.start({ voters: 1, set: ['auto.leader.rebalance.enable=false'] })
  await cluster.createTopic('t', [LEADER, FOLLOWER])
  await cluster.pass(1000)
  await write(LEADER, ['a'])
})

const replica = (id: number) => cluster.node(id)!.parts!.partitions.localReplica('t', 0)!
const logged = () => cluster.lines.filter((line) => /replicat(e|ing) /.test(line))

async function write(id: number, values: string[], acks = -1, topic = 't') {
  const sent = cluster.link(id).send(Produce, 9, produceDraft(topic, batchOf(values), { acks }))
  await cluster.until(() => sent.response !== undefined)
  expect(produced(sent.response).errorCode).toBe(errors.NONE)
}

async function deleteBefore(id: number, offset: number) {
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset }] }]
  const sent = cluster.link(id).send(DeleteRecords, 2, { topics, timeoutMs: 5000 })
  await cluster.until(() => sent.response !== undefined)
  expect(sent.response!.topics[0]!.partitions[0]!.errorCode).toBe(errors.NONE)
}

function fetchAsFollower(replicaEpoch: number, position: object) {
  const partitions = [{ partition: 0, fetchOffset: 1, partitionMaxBytes: 1000, ...position }]
  return fetched(
    cluster.link(LEADER).sendRequest(Fetch, 15, {
      replicaState: { replicaId: FOLLOWER, replicaEpoch },
      maxWaitMs: 0,
      minBytes: 0,
      topics: [{ topicId: replica(LEADER).topicId, partitions }],
      forgottenTopicsData: [],
    }),
  ).errorCode
}

async function failOver() {
  await cluster.kill(LEADER)
  await cluster.until(() => replica(FOLLOWER).leads)
}

test('rejects a Fetch from an earlier process of the follower', () => {
  const epoch = cluster.brokerEpoch(FOLLOWER)
  expect(fetchAsFollower(epoch - 1, {})).toBe(errors.NOT_LEADER_OR_FOLLOWER)
  for (const other of [epoch, epoch + 1, -1]) expect(fetchAsFollower(other, {})).toBe(errors.NONE)
})

test('a diverging Fetch below the log start offset is out of range', async () => {
  await write(LEADER, ['b', 'c'])
  replica(LEADER).log.leaderEpochs.assign(2, 3)
  await deleteBefore(LEADER, 2)
  expect(fetchAsFollower(-1, { lastFetchedEpoch: 1 })).toBe(errors.OFFSET_OUT_OF_RANGE)
})

test('a follower skips a batch from a later leader epoch, and logs it if that lasts', async () => {
  const batch = batchOf(['later'])
  new BatchView(batch).setBaseOffset(1)
  new BatchView(batch).setPartitionLeaderEpoch(1)
  replica(LEADER).log.append(batch, 0, batch.length, 1)
  replica(LEADER).log.flushWrites()
  await cluster.pass(20_000)
  expect(cluster.valuesOnDisk(FOLLOWER, 't-0')).toEqual(['a'])
  expect(logged()).toEqual([expect.stringMatching(/t-0 from broker 2.*later leader epoch/)])
})

test('a cut-off follower logs the cause once, and again when it ends', async () => {
  cluster.wires.cut(LEADER, FOLLOWER)
  await cluster.pass(100_000)
  cluster.wires.restore(LEADER, FOLLOWER)
  await cluster.pass(2000)
  expect(logged()).toEqual([
    expect.stringMatching(/cannot replicate from broker 2.*127.0.0.1:9002: no response/),
    expect.stringContaining('resumed replicating from broker 2'),
  ])
})

test('a follower logs nothing about an ordinary failover', async () => {
  await failOver()
  cluster.boot(LEADER)
  await cluster.pass(20_000)
  expect(cluster.partition('t')!.isr).toHaveLength(2)
  expect(logged()).toEqual([])
})

fullTest("a former leader rejoins if its log diverges below the new leader's start", async () => {
  cluster.wires.cut(LEADER, FOLLOWER)
  for (let i = 0; i < 3; i++) await write(LEADER, ['lost'], 1)
  await failOver()
  cluster.wires.restore(LEADER, FOLLOWER)
  await write(FOLLOWER, ['b', 'c', 'd', 'e'])
  await deleteBefore(FOLLOWER, 3)
  cluster.boot(LEADER)
  await cluster.until(() => cluster.partition('t')!.isr.length === 2)
  expect(cluster.valuesOnDisk(LEADER, 't-0')).toEqual(['b', 'c', 'd', 'e'])
  expect(replica(LEADER).log.logStartOffset).toBe(3)
})

fullTest('a follower learns of deleted records before it rejoins the ISR', async () => {
  await write(LEADER, ['b'])
  cluster.wires.delayMs = (from, to) => (from === LEADER && to === FOLLOWER ? 200 : 0)
  for (const offset of [1, 2]) {
    await cluster.stop(FOLLOWER)
    await deleteBefore(LEADER, offset)
    cluster.boot(FOLLOWER)
    await cluster.until(() => cluster.partition('t')!.isr.length === 2)
    expect(replica(FOLLOWER).log.logStartOffset).toBe(offset)
  }
})

test('a write to a new topic does not wait for a held Fetch, even if the leader learns of it last', async () => {
  cluster.wires.delayMs = (from, to) => (from === 1 && to === LEADER ? 30 : 0)
  await cluster.createTopic('new', [LEADER, FOLLOWER])
  await cluster.pass(100)
  const from = cluster.clock.monotonic()
  await write(LEADER, ['a'], -1, 'new')
  expect(cluster.clock.monotonic() - from).toBeLessThan(100)
})

test('a follower rejoins although the log start offset moves faster than it can learn', async () => {
  await write(LEADER, Array(200).fill('x'))
  await cluster.stop(FOLLOWER)
  cluster.wires.delayMs = (from, to) => (from === LEADER && to === FOLLOWER ? 200 : 0)
  cluster.boot(FOLLOWER)
  for (let offset = 1; offset < 50; offset++) {
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset }] }]
    cluster.link(LEADER).send(DeleteRecords, 2, { topics, timeoutMs: 5000 })
    await cluster.pass(100)
  }
  expect(cluster.partition('t')!.isr).toHaveLength(2)
})
