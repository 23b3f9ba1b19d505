// Creates this node's client quotas, connection rate limits and replication throttles from its
// configuration.
import type { Clock } from '../../../base/clock.ts'
import { creationRates } from '../../config/connections.ts'
import type { ConfigLayers } from '../../config/layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { MetadataImage } from '../controller/image.ts'
import type { HostNames } from '../../net/host-names.ts'
import { ClientQuotaManager } from '../quotas/client-quotas.ts'
import { ConnectionQuotas } from '../quotas/connection-quotas.ts'
import { ReplicationQuotaManager } from '../quotas/replication-throttle.ts'
import type { RateWindow } from '../quotas/windowed-rate.ts'

interface QuotaEnvironment {
  readonly nodeId: number
  readonly clock: Clock
  readonly config: BrokerConfig
  readonly metadata: { image(): MetadataImage }
  readonly layers: () => ConfigLayers
}

export function clientQuotas(
  { clock, config, metadata }: Pick<QuotaEnvironment, 'clock' | 'config' | 'metadata'>,
  isControllerListener: (name: string) => boolean,
): ClientQuotaManager {
  return new ClientQuotaManager({
    clock,
    windows: { clients: windowOf(config, 'clients'), controller: windowOf(config, 'controller') },
    quotas: () => metadata.image().quotas,
    isControllerListener,
  })
}

/**
 * Creates the connection rate limiter. `image` and `layers` may be called before any metadata is
 * loaded.
 */
export function connectionRates(
  { clock, config }: Pick<QuotaEnvironment, 'clock' | 'config'>,
  image: () => MetadataImage | undefined,
  layers: () => ConfigLayers,
  names: HostNames,
): ConnectionQuotas {
  return new ConnectionQuotas({
    clock,
    names,
    window: windowOf(config, 'clients'),
    limits: (listener) => creationRates(layers(), listener),
    quotas: () => image()?.quotas ?? NO_QUOTAS,
  })
}

const NO_QUOTAS: MetadataImage['quotas'] = new Map()

export function replicationThrottle(
  side: 'leader' | 'follower',
  { nodeId, clock, config, metadata, layers }: QuotaEnvironment,
): ReplicationQuotaManager {
  const window = windowOf(config, 'replication')
  return new ReplicationQuotaManager(side, {
    nodeId,
    clock,
    window,
    image: () => metadata.image(),
    layers,
  })
}

const WINDOWS = {
  clients: ['quota.window.num', 'quota.window.size.seconds'],
  controller: ['controller.quota.window.num', 'controller.quota.window.size.seconds'],
  replication: ['replication.quota.window.num', 'replication.quota.window.size.seconds'],
} as const

function windowOf(config: BrokerConfig, kind: keyof typeof WINDOWS): RateWindow {
  const [samples, seconds] = WINDOWS[kind]
  return { samples: config.get(samples), sampleMs: config.get(seconds) * 1000 }
}
