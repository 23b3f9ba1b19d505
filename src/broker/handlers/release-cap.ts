// Limits the API versions and features on client listeners to those of a default broker of an
// Apache Kafka release (samsa.like). The stored feature levels do not change.
import type { KafkaRelease } from '../../config/kafka-releases.ts'
import { releaseNamed } from '../../config/like.ts'
import type { Connection } from '../../net/connection.ts'
import { CLIENT_SOFTWARE } from '../../../base/version.ts'
import type { Handler } from './handler.ts'
import type { Node } from './node.ts'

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

  /** Returns the highest level of a feature that clients see, which is the release's default. */
  maxLevel(feature: string): number {
    return this.#features[feature]?.level ?? 0
  }
}

/**
 * The client IDs of brokers and of `samsa cluster`. Both use a client listener, and both act on the
 * cluster's real feature levels.
 */
const CLUSTER_CLIENT_ID = /^(broker-\d+-|samsa-cluster$)/

/** Returns the cap that applies to a connection, or null if it is offered everything. */
export function capOn(node: Node, connection: Connection): ReleaseCap | null {
  if (node.releaseCap === null || node.isControllerListener(connection.listenerName)) return null
  const isSamsa = connection.softwareName === CLIENT_SOFTWARE.clientSoftwareName
  return isSamsa && CLUSTER_CLIENT_ID.test(connection.clientId ?? '') ? null : node.releaseCap
}

/** Returns true if a feature is enabled in the cluster and samsa.like does not hide it. */
export function offersFeature(
  { metadata, releaseCap }: Pick<Node, 'metadata' | 'releaseCap'>,
  feature: string,
): boolean {
  if (releaseCap !== null && releaseCap.maxLevel(feature) === 0) return false
  return (metadata.image().features.get(feature) ?? 0) > 0
}
