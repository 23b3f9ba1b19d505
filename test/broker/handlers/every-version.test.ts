// Checks that every handler can encode its response at every version that it serves: on a broker
// that is the active controller, on a broker that forwards requests to it, and on the controller
// listener.
//
// The writer rejects a value in a field that the version lacks, unless the schema marks the field
// as ignorable. So the cluster is set up to have a value for each such field, the requests ask for
// every optional part, and the test checks that some response really carried each of these fields.
import { beforeAll, expect, test } from 'vitest'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { apiByKey, apis } from '../../../protocol/api/index.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Kind } from '../../../protocol/schema/kind.ts'
import type { Api } from '../../../protocol/schema/message.ts'
import * as listenerSecurity from '../../../src/broker/listeners/listener-security.ts'
import { controllerHandlers, handlers } from '../../../src/broker/handlers/index.ts'
import { clientPort, controllerPort } from '../../../src/simulation/cluster.ts'
import { plainToken } from '../../../src/security/plain.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { type Fields, type Place, requestAbout } from '../../support/place-requests.ts'
import { RawLink } from '../../support/raw-link.ts'

const SETTINGS = [
  'listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
  'sasl.mechanism.controller.protocol=PLAIN',
  'sasl.mechanism.inter.broker.protocol=PLAIN',
  'sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required ' +
    'username="admin" password="admin" user_admin="admin" user_guest="guest";',
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:admin',
  'delegation.token.secret.key=secret',
  'replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector',
  'group.initial.rebalance.delay.ms=0',
  'offsets.topic.num.partitions=1',
  'offsets.topic.replication.factor=1',
  'transaction.state.log.num.partitions=1',
  'transaction.state.log.replication.factor=1',
  'transaction.state.log.min.isr=1',
  'share.coordinator.state.topic.num.partitions=1',
  'share.coordinator.state.topic.replication.factor=1',
  'share.coordinator.state.topic.min.isr=1',
]
const BROKERS = [clientPort(1), clientPort(2)]
const CONTROLLER = controllerPort(1)
const METADATA = { topic: '__cluster_metadata', topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partition: 0 }
const ABSENT = { topic: 'absent', topicId: 'bm9ib2R5LWhhcy10aGlzIQ', partition: 0 }

/** Fields that no response in this test carries, with the reason. */
const NEVER_FILLED = {
  'StreamsGroupHeartbeat.topologyDescriptionRequired': 'needs a plug-in',
  'StreamsGroupDescribe.groups.topologyDescription': 'needs a plug-in',
  'StreamsGroupHeartbeat.acceptableRecoveryLagLegacy': 'Apache Kafka does not fill it either',
  'Fetch.responses.partitions.snapshotId': 'the metadata log is served only in versions with it',
}

let bench: ClusterHarness
let orders: Place
let common: Fields
const links = new Map<string, RawLink>()

const named = (name: string): Api => apis.find((api) => api.name === name)!

/** Returns the response, or undefined if the connection was closed instead. */
async function exchange(link: RawLink, api: Api, version: number, request: Fields) {
  const sent = link.send(api, version, request as never)
  await bench.until(() => sent.response !== undefined || link.state() === 'closed')
  return sent.response as Fields | undefined
}

async function connection(port: number, user: string): Promise<RawLink> {
  const known = links.get(`${port} ${user}`)
  if (known?.state() === 'open') return known
  const link = new RawLink(bench.clock, bench.wires.shared, { port })
  await exchange(link, named('SaslHandshake'), 1, { mechanism: 'PLAIN' })
  await exchange(link, named('SaslAuthenticate'), 2, { authBytes: plainToken(user, user) })
  links.set(`${port} ${user}`, link)
  return link
}

/** Sends a setup request to each broker, and returns the response of one that accepts it. */
async function accepted(name: string, version: number, fields: Fields): Promise<Fields> {
  const request = requestAbout(named(name), version, orders, fields)
  for (const port of BROKERS) {
    const response = await exchange(await connection(port, 'admin'), named(name), version, request)
    if ((response!.errorCode ?? errors.NONE) === errors.NONE) return response!
  }
  throw new Error(`No broker accepts ${name}`)
}

beforeAll(async () => {
  bench = await ClusterHarness.start({
    security: () => Promise.resolve(listenerSecurity),
    nodes: 3,
    voters: 1,
    set: SETTINGS,
    setOf: (id) => [`broker.rack=rack-${id}`],
  })
  // Broker 3 stays registered, and fenced.
  await bench.stop(3)
  orders = { topic: 'orders', topicId: ZERO_UUID, partition: 0 }
  await accepted('CreateTopics', 7, { numPartitions: -1, replicationFactor: -1, brokerIds: [1, 2] })
  orders = { ...orders, topicId: bench.metadata!.topicsByName.get('orders')!.id }
  // From this feature level on, voters have directory IDs.
  await accepted('UpdateFeatures', 2, { feature: 'kraft.version', maxVersionLevel: 1 })
  for (const [keyType, key] of ['g', 't', `g:${orders.topicId}:0`].entries()) {
    await accepted('FindCoordinator', 6, { keyType, coordinatorKeys: [key] })
  }
  await bench.pass(1000)
  const transactional = { transactionalId: 't', transactionTimeoutMs: 600_000 }
  const { producerId, producerEpoch } = await accepted('InitProducerId', 4, transactional)
  common = {
    groupId: 'g',
    groupIds: ['consumers', 'sharers', 'streams', 'nobody'],
    ...transactional,
    transactionalIds: ['t'],
    producerId,
    producerEpoch,
    v3AndBelowTransactionalId: 't',
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    maxWaitMs: 0,
  }
})

/** Request fields that trigger the optional parts of a response. Each entry is one request. */
function variantsOf({ name }: Api): (Fields & { place?: Place })[] {
  const quorum = { place: METADATA, leaderId: 1, candidateId: 1 }
  const member = { memberId: 'member', rebalanceTimeoutMs: 60_000 }
  const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }]
  const joining = { protocolType: 'other', protocols, sessionTimeoutMs: 60_000 }
  const consumer = { transactionalId: null, rackId: 'rack-2', sessionEpoch: 0 }
  switch (name) {
    case 'Produce':
      return [{ transactionalId: null }]
    case 'Fetch':
      return [consumer, { fetchOffset: 1000, lastFetchedEpoch: 0 }, { place: METADATA }]
    case 'Metadata':
      return [{}, { place: ABSENT }]
    case 'FindCoordinator':
      return ['g', ''].map((key) => ({ key, coordinatorKeys: [key], keyType: key === '' ? 9 : 0 }))
    case 'JoinGroup':
      return [{ ...joining, groupId: 'classic', groupInstanceId: 'static' }]
    case 'DescribeGroups':
      return [{ groups: ['classic', 'nobody'] }]
    case 'DeleteTopics':
      return [{ place: ABSENT }, { place: ABSENT, name: null }]
    case 'CreateAcls':
    case 'DescribeAcls':
    case 'DeleteAcls': {
      const acl = { resourcePatternType: 3, principal: 'User:a', host: '*' }
      const any = { resourceTypeFilter: 1, patternTypeFilter: 1, resourceNameFilter: null }
      const anybody = { principalFilter: null, hostFilter: null }
      return [{ ...acl, ...any, ...anybody, operation: 3, permissionType: 3 }]
    }
    case 'CreateDelegationToken':
      return [{ ownerPrincipalType: null, ownerPrincipalName: null, renewers: [] }]
    case 'DescribeDelegationToken':
      return [{ owners: null }]
    case 'DescribeCluster':
      return [{}, { endpointType: 2 }]
    case 'Vote':
    case 'BeginQuorumEpoch':
    case 'EndQuorumEpoch':
    case 'FetchSnapshot':
    case 'DescribeQuorum':
      return [{}, quorum]
    case 'ConsumerGroupHeartbeat':
      return [{ ...member, groupId: 'consumers', topicPartitions: [] }]
    case 'ShareGroupHeartbeat':
    case 'ShareFetch':
      return [{ ...member, groupId: 'sharers', acknowledgementBatches: [] }]
    case 'StreamsGroupHeartbeat': {
      const noTasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] }
      const noTopics = { stateChangelogTopics: [], repartitionSourceTopics: [] }
      const topology = { ...noTopics, subtopologyId: '0', copartitionGroups: [] }
      return [{ ...member, ...noTasks, ...topology, groupId: 'streams', processId: 'p' }]
    }
    default:
      return [{}]
  }
}

/** Sets every flag of the request that asks for an optional part of the response. */
function everyInclusion({ request }: Api): Fields {
  const flags = request.kind.members()!.filter(({ name }) => name.startsWith('include'))
  return Object.fromEntries(flags.map(({ name }) => [name, true]))
}

/** Paths of the fields that are not ignorable and are missing in some of the versions. */
function versionedFields(kind: Kind, path: string, min: number, max: number): string[] {
  return (kind.members() ?? []).flatMap(({ name, kind: inner, since, until, ignorable }) => {
    if (since > max || until < min) return []
    const own = !ignorable && (since > min || until < max) ? [`${path}.${name}`] : []
    const [from, to] = [Math.max(min, since), Math.min(max, until)]
    return [...own, ...versionedFields(inner, `${path}.${name}`, from, to)]
  })
}

/** Adds the paths of the fields whose values differ from their defaults. */
function addFilled(filled: Set<string>, kind: Kind, path: string, value: unknown): void {
  for (const struct of [value ?? []].flat()) {
    for (const member of kind.members() ?? []) {
      const field = (struct as Fields)[member.name]
      if (member.kind.is(field, member.default)) continue
      filled.add(`${path}.${member.name}`)
      addFilled(filled, member.kind, `${path}.${member.name}`, field)
    }
  }
}

// The two SASL APIs are excluded. Each connection has already used them to authenticate, and can do
// so only once.
const served = [
  ...handlers.flatMap((handler) => BROKERS.map((port) => ({ handler, port }))),
  ...controllerHandlers.map((handler) => ({ handler, port: CONTROLLER })),
].filter(({ handler }) => !handler.api.name.startsWith('Sasl'))
const keys = [...new Set(served.map(({ handler }) => handler.api.key))].toSorted((a, b) => a - b)

test.each(keys.map((key) => apiByKey(key)!))('$name responds at every version', async (api) => {
  const failures: string[] = []
  const filled = new Set<string>()
  const expected = new Set<string>()
  for (const { handler, port } of served.filter((one) => one.handler.api === api)) {
    const { min, max } = handler
    for (const path of versionedFields(api.response.kind, api.name, min, max)) expected.add(path)
    // Newest first and twice, so that the older versions meet the state that requests have created.
    const versions = [max, ...Array.from({ length: max - min + 1 }, (_, i) => max - i)]
    for (const user of ['admin', 'guest']) {
      for (const version of versions) {
        for (const { place = orders, ...variant } of variantsOf(api)) {
          const fields = { ...common, ...everyInclusion(api), ...variant }
          const request = requestAbout(api, version, place, fields)
          const link = await connection(port, user)
          const response = await exchange(link, api, version, request)
          if (response === undefined) failures.push(`v${version} of ${user} at ${port}: closed`)
          else addFilled(filled, api.response.kind, api.name, response)
          if (api.name === 'JoinGroup') await sync(link, response)
        }
      }
    }
  }
  failures.push(...bench.lines.splice(0).filter((line) => / ERROR |Unencodable/.test(line)))
  expect([...failures, ...bench.failures]).toEqual([])
  const unfilled = [...expected].filter((path) => !filled.has(path))
  const excused = Object.keys(NEVER_FILLED).filter((path) => path.startsWith(`${api.name}.`))
  expect(unfilled.toSorted()).toEqual(excused.toSorted())
})

/** Makes the group stable, so that its static leader gets skipAssignment when it rejoins. */
async function sync(link: RawLink, joined: Fields | undefined): Promise<void> {
  if (joined?.errorCode !== errors.NONE) return
  const { memberId, generationId } = joined
  const request = { groupId: 'classic', memberId, generationId, assignments: [] }
  await exchange(link, named('SyncGroup'), 3, request)
}
