// ApiVersions: lists the API versions that this listener supports and the cluster's feature levels
// (KIP-35, KIP-511, KIP-584). If the request's own version is too new, the dispatcher responds in
// version 0 so that the client can downgrade.
import { ApiVersions } from '../../../protocol/api/18-api-versions.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { KRAFT_VERSION } from '../controller/features.ts'
import { withoutIdleTelemetry } from './configs/client-subscription.ts'
import { handle, type Handler, type RequestContext } from './dispatch/handler.ts'
import { capOn, type ReleaseCap } from './dispatch/release-cap.ts'

type Request = RequestOf<typeof ApiVersions>
type Response = ResponseDraft<typeof ApiVersions>
type Context = RequestContext<Response>

const SOFTWARE_PATTERN = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/

export const apiVersions = handle(ApiVersions, '0-5', (context: Context, request: Request) => {
  const { version, node, connection } = context
  if (version >= 3) {
    const { clientSoftwareName: name, clientSoftwareVersion: release } = request
    if (!SOFTWARE_PATTERN.test(name) || !SOFTWARE_PATTERN.test(release))
      return rejected(errors.INVALID_REQUEST)
    connection.softwareName = name
    connection.softwareVersion = release
  }
  if (version >= 5) {
    // A client must send both the cluster ID and the node ID that it expects, or neither
    // (KIP-1242).
    if ((request.clusterId === null) !== (request.nodeId === -1)) {
      return rejected(errors.INVALID_REQUEST)
    }
  }
  if (version >= 5 && request.clusterId !== null) {
    const elsewhere = request.clusterId !== node.clusterId || request.nodeId !== node.id
    if (elsewhere) return rejected(errors.REBOOTSTRAP_REQUIRED)
  }
  const image = node.metadata.image()
  const cap = capOn(node, connection)
  const handlers = withoutIdleTelemetry(node.handlersOn(connection.listenerName), image)
  connection.session?.onApiVersionsSent()
  return {
    errorCode: errors.NONE,
    apiKeys: advertisedVersions(cap?.limit(handlers) ?? handlers, cap),
    throttleTimeMs: 0,
    // Clients before version 4 cannot read a range that starts at 0 (KAFKA-17011).
    supportedFeatures: (cap ?? node).supportedFeatures
      .filter((feature) => version >= 4 || feature.min > 0)
      .map(({ name, min, max }) => ({ name, minVersion: min, maxVersion: max })),
    finalizedFeaturesEpoch: image.offset,
    // kraft.version is not part of the metadata image, so it comes from the quorum.
    finalizedFeatures: [...image.features, [KRAFT_VERSION, node.quorum.kraftVersion()] as const]
      .map(([name, level]) => [name, Math.min(level, cap?.maxLevel(name) ?? level)] as const)
      .filter(([, level]) => level > 0)
      .map(([name, level]) => ({ name, minVersionLevel: level, maxVersionLevel: level })),
    zkMigrationReady: false,
  }
})

/**
 * Returns the version ranges to advertise. Produce starts at 0, because librdkafka compresses only
 * if version 0 is in the range (KAFKA-18659). Fetch starts where the imitated release's does,
 * because some tools identify a release by its whole list.
 */
function advertisedVersions(
  handlers: readonly Handler[],
  cap: ReleaseCap | null = null,
): Response['apiKeys'] {
  const startsAtZero = (api: Handler['api']) =>
    api.key === 0 || (api.key === 1 ? cap?.hasVersionZero(api) : cap?.servesRemovedVersions(api))
  return handlers.map(({ api, min, max }) => ({
    apiKey: api.key,
    minVersion: startsAtZero(api) ? 0 : min,
    maxVersion: max,
  }))
}

/** Builds the version 0 response to an ApiVersions request with an unsupported version. */
export function unsupportedVersion(own: readonly Handler[]): Response {
  return { errorCode: errors.UNSUPPORTED_VERSION, apiKeys: advertisedVersions(own) }
}

function rejected(errorCode: number): Response {
  return { errorCode, apiKeys: [] }
}
