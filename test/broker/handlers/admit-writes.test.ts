// Writes that wait for their transaction coordinator, which is on another broker.
import { describe, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { AddPartitionsToTxn } from '../../../protocol/api/24-add-partitions-to-txn.ts'
import { TxnOffsetCommit } from '../../../protocol/api/28-txn-offset-commit.ts'
import { errorName } from '../../../protocol/errors.ts'
import type { Node } from '../../../src/broker/handlers/node.ts'
import { batchOf } from '../../support/batches.ts'
import { ClusterBench } from '../../support/cluster-bench.ts'
import { produced, produceDraft } from '../../support/requests.ts'
import { Links } from '../../support/txn-client.ts'

const [GROUPS, TRANSACTIONS] = [0, 1]

/** `leader` has topic t and the group g; `coordinator` has the transactional id. */
async function setUp() {
  // Without followers the coordinator goes on while it is cut off.
  const log = ['num.partitions=3', 'replication.factor=1', 'min.isr=1']
  const bench = await ClusterBench.start({ set: log.map((one) => `transaction.state.log.${one}`) })
  const links = new Links(bench, new Set([1, 2, 3]))
  const find = async (keyType, key) => {
    let found = -1
    await links.settled(
      async () => (found = await links.coordinatorOf(keyType, key)),
      async () => 0,
    )
    return found
  }
  const leader = await find(GROUPS, 'g')
  let [transactionalId, coordinator] = ['', leader]
  while (coordinator === leader) coordinator = await find(TRANSACTIONS, (transactionalId += 'x'))
  await bench.createTopic('t', [leader])
  await bench.pass(500)
  bench.wires.delayMs = () => 2
  const nextEpoch = async () => {
    const draft = { transactionalId, transactionTimeoutMs: 60_000 }
    const { producerId, producerEpoch } = await links.ask(coordinator, InitProducerId, 4, draft)
    return { transactionalId, producerId, producerEpoch }
  }
  const asked = []
  const { brokers } = bench.node(leader).parts as Node
  const call = brokers.call.bind(brokers)
  brokers.call = (to, request, done) => {
    if (request.api.key === AddPartitionsToTxn.key) asked.push(bench.clock.monotonic())
    call(to, request, done)
  }
  return { bench, leader, coordinator, nextEpoch, asked }
}

/** Each sends on a connection of its own, and returns how to read the answer. */
const WRITES = {
  Produce(link, { transactionalId, ...producer }) {
    const batch = batchOf(['one'], { ...producer, baseSequence: 0, transactional: true })
    const sent = link.send(Produce, 12, { ...produceDraft('t', batch), transactionalId })
    return () => sent.reply && errorName(produced(sent.reply).errorCode)
  },
  TxnOffsetCommit(link, producer) {
    const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: null }]
    const draft = { ...producer, groupId: 'g', topics: [{ name: 't', partitions }] }
    const sent = link.send(TxnOffsetCommit, 5, draft)
    return () => sent.reply && errorName(sent.reply.topics[0].partitions[0].errorCode)
  },
}

describe.each(Object.entries(WRITES))('%s', (_name, write) => {
  test('of two epochs that wait, the older is refused at once and the newer written', async () => {
    const { bench, leader, coordinator, nextEpoch, asked } = await setUp()
    const old = await nextEpoch()
    bench.wires.cut(leader, coordinator)
    const before = write(bench.link(leader), old)
    const next = await nextEpoch()
    const newer = write(bench.link(leader), next)
    await bench.pass(50)
    const behind = write(bench.link(leader), old)
    await bench.pass(50)
    const refused = 'INVALID_PRODUCER_EPOCH'
    expect([before(), newer(), behind()]).toEqual([refused, undefined, refused])
    bench.wires.mend(leader, coordinator)
    await bench.pass(1000)
    expect(newer()).toBe('NONE')
    expect(asked).toHaveLength(2)
    expect(bench.failures).toEqual([])
  })

  test('an epoch that the coordinator never gave does not fence the producer', async () => {
    const { bench, leader, nextEpoch } = await setUp()
    const producer = await nextEpoch()
    const invented = write(bench.link(leader), { ...producer, producerEpoch: 7 })
    await bench.pass(200)
    const real = write(bench.link(leader), producer)
    await bench.pass(200)
    expect([invented(), real()]).toEqual(['INVALID_PRODUCER_EPOCH', 'NONE'])
  })
})

test('a coordinator that is gone is asked once for a write, also when a marker came', async () => {
  const { bench, leader, coordinator, nextEpoch, asked } = await setUp()
  const producer = await nextEpoch()
  bench.wires.cut(leader, coordinator)
  const answer = WRITES.Produce(bench.link(leader), producer)
  await bench.pass(50)
  const { partitions, verifications } = bench.node(leader).parts as Node
  verifications.end(partitions.get('t', 0), producer.producerId)
  await bench.kill(coordinator)
  bench.wires.mend(leader, coordinator)
  await bench.pass(200)
  expect(answer()).toBe('NOT_ENOUGH_REPLICAS')
  expect(asked).toHaveLength(1)
})
