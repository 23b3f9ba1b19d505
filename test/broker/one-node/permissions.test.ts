// Tests which permissions the record, group and transaction requests need, the order in which they
// are checked, and what is hidden from unauthorized clients. `npm run oracle -- --only security`
// compares the same behavior with Apache Kafka.
import { afterEach, beforeEach, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { Heartbeat } from '../../../protocol/api/12-heartbeat.ts'
import { LeaveGroup } from '../../../protocol/api/13-leave-group.ts'
import { SyncGroup } from '../../../protocol/api/14-sync-group.ts'
import { DescribeGroups } from '../../../protocol/api/15-describe-groups.ts'
import { ListGroups } from '../../../protocol/api/16-list-groups.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { OffsetForLeaderEpoch } from '../../../protocol/api/23-offset-for-leader-epoch.ts'
import { AddPartitionsToTxn } from '../../../protocol/api/24-add-partitions-to-txn.ts'
import { AddOffsetsToTxn } from '../../../protocol/api/25-add-offsets-to-txn.ts'
import { EndTxn } from '../../../protocol/api/26-end-txn.ts'
import { WriteTxnMarkers } from '../../../protocol/api/27-write-txn-markers.ts'
import { TxnOffsetCommit } from '../../../protocol/api/28-txn-offset-commit.ts'
import { AlterReplicaLogDirs } from '../../../protocol/api/34-alter-replica-log-dirs.ts'
import { DeleteGroups } from '../../../protocol/api/42-delete-groups.ts'
import { OffsetDelete } from '../../../protocol/api/47-offset-delete.ts'
import { DescribeProducers } from '../../../protocol/api/61-describe-producers.ts'
import { DescribeTransactions } from '../../../protocol/api/65-describe-transactions.ts'
import { ListTransactions } from '../../../protocol/api/66-list-transactions.ts'
import { DescribeTopicPartitions } from '../../../protocol/api/75-describe-topic-partitions.ts'
import { errors } from '../../../protocol/errors.ts'
import { AclHarness } from '../../support/acl-harness.ts'
import { batchOf } from '../../support/batches.ts'
import { sampledTest } from '../../support/full-test.ts'
import { append, createTopic, fetchDraft, produceDraft } from '../../support/requests.ts'

const TOPIC = errors.TOPIC_AUTHORIZATION_FAILED
const GROUP = errors.GROUP_AUTHORIZATION_FAILED
const CLUSTER = errors.CLUSTER_AUTHORIZATION_FAILED
const TRANSACTION = errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
const REJECTIONS = [TOPIC, GROUP, CLUSTER, TRANSACTION]

let bench
let admin
let alice

beforeEach(async () => {
  bench = await AclHarness.start()
  admin = bench.broker.link()
  alice = bench.as('alice')
  createTopic(admin, 't')
  append(admin, 't', ['one', 'two'])
})
afterEach(() => bench.stop())

/** Returns the distinct error codes from all parts of the response. */
function rejectionsIn(response) {
  const found = new Set()
  const look = (value) => {
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return
    for (const [name, member] of Object.entries(value)) {
      if (/errorCode$/i.test(name) && REJECTIONS.some((code) => code === member)) found.add(member)
      look(member)
    }
  }
  look(response)
  return [...found]
}

const read = ['READ', 'TOPIC', 't']
const write = ['WRITE', 'TOPIC', 't']
const seeTopic = ['DESCRIBE', 'TOPIC', 't']
const joinGroup = ['READ', 'GROUP', 'g']
const seeGroup = ['DESCRIBE', 'GROUP', 'g']
const eraseGroup = ['DELETE', 'GROUP', 'g']
const transact = ['WRITE', 'TRANSACTIONAL_ID', 'x']
const seeTransaction = ['DESCRIBE', 'TRANSACTIONAL_ID', 'x']
const onCluster = (operation) => [operation, 'CLUSTER', 'kafka-cluster']

const inTransaction = batchOf(['v'], { producerId: 7, producerEpoch: 0, transactional: true })
const producer = { transactionalId: 'x', producerId: 7, producerEpoch: 0 }
const member = { groupId: 'g', generationId: 1, memberId: 'm' }
const named = { protocolType: 'consumer', protocolName: 'range' }
const committed = [
  { name: 't', partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }] },
]
const partitions = [{ name: 't', partitions: [{ partitionIndex: 0, timestamp: -1, offset: 0 }] }]
const joined = {
  groupId: 'g',
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 10_000,
  memberId: '',
  protocolType: 'consumer',
  protocols: [{ name: 'range', metadata: Buffer.from('x') }],
}
const asBroker = { ...fetchDraft('t'), replicaId: 2 }
const epochs = [{ topic: 't', partitions: [{ partition: 0, leaderEpoch: 0 }] }]
const added = {
  v3AndBelowTransactionalId: 'x',
  v3AndBelowProducerId: 7,
  v3AndBelowProducerEpoch: 0,
  v3AndBelowTopics: [{ name: 't', partitions: [0] }],
}
const marker = {
  ...producer,
  transactionResult: false,
  topics: [{ name: 't', partitionIndexes: [0] }],
  coordinatorEpoch: 0,
}

/** Sends FindCoordinator, which creates the coordinator's internal topic. */
function coordinate(keyType, ...coordinatorKeys) {
  admin.sendRequest(FindCoordinator, 4, { keyType, coordinatorKeys })
  bench.broker.settle()
}

const needs = (api, version, request, ...steps) => ({
  name: `${api.name} ${version}`,
  api,
  version,
  request,
  steps,
})

/** Each request with its expected errors, in order, and the permission that resolves each error. */
sampledTest(3).each([
  needs(Produce, 9, produceDraft('t', batchOf(['v'])), [TOPIC, write]),
  needs(
    Produce,
    9,
    { ...produceDraft('t', inTransaction), transactionalId: 'x' },
    [TRANSACTION, transact],
    [TOPIC, write],
  ),
  needs(Fetch, 12, fetchDraft('t'), [TOPIC, read]),
  needs(Fetch, 12, asBroker, [TOPIC, onCluster('CLUSTER_ACTION')]),
  needs(ListOffsets, 7, { replicaId: -1, topics: partitions }, [TOPIC, seeTopic]),
  needs(DeleteRecords, 2, { topics: partitions, timeoutMs: 1000 }, [
    TOPIC,
    ['DELETE', 'TOPIC', 't'],
  ]),
  needs(OffsetForLeaderEpoch, 4, { topics: epochs }, [TOPIC, seeTopic]),
  needs(OffsetForLeaderEpoch, 4, { topics: epochs }, [TOPIC, onCluster('CLUSTER_ACTION')]),
  needs(DescribeProducers, 0, { topics: [{ name: 't', partitionIndexes: [0] }] }, [TOPIC, read]),
  needs(
    AlterReplicaLogDirs,
    2,
    { dirs: [{ path: '/x', topics: [{ name: 't', partitions: [0] }] }] },
    [CLUSTER, onCluster('ALTER')],
  ),
  needs(OffsetCommit, 9, { groupId: 'g', topics: committed }, [GROUP, joinGroup], [TOPIC, read]),
  needs(
    OffsetFetch,
    9,
    { groups: [{ groupId: 'g', topics: [{ name: 't', partitionIndexes: [0] }] }] },
    [GROUP, seeGroup],
    [TOPIC, seeTopic],
  ),
  needs(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ['g'] }, [GROUP, seeGroup]),
  needs(FindCoordinator, 3, { keyType: 1, key: 'x' }, [TRANSACTION, seeTransaction]),
  needs(JoinGroup, 9, joined, [GROUP, joinGroup]),
  needs(SyncGroup, 5, { ...member, ...named, assignments: [] }, [GROUP, joinGroup]),
  needs(Heartbeat, 4, member, [GROUP, joinGroup]),
  needs(LeaveGroup, 5, { groupId: 'g', members: [{ memberId: 'm' }] }, [GROUP, joinGroup]),
  needs(DescribeGroups, 5, { groups: ['g'], includeAuthorizedOperations: true }, [GROUP, seeGroup]),
  needs(DeleteGroups, 2, { groupsNames: ['g'] }, [GROUP, eraseGroup]),
  needs(InitProducerId, 4, { transactionalId: null, transactionTimeoutMs: 1000 }, [CLUSTER, write]),
  needs(InitProducerId, 4, { transactionalId: null, transactionTimeoutMs: 1000 }, [
    CLUSTER,
    onCluster('IDEMPOTENT_WRITE'),
  ]),
  needs(InitProducerId, 4, { transactionalId: 'x', transactionTimeoutMs: 1000 }, [
    TRANSACTION,
    transact,
  ]),
  needs(AddPartitionsToTxn, 3, added, [TRANSACTION, transact], [TOPIC, write]),
  needs(AddPartitionsToTxn, 4, { transactions: [] }, [CLUSTER, onCluster('CLUSTER_ACTION')]),
  needs(
    AddOffsetsToTxn,
    3,
    { ...producer, groupId: 'g' },
    [TRANSACTION, transact],
    [GROUP, joinGroup],
  ),
  needs(EndTxn, 3, { ...producer, committed: true }, [TRANSACTION, transact]),
  needs(
    TxnOffsetCommit,
    3,
    { ...producer, groupId: 'g', topics: committed },
    [TRANSACTION, transact],
    [GROUP, joinGroup],
    [TOPIC, read],
  ),
  needs(WriteTxnMarkers, 1, { markers: [marker] }, [CLUSTER, onCluster('ALTER')]),
  needs(WriteTxnMarkers, 1, { markers: [marker] }, [CLUSTER, onCluster('CLUSTER_ACTION')]),
  needs(DescribeTransactions, 0, { transactionalIds: ['x'] }, [TRANSACTION, seeTransaction]),
  needs(DescribeTopicPartitions, 0, { topics: [{ name: 't' }] }, [TOPIC, seeTopic]),
  needs(Metadata, 12, { topics: [{ name: 't' }], allowAutoTopicCreation: false }, [
    TOPIC,
    seeTopic,
  ]),
])('$name checks its permissions in order', ({ api, version, request, steps }) => {
  coordinate(0, 'g')
  for (const [rejection, right] of steps) {
    expect(rejectionsIn(alice.sendRequest(api, version, request))).toEqual([rejection])
    bench.allow('alice', right)
  }
  expect(rejectionsIn(alice.sendRequest(api, version, request))).toEqual([])
})

test('FindCoordinator rejects a share key without CLUSTER_ACTION, with a message', () => {
  const { coordinators } = alice.sendRequest(FindCoordinator, 6, {
    keyType: 2,
    coordinatorKeys: ['g'],
  })
  expect(coordinators).toMatchObject([
    { errorCode: CLUSTER, errorMessage: 'Cluster authorization failed.' },
  ])
})

test('OffsetDelete needs DELETE on the group, and READ on each topic', () => {
  coordinate(0, 'g')
  admin.sendRequest(OffsetCommit, 9, { groupId: 'g', topics: committed })
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0 }] }]
  const erase = () => alice.sendRequest(OffsetDelete, 0, { groupId: 'g', topics })
  expect(rejectionsIn(erase())).toEqual([GROUP])
  bench.allow('alice', eraseGroup)
  expect(rejectionsIn(erase())).toEqual([TOPIC])
  bench.allow('alice', read)
  expect(rejectionsIn(erase())).toEqual([])
})

const names = (topics) => topics.map(({ name }) => name)

test('all-topics responses omit unauthorized topics', () => {
  createTopic(admin, 'secret')
  const listed = (link, fields = {}) =>
    names(link.sendRequest(Metadata, 12, { topics: null, ...fields }).topics)
  // Both clients are served from the same cache of encoded topics.
  expect(listed(admin)).toEqual(['t', 'secret'])
  expect(listed(alice)).toEqual([])
  bench.allow('alice', seeTopic)
  expect(listed(alice)).toEqual(['t'])
  expect(listed(alice, { includeTopicAuthorizedOperations: true })).toEqual(['t'])
  expect(listed(admin)).toEqual(['t', 'secret'])
  const described = alice.sendRequest(DescribeTopicPartitions, 0, { topics: [] })
  expect(names(described.topics)).toEqual(['t'])
})

test('the response for an unauthorized topic does not reveal whether it exists', () => {
  const send = (name) => {
    const topics = [{ name }]
    return alice.sendRequest(Metadata, 12, { topics, includeTopicAuthorizedOperations: true })
      .topics[0]
  }
  expect({ ...send('t'), name: '' }).toEqual({ ...send('nowhere'), name: '' })
})

test('auto-creating a topic requires CREATE', () => {
  const send = () =>
    alice.sendRequest(Metadata, 12, { topics: [{ name: 'new' }] }).topics[0].errorCode
  bench.allow('alice', ['DESCRIBE', 'TOPIC', 'new'])
  expect(send()).toBe(TOPIC)
  bench.allow('alice', ['CREATE', 'TOPIC', 'new'])
  send()
  bench.broker.settle()
  expect(send()).toBe(errors.NONE)
})

test("Metadata returns the client's authorized operations", () => {
  bench.allow('alice', ['READ', 'TOPIC', 't'])
  const topics = [{ name: 't' }]
  const response = alice.sendRequest(Metadata, 12, {
    topics,
    includeTopicAuthorizedOperations: true,
  })
  // READ and the DESCRIBE that it implies.
  expect(response.topics[0].topicAuthorizedOperations).toBe((1 << 3) | (1 << 8))
})

test('listings omit unauthorized offsets, groups and transactions', () => {
  createTopic(admin, 'secret')
  coordinate(0, 'g')
  coordinate(1, 'x')
  const topics = [...committed, { ...committed[0], name: 'secret' }]
  admin.sendRequest(OffsetCommit, 9, { groupId: 'g', topics })
  admin.sendRequest(OffsetCommit, 9, { groupId: 'hidden', topics })
  for (const transactionalId of ['x', 'y']) {
    const request = { transactionalId, transactionTimeoutMs: 1000 }
    const { producerId, producerEpoch } = admin.sendRequest(InitProducerId, 4, request)
    admin.sendRequest(AddPartitionsToTxn, 3, {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: names(topics).map((name) => ({ name, partitions: [0] })),
    })
  }
  bench.allow('alice', seeGroup, seeTopic, seeTransaction)
  const groups = [{ groupId: 'g', topics: null }]
  const offsets = alice.sendRequest(OffsetFetch, 9, { groups }).groups[0]
  expect(names(offsets.topics)).toEqual(['t'])
  expect(alice.sendRequest(ListGroups, 4, {}).groups).toMatchObject([{ groupId: 'g' }])
  const { transactionStates } = alice.sendRequest(ListTransactions, 0, {
    stateFilters: [],
    producerIdFilters: [],
  })
  expect(transactionStates).toMatchObject([{ transactionalId: 'x' }])
  const described = alice.sendRequest(DescribeTransactions, 0, { transactionalIds: ['x'] })
  expect(described.transactionStates[0].topics).toEqual([{ topic: 't', partitions: [0] }])
})

test('a revoked permission applies to the next fetch of an existing session', () => {
  bench.allow('alice', read)
  const fetch = (fields) =>
    alice.sendRequest(Fetch, 12, { ...fetchDraft('t'), minBytes: 0, ...fields })
  const { sessionId } = fetch({ sessionId: 0, sessionEpoch: 0 })
  expect(sessionId).not.toBe(0)
  bench.deny('alice', read)
  const next = fetch({ sessionId, sessionEpoch: 1, topics: [] })
  expect(rejectionsIn(next)).toEqual([TOPIC])
})
