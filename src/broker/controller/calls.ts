// The table of requests to the active controller, apart from Raft's own. The request types, the
// forwarding logic, the APIs allowed in an Envelope and the forwarding handlers are all derived
// from it.
import { ZERO_UUID } from '../../../base/uuid.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { DeleteAcls } from '../../../protocol/api/31-delete-acls.ts'
import { AlterConfigs } from '../../../protocol/api/33-alter-configs.ts'
import { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import { CreateDelegationToken } from '../../../protocol/api/38-create-delegation-token.ts'
import { RenewDelegationToken } from '../../../protocol/api/39-renew-delegation-token.ts'
import { ExpireDelegationToken } from '../../../protocol/api/40-expire-delegation-token.ts'
import { ElectLeaders } from '../../../protocol/api/43-elect-leaders.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { AlterPartitionReassignments } from '../../../protocol/api/45-alter-partition-reassignments.ts'
import { ListPartitionReassignments } from '../../../protocol/api/46-list-partition-reassignments.ts'
import { AlterClientQuotas } from '../../../protocol/api/49-alter-client-quotas.ts'
import { AlterUserScramCredentials } from '../../../protocol/api/51-alter-user-scram-credentials.ts'
import { DescribeQuorum } from '../../../protocol/api/55-describe-quorum.ts'
import { AlterPartition } from '../../../protocol/api/56-alter-partition.ts'
import { UpdateFeatures } from '../../../protocol/api/57-update-features.ts'
import { BrokerRegistration } from '../../../protocol/api/62-broker-registration.ts'
import { BrokerHeartbeat } from '../../../protocol/api/63-broker-heartbeat.ts'
import { UnregisterBroker } from '../../../protocol/api/64-unregister-broker.ts'
import { AllocateProducerIds } from '../../../protocol/api/67-allocate-producer-ids.ts'
import { ControllerRegistration } from '../../../protocol/api/70-controller-registration.ts'
import { AssignReplicasToDirs } from '../../../protocol/api/73-assign-replicas-to-dirs.ts'
import { AddRaftVoter } from '../../../protocol/api/80-add-raft-voter.ts'
import { RemoveRaftVoter } from '../../../protocol/api/81-remove-raft-voter.ts'
import { UnregisterController } from '../../../protocol/api/94-unregister-controller.ts'
import type { Api, RequestOf, ResponseOf } from '../../../protocol/schema/message.ts'
import { ANONYMOUS } from '../../net/session.ts'
import { createAcls, deleteAcls } from './acls.ts'
import { alterClientQuotas } from './alter-client-quotas.ts'
import { alterConfigs, incrementalAlterConfigs } from './alter-configs.ts'
import { alterPartition } from './alter-partition.ts'
import { alterPartitionReassignments, listPartitionReassignments } from './alter-reassignments.ts'
import { alterUserScramCredentials } from './alter-user-scram-credentials.ts'
import { assignReplicasToDirs } from './assign-replicas-to-dirs.ts'
import {
  brokerHeartbeat,
  registerBroker,
  registerController,
  unregisterBroker,
  unregisterController,
} from './brokers.ts'
import { type Call, call, type ServedApi } from './call.ts'
import { createPartitions } from './create-partitions.ts'
import { createTopics } from './create-topics.ts'
import { createToken, expireToken, renewToken, type WithRequester } from './delegation-tokens.ts'
import { deleteTopics } from './delete-topics.ts'
import { electLeaders } from './elections.ts'
import { enableElrRecords } from './eligible-leaders.ts'
import type { BrokerImage } from './image.ts'
import { allocateProducerIds } from './producer-ids.ts'
import type { RequestError } from './request-errors.ts'
import { upgradesKraftVersion, updateFeatures } from './update-features.ts'

/**
 * Defines a delegation token request. Its result depends on the requesting principal, which is not
 * part of the message.
 */
const tokenCall: <A extends Api>(
  ...row: Parameters<typeof call<A, WithRequester<RequestOf<A>>>>
) => Call<A, WithRequester<RequestOf<A>>> = call

const ROWS = {
  createTopics: call(CreateTopics, '2-7', {
    from: 'clients',
    right: 'on what it names',
    decide: (state, request, { options: { validators, ignoresCase }, context, permissions }) =>
      createTopics(state, request, {
        random: context.random,
        validators,
        ignoresCase,
        permissions,
      }),
    reject: ({ topics }, why) => ({
      topics: topics.map(({ name }) => ({ ...why, name, topicId: ZERO_UUID, configs: [] })),
    }),
    topics: ({ topics }) => topics.map(({ name }) => name),
  }),
  deleteTopics: call(DeleteTopics, '1-6', {
    from: 'clients',
    right: 'on what it names',
    decide: (state, request, { permissions }) => deleteTopics(state, request, permissions),
    reject: (request, why) => ({
      responses: topicsToDelete(request).map(({ name, topicId }) => ({ ...why, name, topicId })),
    }),
    topics: (request) => topicsToDelete(request).map(({ name, topicId }) => name ?? topicId),
  }),
  createAcls: call(CreateAcls, '1-3', {
    from: 'clients',
    right: 'ALTER',
    decide: (state, request, { context }) => createAcls(state, request, context.random),
    reject: ({ creations }, why) => ({ results: creations.map(() => why) }),
  }),
  deleteAcls: call(DeleteAcls, '1-3', {
    from: 'clients',
    right: 'ALTER',
    decide: (state, request) => deleteAcls(state, request),
    reject: ({ filters }, why) => ({
      filterResults: filters.map(() => ({ ...why, matchingAcls: [] })),
    }),
  }),
  alterConfigs: call(AlterConfigs, '0-2', {
    from: 'clients',
    right: 'on what it names',
    decide: (state, request, { options: { validators }, permissions }) =>
      alterConfigs(state, request, { validators, permissions }),
    reject: ({ resources }, why) => rejectedResources(resources, why),
  }),
  createPartitions: call(CreatePartitions, '0-3', {
    from: 'clients',
    right: 'on what it names',
    decide: (state, request, { context: { random }, permissions }) =>
      createPartitions(state, request, { random, permissions }),
    reject: ({ topics }, why) => ({ results: topics.map(({ name }) => ({ ...why, name })) }),
    topics: ({ topics }) => topics.map(({ name }) => name),
  }),
  createDelegationToken: tokenCall(CreateDelegationToken, '1-3', {
    from: 'clients',
    right: 'on what it names',
    decide: (state, request, by) =>
      createToken(state, request, { ...by.context, rules: by.options.tokens }),
    reject: (_request, { errorCode }, version) => ({
      errorCode,
      principalType: ANONYMOUS.type,
      principalName: ANONYMOUS.name,
      ...(version >= 3 && {
        tokenRequesterPrincipalType: ANONYMOUS.type,
        tokenRequesterPrincipalName: ANONYMOUS.name,
      }),
      issueTimestampMs: -1,
      expiryTimestampMs: -1,
      maxTimestampMs: -1,
      tokenId: '',
      hmac: new Uint8Array(0),
    }),
  }),
  renewDelegationToken: tokenCall(RenewDelegationToken, '1-2', {
    from: 'clients',
    right: 'on what it names',
    decide: (state, request, by) =>
      renewToken(state, request, { ...by.context, rules: by.options.tokens }),
    reject: (_request, { errorCode }) => ({ errorCode, expiryTimestampMs: 0 }),
  }),
  expireDelegationToken: tokenCall(ExpireDelegationToken, '1-2', {
    from: 'clients',
    right: 'on what it names',
    decide: (state, request, by) =>
      expireToken(state, request, { ...by.context, rules: by.options.tokens }),
    reject: (_request, { errorCode }) => ({ errorCode, expiryTimestampMs: 0 }),
  }),
  electLeaders: call(ElectLeaders, '0-2', {
    from: 'clients',
    right: 'ALTER',
    decide: (state, request) => electLeaders(state, request),
    reject: ({ topicPartitions }, why, version) => ({
      ...(version >= 1 && { errorCode: why.errorCode }),
      replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
        topic,
        partitionResult: partitions.map((partitionId) => ({ ...why, partitionId })),
      })),
    }),
  }),
  incrementalAlterConfigs: call(IncrementalAlterConfigs, '0-1', {
    from: 'clients',
    right: 'on what it names',
    decide: (state, request, { options: { validators }, permissions }) =>
      incrementalAlterConfigs(state, request, { validators, permissions }),
    reject: ({ resources }, why) => rejectedResources(resources, why),
  }),
  alterPartitionReassignments: call(AlterPartitionReassignments, '0-1', {
    from: 'clients',
    right: 'ALTER',
    decide: (state, request, { options }) =>
      alterPartitionReassignments(state, request, options.validators),
    reject: ({ topics }, why) => ({
      ...why,
      responses: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => ({ ...why, partitionIndex })),
      })),
    }),
    topics: ({ topics }) => [...new Set(topics.map(({ name }) => name))],
  }),
  // This request is read-only but still goes to the controller. A tool that has just started a
  // reassignment may ask any broker, and must not get a stale result.
  listPartitionReassignments: call(ListPartitionReassignments, '0', {
    from: 'clients',
    right: 'DESCRIBE',
    decide: (state, request) => ({
      records: [],
      response: listPartitionReassignments(state, request),
    }),
    reject: ({ topics }, why) => ({
      ...why,
      topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => {
          return { partitionIndex, replicas: [], addingReplicas: [], removingReplicas: [] }
        }),
      })),
    }),
  }),
  alterClientQuotas: call(AlterClientQuotas, '0-1', {
    from: 'clients',
    right: 'ALTER_CONFIGS',
    decide: (state, request) => alterClientQuotas(state, request),
    reject: ({ entries }, why) => ({ entries: entries.map(({ entity }) => ({ ...why, entity })) }),
  }),
  alterUserScramCredentials: call(AlterUserScramCredentials, '0', {
    from: 'clients',
    right: 'ALTER',
    decide: (state, request) => alterUserScramCredentials(state, request),
    reject: ({ deletions, upsertions }, why) => {
      const users = new Set([...deletions, ...upsertions].map(({ name }) => name))
      return { results: [...users].map((user) => ({ ...why, user })) }
    },
  }),
  alterPartition: call(AlterPartition, '2-3', {
    from: 'nodes',
    right: 'CLUSTER_ACTION',
    decide: (state, request, { options }) => alterPartition(state, request, options.validators),
    reject: (_request, { errorCode }) => ({ errorCode, topics: [] }),
  }),
  updateFeatures: call(UpdateFeatures, '0-2', {
    from: 'clients',
    right: 'ALTER',
    decide(state, request, { options }) {
      const deciding = upgradesKraftVersion(request, options)
        ? { ...options, kraftVersion: 1 }
        : options
      const { records, response } = updateFeatures(state, request, deciding)
      const safety = enableElrRecords(state, records, options.validators.staticMinInsyncReplicas())
      return { records: [...safety, ...records], response }
    },
    reject: (_request, why) => ({ ...why, results: [] }),
  }),
  registerBroker: call(BrokerRegistration, '0-4', {
    from: 'nodes',
    right: 'CLUSTER_ACTION',
    decide(state, request, { options, sessions, context }) {
      const { clusterId, nodeId, validators } = options
      const hasLiveSession = ({ id, epoch, fenced }: BrokerImage): boolean => {
        // A previous incarnation of this node cannot be alive, because this process now holds its
        // directory.
        if (fenced || id === nodeId || options.sessions.ownsAllNodes === true) return false
        const wasClean = epoch === request.previousBrokerEpoch
        if (wasClean && sessions.returnedAfterCleanShutdown(state, id)) return false
        return sessions.isAlive(id, context.monotonic)
      }
      const at = { clusterId, nextOffset: options.nextOffset() }
      return registerBroker(state, request, { ...at, validators, hasLiveSession })
    },
    reject: (_request, { errorCode }) => ({ errorCode }),
  }),
  brokerHeartbeat: call(BrokerHeartbeat, '0-2', {
    from: 'nodes',
    right: 'CLUSTER_ACTION',
    decide(state, request, { options, sessions }) {
      const fetchedEnd = (id: number): number => options.fetchedEnd(id)
      const isNoticed = (): boolean =>
        sessions.isShutdownPropagated(state, request.brokerId, fetchedEnd)
      const decided = brokerHeartbeat(state, request, { validators: options.validators, isNoticed })
      if (request.wantShutDown && decided.records.length > 0) {
        sessions.recordShutdownOffset(
          request.brokerId,
          options.nextOffset() + decided.records.length,
        )
      }
      return decided
    },
    reject: (_request, { errorCode }) => ({ errorCode, shouldShutDown: false }),
  }),
  unregisterBroker: call(UnregisterBroker, '0', {
    from: 'clients',
    right: 'ALTER',
    decide: (state, request, { options }) => unregisterBroker(state, request, options.validators),
    reject: (_request, why) => why,
  }),
  allocateProducerIds: call(AllocateProducerIds, '0', {
    from: 'nodes',
    right: 'CLUSTER_ACTION',
    decide: (state, request) => allocateProducerIds(state, request),
    reject: (_request, { errorCode }) => ({ errorCode, producerIdStart: 0, producerIdLen: 0 }),
  }),
  registerController: call(ControllerRegistration, '0', {
    from: 'nodes',
    right: 'CLUSTER_ACTION',
    decide: (state, request) => registerController(state, request),
    reject: (_request, { errorCode }) => ({ errorCode, errorMessage: null }),
  }),
  assignReplicasToDirs: call(AssignReplicasToDirs, '0', {
    from: 'nodes',
    right: 'CLUSTER_ACTION',
    decide: (state, request, { options }) =>
      assignReplicasToDirs(state, request, options.validators),
    reject: (_request, { errorCode }) => ({ errorCode, directories: [] }),
  }),
  unregisterController: call(UnregisterController, '0', {
    from: 'clients',
    right: 'ALTER',
    decide: (state, request, { options }) => unregisterController(state, request, options.nodeId),
    reject: (_request, why) => why,
  }),
}

/**
 * Requests about the quorum itself. The quorum leader handles them without the controller state
 * machine.
 */
export const QUORUM_CALLS = {
  describeQuorum: { api: DescribeQuorum, versions: '0-2', from: 'clients', right: 'DESCRIBE' },
  addRaftVoter: { api: AddRaftVoter, versions: '0-1', from: 'clients', right: 'ALTER' },
  removeRaftVoter: { api: RemoveRaftVoter, versions: '0', from: 'clients', right: 'ALTER' },
} as const satisfies Record<string, ServedApi>

type Rows = typeof ROWS & typeof QUORUM_CALLS
/** The requests that the controller state machine handles. */
export type CallKind = keyof typeof ROWS
/** All requests that only the quorum leader can handle. */
export type LeaderKind = keyof Rows
export type ApiOf<Kind extends LeaderKind> = Rows[Kind]['api']
export type ResponseTo<Kind extends LeaderKind> = ResponseOf<ApiOf<Kind>>
export type RequestTo<Kind extends LeaderKind> = Requests[Kind]
type Requests = {
  [Kind in LeaderKind]: Kind extends CallKind
    ? Parameters<Rows[Kind]['decide']>[1]
    : RequestOf<ApiOf<Kind>>
}

/**
 * The table as a mapped type, so that an entry matches its request type even if the kind is a type
 * variable.
 */
export const CALLS: { readonly [Kind in CallKind]: Call<ApiOf<Kind>, RequestTo<Kind>> } = ROWS

export const LEADER_CALLS = { ...CALLS, ...QUORUM_CALLS }

/** The APIs that a broker forwards for its clients. An Envelope may contain only these. */
export const FORWARDED_APIS: readonly string[] = Object.values(LEADER_CALLS)
  .filter(({ from }) => from === 'clients')
  .map(({ api }) => api.name)

/**
 * Returns the topics to delete. Up to version 5 they are in `topicNames`, and from version 6 in
 * `topics`. The other list is empty.
 */
function topicsToDelete({
  topics,
  topicNames,
}: RequestOf<typeof DeleteTopics>): readonly { name: string | null; topicId: string }[] {
  return [...topics, ...topicNames.map((name) => ({ name, topicId: ZERO_UUID }))]
}

function rejectedResources(
  resources: readonly { readonly resourceType: number; readonly resourceName: string }[],
  why: RequestError,
) {
  return {
    responses: resources.map(({ resourceType, resourceName }) => {
      return { ...why, resourceType, resourceName }
    }),
  }
}
