// Opens this node's metadata log and controller with the configured settings.
import { topicConfig } from '../../config/topic.ts'
import { type ConfigLayers, staticLayers } from '../../config/layers.ts'
import type { TokenRules } from '../controller/delegation-tokens.ts'
import { RESOURCE_BROKER, type MetadataImage } from '../controller/image.ts'
import { ALL_PERMISSIONS } from '../controller/active-controller.ts'
import { Metadata } from '../controller/metadata.ts'
import type { Node } from '../handlers/dispatch/node.ts'
import { topicLimits } from '../partition/limits.ts'
import type { ReplicaManager } from '../partition/replica-manager.ts'
import type { TickScheduler } from '../partition/tick-scheduler.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { ClaimedNode } from './claimed-node.ts'
import { clusterOptions, isBroker, ownHost } from '../lifecycle/cluster.ts'
import { createClusterIdCheck } from '../lifecycle/cluster-id.ts'
import { configValidators } from './config-validators.ts'
import { brokerLimits, type BrokerEnvironment } from '../lifecycle/environment.ts'

/** The maximum number of pending controller requests. */
const MAX_OPEN_REQUESTS = 10_000

/**
 * Opens the metadata log. If this node is the only voter, it becomes the leader immediately.
 * `failed` is called if the controller fails permanently. Throws StartFailure or LogFailure.
 */
export function openMetadata(
  env: BrokerEnvironment,
  { identity, controllers, listeners, toControllers, takeLoaded }: ClaimedNode,
  partitions: ReplicaManager,
  failed: (error: unknown) => void,
): Metadata {
  const { config } = env
  // The controller validates configurations while it loads, before there is an image.
  let metadata: Metadata | undefined = undefined
  const layers = (): ConfigLayers => layersOf(config, identity.nodeId, metadata?.image())
  const limits = topicLimits(topicConfig(staticLayers(config), new Map()), brokerLimits(config))
  const note = (line: string): void => env.notices.logOnce(line)
  const probeDeps = { ...env, controllers, toControllers, nodeId: identity.nodeId, note }
  metadata = Metadata.open({
    ...env,
    tail: env.budgets.tail,
    identity,
    loaded: takeLoaded(),
    validators: configValidators(layers),
    limits: {
      ...limits.log,
      segmentBytes: config.get('metadata.log.segment.bytes'),
      preallocate: false,
      agesByArrival: false,
    },
    snapshotBytes: config.get('metadata.log.max.record.bytes.between.snapshots'),
    snapshotIntervalMs: config.get('metadata.log.max.snapshot.interval.ms'),
    maxOpenRequests: MAX_OPEN_REQUESTS,
    tokens: tokenRules(config),
    cluster: clusterOptions({
      ...env,
      network: toControllers,
      identity,
      controllers,
      note,
      clusterIdRejected: createClusterIdCheck(probeDeps, identity.clusterId, failed),
    }),
    logDirectories: () =>
      partitions.directories.all.map(({ id, path, isOnline, isFailureHeldBack }) => ({
        id,
        isOnline: isOnline || isFailureHeldBack,
        isCordoned: partitions.directories.isCordoned(path),
      })),
    mayTakeSnapshot: () => !isBroker(config) || partitions.mayForgetDeleted(),
    controllerEndpoints: listeners.endpoints(
      true,
      ownHost(controllers, identity.nodeId, env.network),
    ),
    voterEndpoints: listeners.endpoints(true, env.network.hostName ?? 'localhost'),
    failed,
    outOfSpace: (log, failure) => partitions.resourceWaiter.add(log, failure),
    sessionExpired: (brokerId, why) => env.log.info(`fencing broker ${brokerId}: ${why}`),
    report: (report) => env.log.warn(`${report.what}: ${report.file}`),
  })
  return metadata
}

function tokenRules(config: BrokerConfig): TokenRules {
  return {
    secretKey: config.get('delegation.token.secret.key') || undefined,
    maxLifetimeMs: config.get('delegation.token.max.lifetime.ms'),
    renewMs: config.get('delegation.token.expiry.time.ms'),
    sweepMs: config.get('delegation.token.expiry.check.interval.ms'),
  }
}

/**
 * Returns a broker's configuration with the dynamic overrides from the image. Without an image,
 * there are no overrides.
 */
export function layersOf(
  config: BrokerConfig,
  nodeId: number,
  image: MetadataImage | undefined,
): ConfigLayers {
  if (image === undefined) return staticLayers(config)
  return {
    broker: config,
    brokerOverrides: image.config(RESOURCE_BROKER, String(nodeId)),
    clusterOverrides: image.config(RESOURCE_BROKER, ''),
  }
}

/** Returns the interface through which request handlers use the metadata and the controller. */
export function metadataForHandlers(
  metadata: Metadata,
  scheduler: TickScheduler,
): Node['metadata'] {
  return {
    image: () => metadata.image(),
    restore(target, done) {
      metadata.restore(target, done)
      scheduler.schedule()
    },
    isActive: () => metadata.controller.isLocal(),
    queryQuorum: (request, by, respond) => metadata.controller.describeQuorum(request, by, respond),
    changeVoters: (kind, request, by, respond) =>
      metadata.controller.changeVoters(kind, request, by, respond),
    describeQuorum: (request) => metadata.describeQuorum(request),
    call: (kind, request, respond, by = ALL_PERMISSIONS) => {
      metadata.controller.submit(kind, request, by, respond)
      scheduler.schedule()
    },
    receivedSnapshots: () => metadata.receivedSnapshots,
    callLocally: (kind, request, respond, by = ALL_PERMISSIONS) => {
      metadata.submitLocally(kind, request, by, respond)
      scheduler.schedule()
    },
  }
}
