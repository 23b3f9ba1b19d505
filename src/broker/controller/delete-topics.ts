// Handles DeleteTopics, by name or (from version 6) by ID. A single record removes a topic together
// with its partitions and configuration.
import { type Uuid, ZERO_UUID } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import { apiError, defaultApiError, type ApiError } from './api-error.ts'
import { CLUSTER_NAME } from './authorizer.ts'
import type { CreationPermissions } from './create-topics.ts'
import type { TopicImage } from './image.ts'
import type { DeleteTopicsRequest, DeleteTopicsResponse } from './messages.ts'
import { quotaError } from './mutation-quota.ts'
import { newRecord, type MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'

type Result = DeleteTopicsResponse['responses'][number]

/** The caller's permissions on topics. */
interface DeletionPermissions {
  mayDescribe(topic: string): boolean
  mayDelete(topic: string): boolean
}

export function deleteTopics(
  state: MetadataState,
  request: DeleteTopicsRequest,
  { authorize, isAuthorized, mutations }: CreationPermissions,
): { readonly records: readonly MetadataRecord[]; readonly response: DeleteTopicsResponse } {
  const mayDeleteAll = isAuthorized('DELETE', 'CLUSTER', CLUSTER_NAME)
  const permissions: DeletionPermissions = {
    mayDescribe: (topic) => mayDeleteAll || authorize('DESCRIBE', 'TOPIC', topic),
    mayDelete: (topic) => mayDeleteAll || authorize('DELETE', 'TOPIC', topic),
  }
  const responses: Result[] = []
  const requested = requestedTopics(request, responses)
  const toDelete = new Map<Uuid, TopicImage>()
  for (const id of requested.ids) {
    const topic = state.topicsById.get(id)
    if (topic === undefined) responses.push(errorResult(null, id, UNKNOWN_ID))
    else if (permissions.mayDelete(topic.name)) toDelete.set(id, topic)
    else {
      const name = permissions.mayDescribe(topic.name) ? topic.name : null
      responses.push(errorResult(name, id, NOT_AUTHORIZED))
    }
  }
  for (const name of requested.names) {
    const topic = state.topicsByName.get(name)
    const error = namedTopicError(name, topic, permissions)
    if (error !== undefined) responses.push(errorResult(name, ZERO_UUID, error))
    else if (topic !== undefined && !toDelete.has(topic.id)) toDelete.set(topic.id, topic)
    else if (topic !== undefined) {
      toDelete.delete(topic.id)
      const text = 'The provided topic name maps to an ID that was already supplied.'
      responses.push(errorResult(name, topic.id, apiError(errors.INVALID_REQUEST, text)))
    }
  }
  const records: MetadataRecord[] = []
  for (const { id, name, partitions } of toDelete.values()) {
    const exhausted = quotaError(mutations, partitions.length)
    if (exhausted !== undefined) {
      responses.push(errorResult(name, id, exhausted))
      continue
    }
    records.push(newRecord('RemoveTopicRecord', 0, { topicId: id }))
    responses.push({ name, topicId: id, errorCode: 0, errorMessage: null })
  }
  return { records, response: { throttleTimeMs: 0, responses } }
}

function namedTopicError(
  name: string,
  topic: TopicImage | undefined,
  permissions: DeletionPermissions,
): ApiError | undefined {
  if (!permissions.mayDescribe(name)) return NOT_AUTHORIZED
  if (topic === undefined) {
    return defaultApiError('UNKNOWN_TOPIC_OR_PARTITION')
  }
  return permissions.mayDelete(name) ? undefined : NOT_AUTHORIZED
}

function requestedTopics(
  request: DeleteTopicsRequest,
  responses: Result[],
): { readonly names: ReadonlySet<string>; readonly ids: ReadonlySet<Uuid> } {
  const names: string[] = [...request.topicNames]
  const ids: Uuid[] = []
  for (const { name, topicId } of request.topics) {
    if (name === null && topicId === ZERO_UUID) {
      const text = 'Neither topic name nor id were specified.'
      responses.push(errorResult(null, ZERO_UUID, apiError(errors.INVALID_REQUEST, text)))
    } else if (name === null) ids.push(topicId)
    else if (topicId === ZERO_UUID) names.push(name)
    else {
      const text = 'You may not specify both topic name and topic id.'
      responses.push(errorResult(name, topicId, apiError(errors.INVALID_REQUEST, text)))
    }
  }
  const once = { names: splitDuplicates(names), ids: splitDuplicates(ids) }
  for (const name of once.names.repeated) {
    responses.push(
      errorResult(name, ZERO_UUID, apiError(errors.INVALID_REQUEST, 'Duplicate topic name.')),
    )
  }
  for (const id of once.ids.repeated) {
    responses.push(errorResult(null, id, apiError(errors.INVALID_REQUEST, 'Duplicate topic id.')))
  }
  return { names: once.names.single, ids: once.ids.single }
}

function splitDuplicates(values: readonly string[]): {
  readonly single: ReadonlySet<string>
  readonly repeated: ReadonlySet<string>
} {
  const single = new Set<string>()
  const repeated = new Set<string>()
  for (const value of values) {
    if (single.has(value)) repeated.add(value)
    single.add(value)
  }
  for (const value of repeated) single.delete(value)
  return { single, repeated }
}

const NOT_AUTHORIZED = defaultApiError('TOPIC_AUTHORIZATION_FAILED')
const UNKNOWN_ID = defaultApiError('UNKNOWN_TOPIC_ID')

function errorResult(name: string | null, topicId: Uuid, { code, message }: ApiError): Result {
  return { name, topicId, errorCode: code, errorMessage: message }
}
