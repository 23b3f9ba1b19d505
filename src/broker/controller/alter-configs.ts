// Handles AlterConfigs and IncrementalAlterConfigs (KIP-339). Validation follows Apache Kafka's
// order: first the broker's checks, then the controller's. Results are in request order. Changes to
// another broker's configuration are rejected by the request handler, not here.
import { pushAll } from '../../../base/arrays.ts'
import { errors } from '../../../protocol/errors.ts'
import { apiError, defaultApiError, type ApiError, NO_ERROR } from './api-error.ts'
import { CLUSTER_NAME, type Permissions } from './authorizer.ts'
import type { CallPermissions } from './call.ts'
import {
  changeConfigs,
  type ConfigChanges,
  type ConfigResource,
  configsOf,
  DELETE,
  applyListOperation,
  SET,
  SUBTRACT,
} from './configs.ts'
import { clearElrRecords, minIsrChangeError } from './eligible-leaders.ts'
import { cordonsDirectories, metadataVersionOf } from './features.ts'
import {
  RESOURCE_BROKER,
  RESOURCE_CLIENT_METRICS,
  RESOURCE_GROUP,
  RESOURCE_TOPIC,
} from './image.ts'
import type {
  AlterConfigsRequest,
  AlterConfigsResponse,
  IncrementalAlterConfigsRequest,
} from './messages.ts'
import type { MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'
import type { ConfigValidators } from './validators.ts'

const CORDONED_DIRS_KEY = 'cordoned.log.dirs'

export interface ConfigsDecision {
  readonly records: readonly MetadataRecord[]
  readonly response: AlterConfigsResponse
}

export interface AlterConfigsContext {
  readonly validators: ConfigValidators
  readonly permissions: Pick<CallPermissions, 'authorize' | 'isDirect'>
}

/** Sets, deletes, appends to or subtracts from individual values. */
export function incrementalAlterConfigs(
  state: MetadataState,
  request: IncrementalAlterConfigsRequest,
  context: AlterConfigsContext,
): ConfigsDecision {
  const plain = request.resources.map((resource) => ({
    ...resource,
    configs: resource.configs.map(({ name, value, configOperation: operation }) => ({
      name,
      value,
      operation,
    })),
  }))
  return alterResources(state, { ...request, resources: plain }, context)
}

/** Handles the legacy request, which deletes every value that it does not include. */
export function alterConfigs(
  state: MetadataState,
  request: AlterConfigsRequest,
  context: AlterConfigsContext,
): ConfigsDecision {
  const plain = request.resources.map((resource) => ({
    ...resource,
    configs: resource.configs.map(({ name, value }) => ({ name, value, operation: SET })),
    replaces: true,
  }))
  return alterResources(state, { ...request, resources: plain }, context)
}

interface AlteredResource {
  readonly resourceType: number
  readonly resourceName: string
  readonly configs: readonly {
    readonly name: string
    readonly value: string | null
    readonly operation: number
  }[]
  /** If true, values that are not listed in `configs` are deleted. */
  readonly replaces?: boolean
}

interface AlterRequest {
  readonly resources: readonly AlteredResource[]
  readonly validateOnly: boolean
}

function alterResources(
  state: MetadataState,
  request: AlterRequest,
  context: AlterConfigsContext,
): ConfigsDecision {
  const counts = new Map<string, number>()
  for (const altered of request.resources) {
    counts.set(keyOf(altered), (counts.get(keyOf(altered)) ?? 0) + 1)
  }
  const records: MetadataRecord[] = []
  const responses = request.resources.map((altered) => {
    const { resourceType, resourceName } = altered
    const isRepeated = counts.get(keyOf(altered))! > 1
    let error = malformedResource(altered.configs, isRepeated) ?? firstError(state, altered)
    // For broker resources, validation errors take precedence over authorization errors, because
    // Kafka's broker validates before its controller authorizes. A request that was sent directly
    // to a controller is authorized before its values are validated.
    const denial =
      error === undefined ? authorizationError(context.permissions, altered) : undefined
    if (altered.resourceType !== RESOURCE_BROKER) error ??= denial ?? operationError(altered)
    else if (context.permissions.isDirect === true)
      error ??= denial ?? newCordonError(state, altered)
    if (error === undefined) {
      const resource = { type: resourceType, name: resourceName }
      const changes = changesOf(state, altered)
      const how = { validators: context.validators, newResource: false }
      const outcome = changeConfigs(state, resource, changes, how)
      error = outcome.error
      if (error === NO_ERROR) error = denial ?? controllerOnlyError(state, resource, changes)
      if (error === NO_ERROR) pushAll(records, outcome.records)
    }
    return { errorCode: error.code, errorMessage: error.message, resourceType, resourceName }
  })
  return {
    records: request.validateOnly ? [] : [...records, ...clearElrRecords(state, records)],
    response: { throttleTimeMs: 0, responses },
  }
}

function keyOf({ resourceType, resourceName }: AlteredResource): string {
  return `${resourceType}/${resourceName}`
}

/**
 * Runs the checks that apply to every resource type. `isRepeated` is true if the request lists the
 * resource more than once.
 */
export function malformedResource(
  configs: AlteredResource['configs'],
  isRepeated: boolean,
): ApiError | undefined {
  if (isRepeated) return reject('Each resource must appear at most once.')
  if (new Set(configs.map(({ name }) => name)).size < configs.length) {
    return reject('Error due to duplicate config keys')
  }
  const nulls = configs.filter(({ value, operation }) => value === null && operation !== DELETE)
  if (nulls.length > 0) {
    return reject(`Null value not supported for : ${nulls.map(({ name }) => name).join(', ')}`)
  }
  return undefined
}

function reject(text: string): ApiError {
  return apiError(errors.INVALID_REQUEST, text)
}

function firstError(state: MetadataState, resource: AlteredResource): ApiError | undefined {
  const { resourceType, resourceName } = resource
  switch (resourceType) {
    case RESOURCE_BROKER: {
      if (resourceName !== '') {
        const id = /^-?\d+$/.test(resourceName) ? Number(resourceName) : undefined
        if (id === undefined)
          return reject(`Node id must be an integer, but it is: ${resourceName}`)
        if (!state.brokers.has(id) && !state.controllers.has(id)) {
          return apiError(errors.BROKER_ID_NOT_REGISTERED, `No node with id ${id} found.`)
        }
      }
      const unknownType = unknownOperation(resource)
      return unknownType === undefined
        ? undefined
        : reject(`Unknown operations type ${unknownType}`)
    }
    case RESOURCE_TOPIC:
    case RESOURCE_GROUP:
    case RESOURCE_CLIENT_METRICS:
      return undefined
    default:
      return reject(`Unknown resource type ${resourceType}`)
  }
}

function unknownOperation({ configs }: AlteredResource): number | undefined {
  return configs.find(({ operation }) => operation < SET || operation > SUBTRACT)?.operation
}

/** Kafka's controller responds to an unknown operation with UNKNOWN_SERVER_ERROR. */
function operationError(resource: AlteredResource): ApiError | undefined {
  const isKnown = unknownOperation(resource) === undefined
  return isKnown ? undefined : apiError(errors.UNKNOWN_SERVER_ERROR, null)
}

function authorizationError(
  permissions: Pick<Permissions, 'authorize'>,
  { resourceType, resourceName }: AlteredResource,
): ApiError | undefined {
  if (resourceType === RESOURCE_TOPIC) {
    if (permissions.authorize('ALTER_CONFIGS', 'TOPIC', resourceName)) return undefined
    return defaultApiError('TOPIC_AUTHORIZATION_FAILED')
  }
  if (resourceType === RESOURCE_GROUP) {
    if (permissions.authorize('ALTER_CONFIGS', 'GROUP', resourceName)) return undefined
    return defaultApiError('GROUP_AUTHORIZATION_FAILED')
  }
  if (permissions.authorize('ALTER_CONFIGS', 'CLUSTER', CLUSTER_NAME)) return undefined
  return apiError(errors.CLUSTER_AUTHORIZATION_FAILED, null)
}

/** Runs the checks that only Kafka's controller makes, which come after authorization. */
function controllerOnlyError(
  state: MetadataState,
  resource: ConfigResource,
  changes: ConfigChanges,
): ApiError {
  const isCordon = resource.type === RESOURCE_BROKER && changes.has(CORDONED_DIRS_KEY)
  if (isCordon && !cordonsDirectories(metadataVersionOf(state))) return NO_CORDON
  return minIsrChangeError(state, resource, changes) ?? NO_ERROR
}

/**
 * Checks a change of cordoned.log.dirs that was sent directly to a controller. A controller does
 * not know a broker's directories, so it allows removing paths from the list but not adding any.
 */
function newCordonError(state: MetadataState, resource: AlteredResource): ApiError | undefined {
  const change = resource.configs.find(({ name }) => name === CORDONED_DIRS_KEY)
  if (change === undefined || change.operation === DELETE || change.value === null) return undefined
  if (!cordonsDirectories(metadataVersionOf(state))) return NO_CORDON
  const before =
    configsOf(state, RESOURCE_BROKER, resource.resourceName).get(CORDONED_DIRS_KEY) ?? ''
  const { operation, value } = change
  const after = operation === SET ? value : applyListOperation(before, operation, value)
  const cordoned = pathsIn(before)
  if (pathsIn(after).every((path) => cordoned.includes(path))) return undefined
  const text =
    `A request sent directly to a controller can only remove directories from ${CORDONED_DIRS_KEY}. ` +
    'To add a directory, send the request to the broker that owns the directory.'
  return apiError(errors.INVALID_CONFIG, text)
}

function pathsIn(list: string): string[] {
  return list.trim() === '' ? [] : list.split(',').map((path) => path.trim())
}

const NO_CORDON = apiError(
  errors.INVALID_CONFIG,
  'The cordoned.log.dirs configuration value cannot be set because it requires metadata.version >= 4.3-IV0',
)

function changesOf(state: MetadataState, altered: AlteredResource): ConfigChanges {
  const changes = new Map<string, { operation: number; value: string | null }>()
  for (const { name, operation, value } of altered.configs) changes.set(name, { operation, value })
  if (altered.replaces !== true) return changes
  for (const name of configsOf(state, altered.resourceType, altered.resourceName).keys()) {
    if (!changes.has(name)) changes.set(name, { operation: DELETE, value: null })
  }
  return changes
}
