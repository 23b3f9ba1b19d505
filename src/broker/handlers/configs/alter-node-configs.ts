// Handles AlterConfigs and IncrementalAlterConfigs on the broker that receives them. As in Apache
// Kafka, the broker rejects changes to other brokers' configuration, and keystores or truststores
// that it cannot use. It changes its own logger and forwards the remaining resources to the
// controller. The response lists all results in request order.
//
// Samsa returns INVALID_REQUEST, and Apache Kafka success, if a request sets a store to its current
// path although the file is invalid, gives a controller listener a trust store that rejects its own
// certificate, or sends a controller an invalid store for itself.
//
// An unauthorized client with an invalid store gets CLUSTER_AUTHORIZATION_FAILED instead of Apache
// Kafka's INVALID_REQUEST, because a broker validates the file first only if it has no authorizer.
// If such a broker is not the active controller and the request has other resources too, its
// INVALID_REQUEST lacks the explanation that Apache Kafka gives.
import { errors } from '../../../../protocol/errors.ts'
import { validateBrokerConfigs } from '../../../config/dynamic.ts'
import { brokerKey, withoutListenerPrefix } from '../../../config/keys/index.ts'
import type { Overrides } from '../../../config/layers.ts'
import { DELETE, applyListOperation, SET } from '../../controller/configs.ts'
import type { ResponseTo, RequestTo } from '../../controller/calls.ts'
import { RESOURCE_BROKER } from '../../controller/image.ts'
import { alterLoggers } from './alter-logger.ts'
import { sendToController, isHandledRemotely } from '../controller/send-to-controller.ts'
import type { DeferredResponse, RequestContext } from '../dispatch/handler.ts'
import { authorizeOnCluster } from '../security/permissions.ts'

type Kind = 'alterConfigs' | 'incrementalAlterConfigs'
type Response = ResponseTo<Kind>
type Result = Response['responses'][number]
type Resource = RequestTo<Kind>['resources'][number]

export function alterOnController<K extends Kind>(
  context: RequestContext<Response>,
  kind: K,
  request: RequestTo<K>,
): Response | DeferredResponse<Response> {
  const { node, connection } = context
  // A controller listener accepts changes that a broker has already validated.
  const isChecked = node.isControllerListener(connection.listenerName)
  const faults = request.resources.map((resource) => certificateRejection(context, kind, resource))
  // The error message may quote a file, and only the controller knows whether this client is
  // authorized to see it.
  const mayBeUnauthorized = context.permissions === null && isHandledRemotely(context)
  if (mayBeUnauthorized && faults.length === 1 && faults[0] !== undefined) {
    return reportIfAuthorized(context, kind, faults[0])
  }
  // A logger belongs to the node that receives the request, so the controller is not asked.
  const loggerResults =
    kind === 'incrementalAlterConfigs'
      ? alterLoggers(context, request as RequestTo<'incrementalAlterConfigs'>)
      : []
  const ownResults = request.resources.map((resource, i) => {
    const fault = faults[i]
    if (fault !== undefined)
      return mayBeUnauthorized ? { ...fault, errorMessage: REASON_WITHHELD } : fault
    const ofLogger = loggerResults[i]
    if (ofLogger !== undefined) {
      const { resourceType, resourceName } = resource
      return {
        errorCode: ofLogger.code,
        errorMessage: ofLogger.message,
        resourceType,
        resourceName,
      }
    }
    if (isChecked) return undefined
    return rejectionOf(resource, node.id) ?? localConfigError(context, kind, resource)
  })
  const allowed = request.resources.filter((_, i) => ownResults[i] === undefined)
  const merged = ({ responses, ...response }: Response): Response => {
    const decided = responses.values()
    return { ...response, responses: ownResults.map((own) => own ?? decided.next().value!) }
  }
  if (allowed.length === 0 && ownResults.length > 0)
    return merged({ throttleTimeMs: 0, responses: [] })
  return sendToController(context, kind, { ...request, resources: allowed }, merged)
}

const REASON_WITHHELD =
  'The broker rejected this configuration change. To see the reason, send the change again ' +
  "in a separate request that alters only this broker's configuration."

/**
 * Responds with the validation error only if the client is authorized to alter the resource. To
 * find out, it sends the controller an empty validate-only request on the client's behalf.
 */
function reportIfAuthorized(
  context: RequestContext<Response>,
  kind: Kind,
  fault: Result,
): DeferredResponse<Response> {
  const { resourceType, resourceName } = fault
  const trial = { resources: [{ resourceType, resourceName, configs: [] }], validateOnly: true }
  return sendToController(context, kind, trial, (response) =>
    response.responses[0]?.errorCode === errors.NONE
      ? { ...response, responses: [fault] }
      : response,
  )
}

/**
 * Validates TLS changes on this node, because only this node can read its keystore and truststore
 * files. The files are not opened for a client that the node knows to be unauthorized.
 */
function certificateRejection(
  context: RequestContext<Response>,
  kind: Kind,
  { resourceType, resourceName, configs }: Resource,
): Result | undefined {
  const { node } = context
  const isOwn = resourceType === RESOURCE_BROKER && resourceName === String(node.id)
  if (!isOwn || node.certificates === undefined) return undefined
  const layers = node.configLayers()
  const replacesAll = kind === 'alterConfigs'
  const dropped = replacesAll ? layers.brokerOverrides.keys() : []
  const names = [...configs.map(({ name }) => name), ...dropped]
  if (!node.certificates.isAffectedBy(names)) return undefined
  const rejection = (errorCode: number, errorMessage: string | null): Result => {
    return { errorCode, errorMessage, resourceType, resourceName }
  }
  const after = applyAlterations(replacesAll ? new Map() : layers.brokerOverrides, configs)
  const invalid = validateBrokerConfigs(layers, after, true)
  if (invalid === undefined && !authorizeOnCluster(context, 'ALTER_CONFIGS')) {
    return rejection(errors.CLUSTER_AUTHORIZATION_FAILED, null)
  }
  const fault = invalid ?? node.certificates.validateChange(after, names)
  return fault === undefined ? undefined : rejection(errors.INVALID_REQUEST, fault)
}

/**
 * Validates changes to this broker's configuration, because a controller on another node does not
 * know its static settings, such as log.dirs.
 */
function localConfigError(
  context: RequestContext<Response>,
  kind: Kind,
  { resourceType, resourceName, configs }: Resource,
): Result | undefined {
  const { node } = context
  const isOwn = resourceType === RESOURCE_BROKER && resourceName === String(node.id)
  if (!isOwn || !isHandledRemotely(context)) return undefined
  const layers = node.configLayers()
  const after = applyAlterations(
    kind === 'alterConfigs' ? new Map() : layers.brokerOverrides,
    configs,
  )
  const errorMessage = validateBrokerConfigs(layers, after, true)
  if (errorMessage === undefined) return undefined
  return { errorCode: errors.INVALID_REQUEST, errorMessage, resourceType, resourceName }
}

/**
 * Returns the overrides as they will be after the controller applies the change. Rejecting a
 * malformed change is left to the controller.
 */
function applyAlterations(before: Overrides, configs: Resource['configs']): Overrides {
  const after = new Map(before)
  for (const config of configs) {
    const { name, value } = config
    const operation = 'configOperation' in config ? config.configOperation : SET
    if (operation === DELETE || value === null) after.delete(name)
    else if (operation === SET) after.set(name, value)
    else {
      const initial = brokerKey(withoutListenerPrefix(name))?.defaultValue
      after.set(name, applyListOperation(before.get(name) ?? initial ?? '', operation, value))
    }
  }
  return after
}

function rejectionOf(
  resource: { readonly resourceType: number; readonly resourceName: string },
  nodeId: number,
): Result | undefined {
  const { resourceType, resourceName } = resource
  if (resourceType !== RESOURCE_BROKER || resourceName === '') return undefined
  const isId = /^-?\d+$/.test(resourceName)
  if (isId && Number(resourceName) === nodeId) return undefined
  const errorMessage = isId
    ? `Unexpected broker id, expected ${nodeId}, but received ${Number(resourceName)}`
    : `Node id must be an integer, but it is: ${resourceName}`
  return { errorCode: errors.INVALID_REQUEST, errorMessage, resourceType, resourceName }
}
