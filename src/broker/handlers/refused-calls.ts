// What is answered where the controller is not asked at all, or cannot decide: every thing that the
// request names is refused with one code, and the connection stays.
import { ZERO_UUID } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { CallKind, RequestTo } from '../controller/controller.ts'
import { ANONYMOUS } from '../../net/session.ts'

export interface Refusal {
  readonly errorCode: number
  readonly errorMessage: string | null
}

/** Apache Kafka's controller ends its process there, so there is no answer of its own to follow. */
export const NO_ROOM: Refusal = {
  errorCode: errors.KAFKA_STORAGE_ERROR,
  errorMessage: 'The broker has no room left to write its metadata: free some space and try again.',
}

export const TIMED_OUT: Refusal = { errorCode: errors.REQUEST_TIMED_OUT, errorMessage: null }

const NO_TOKEN = {
  throttleTimeMs: 0,
  principalType: ANONYMOUS.type,
  principalName: ANONYMOUS.name,
  issueTimestampMs: -1,
  expiryTimestampMs: -1,
  maxTimestampMs: -1,
  tokenId: '',
  hmac: new Uint8Array(0),
}

const noEnd = (errorCode: number): object => ({
  throttleTimeMs: 0,
  errorCode,
  expiryTimestampMs: 0,
})

/** The request needs a right on the whole cluster that the client has not. */
export const CLUSTER_REFUSED: Refusal = {
  errorCode: errors.CLUSTER_AUTHORIZATION_FAILED,
  errorMessage: 'Cluster authorization failed.',
}

/** The controller took the request from no broker, which is a fault of the configuration. */
export const FAILED: Refusal = { errorCode: errors.UNKNOWN_SERVER_ERROR, errorMessage: null }

interface Resources {
  readonly resources: readonly { readonly resourceType: number; readonly resourceName: string }[]
}

const alteration = ({ resources }: Resources, refusal: Refusal): object => ({
  throttleTimeMs: 0,
  responses: resources.map(({ resourceType, resourceName }) => {
    return { ...refusal, resourceType, resourceName }
  }),
})

type Replies = {
  readonly [Kind in CallKind]?: (
    request: RequestTo<Kind>,
    refusal: Refusal,
    version: number,
  ) => object
}

const REPLIES: Replies = {
  createTopics: ({ topics }, refusal) => ({
    throttleTimeMs: 0,
    topics: topics.map(({ name }) => ({ ...refusal, name, topicId: ZERO_UUID, configs: [] })),
  }),
  deleteTopics: (request, refusal) => ({
    throttleTimeMs: 0,
    responses: askedTopics(request).map(({ name, topicId }) => ({ ...refusal, name, topicId })),
  }),
  createPartitions: ({ topics }, refusal) => ({
    throttleTimeMs: 0,
    results: topics.map(({ name }) => ({ ...refusal, name })),
  }),
  createAcls: ({ creations }, refusal) => ({
    throttleTimeMs: 0,
    results: creations.map(() => refusal),
  }),
  deleteAcls: ({ filters }, refusal) => ({
    throttleTimeMs: 0,
    filterResults: filters.map(() => ({ ...refusal, matchingAcls: [] })),
  }),
  alterConfigs: alteration,
  incrementalAlterConfigs: alteration,
  alterClientQuotas: ({ entries }, refusal) => ({
    throttleTimeMs: 0,
    entries: entries.map(({ entity }) => ({ ...refusal, entity })),
  }),
  updateFeatures: (_request, refusal) => ({ throttleTimeMs: 0, ...refusal, results: [] }),
  unregisterBroker: (_request, refusal) => ({ throttleTimeMs: 0, ...refusal }),
  unregisterController: (_request, refusal) => ({ throttleTimeMs: 0, ...refusal }),
  alterUserScramCredentials: ({ deletions, upsertions }, refusal) => ({
    throttleTimeMs: 0,
    results: [...new Set([...deletions, ...upsertions].map(({ name }) => name))].map((user) => ({
      ...refusal,
      user,
    })),
  }),
  createDelegationToken: (_request, { errorCode }, version) => ({
    ...NO_TOKEN,
    ...(version >= 3 && {
      tokenRequesterPrincipalType: ANONYMOUS.type,
      tokenRequesterPrincipalName: ANONYMOUS.name,
    }),
    errorCode,
  }),
  renewDelegationToken: (_request, { errorCode }) => noEnd(errorCode),
  expireDelegationToken: (_request, { errorCode }) => noEnd(errorCode),
  electLeaders: ({ topicPartitions }, refusal, version) => ({
    throttleTimeMs: 0,
    ...(version >= 1 && { errorCode: refusal.errorCode }),
    replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({ ...refusal, partitionId })),
    })),
  }),
  listPartitionReassignments: ({ topics }, refusal) => ({
    throttleTimeMs: 0,
    ...refusal,
    topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => {
        return { partitionIndex, replicas: [], addingReplicas: [], removingReplicas: [] }
      }),
    })),
  }),
  alterPartitionReassignments: ({ topics }, refusal) => ({
    throttleTimeMs: 0,
    ...refusal,
    responses: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ ...refusal, partitionIndex })),
    })),
  }),
}

/** undefined for what no client asks for. */
export function refusedReply<Kind extends CallKind>(
  kind: Kind,
  request: RequestTo<Kind>,
  ...[refusal, version]: [refusal: Refusal, version: number]
): object | undefined {
  const reply: Replies[Kind] = REPLIES[kind]
  return reply?.(request, refusal, version)
}

/** By name up to version 5, by either from 6 on: the other list is empty. */
function askedTopics({
  topics,
  topicNames,
}: RequestTo<'deleteTopics'>): readonly { name: string | null; topicId: string }[] {
  return [...topics, ...topicNames.map((name) => ({ name, topicId: ZERO_UUID }))]
}

type Timed = { readonly [Kind in CallKind]?: (request: RequestTo<Kind>) => readonly string[] }

/** What the requests with a deadline name. */
const TIMED: Timed = {
  createTopics: ({ topics }) => topics.map(({ name }) => name),
  deleteTopics: (request) => askedTopics(request).map(({ name, topicId }) => name ?? topicId),
  createPartitions: ({ topics }) => topics.map(({ name }) => name),
  alterPartitionReassignments: ({ topics }) => [...new Set(topics.map(({ name }) => name))],
}

/**
 * The request has no time at all, so that nothing of it is done. One that asks for nothing which
 * could be done is answered first: it is empty, names everything twice, or is forbidden.
 */
export function isOutOfTime<Kind extends CallKind>(kind: Kind, request: RequestTo<Kind>): boolean {
  if (!('timeoutMs' in request) || request.timeoutMs > 0) return false
  const named: Timed[Kind] = TIMED[kind]
  const repeats = new Map<string, boolean>()
  for (const name of named?.(request) ?? []) repeats.set(name, repeats.has(name))
  return [...repeats].some(([name, isRepeated]) => !isRepeated && name !== '__cluster_metadata')
}
