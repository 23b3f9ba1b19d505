// Stops a node while requests wait in it for other nodes that do not respond. A write or an admin
// request loses its connection, because its outcome is unknown. Every other request gets a
// retriable error. The simulated cluster throws if the stop needs the grace period.
import { describe, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { errorFacts, errorName, errors } from '../../../protocol/errors.ts'
import { FORWARDED_APIS } from '../../../src/broker/controller/calls.ts'
import { controllerHandlers, handlers } from '../../../src/broker/handlers/index.ts'
import { batchOf } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { sampledTest } from '../../support/full-test.ts'
import { type Fields, requestAbout } from '../../support/place-requests.ts'
import { produced, produceDraft } from '../../support/requests.ts'

const NODES = [1, 2, 3]
const SETTINGS = [
  'group.initial.rebalance.delay.ms=0',
  'offsets.topic.num.partitions=1',
  'offsets.topic.replication.factor=3',
  'transaction.state.log.num.partitions=1',
  'transaction.state.log.replication.factor=3',
  'share.coordinator.state.topic.num.partitions=1',
  'share.coordinator.state.topic.replication.factor=3',
]
const MEMBER = {
  memberId: 'member',
  rebalanceTimeoutMs: 60_000,
  topicPartitions: [],
  acknowledgementBatches: [],
}
/** Fields that make a request valid, so that it gets as far as waiting. */
const FIELDS: Record<string, Fields> = {
  Produce: { transactionalId: null },
  CreateTopics: { name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [] },
  JoinGroup: {
    groupId: 'classic',
    protocolType: 'other',
    protocols: [{ name: 'range', metadata: Buffer.alloc(0) }],
    sessionTimeoutMs: 60_000,
    groupInstanceId: 'static',
  },
  Metadata: { name: 'automatic', topicId: 'AAAAAAAAAAAAAAAAAAAAAA', allowAutoTopicCreation: true },
  ConsumerGroupHeartbeat: { ...MEMBER, groupId: 'consumers' },
  ShareGroupHeartbeat: { ...MEMBER, groupId: 'sharers' },
  ShareFetch: { ...MEMBER, groupId: 'sharers' },
  AlterPartitionReassignments: { replicas: NODES },
  InitProducerId: { transactionalId: 'other' },
}

const CLOSED_APIS = ['Produce', 'DeleteRecords', ...FORWARDED_APIS]

/** Starts a cluster with every coordinator, and a partition that `leader` leads. */
async function startCluster(leader: number, voters: number) {
  const cluster = await ClusterHarness.start({ set: SETTINGS, voters })
  await cluster.createTopic('orders', [leader, ...NODES.filter((id) => id !== leader)])
  const topicId = cluster.metadata!.topicsByName.get('orders')!.id
  for (const [keyType, key] of ['g', 't', `g:${topicId}:0`].entries()) {
    cluster.link(1).send(FindCoordinator, 6, { keyType, coordinatorKeys: [key] })
  }
  await cluster.pass(2000)
  const transactional = { transactionalId: 't', transactionTimeoutMs: 600_000 }
  const coordinator = cluster.partition('__transaction_state')!.leader
  const sent = cluster.link(coordinator).send(InitProducerId, 4, transactional)
  await cluster.until(() => sent.response !== undefined)
  const { errorCode, producerId, producerEpoch } = sent.response!
  expect(errorCode).toBe(errors.NONE)
  const producer = { ...transactional, producerId, producerEpoch }
  return { cluster, producer, place: { topic: 'orders', topicId, partition: 0 } }
}

function errorCodesIn(value: unknown): number[] {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return []
  return Object.entries(value).flatMap(([name, field]) =>
    /errorCode$/i.test(name) ? [field] : errorCodesIn(field),
  )
}

describe.each([
  { voters: 3, withAll: true },
  { voters: 3, withAll: false },
  { voters: 1, withAll: true },
  { voters: 1, withAll: false },
])('with $voters voters, if the cluster stops too: $withAll', ({ voters, withAll }) => {
  sampledTest(3).each(NODES)('node %i completes every waiting request', async (id) => {
    const { cluster, producer, place } = await startCluster(id, voters)
    for (const other of NODES) if (other !== id) cluster.pause(other)
    const served = [
      ...handlers.map((handler) => ({ handler, link: cluster.link(id), isFromNode: false })),
      ...(id <= voters ? controllerHandlers : []).map((handler) => ({
        handler,
        link: cluster.controllerLink(id),
        isFromNode: true,
      })),
    ].filter(
      ({ handler }) => !/^(DeleteTopics|Unregister|Vote|.*QuorumEpoch)/.test(handler.api.name),
    )
    const requests = served.map(({ handler: { api, max }, link, isFromNode }) => {
      const fields = { groupId: 'g', ...producer, ...FIELDS[api.name] }
      const sent = link.send(api, max, requestAbout(api, max, place, fields) as never)
      return { name: api.name, link, isFromNode, sent }
    })
    const transactional = cluster.link(id).send(Produce, 12, {
      ...produceDraft('orders', batchOf(['v'], { ...producer, transactional: true }), {
        acks: -1,
        timeoutMs: 30_000,
      }),
      transactionalId: 't',
    })
    await cluster.pass(10)
    const waiting = requests.filter(({ sent, link }) => !sent.response && link.state() === 'open')
    expect(waiting.map(({ name }) => name)).toContain('Produce')
    expect(transactional.response).toBeUndefined()

    const loggedBefore = cluster.lines.length
    cluster.stopLater(id, { withAll })
    await cluster.until(() => cluster.hasStopped(id))

    // A node's request may fail by a closed connection, which makes it look for the controller.
    const ofClients = waiting.filter(({ isFromNode }) => !isFromNode)
    const unanswered = ofClients.filter(({ sent }) => !sent.response).map(({ name }) => name)
    const withUnknownOutcome = ofClients
      .map(({ name }) => name)
      .filter((name) => CLOSED_APIS.includes(name))
    expect(unanswered).toEqual(withUnknownOutcome)
    const fatal = waiting.flatMap(({ name, sent }) =>
      errorCodesIn(sent.response)
        .filter((code) => code !== errors.NONE && !errorFacts(code)!.retriable)
        .map((code) => `${name}: ${errorName(code)}`),
    )
    expect(fatal).toEqual([])
    // This batch is never appended, because its coordinator cannot commit the transaction's start.
    expect(produced(transactional.response as never).errorCode).toBe(errors.NOT_ENOUGH_REPLICAS)
    expect(cluster.failures).toEqual([])
    expect(cluster.lines.filter((line) => / ERROR /.test(line))).toEqual([])
    expect(cluster.lines.slice(loggedBefore).filter((line) => / WARN /.test(line))).toEqual([])
  })
})

describe('a leader whose followers do not fetch', () => {
  async function startLeader() {
    const cluster = await ClusterHarness.start({ set: SETTINGS, voters: 1 })
    await cluster.createTopic('orders', [2, 3])
    const write = (link: ReturnType<typeof cluster.link>, acks: number) =>
      link.send(Produce, 12, produceDraft('orders', batchOf(['v']), { acks, timeoutMs: 30_000 }))
    const committed = write(cluster.link(2), -1)
    await cluster.until(() => committed.response !== undefined)
    cluster.pause(3)
    const stop = async () => {
      await cluster.pass(10)
      cluster.stopLater(2, { withAll: true })
      await cluster.until(() => cluster.hasStopped(2))
    }
    return { cluster, write, stop }
  }

  test('acknowledges the writes before a waiting one, and then closes the connection', async () => {
    const { cluster, write, stop } = await startLeader()
    const link = cluster.link(2)
    const [before, waiting, after] = [1, -1, 1].map((acks) => write(link, acks))
    await stop()
    expect(produced(before!.response as never).errorCode).toBe(errors.NONE)
    expect([waiting!.response, after!.response]).toEqual([undefined, undefined])
    expect(link.state()).toBe('closed')
  })

  test('closes the connection of a waiting DeleteRecords request', async () => {
    const { cluster, stop } = await startLeader()
    const link = cluster.link(2)
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, offset: 1 }] }]
    const sent = link.send(DeleteRecords, 2, { topics, timeoutMs: 30_000 })
    await stop()
    expect(sent.response).toBeUndefined()
    expect(link.state()).toBe('closed')
  })
})

test('a leader that is the only in-sync replica acknowledges a write after its fsync', async () => {
  const cluster = await ClusterHarness.start({
    set: ['min.insync.replicas=1', 'log.flush.interval.messages=1'],
    voters: 1,
    syncMs: () => 100,
  })
  await cluster.createTopic('orders', [2, 3])
  await cluster.stop(3)
  await cluster.until(() => cluster.partition('orders')!.isr.length === 1)
  await cluster.pass(2000)
  const draft = produceDraft('orders', batchOf(['v']), { acks: -1, timeoutMs: 30_000 })
  const sent = cluster.link(2).send(Produce, 12, draft)
  await cluster.pass(10)
  expect(sent.response).toBeUndefined()
  cluster.stopLater(2, { withAll: true })
  await cluster.until(() => cluster.hasStopped(2))
  expect(sent.response?.responses[0].partitionResponses[0].errorCode).toBe(errors.NONE)
})
