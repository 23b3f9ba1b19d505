// Metadata: lists brokers, topics, partitions and leaders, with the addresses that this client
// should use. It may create the requested topics (auto.create.topics.enable).
import { ZERO_UUID } from '../../../base/uuid.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import type { PartitionImage, TopicImage } from '../controller/image.ts'
import { autoCreate, type Rejections } from './metadata/auto-create.ts'
import { liveEndpoints, liveIds } from './metadata/endpoints.ts'
import {
  type Mutable,
  handle,
  type DeferredResponse,
  type RequestContext,
} from './dispatch/handler.ts'
import { isInternalTopic } from './metadata/internal-topics.ts'
import type { TopicDraft } from './metadata/encoded-topic-cache.ts'
import {
  authorize,
  clusterOperations,
  isAuthorized,
  isAuthorizedOnCluster,
  operationsOn,
  splitTopics,
} from './security/permissions.ts'
import { offlineReplicas } from '../controller/replica-directories.ts'
import { invalidTopicName } from '../controller/topic-name.ts'

type Request = RequestOf<typeof Metadata>
type Response = ResponseDraft<typeof Metadata>
type TopicResponse = Mutable<TopicDraft>
type PartitionResponse = TopicResponse['partitions'][number]
type Context = RequestContext<Response>

export const metadata = handle(Metadata, '0-13', serve)

function serve(context: Context, request: Request): Response | DeferredResponse<Response> {
  const fault = invalidTopicResponse(context.version, request)
  if (fault !== undefined) return fault
  const wanted = requestedTopics(context, request)
  if (wanted === 'all') return describeAllTopics(context, request)
  const ids = wanted.ids.map((id) => byId(context, id))
  const { allowed, rejected } = splitTopics(context, 'DESCRIBE', wanted.names, (name) => name)
  const missing = allowed.filter((name) => !exists(context, name))
  const creates =
    request.allowAutoTopicCreation && context.node.config.get('auto.create.topics.enable')
  const unauthorized = new Set(creates ? missing.filter((name) => !mayCreate(context, name)) : [])
  const finish = (rejections?: Rejections): Response => {
    const named = allowed.map((name) => {
      if (unauthorized.has(name))
        return topicResponse(errors.TOPIC_AUTHORIZATION_FAILED, name, ZERO_UUID)
      const rejection = rejections?.get(name)
      return rejection === undefined
        ? byName(context, name)
        : topicResponse(rejection, name, ZERO_UUID)
    })
    const isRequested = includesAuthorizedOperations(context.version, request)
    const known = [...ids, ...named].map((topic) =>
      withAuthorizedOperations(context, isRequested, topic),
    )
    return buildResponse(context, request, [...known, ...rejected.map(unauthorizedTopic)])
  }
  if (!creates || missing.length === unauthorized.size) return finish()
  const later = context.defer()
  const toCreate = missing.filter((name) => !unauthorized.has(name))
  autoCreate(context, toCreate, (rejections) => {
    for (const name of toCreate)
      if (exists(context, name)) context.node.leniencies?.created(context, name, context.version)
    later.respond(finish(rejections))
  })
  return later
}

/** Whether the client has CREATE permission on the cluster or on this topic. */
function mayCreate(context: Context, topic: string): boolean {
  return isAuthorizedOnCluster(context, 'CREATE') || authorize(context, 'CREATE', 'TOPIC', topic)
}

/**
 * Builds the response for an unauthorized topic, which does not reveal whether the topic exists.
 */
function unauthorizedTopic(name: string): TopicResponse {
  const errorCode = errors.TOPIC_AUTHORIZATION_FAILED
  return { errorCode, name, topicId: ZERO_UUID, isInternal: false, partitions: [] }
}

/**
 * Responds to a request for all topics. Encoded topics are cached, and only changed topics are
 * encoded again for a new metadata image. Authorized operations that depend on the client's ACLs
 * are not cached.
 */
function describeAllTopics(context: Context, request: Request): Response {
  const { node, version } = context
  const image = node.metadata.image()
  const isRequested = includesAuthorizedOperations(version, request)
  const isVisible = ({ name }: TopicImage): boolean =>
    isAuthorized(context, 'DESCRIBE', 'TOPIC', name)
  const describeFor = (topic: TopicImage): TopicResponse =>
    withAuthorizedOperations(context, isRequested, describe(context, topic))
  if (isRequested && context.permissions !== null) {
    const visible = [...image.topicsByName.values()].filter(isVisible)
    return buildResponse(context, request, visible.map(describeFor))
  }
  const requested = {
    image,
    version,
    cacheKey: `${isRequested} ${knownBrokers(context)}`,
    describe: describeFor,
  }
  const { topics } = node.imageCache
  const isOpen = context.permissions === null
  return buildResponse(
    context,
    request,
    isOpen ? topics.of(requested) : topics.visible(requested, isVisible),
  )
}

/**
 * Returns a cache key with everything that `describePartition` needs to know about brokers: which
 * are registered, and which of those are live.
 */
function knownBrokers(context: Context): string {
  const live = liveIds(context)
  let known = ''
  for (const id of context.node.metadata.image().brokers.keys()) {
    known += live.has(id) ? `${id},` : `${id}!`
  }
  return known
}

function includesAuthorizedOperations(version: number, request: Request): boolean {
  return version >= 8 && request.includeTopicAuthorizedOperations
}

function withAuthorizedOperations(
  context: Context,
  isRequested: boolean,
  topic: TopicResponse,
): TopicResponse {
  const isHidden = topic.errorCode === errors.TOPIC_AUTHORIZATION_FAILED
  if (!isRequested || isHidden || topic.name == null) return topic
  topic.topicAuthorizedOperations = operationsOn(context, 'TOPIC', topic.name)
  return topic
}

/**
 * Returns an error response if the request identifies a topic incorrectly. Before version 12,
 * topics must be requested by name. From version 12 on, the request is invalid only if a topic has
 * no name and no topic has an ID, and Apache Kafka then fails with UNKNOWN_SERVER_ERROR.
 */
function invalidTopicResponse(version: number, request: Request): Response | undefined {
  if (request.topics === null) return undefined
  const isById = request.topics.some(({ topicId }) => topicId !== ZERO_UUID)
  const isNameless = request.topics.some(({ name }) => name === null)
  const wrong = version < 12 ? isNameless || isById : isNameless && !isById
  if (!wrong) return undefined
  const errorCode = version < 12 ? errors.INVALID_REQUEST : errors.UNKNOWN_SERVER_ERROR
  const topics = request.topics.map(({ name, topicId }) => ({
    ...topicResponse(errorCode, name ?? '', topicId),
  }))
  return { brokers: [], topics, errorCode }
}

function requestedTopics(
  context: Context,
  request: Request,
): 'all' | { ids: string[]; names: string[] } {
  // Version 0 cannot encode null, so an empty list means all topics.
  if (request.topics === null) return 'all'
  if (request.topics.length === 0 && context.version === 0) return 'all'
  const ids = request.topics.map((topic) => topic.topicId).filter((id) => id !== ZERO_UUID)
  if (ids.length > 0) return { ids: [...new Set(ids)], names: [] }
  return { ids: [], names: [...new Set(request.topics.map((topic) => topic.name ?? ''))] }
}

function buildResponse(context: Context, request: Request, topics: Response['topics']): Response {
  const { node, version } = context
  const brokers = liveEndpoints(context)
  const describeCluster = version <= 10 && request.includeClusterAuthorizedOperations
  return {
    brokers,
    clusterId: node.clusterId,
    // Admin clients send controller requests to the broker named here. Any live broker will do,
    // because each can forward them.
    controllerId: brokers[0]!.nodeId,
    topics,
    ...(version >= 8 && describeCluster
      ? { clusterAuthorizedOperations: clusterOperations(context) }
      : {}),
  }
}

function exists(context: Context, name: string): boolean {
  return context.node.metadata.image().topicsByName.has(name)
}

function byId(context: Context, id: string): TopicResponse {
  const topic = context.node.metadata.image().topicsById.get(id)
  if (topic === undefined) return topicResponse(errors.UNKNOWN_TOPIC_ID, null, id)
  return authorize(context, 'DESCRIBE', 'TOPIC', topic.name)
    ? describe(context, topic)
    : topicResponse(errors.TOPIC_AUTHORIZATION_FAILED, null, id)
}

function byName(context: Context, name: string): TopicResponse {
  const topic = context.node.metadata.image().topicsByName.get(name)
  if (topic !== undefined) return describe(context, topic)
  const valid = invalidTopicName(name) === undefined
  const code = valid ? errors.UNKNOWN_TOPIC_OR_PARTITION : errors.INVALID_TOPIC_EXCEPTION
  return topicResponse(code, name, ZERO_UUID)
}

function topicResponse(errorCode: number, name: string | null, topicId: string): TopicResponse {
  const isInternal = name !== null && isInternalTopic(name)
  return { errorCode, name, topicId, isInternal, partitions: [] }
}

function describe(context: Context, topic: TopicImage): TopicResponse {
  const partitions = topic.partitions.map((partition) => describePartition(context, partition))
  return { ...topicResponse(errors.NONE, topic.name, topic.id), partitions }
}

function describePartition(context: Context, partition: PartitionImage): PartitionResponse {
  const live = liveIds(context)
  const { replicas, isr, leader } = partition
  const allReplicasLive = replicas.every((id) => live.has(id)) && isr.every((id) => live.has(id))
  // Version 0 omits unavailable replicas and reports an error. Later versions list them without an
  // error.
  const omitsReplicas = !allReplicasLive && context.version === 0
  const leaderAlive = leader >= 0 && live.has(leader)
  return {
    errorCode: leaderAlive
      ? omitsReplicas
        ? errors.REPLICA_NOT_AVAILABLE
        : errors.NONE
      : noLeader(context, leader),
    partitionIndex: partition.index,
    leaderId: leaderAlive ? leader : -1,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: omitsReplicas ? replicas.filter((id) => live.has(id)) : replicas,
    isrNodes: omitsReplicas ? isr.filter((id) => live.has(id)) : isr,
    offlineReplicas:
      allReplicasLive && isr.length === replicas.length && leaderAlive
        ? NONE
        : offlineReplicas(context.node.metadata.image(), partition, live),
  }
}

const NONE: readonly number[] = []

function noLeader(context: Context, leader: number): number {
  const known = context.node.metadata.image().brokers.has(leader)
  return known && context.version >= 6 ? errors.LISTENER_NOT_FOUND : errors.LEADER_NOT_AVAILABLE
}
