// Sets up replication for this broker's partitions, with the configured limits and the connections
// to their leaders. A standalone node has no replication.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { Logger } from '../../../base/logger.ts'
import type { ConfigLayers } from '../../config/layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { MetadataImage } from '../controller/image.ts'
import { ALL_PERMISSIONS } from '../controller/active-controller.ts'
import type { Metadata } from '../controller/metadata.ts'
import { interBrokerListener } from '../../config/inter-broker.ts'
import { Link } from '../../net/link.ts'
import { BufferPool } from '../../net/buffer-pool.ts'
import type { Network } from '../../net/network.ts'
import type { ReplicaManager } from '../partition/replica-manager.ts'
import { type IsrLimits, liveEpochIn } from '../partition/replica-tracker.ts'
import { ReplicationManager } from '../partition/replication-manager.ts'
import type { TickScheduler } from '../partition/tick-scheduler.ts'
import { replicationThrottle } from './quotas.ts'

export interface ReplicationDeps {
  readonly nodeId: number
  readonly metadata: Metadata
  readonly partitions: ReplicaManager
  readonly config: BrokerConfig
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly network: Network
  readonly scheduler: TickScheduler
  readonly layers: () => ConfigLayers
  readonly log: Logger
  note(line: string): void
}

/**
 * The size limit for a response from another broker. It is generous because a fetch response can
 * hold a batch that exceeds the fetch size.
 */
const MAX_RESPONSE_BYTES = 256 * 1024 * 1024

/** Returns the conditions that a replica must meet to join a partition's ISR. */
export function isrLimits(image: MetadataImage, config: BrokerConfig): IsrLimits {
  return { lagMaxMs: config.get('replica.lag.time.max.ms'), liveEpoch: liveEpochIn(image.brokers) }
}

export function replication(deps: ReplicationDeps): ReplicationManager | undefined {
  const { metadata, partitions, config, clock, deadlines, network, scheduler } = deps
  if (!metadata.controller.mayBeRemote()) return undefined
  const pool = new BufferPool()
  const listener = interBrokerListener(config)
  return new ReplicationManager({
    clock,
    deadlines,
    partitions,
    nodeId: deps.nodeId,
    brokerEpoch: () => metadata.brokerEpoch(),
    maxWaitMs: config.get('replica.fetch.wait.max.ms'),
    minBytes: config.get('replica.fetch.min.bytes'),
    maxBytes: config.get('replica.fetch.response.max.bytes'),
    partitionMaxBytes: config.get('replica.fetch.max.bytes'),
    backoffMs: config.get('replica.fetch.backoff.ms'),
    throttle: replicationThrottle('follower', deps),
    lagMaxMs: config.get('replica.lag.time.max.ms'),
    settleSoon: (partition) => scheduler.dirty(partition),
    truncate: (partition, offset, removed) =>
      partitions.truncations.add(partition, offset, removed),
    log: deps.log,
    image: () => metadata.image(),
    connect(brokerId) {
      const endpoints = metadata.image().brokers.get(brokerId)?.endpoints
      const address = endpoints?.get(listener) ?? endpoints?.values().next().value
      if (address === undefined) return undefined
      const { host, port } = address
      return new Link({
        network,
        clock,
        deadlines,
        pool,
        address: { host, port },
        clientId: `broker-${deps.nodeId}-fetcher`,
        requestTimeoutMs: config.get('replica.socket.timeout.ms'),
        maxFrameBytes: MAX_RESPONSE_BYTES,
        maxInFlight: 100,
        note: (line) => deps.note(line),
      })
    },
    alterPartition(request, respond) {
      metadata.controller.submit('alterPartition', request, ALL_PERMISSIONS, respond)
      scheduler.schedule()
    },
  })
}
