// Handles CreateTopics, and provides the placement helpers that CreatePartitions also uses.
// Validation follows Kafka's order and error codes. All valid topics in a request are written as
// one atomic batch.
import { pushAll } from '../../../base/arrays.ts'
import { type Random } from '../../../base/random.ts'
import { inHashMapOrder, stringHash } from '../../../base/java-map.ts'
import { randomUuid, type Uuid, ZERO_UUID } from '../../../base/uuid.ts'
import { METADATA_TOPIC } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { apiError, NO_ERROR, type ApiError } from './api-error.ts'
import { CLUSTER_NAME, type Permissions } from './authorizer.ts'
import { changeConfigs } from './configs.ts'
import { clearElrRecords } from './eligible-leaders.ts'
import { assignsDirectories, metadataVersionOf, partitionRecordVersion } from './features.ts'
import { type BrokerImage, RESOURCE_TOPIC } from './image.ts'
import type { CreateTopicsRequest, CreateTopicsResponse } from './messages.ts'
import { type MutationQuota, quotaError } from './mutation-quota.ts'
import { isActive } from './partition-change.ts'
import { directoryOf } from './replica-directories.ts'
import { isCordoned, placeReplicas } from './placement.ts'
import { newRecord, type MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'
import { collisionKey, invalidTopicName } from './topic-name.ts'
import type { ConfigValidators } from './validators.ts'

export const MAX_PARTITIONS_PER_REQUEST = 10_000

/** The caller's permissions and controller mutation quota. */
export type CreationPermissions = Pick<Permissions, 'authorize' | 'isAuthorized'> & {
  readonly mutations?: MutationQuota | undefined
}

export interface CreationContext {
  readonly random: Random
  readonly validators: ConfigValidators
  /**
   * True if the file system is case-insensitive, so that 'Orders' and 'orders' would share
   * directories.
   */
  readonly ignoresCase: boolean
  readonly permissions: CreationPermissions
}

type CreatableTopic = CreateTopicsRequest['topics'][number]
type TopicResult = CreateTopicsResponse['topics'][number]

export function createTopics(
  state: MetadataState,
  request: CreateTopicsRequest,
  context: CreationContext,
): { readonly records: readonly MetadataRecord[]; readonly response: CreateTopicsResponse } {
  const names = new Map<string, number>()
  for (const { name } of request.topics) names.set(name, (names.get(name) ?? 0) + 1)
  const topics: TopicResult[] = []
  const records: MetadataRecord[] = []
  const { permissions } = context
  const mayCreateAll = permissions.isAuthorized('CREATE', 'CLUSTER', CLUSTER_NAME)
  const mayCreate = (name: string): boolean =>
    mayCreateAll || permissions.authorize('CREATE', 'TOPIC', name)
  const creatable = request.topics.filter(
    ({ name }) => names.get(name) === 1 && name !== METADATA_TOPIC && mayCreate(name),
  )
  const tooMany = tooManyPartitions(creatable, context.validators)
  const spellings = context.ignoresCase ? namesByLowerCase(state) : undefined
  for (const topic of creatable) {
    const outcome =
      tooMany ?? caseCollisionError(spellings, topic.name) ?? createTopic(state, topic, context)
    if ('code' in outcome) {
      topics.push(errorResult(topic.name, outcome))
      continue
    }
    topics.push(outcome.result)
    pushAll(records, outcome.records)
    spellings?.set(topic.name.toLowerCase(), topic.name)
  }
  pushAll(topics, rejectedNames(names, mayCreate))
  return {
    records: request.validateOnly ? [] : records,
    response: { throttleTimeMs: 0, topics },
  }
}

/**
 * Returns the errors for duplicate, reserved and unauthorized names, in the iteration order of
 * Apache Kafka's hash sets.
 */
function rejectedNames(
  counts: ReadonlyMap<string, number>,
  mayCreate: (name: string) => boolean,
): TopicResult[] {
  const names = [...counts.keys()]
  const repeated = names.filter((name) => counts.get(name)! > 1)
  const single = names.filter((name) => counts.get(name) === 1)
  const duplicates = inHashMapOrder(repeated, stringHash).map((name) =>
    errorResult(name, apiError(errors.INVALID_REQUEST, 'Duplicate topic name.')),
  )
  const rejected = inHashMapOrder(single, stringHash).flatMap((name) => {
    if (name === METADATA_TOPIC) {
      const text = `Creation of internal topic ${name} is prohibited.`
      return errorResult(name, apiError(errors.INVALID_REQUEST, text))
    }
    if (mayCreate(name)) return []
    return errorResult(name, apiError(errors.TOPIC_AUTHORIZATION_FAILED, 'Authorization failed.'))
  })
  return [...duplicates, ...rejected]
}

/**
 * Maps the lower-case form of each topic name to its actual spelling. This includes
 * __cluster_metadata, because it also has a directory.
 */
function namesByLowerCase(state: MetadataState): Map<string, string> {
  const names = [METADATA_TOPIC, ...state.topicsByName.keys()]
  return new Map(names.map((name) => [name.toLowerCase(), name]))
}

function caseCollisionError(
  spellings: ReadonlyMap<string, string> | undefined,
  name: string,
): ApiError | undefined {
  const other = spellings?.get(name.toLowerCase())
  if (other === undefined || other === name) return undefined
  const text =
    `Topic '${name}' collides with existing topic: ${other} ` +
    '(the file system of the data directory ignores case)'
  return apiError(errors.INVALID_TOPIC_EXCEPTION, text)
}

function tooManyPartitions(
  topics: readonly CreatableTopic[],
  validators: ConfigValidators,
): ApiError | undefined {
  let total = 0
  for (const { assignments, numPartitions } of topics) {
    if (assignments.length > 0) total += assignments.length
    else if (numPartitions === -1) total += validators.defaultPartitions()
    else total += Math.max(0, numPartitions)
  }
  if (total <= MAX_PARTITIONS_PER_REQUEST) return undefined
  return apiError(errors.POLICY_VIOLATION, 'Excessively large number of partitions per request.')
}

type Creation =
  | ApiError
  | { readonly result: TopicResult; readonly records: readonly MetadataRecord[] }

function createTopic(
  state: MetadataState,
  topic: CreatableTopic,
  context: CreationContext,
): Creation {
  const nameError = topicNameError(state, topic.name)
  if (nameError !== undefined) return nameError
  const overrides = new Map<string, string>()
  const nulls: string[] = []
  for (const { name, value } of topic.configs) {
    if (value === null) nulls.push(name)
    else overrides.set(name, value)
  }
  if (nulls.length > 0) {
    const text = `Null value not supported for topic configs: ${nulls.join(',')}`
    return apiError(errors.INVALID_CONFIG, text)
  }
  const changes = new Map([...overrides].map(([name, value]) => [name, { operation: 0, value }]))
  const resource = { type: RESOURCE_TOPIC, name: topic.name }
  const how = { validators: context.validators, newResource: true }
  const configs = changes.size === 0 ? undefined : changeConfigs(state, resource, changes, how)
  if (configs !== undefined && configs.error !== NO_ERROR) return configs.error
  const assignment = assign(state, topic, context)
  if (!Array.isArray(assignment)) return assignment
  const exhausted = quotaError(context.permissions.mutations, assignment.length)
  if (exhausted !== undefined) return exhausted
  const topicId = randomUuid(context.random)
  const partitions = assignment.map((replicas, index) =>
    newPartition(state, { topicId, index, replicas }),
  )
  return {
    result: successResult(topic.name, topicId, { assignment, overrides, context }),
    records: [
      newRecord('TopicRecord', 0, { name: topic.name, topicId }),
      ...(configs?.records ?? []),
      ...clearElrRecords(state, configs?.records ?? []),
      ...partitions,
    ],
  }
}

/** Returns the first error in the name of a new topic, if any. */
function topicNameError(state: MetadataState, name: string): ApiError | undefined {
  if (state.topicsByName.has(name)) {
    return apiError(errors.TOPIC_ALREADY_EXISTS, `Topic '${name}' already exists.`)
  }
  const key = collisionKey(name)
  const colliding = key === undefined ? undefined : state.collidingNames.get(key)
  if (colliding !== undefined) {
    const [other] = colliding
    const text = `Topic '${name}' collides with existing topic: ${other}`
    return apiError(errors.INVALID_TOPIC_EXCEPTION, text)
  }
  const invalid = invalidTopicName(name)
  if (invalid === undefined) return undefined
  return apiError(errors.INVALID_TOPIC_EXCEPTION, `Topic name is invalid: ${invalid}`)
}

type Assignment = (readonly number[])[]

function assign(
  state: MetadataState,
  topic: CreatableTopic,
  context: CreationContext,
): Assignment | ApiError {
  if (topic.assignments.length > 0) return assignManually(state, topic)
  const { replicationFactor, numPartitions } = topic
  if (replicationFactor < -1 || replicationFactor === 0) {
    const text = 'Replication factor must be larger than 0, or -1 to use the default value.'
    return apiError(errors.INVALID_REPLICATION_FACTOR, text)
  }
  if (numPartitions < -1 || numPartitions === 0) {
    const text = 'Number of partitions was set to an invalid non-positive value.'
    return apiError(errors.INVALID_PARTITIONS, text)
  }
  const { validators, random } = context
  const count = numPartitions === -1 ? validators.defaultPartitions() : numPartitions
  const factor =
    replicationFactor === -1 ? validators.defaultReplicationFactor() : replicationFactor
  return placePartitions(state, { count, factor }, random)
}

/** Assigns replicas for `count` partitions, or returns INVALID_REPLICATION_FACTOR. */
export function placePartitions(
  state: MetadataState,
  { count, factor }: { readonly count: number; readonly factor: number },
  random: Random,
): Assignment | ApiError {
  const placed = placeReplicas(state.brokers.values(), count, factor, random)
  const prefix = `Unable to replicate the partition ${factor} time(s):`
  if ('rejection' in placed) {
    return apiError(errors.INVALID_REPLICATION_FACTOR, `${prefix} ${placed.rejection}`)
  }
  const dead = placed.replicas.some((replicas) => !replicas.some((id) => isActive(state, id)))
  if (!dead) return [...placed.replicas]
  const text = `${prefix} All brokers are currently fenced or in controlled shutdown.`
  return apiError(errors.INVALID_REPLICATION_FACTOR, text)
}

function assignManually(state: MetadataState, topic: CreatableTopic): Assignment | ApiError {
  for (const field of ['replicationFactor', 'numPartitions'] as const) {
    if (topic[field] === -1) continue
    const what = field === 'replicationFactor' ? 'replication factor' : 'numPartitions'
    const text = `A manual partition assignment was specified, but ${what} was not set to -1.`
    return apiError(errors.INVALID_REQUEST, text)
  }
  const byIndex = new Map<number, readonly number[]>()
  let factor: number | undefined
  for (const { partitionIndex, brokerIds } of topic.assignments) {
    if (byIndex.has(partitionIndex)) {
      const text = `Found multiple manual partition assignments for partition ${partitionIndex}`
      return apiError(errors.INVALID_REPLICA_ASSIGNMENT, text)
    }
    const error =
      manualAssignmentError(state, { brokerIds, factor }) ??
      noActiveBrokerError(state, { index: partitionIndex, brokerIds })
    if (error !== undefined) return error
    factor = brokerIds.length
    byIndex.set(partitionIndex, brokerIds)
  }
  const assignment: Assignment = []
  for (let index = 0; index < byIndex.size; index++) {
    const replicas = byIndex.get(index)
    if (replicas === undefined) {
      const text = 'partitions should be a consecutive 0-based integer sequence'
      return apiError(errors.INVALID_REPLICA_ASSIGNMENT, text)
    }
    assignment.push(replicas)
  }
  return assignment
}

/**
 * Validates the replicas of one partition. `factor` is the number of replicas that it must have, or
 * undefined if any number is allowed.
 */
export function manualAssignmentError(
  state: { readonly brokers: ReadonlyMap<number, BrokerImage> },
  manual: { readonly brokerIds: readonly number[]; readonly factor: number | undefined },
): ApiError | undefined {
  const { brokerIds, factor } = manual
  function reject(text: string): ApiError {
    return apiError(errors.INVALID_REPLICA_ASSIGNMENT, text)
  }
  const prefix = 'The manual partition assignment includes'
  if (brokerIds.length === 0) return reject(`${prefix} an empty replica list.`)
  const sorted = brokerIds.toSorted((a, b) => a - b)
  for (const [i, id] of sorted.entries()) {
    const broker = state.brokers.get(id)
    if (broker === undefined) {
      return reject(`${prefix} broker ${id}, but no such broker is registered.`)
    }
    if (isCordoned(broker)) {
      return reject(`${prefix} broker ${id}, but all its log directories are cordoned.`)
    }
    if (i > 0 && sorted[i - 1] === id) return reject(`${prefix} the broker ${id} more than once.`)
  }
  if (factor !== undefined && brokerIds.length !== factor) {
    return reject(
      `${prefix} a partition with ${brokerIds.length} replica(s), but this is not consistent ` +
        `with previous partitions, which have ${factor} replica(s).`,
    )
  }
  return undefined
}

/** Returns an error if none of the brokers is active, because a new partition needs a leader. */
export function noActiveBrokerError(
  state: { readonly brokers: ReadonlyMap<number, BrokerImage> },
  { index, brokerIds }: { readonly index: number; readonly brokerIds: readonly number[] },
): ApiError | undefined {
  if (brokerIds.some((id) => isActive(state, id))) return undefined
  const text =
    `All brokers specified in the manual partition assignment for partition ${index} ` +
    'are fenced or in controlled shutdown.'
  return apiError(errors.INVALID_REPLICA_ASSIGNMENT, text)
}

/**
 * Creates the record for a new partition. The active replicas form the ISR, and the first of them
 * is the leader.
 */
export function newPartition(
  state: MetadataState,
  at: { readonly topicId: Uuid; readonly index: number; readonly replicas: readonly number[] },
): MetadataRecord {
  const isr = at.replicas.filter((id) => isActive(state, id))
  const metadataVersion = metadataVersionOf(state)
  return newRecord('PartitionRecord', partitionRecordVersion(metadataVersion), {
    partitionId: at.index,
    topicId: at.topicId,
    replicas: at.replicas,
    isr,
    removingReplicas: [],
    addingReplicas: [],
    leader: isr[0]!,
    leaderRecoveryState: 0,
    leaderEpoch: 0,
    partitionEpoch: 0,
    directories: assignsDirectories(metadataVersion)
      ? at.replicas.map((id) => directoryOf(state, id))
      : [],
    eligibleLeaderReplicas: null,
    lastKnownElr: null,
  })
}

function successResult(
  name: string,
  topicId: Uuid,
  what: {
    readonly assignment: Assignment
    readonly overrides: ReadonlyMap<string, string>
    readonly context: CreationContext
  },
): TopicResult {
  const { assignment, overrides, context } = what
  const visible = context.permissions.isAuthorized('DESCRIBE_CONFIGS', 'TOPIC', name)
  const configs = visible ? context.validators.effectiveTopicConfigs(overrides) : []
  return {
    name,
    topicId,
    errorCode: 0,
    errorMessage: null,
    topicConfigErrorCode: visible ? 0 : errors.TOPIC_AUTHORIZATION_FAILED,
    numPartitions: visible ? assignment.length : -1,
    replicationFactor: visible ? assignment[0]!.length : -1,
    configs: configs.map((each) => (each.isSensitive ? { ...each, value: null } : each)),
  }
}

function errorResult(name: string, { code, message }: ApiError): TopicResult {
  return {
    name,
    topicId: ZERO_UUID,
    errorCode: code,
    errorMessage: message,
    topicConfigErrorCode: 0,
    numPartitions: -1,
    replicationFactor: -1,
    configs: [],
  }
}
