// Forwarded requests carry the client's principal even if the broker has no authorizer and the
// client is anonymous. Only the controller authorizes them.
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { SaslHandshake } from '../../../protocol/api/17-sasl-handshake.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { SaslAuthenticate } from '../../../protocol/api/36-sasl-authenticate.ts'
import { StreamsGroupHeartbeat } from '../../../protocol/api/88-streams-group-heartbeat.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import * as listenerSecurity from '../../../src/broker/listeners/listener-security.ts'
import { FORWARDED_APIS } from '../../../src/broker/controller/calls.ts'
import { handlers } from '../../../src/broker/handlers/index.ts'
import { plainToken } from '../../../src/security/plain.ts'
import { WORD_COUNT } from '../coordinator/group/streams/topologies.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { newTopic } from '../../support/requests.ts'

const MODULE =
  'org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="node" user_node="node";'
const AUTHORIZER = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:node',
]
const SET = [
  'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
  'sasl.mechanism.controller.protocol=PLAIN',
  `listener.name.controller.plain.sasl.jaas.config=${MODULE}`,
  'offsets.topic.replication.factor=1',
  'group.streams.initial.rebalance.delay.ms=0',
  'samsa.auto.create.wait=true',
]
const CONTROLLER = ['process.roles=controller', 'listeners=CONTROLLER://127.0.0.1:9501']

/** Node 1 is the controller, node 2 the broker. */
function start(ofController, ofBroker: string[] = []) {
  return ClusterHarness.start({
    security: () => Promise.resolve(listenerSecurity),
    nodes: 2,
    voters: 1,
    set: SET,
    setOf: (id) => (id === 1 ? [...CONTROLLER, ...ofController] : ofBroker),
  })
}

async function requested(bench, link, ...[api, version, draft]) {
  const sent = link.send(api, version, draft)
  await bench.until(() => sent.response !== undefined)
  return sent.response
}

const CREATE = 5
const acl = (resourceName) => {
  const resource = { resourceType: 2, resourceName, resourcePatternType: 3 }
  return {
    ...resource,
    principal: 'User:ANONYMOUS',
    host: '*',
    operation: CREATE,
    permissionType: 3,
  }
}

let bench
const anonymously = (...request) => requested(bench, bench.link(2), ...(request as [never, 0, 0]))
const topics = () => [...bench.metadata.topicsByName.keys()]

async function allowToCreate(...names) {
  const link = bench.controllerLink(1)
  await requested(bench, link, SaslHandshake, 1, { mechanism: 'PLAIN' })
  await requested(bench, link, SaslAuthenticate, 2, { authBytes: plainToken('node', 'node') })
  await requested(bench, link, CreateAcls, 3, { creations: names.map(acl) })
}

const firstUse = async (name) => {
  const draft = { topics: [{ name, topicId: ZERO_UUID }], allowAutoTopicCreation: true }
  return errorName((await anonymously(Metadata, 12, draft)).topics[0].errorCode)
}

beforeAll(async () => {
  bench = await start(AUTHORIZER)
  await allowToCreate('lines')
  await firstUse('lines')
})
afterAll(() => {
  expect(bench.failures).toEqual([])
})

const timeoutMs = 5000
const resource = { resourceType: 2, resourceName: 'lines' }
const setting = { name: 'retention.ms', value: '1' }
const voter = { clusterId: null, voterId: 7, voterDirectoryId: 'Xb3u5nTGQMK2y4bZfW9gKA' }
const secret = { iterations: 4096, salt: Buffer.alloc(16), saltedPassword: Buffer.alloc(32) }
const quota = { key: 'producer_byte_rate', value: 1, remove: false }
const anyAcl = { resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1 }
const anybody = { principalFilter: null, hostFilter: null, operation: 1, permissionType: 1 }
const owner = { ownerPrincipalType: null, ownerPrincipalName: null }
const TOPIC = 'TOPIC_AUTHORIZATION_FAILED'
const CLUSTER = 'CLUSTER_AUTHORIZATION_FAILED'
const TOKEN = 'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED'

const REQUESTS: [name: string, refusal: string, draft: object][] = [
  ['CreateTopics', TOPIC, { topics: [newTopic('new', 1)], timeoutMs }],
  ['DeleteTopics', TOPIC, { topics: [{ name: 'lines', topicId: ZERO_UUID }], timeoutMs }],
  ['CreateAcls', CLUSTER, { creations: [acl('new')] }],
  ['DeleteAcls', CLUSTER, { filters: [{ ...anyAcl, ...anybody }] }],
  ['AlterConfigs', TOPIC, { resources: [{ ...resource, configs: [setting] }] }],
  [
    'CreatePartitions',
    TOPIC,
    { topics: [{ name: 'lines', count: 2, assignments: null }], timeoutMs },
  ],
  ['CreateDelegationToken', TOKEN, { ...owner, renewers: [], maxLifetimeMs: -1 }],
  ['RenewDelegationToken', TOKEN, { hmac: Buffer.alloc(1), renewPeriodMs: 1 }],
  ['ExpireDelegationToken', TOKEN, { hmac: Buffer.alloc(1), expiryTimePeriodMs: 1 }],
  ['ElectLeaders', CLUSTER, { topicPartitions: null, timeoutMs }],
  ['ElectLeaders', CLUSTER, { topicPartitions: [], timeoutMs }],
  [
    'IncrementalAlterConfigs',
    TOPIC,
    { resources: [{ ...resource, configs: [{ ...setting, configOperation: 0 }] }] },
  ],
  [
    'AlterPartitionReassignments',
    CLUSTER,
    { topics: [{ name: 'lines', partitions: [{ partitionIndex: 0, replicas: [2] }] }], timeoutMs },
  ],
  ['AlterPartitionReassignments', CLUSTER, { topics: [], timeoutMs }],
  ['ListPartitionReassignments', CLUSTER, { topics: null, timeoutMs }],
  [
    'AlterClientQuotas',
    CLUSTER,
    { entries: [{ entity: [{ entityType: 'user', entityName: 'a' }], ops: [quota] }] },
  ],
  [
    'AlterUserScramCredentials',
    CLUSTER,
    { deletions: [], upsertions: [{ name: 'admin', mechanism: 1, ...secret }] },
  ],
  [
    'DescribeQuorum',
    CLUSTER,
    { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] },
  ],
  [
    'UpdateFeatures',
    CLUSTER,
    { featureUpdates: [{ feature: 'group.version', maxVersionLevel: 0, upgradeType: 2 }] },
  ],
  ['UnregisterBroker', CLUSTER, { brokerId: 7 }],
  ['UnregisterController', CLUSTER, { controllerId: 7 }],
  ['AddRaftVoter', CLUSTER, { ...voter, listeners: [], timeoutMs }],
  ['RemoveRaftVoter', CLUSTER, voter],
]

/** Returns every error code in a response, at any depth. */
function codesIn(response): string[] {
  if (response === null || typeof response !== 'object' || ArrayBuffer.isView(response)) return []
  return Object.entries(response).flatMap(([key, value]) =>
    key === 'errorCode' ? [errorName(value as number)] : codesIn(value),
  )
}

test('every forwarded API has a test case', () => {
  expect(new Set(REQUESTS.map(([name]) => name))).toEqual(new Set(FORWARDED_APIS))
})

test.each(REQUESTS)('%s from an anonymous client gets %s', async (name, rejection, draft) => {
  const { api, max } = handlers.find((handler) => handler.api.name === name)!
  const { offset } = bench.metadata
  const response = await anonymously(api, max, { validateOnly: false, ...draft })
  expect(new Set(codesIn(response))).toEqual(new Set([rejection]))
  expect(bench.metadata.offset).toBe(offset)
})

test('a topic is auto-created only if the client is allowed to create it', async () => {
  expect(await firstUse('used')).toBe(TOPIC)
  expect(topics()).not.toContain('used')
  await allowToCreate('used')
  await firstUse('used')
  expect(topics()).toContain('used')
})

test('coordinator topics are created as the broker, and streams topics as the member', async () => {
  await anonymously(FindCoordinator, 4, { coordinatorKeys: ['g'] })
  expect(topics()).toContain('__consumer_offsets')
  await bench.pass(1000)
  const before = topics()
  const member = { groupId: 'g', memberId: 'm', memberEpoch: 0, processId: 'p', clientTags: [] }
  const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] }
  const join = {
    ...member,
    ...tasks,
    rebalanceTimeoutMs: 60_000,
    topology: WORD_COUNT,
    endpointInformationEpoch: -1,
  }
  await anonymously(StreamsGroupHeartbeat, 1, join)
  await bench.pass(100)
  const { status } = await anonymously(StreamsGroupHeartbeat, 1, join)
  expect(topics()).toEqual(before)
  expect(status[0].statusDetail).toContain('topic words was not created: Authorization failed')
  await allowToCreate('*')
  await bench.pass(11_000)
  await anonymously(StreamsGroupHeartbeat, 1, join)
  await bench.until(() => topics().includes('words'))
})

test('CreateAcls fails if the controller has no authorizer, even if the broker has one', async () => {
  const open = await start([], AUTHORIZER)
  const { results } = await requested(open, open.link(2), CreateAcls, 3, { creations: [acl('a')] })
  expect(results).toMatchObject([{ errorCode: errors.SECURITY_DISABLED }])
})

const KEEPS = ['delete.topic.enable=false']

test.each([
  ['controller', KEEPS, []],
  ['broker', [], KEEPS],
])(
  'delete.topic.enable=false on only the %s prevents deletion',
  async (_, ofController, ofBroker) => {
    const other = await start(ofController, ofBroker)
    const named = [{ name: 'kept', topicId: ZERO_UUID }]
    await requested(other, other.link(2), Metadata, 12, {
      topics: named,
      allowAutoTopicCreation: true,
    })
    const response = await requested(other, other.link(2), DeleteTopics, 6, {
      topics: named,
      timeoutMs,
    })
    expect(codesIn(response)).toEqual(['TOPIC_DELETION_DISABLED'])
    expect(other.metadata.topicsByName.has('kept')).toBe(true)
  },
)
