// Stage 5: followers, the ISR and the high watermark. The leader of a partition never changes.
import { FindCoordinator, Metadata } from '../../../../protocol/api/index.ts'
import { errors } from '../../../../protocol/errors.ts'
import { expectBackoff } from '../backoff.ts'
import { TOPIC } from '../cluster.ts'
import { LATEST, formatRecords, LONG_MS, Orders } from '../orders.ts'
import { noHint, Rule } from '../rule.ts'
import type { Scenarios, Setup } from '../scenario.ts'
import { expectAdvertised } from './wire-protocol.ts'

export const ALL = [1, 2, 3]
const WRITE_TIMEOUT_MS = 700

export const REPLICATION: Scenarios = {
  'Followers copy the log': basicReplication,
  'A follower is cut off': slowFollower,
  'A follower restarts, and then the leader': catchUp,
  "A follower's Fetch waits": waitingFollower,
}

/** Commits the record "a" on all nodes. */
export async function commitFirstRecord(setup: Setup): Promise<void> {
  const { orders } = setup
  const pending = orders.send(1, 'a')
  await orders.expectStored(ALL, 'a')
  for (const id of [2, 3]) await untilFetch(setup, id, 1)
  noHint.expectError('The write of "a"', await pending.response(), 'NONE')
}

export async function untilFetch({ run, cluster }: Setup, from: number, offset: number) {
  const link = cluster.link(from, cluster.state.leader)
  const what = `node ${from} to fetch from offset ${offset} at the peerPort of node ${link.to}`
  await run.waitFor(what, () => link.fetchOffset === offset)
}

/** Writes a record that the in-sync replica `lagging` cannot fetch. */
export async function expectTimeout({ run, orders }: Setup, letter: string, lagging: number) {
  const sentAt = run.nowMs
  const result = await orders.send(1, letter, { timeoutMs: WRITE_TIMEOUT_MS }).response()
  if (result.errorCode === errors.NONE) {
    throw noHint.failure(
      'acknowledged-early',
      `Node 1 acknowledged "${letter}", but node ${lagging} is in the ISR and does not have it. ` +
        `If node ${lagging} became the leader now, the record would be lost.`,
      { id: letter, record: { topic: TOPIC, partition: 0, offset: result.baseOffset } },
    )
  }
  noHint.expectError(`The write of "${letter}"`, result, 'REQUEST_TIMED_OUT')
  if (run.nowMs - sentAt < 0.9 * WRITE_TIMEOUT_MS) {
    throw noHint.failure(
      'wrong-response',
      `The write of "${letter}" timed out before its timeoutMs had passed.`,
    )
  }
}

/** Checks that node 1 does not yet show a consumer its record at `offset`. */
export async function expectUncommitted({ orders }: Setup, offset: number) {
  const fetched = await orders.fetch(1, offset)
  noHint.expectError(`A Fetch from offset ${offset}`, fetched, 'NONE')
  const what = `The records that a consumer reads from offset ${offset}`
  noHint.expect(what, formatRecords(fetched.records), '', 'uncommitted-read')
}

async function basicReplication(setup: Setup): Promise<void> {
  const { run, cluster, orders } = setup
  await expectAdvertised(setup, 2)
  const clientPorts = new Rule("Metadata has each broker's port for clients, and not its peerPort.")
  const { brokers } = await cluster.call(2, Metadata, { topics: [] })
  const ports = ALL.map((id) => brokers.find(({ nodeId }) => nodeId === id)?.port)
  clientPorts.expect(
    'The ports in the Metadata of node 2',
    ports,
    ALL.map((id) => cluster.portOf(id)),
  )
  const { nodeId, port } = await cluster.call(2, FindCoordinator, { key: 'billing' })
  noHint.expect(
    'The ID and port of the coordinator, according to node 2',
    [nodeId, port],
    [1, cluster.portOf(1)],
  )
  const asFollower = { replicaId: 2, currentLeaderEpoch: 0 }
  noHint.expectError('Fetch v9', await orders.fetch(1, 0, asFollower), 'NONE')

  await commitFirstRecord(setup)
  await orders.write(1, 'bc d')
  await orders.expectStored(ALL, 'abcd')
  await orders.expectConsumed(1, 'abcd')

  const rejecting = new Rule('A follower rejects Produce, Fetch and ListOffsets.')
  const error = 'NOT_LEADER_OR_FOLLOWER'
  rejecting.expectError(
    'Produce on node 2',
    await orders.send(2, 'x', { acks: 1 }).response(),
    error,
  )
  rejecting.expectError('Fetch on node 2', await orders.fetch(2, 0), error)
  rejecting.expectError('ListOffsets on node 2', await orders.listOffset(2, LATEST), error)

  run.note('The controller added partition 1, with node 2 as its leader')
  cluster.partitions = [cluster.state, { ...cluster.state, partition: 1, leader: 2 }]
  await cluster.announce([1, 3])
  run.note('Node 2 learned of that partition later than its followers')
  await expectBackoff(setup, 3, 2)
  await cluster.announce([2])
  const second = new Orders(cluster, 1)
  await second.write(2, 'y')
  await second.expectStored(ALL, 'y')
  await orders.expectStored(ALL, 'abcd')
}

async function slowFollower(setup: Setup): Promise<void> {
  const { run, cluster, orders } = setup
  await commitFirstRecord(setup)
  cluster.cut(3)
  const allAcks = new Rule(
    'With acks=all, wait until every replica in the ISR has fetched from a later offset. After ' +
      'timeoutMs, respond with REQUEST_TIMED_OUT, and keep the record.',
  )
  await allAcks.explains(expectTimeout(setup, 'b', 3), 'acknowledged-early', 'hung')
  const leaderAck = new Rule('With acks=1, respond as soon as the leader has appended the batch.')
  await leaderAck.explains(orders.write(1, 'c', { acks: 1 }), 'hung')
  await untilFetch(setup, 2, 3)

  const visibility = new Rule(
    'Consumers see the log only up to the high watermark, the lowest end offset in the ISR.',
  )
  const read = formatRecords(await orders.consume(1, 1))
  if (read.startsWith('0:a 1:b')) {
    const message = 'A consumer read "b", but node 3 is in the ISR and does not have it.'
    throw visibility.failure('uncommitted-read', message, { id: 'b' })
  }
  await orders.expectConsumed(1, 'a')
  const { highWatermark, lastStableOffset } = await orders.fetch(1, 0)
  visibility.expect('highWatermark', highWatermark, 1)
  visibility.expect('lastStableOffset', lastStableOffset, 1)
  visibility.expect(
    'The latest offset from ListOffsets',
    (await orders.listOffset(1, LATEST)).offset,
    1,
  )
  const between = new Rule(
    'A consumer between the high watermark and the log end gets no records, and no error.',
  )
  await between.explains(expectUncommitted(setup, 2), 'wrong-response')

  const shrinking = new Rule(
    'When the ISR shrinks, advance the high watermark, and wake up the waiting requests.',
  )
  run.note('A consumer is waiting at offset 1')
  const reading = orders.sendFetch(1, 1, { maxWaitMs: LONG_MS, partitionMaxBytes: 1 })
  const writing = orders.send(1, 'd')
  await untilFetch(setup, 2, 4)
  cluster.cut(2)
  await run.pause()
  await cluster.setIsr([1])
  noHint.expectError(
    'The write of "d"',
    await shrinking.explains(writing.response(), 'hung'),
    'NONE',
  )
  noHint.expect(
    'The records of the waiting Fetch',
    formatRecords((await shrinking.explains(reading.response(), 'hung')).records),
    '1:b',
  )

  cluster.heal()
  await orders.expectStored(ALL, 'abcd')
}

async function catchUp(setup: Setup): Promise<void> {
  const { cluster, orders } = setup
  await commitFirstRecord(setup)
  await cluster.kill(3)
  await cluster.setIsr([1, 2])
  await orders.write(1, 'b c d e')
  await cluster.restart(3)
  await orders.expectStored(ALL, 'abcde')
  await untilFetch(setup, 3, 5)
  await cluster.setIsr(ALL)
  await orders.write(1, 'f')
  cluster.cut(3)
  await expectTimeout(setup, 'g', 3)

  const unknownFollower = new Rule(
    'A follower that has not fetched since the leader started counts with offset 0.',
  )
  await cluster.kill(1)
  await expectBackoff(setup, 2, 1)
  await cluster.restart(1)
  await unknownFollower.explains(expectTimeout(setup, 'h', 3), 'acknowledged-early')
  await expectUncommitted(setup, 6)
}

/** Samsa fetches in place of node 3, with a maxWaitMs that cannot hide a missing wake-up. */
async function waitingFollower(setup: Setup): Promise<void> {
  const { run, cluster, orders } = setup
  const asFollower = { replicaId: 3, currentLeaderEpoch: 0, maxWaitMs: LONG_MS }
  await commitFirstRecord(setup)
  cluster.cut(3)
  run.note('Samsa fetched as node 3 from offset 1, with a maxWaitMs of one hour')
  const copy = orders.sendFetch(1, 1, asFollower)
  const reading = orders.sendFetch(1, 1, { maxWaitMs: LONG_MS })
  await run.pause()
  const writing = orders.send(1, 'bc')
  await untilFetch(setup, 2, 3)
  const wakeUp = new Rule(
    "An append wakes up a follower's Fetch, even if the high watermark stays.",
  )
  const copied = await wakeUp.explains(copy.response(), 'hung')
  noHint.expect('The records for node 3', formatRecords(copied.records), '1:b 2:c')
  noHint.expect('The highWatermark for node 3', copied.highWatermark, 1)
  await expectUncommitted(setup, 1)
  const { records } = await orders.fetch(1, 1, { replicaId: -1 })
  noHint.expect(
    'The records of a Fetch v9 with replicaId -1',
    formatRecords(records),
    '',
    'uncommitted-read',
  )

  const receipt = new Rule(
    "Before a follower's Fetch waits, record its offset, advance the high watermark, and wake " +
      'up the waiting requests.',
  )
  run.note('Samsa fetched as node 3 from offset 3')
  orders.sendFetch(1, 3, asFollower)
  noHint.expectError(
    'The write of "b", "c"',
    await receipt.explains(writing.response(), 'hung'),
    'NONE',
  )
  noHint.expect(
    'The records of a waiting consumer',
    formatRecords((await reading.response()).records),
    '1:b 2:c',
  )

  run.note('An earlier Fetch of node 3 arrived late, with offset 1')
  await orders.fetch(1, 1, asFollower)
  const monotonic = new Rule('The high watermark never decreases on a leader.')
  monotonic.expect('highWatermark', (await orders.fetch(1, 0)).highWatermark, 3)
}
