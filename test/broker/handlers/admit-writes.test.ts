// Tests writes that wait for verification by a transaction coordinator on another broker.
import { describe, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { AddPartitionsToTxn } from '../../../protocol/api/24-add-partitions-to-txn.ts'
import { WriteTxnMarkers } from '../../../protocol/api/27-write-txn-markers.ts'
import { TxnOffsetCommit } from '../../../protocol/api/28-txn-offset-commit.ts'
import { errorName } from '../../../protocol/errors.ts'
import type { Node } from '../../../src/broker/handlers/dispatch/node.ts'
import { batchOf } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { produced, produceDraft } from '../../support/requests.ts'
import { Links } from '../../support/txn-client.ts'

const [GROUPS, TRANSACTIONS] = [0, 1]

/**
 * `leader` leads topic t and coordinates group g. `coordinator` coordinates the transactional ID.
 */
async function setUp() {
  // Without followers, the coordinator keeps working while it is cut off.
  const log = ['num.partitions=3', 'replication.factor=1', 'min.isr=1']
  const bench = await ClusterHarness.start({
    set: log.map((one) => `transaction.state.log.${one}`),
  })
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
  await bench.createTopic('t', [leader], [leader])
  await bench.pass(500)
  bench.wires.delayMs = () => 2
  const nextEpoch = async () => {
    const draft = { transactionalId, transactionTimeoutMs: 60_000 }
    const { producerId, producerEpoch } = await links.sendRequest(
      coordinator,
      InitProducerId,
      4,
      draft,
    )
    return { transactionalId, producerId, producerEpoch }
  }
  const requested = []
  const { brokers } = bench.node(leader).parts as Node
  const call = brokers.call.bind(brokers)
  brokers.call = (to, request, done) => {
    if (request.api.key === AddPartitionsToTxn.key) requested.push(bench.clock.monotonic())
    call(to, request, done)
  }
  return { bench, links, leader, coordinator, nextEpoch, requested }
}

/**
 * Each function sends a write on its own connection and returns a function that reads the result.
 */
const WRITES = {
  Produce(link, { transactionalId, ...producer }) {
    const batch = batchOf(['one'], { ...producer, baseSequence: 0, transactional: true })
    const sent = link.send(Produce, 12, { ...produceDraft('t', batch), transactionalId })
    return () => sent.response && errorName(produced(sent.response).errorCode)
  },
  TxnOffsetCommit(link, producer) {
    const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: null }]
    const draft = { ...producer, groupId: 'g', topics: [{ name: 't', partitions }] }
    const sent = link.send(TxnOffsetCommit, 5, draft)
    return () => sent.response && errorName(sent.response.topics[0].partitions[0].errorCode)
  },
}

describe.each(Object.entries(WRITES))('%s', (_name, write) => {
  test('of two waiting producer epochs, rejects the older immediately and writes the newer', async () => {
    const { bench, leader, coordinator, nextEpoch, requested } = await setUp()
    const old = await nextEpoch()
    bench.wires.cut(leader, coordinator)
    const before = write(bench.link(leader), old)
    const next = await nextEpoch()
    const newer = write(bench.link(leader), next)
    await bench.pass(50)
    const behind = write(bench.link(leader), old)
    await bench.pass(50)
    const rejected = 'INVALID_PRODUCER_EPOCH'
    expect([before(), newer(), behind()]).toEqual([rejected, undefined, rejected])
    bench.wires.restore(leader, coordinator)
    await bench.pass(1000)
    expect(newer()).toBe('NONE')
    expect(requested).toHaveLength(2)
    expect(bench.failures).toEqual([])
  })

  test('an epoch that the coordinator never issued does not fence the producer', async () => {
    const { bench, leader, nextEpoch } = await setUp()
    const producer = await nextEpoch()
    const invented = write(bench.link(leader), { ...producer, producerEpoch: 7 })
    await bench.pass(200)
    const real = write(bench.link(leader), producer)
    await bench.pass(200)
    expect([invented(), real()]).toEqual(['INVALID_PRODUCER_EPOCH', 'NONE'])
  })
})

test('asks an unreachable coordinator only once per write, even if a marker arrives', async () => {
  const { bench, leader, coordinator, nextEpoch, requested } = await setUp()
  const producer = await nextEpoch()
  bench.wires.cut(leader, coordinator)
  const respond = WRITES.Produce(bench.link(leader), producer)
  await bench.pass(50)
  const { partitions, verifications } = bench.node(leader).parts as Node
  verifications.end(partitions.get('t', 0), producer.producerId)
  await bench.kill(coordinator)
  bench.wires.restore(leader, coordinator)
  await bench.pass(200)
  expect(respond()).toBe('NOT_ENOUGH_REPLICAS')
  expect(requested).toHaveLength(1)
})

/**
 * Sends one transactional batch per entry to topic t. Returns a function that reads their errors.
 */
function produceTo(link, version, transactionalId, batches) {
  const partitionData = batches.map(({ index, ...fields }) => ({
    index,
    records: batchOf(['one'], { baseSequence: 0, ...fields, transactional: true }),
  }))
  const topicData = [{ name: 't', partitionData }]
  const sent = link.send(Produce, version, { transactionalId, acks: 1, timeoutMs: 1000, topicData })
  return () => sent.response?.responses[0].partitionResponses.map((one) => errorName(one.errorCode))
}

describe('a write with the older transaction protocol, which keeps its epoch', () => {
  async function begin() {
    const cluster = await setUp()
    const { bench, links, leader, coordinator } = cluster
    const { transactionalId, ...producer } = await cluster.nextEpoch()
    await links.sendRequest(coordinator, AddPartitionsToTxn, 3, {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producer.producerId,
      v3AndBelowProducerEpoch: producer.producerEpoch,
      v3AndBelowTopics: [{ name: 't', partitions: [0, 1] }],
    })
    const write = (...batches) => {
      const all = batches.map((batch) => ({ ...producer, ...batch }))
      return produceTo(bench.link(leader), 9, transactionalId, all)
    }
    const abortInPartition0 = () => {
      const topics = [{ name: 't', partitionIndexes: [0] }]
      const marker = { ...producer, transactionResult: false, coordinatorEpoch: 0, topics }
      return links.sendRequest(leader, WriteTxnMarkers, 1, { markers: [marker] })
    }
    return { ...cluster, write, abortInPartition0 }
  }

  // It would become part of the producer's next transaction.
  test('is rejected if its transaction ends while it is being verified', async () => {
    const { bench, leader, coordinator, write, abortInPartition0 } = await begin()
    bench.wires.cut(leader, coordinator)
    const late = write({ index: 0 })
    await bench.pass(50)
    await abortInPartition0()
    bench.wires.restore(leader, coordinator)
    await bench.pass(1000)
    expect([late(), bench.valuesOnDisk(leader, 't-0').includes('one')]).toEqual([
      ['INVALID_TXN_STATE'],
      false,
    ])
  })

  // It would open a transaction that is never ended.
  test('is rejected if its transaction ends while another partition is being verified', async () => {
    const { bench, leader, coordinator, write, abortInPartition0 } = await begin()
    write({ index: 0 })
    await bench.pass(200)
    bench.wires.cut(leader, coordinator)
    const late = write({ index: 0, baseSequence: 1 }, { index: 1 })
    await bench.pass(50)
    await abortInPartition0()
    bench.wires.restore(leader, coordinator)
    await bench.pass(1000)
    expect(late()).toEqual(['INVALID_TXN_STATE', 'NONE'])
  })

  test('is acknowledged twice and written once if its retry is verified with it', async () => {
    const { bench, leader, coordinator, write } = await begin()
    bench.wires.cut(leader, coordinator)
    const attempts = [write({ index: 0 }), write({ index: 0 })]
    await bench.pass(50)
    bench.wires.restore(leader, coordinator)
    await bench.pass(1000)
    expect(attempts.flatMap((errors) => errors())).toEqual(['NONE', 'NONE'])
    expect(bench.valuesOnDisk(leader, 't-0')).toEqual(['one'])
  })
})

test('a partition that gets its leader while a write waits does not skip verification', async () => {
  const { bench, leader, coordinator, nextEpoch } = await setUp()
  const { transactionalId, ...producer } = await nextEpoch()
  const partition = (bench.node(leader).parts as Node).partitions.get('t', 0)
  partition.fence()
  bench.wires.cut(leader, coordinator)
  const batches = [0, 1].map((index) => ({ ...producer, index }))
  const written = produceTo(bench.link(leader), 12, transactionalId, batches)
  await bench.pass(50)
  partition.reopened(partition.log)
  bench.wires.restore(leader, coordinator)
  await bench.pass(1000)
  // The coordinator does not know of t-0, so no marker would ever end the transaction there.
  expect(written()).toEqual(['NOT_LEADER_OR_FOLLOWER', 'NONE'])
})

test('rejects a request with the transactional batches of two producers', async () => {
  const { bench, leader, nextEpoch } = await setUp()
  const { transactionalId, ...producer } = await nextEpoch()
  const written = produceTo(bench.link(leader), 12, transactionalId, [
    { ...producer, producerId: producer.producerId + 1, index: 0 },
    { ...producer, index: 1 },
  ])
  await bench.pass(200)
  expect(written()).toEqual(['INVALID_PRODUCER_ID_MAPPING', 'INVALID_PRODUCER_ID_MAPPING'])
})
