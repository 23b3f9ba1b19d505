// IncrementalAlterConfigs for a BROKER_LOGGER resource (KIP-412). The node that receives the
// request changes its own level; nothing is stored, so a restart returns to `samsa.log.level`. The
// checks and their order are Apache Kafka's.
import { errors } from '../../../../protocol/errors.ts'
import { ROOT_LEVELS, ROOT_LOGGER, type RootLevel } from '../../../telemetry/root-logger.ts'
import { malformedResource } from '../../controller/alter-configs.ts'
import { apiError, type ApiError, NO_ERROR } from '../../controller/api-error.ts'
import type { RequestTo } from '../../controller/calls.ts'
import { DELETE, SET } from '../../controller/configs.ts'
import { RESOURCE_BROKER_LOGGER } from '../../controller/image.ts'
import type { RequestContext } from '../dispatch/handler.ts'
import { authorizeOnCluster } from '../security/permissions.ts'

type Request = RequestTo<'incrementalAlterConfigs'>
type Resource = Request['resources'][number]

/** Applies the logger resources of the request, unless they are invalid or the request only
 * validates. Returns a result for each resource, undefined for those of other types. */
export function alterLoggers(
  context: RequestContext<never>,
  { resources, validateOnly }: Request,
): (ApiError | undefined)[] {
  const counts = new Map<string, number>()
  for (const { resourceType, resourceName: name } of resources) {
    if (resourceType === RESOURCE_BROKER_LOGGER) counts.set(name, (counts.get(name) ?? 0) + 1)
  }
  return resources.map((resource) => {
    if (resource.resourceType !== RESOURCE_BROKER_LOGGER) return undefined
    const isRepeated = counts.get(resource.resourceName)! > 1
    return alterLogger(context, resource, { isRepeated, validateOnly })
  })
}

function alterLogger(
  context: RequestContext<never>,
  { resourceName, configs }: Resource,
  { isRepeated, validateOnly }: { readonly isRepeated: boolean; readonly validateOnly: boolean },
): ApiError {
  const { node, connection } = context
  const changes = configs.map((config) => ({ ...config, operation: config.configOperation }))
  const malformed = malformedResource(changes, isRepeated)
  if (malformed !== undefined) return malformed
  const isController = node.isControllerListener(connection.listenerName)
  if (!authorizeOnCluster(context, isController ? 'CLUSTER_ACTION' : 'ALTER_CONFIGS')) {
    return apiError(errors.CLUSTER_AUTHORIZATION_FAILED, null)
  }
  if (!/^-?\d+$/.test(resourceName) || Number(resourceName) !== node.id) {
    const text =
      `Unexpected node id '${resourceName}': expected ${node.id}. Send the request to the ` +
      'node whose log level you want to change.'
    return apiError(errors.INVALID_REQUEST, text)
  }
  let level: RootLevel | undefined
  for (const config of configs) {
    const found = levelOf(config)
    if (typeof found !== 'string') return found
    level = found
  }
  if (level !== undefined && !validateOnly) node.logger.setRootLevel(level)
  return NO_ERROR
}

function levelOf(config: Resource['configs'][number]): RootLevel | ApiError {
  const { name, configOperation: operation, value } = config
  if (operation !== SET && operation !== DELETE) {
    return apiError(
      errors.INVALID_REQUEST,
      `Invalid config operation ${operation} for a logger: expected SET (0) or DELETE (1).`,
    )
  }
  if (name !== ROOT_LOGGER) {
    const text = `Logger ${name} does not exist: the only logger is ${ROOT_LOGGER}.`
    return apiError(errors.INVALID_CONFIG, text)
  }
  if (operation === DELETE) {
    return apiError(errors.INVALID_REQUEST, 'The level of the root logger cannot be deleted.')
  }
  const text = `Invalid log level '${value}': expected one of ${ROOT_LEVELS.join(', ')}.`
  return ROOT_LEVELS.find((level) => level === value) ?? apiError(errors.INVALID_CONFIG, text)
}
