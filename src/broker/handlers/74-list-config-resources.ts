// ListConfigResources: lists the resources that DescribeConfigs can describe (KIP-1142). Version 0
// lists only client metrics subscriptions.
import { ListConfigResources } from '../../../protocol/api/74-list-config-resources.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import {
  type MetadataImage,
  RESOURCE_BROKER,
  RESOURCE_BROKER_LOGGER,
  RESOURCE_CLIENT_METRICS,
  RESOURCE_GROUP,
  RESOURCE_TOPIC,
} from '../controller/image.ts'
import { registeredEndpoints } from './metadata/endpoints.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { authorizeOnCluster } from './security/permissions.ts'

type Request = RequestOf<typeof ListConfigResources>
type Response = ResponseDraft<typeof ListConfigResources>

const ALL_TYPES = [
  RESOURCE_GROUP,
  RESOURCE_CLIENT_METRICS,
  RESOURCE_BROKER_LOGGER,
  RESOURCE_BROKER,
  RESOURCE_TOPIC,
]

export const listConfigResources = handle(
  ListConfigResources,
  '0-1',
  (context: RequestContext<Response>, request: Request): Response => {
    if (!authorizeOnCluster(context, 'DESCRIBE_CONFIGS')) {
      const errorCode = errors.CLUSTER_AUTHORIZATION_FAILED
      return { throttleTimeMs: 0, errorCode, configResources: [] }
    }
    const supported = context.version === 0 ? [RESOURCE_CLIENT_METRICS] : ALL_TYPES
    const requested = request.resourceTypes.length === 0 ? supported : request.resourceTypes
    if (requested.some((type) => !supported.includes(type))) {
      return { throttleTimeMs: 0, errorCode: errors.UNSUPPORTED_VERSION, configResources: [] }
    }
    const types = ALL_TYPES.filter((type) => requested.includes(type))
    const configResources = types.flatMap((resourceType) =>
      namesOf(context, resourceType).map((resourceName) => ({ resourceName, resourceType })),
    )
    return { throttleTimeMs: 0, errorCode: errors.NONE, configResources }
  },
)

function namesOf(context: RequestContext<Response>, type: number): string[] {
  const image: MetadataImage = context.node.metadata.image()
  if (type === RESOURCE_TOPIC) return [...image.topicsByName.keys()]
  if (type === RESOURCE_BROKER || type === RESOURCE_BROKER_LOGGER) {
    return registeredEndpoints(context).map(({ nodeId }) => String(nodeId))
  }
  return [...image.configNames(type)]
}
