// Limits the API versions and features on client listeners to those of a default broker of an
// Apache Kafka release (samsa.like). The stored feature levels do not change.
//
// A request for a newer API or version closes the connection. A newer ApiVersions request gets
// UNSUPPORTED_VERSION instead, as does an API that the release advertises but disables, such as
// ConsumerGroupHeartbeat in 3.7 to 3.9.
import { isRemovedVersion } from '../../../../protocol/removed-versions.ts'
import type { Api } from '../../../../protocol/schema/message.ts'
import type { KafkaRelease } from '../../../config/kafka-releases.ts'
import { releaseNamed } from '../../../config/like.ts'
import type { Connection } from '../../../net/connection.ts'
import { CLIENT_SOFTWARE } from '../../../../base/version.ts'
import { GROUP_VERSION, SHARE_VERSION, STREAMS_VERSION } from '../../controller/features.ts'
import type { Handler } from './handler.ts'
import type { Node } from './node.ts'
import { LINK_PURPOSES } from '../../../net/link.ts'

export class ReleaseCap {
  /** The value of samsa.like. */
  readonly release: string
  readonly supportedFeatures: Node['supportedFeatures']
  readonly #features: KafkaRelease['features']
  readonly #ranges = new Map<number, { readonly min: number; readonly max: number }>()

  constructor(release: string) {
    const { apis, features } = releaseNamed(release)
    this.release = release
    this.#features = features
    this.supportedFeatures = Object.entries(features).map(([name, { min, max }]) => {
      return { name, min, max }
    })
    for (const [, key, min, max] of apis.join(' ').matchAll(/(\d+):(\d+)-(\d+)/g)) {
      this.#ranges.set(Number(key), { min: Number(min), max: Number(max) })
    }
  }

  /** Narrows the handlers to the release's versions, and drops those that have none left. */
  limit(handlers: readonly Handler[]): Handler[] {
    return handlers.flatMap((handler) => {
      const range = this.#ranges.get(handler.api.key)
      if (range === undefined) return []
      const min = Math.max(handler.min, range.min)
      const max = Math.min(handler.max, range.max)
      return min <= max ? [{ ...handler, min, max }] : []
    })
  }

  hasVersionZero(api: Handler['api']): boolean {
    return this.#ranges.get(api.key)?.min === 0
  }

  /** Returns true if the release has versions of the API that Apache Kafka 4.0 removed. */
  servesRemovedVersions(api: Api): boolean {
    return this.hasVersionZero(api) && isRemovedVersion(api, 0)
  }

  /** Returns the highest level of a feature that clients see, which is the release's default. */
  maxLevel(feature: string): number {
    return this.#features[feature]?.level ?? 0
  }

  /** Returns true if the release has groups of a type, as ListGroups names it. */
  hasGroupType(type: string): boolean {
    const feature = GROUP_FEATURES.get(type.toLowerCase())
    return feature === undefined || this.maxLevel(feature) > 0
  }
}

const GROUP_FEATURES = new Map([
  ['consumer', GROUP_VERSION],
  ['share', SHARE_VERSION],
  ['streams', STREAMS_VERSION],
])

/**
 * The client IDs of Samsa's brokers and of `samsa cluster`. Both use a client listener, and both
 * act on the cluster's real feature levels. The IDs must match exactly, because applications that
 * use Samsa's client send the same software name.
 */
const SAMSA_CLIENT_ID = new RegExp(
  `^(broker-\\d+-(fetcher|${LINK_PURPOSES.join('|')})|samsa-cluster)$`,
)

/**
 * The client ID of an Apache Kafka follower in a mixed cluster. It sends no ApiVersions request,
 * and chooses its Fetch and ListOffsets versions from the stored metadata.version.
 */
const APACHE_FOLLOWER_ID = /^broker-\d+-fetcher-\d+$/

/**
 * Returns the release cap that applies to a connection, or null if there is no cap or the
 * connection is exempt.
 */
export function capOn(node: Node, connection: Connection): ReleaseCap | null {
  if (node.releaseCap === null || node.isControllerListener(connection.listenerName)) return null
  return isPartOfCluster(connection) ? null : node.releaseCap
}

function isPartOfCluster({ softwareName, clientId }: Connection): boolean {
  if (softwareName === CLIENT_SOFTWARE.clientSoftwareName)
    return SAMSA_CLIENT_ID.test(clientId ?? '')
  return softwareName === 'unknown' && APACHE_FOLLOWER_ID.test(clientId ?? '')
}

/** Returns true if a feature is enabled in the cluster and samsa.like does not hide it. */
export function offersFeature(
  { metadata, releaseCap }: Pick<Node, 'metadata' | 'releaseCap'>,
  feature: string,
): boolean {
  if (releaseCap !== null && releaseCap.maxLevel(feature) === 0) return false
  return (metadata.image().features.get(feature) ?? 0) > 0
}
