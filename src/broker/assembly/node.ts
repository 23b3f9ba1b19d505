// Builds the `Node` object, which is the request handlers' view of the broker.
import type { ConfigLayers } from '../../config/layers.ts'
import { SUPPORTED_FEATURES } from '../controller/features.ts'
import type { Metadata } from '../controller/metadata.ts'
import type { GroupCoordinatorService } from '../coordinator/group-coordinator-service.ts'
import type { ShareCoordinatorService } from '../coordinator/share-coordinator-service.ts'
import type { TransactionCoordinator } from '../coordinator/transaction-coordinator.ts'
import { imageCache } from '../handlers/dispatch/image-cache.ts'
import { controllerHandlers, handlers, handlersWithMetrics } from '../handlers/index.ts'
import type { Node } from '../handlers/dispatch/node.ts'
import { ParkedRequests } from '../handlers/dispatch/parked-requests.ts'
import { ProducerIds } from '../handlers/transactions/producer-ids.ts'
import { ReleaseCap } from '../handlers/dispatch/release-cap.ts'
import { Verifications } from '../handlers/transactions/verifications.ts'
import { FetchSessionCache } from '../partition/fetch-session.ts'
import type { ReplicaManager } from '../partition/replica-manager.ts'
import type { ReplicationManager } from '../partition/replication-manager.ts'
import { authorizerOf } from './authorizer.ts'
import type { ClaimedNode } from './claimed-node.ts'
import type { LogMaintenance } from './log-maintenance.ts'
import { metadataForHandlers } from './open-metadata.ts'
import { allocateProducerIds } from '../handlers/transactions/producer-id-blocks.ts'
import type { PersisterStateManager } from '../handlers/share/persister-state-manager.ts'
import { wouldAppend } from '../handlers/produce/dry-run.ts'
import { clientQuotas, replicationThrottle } from './quotas.ts'
import { shareGroups } from './share-groups.ts'
import type { BrokerEnvironment } from '../lifecycle/environment.ts'
import { hasDevelopmentShortcuts } from '../../config/load.ts'

export interface NodeDeps {
  readonly partitions: ReplicaManager
  readonly metadata: Metadata
  readonly groups: GroupCoordinatorService
  /** A getter, because the transaction coordinator needs the `Node` and is created after it. */
  readonly transactions: () => TransactionCoordinator
  readonly shareStates: ShareCoordinatorService
  /** A getter for the same reason as `transactions`. */
  readonly shareCalls: () => PersisterStateManager
  readonly replicas: ReplicationManager | undefined
  readonly maintenance: LogMaintenance
  readonly links: Node['brokers']
}

const FETCH_SESSION_EVICTION_MS = 120_000
/** Limits the fetch session cache to about 250 MB. */
const MAX_FETCH_SESSION_PARTITIONS = 1_000_000

export function nodeOf(
  env: BrokerEnvironment & { readonly layers: () => ConfigLayers },
  { identity, listeners, certificates, toBrokers }: ClaimedNode,
  deps: NodeDeps,
): Node {
  const { config, clock, random, scheduler } = env
  const { partitions, groups, shareStates, links, maintenance, replicas } = deps
  const { nodeId: id, clusterId } = identity
  const metadata = metadataForHandlers(deps.metadata, scheduler)
  const ofClients = clientHandlers(env)
  const quotaEnv = { ...env, nodeId: id, metadata }
  const node: Node = {
    id,
    clusterId,
    config,
    authorizer: authorizerOf(env, () => deps.metadata.image()),
    clock,
    random,
    deadlines: env.deadlines,
    scheduler,
    unexpected: env.unexpected,
    logger: env.log,
    notices: env.notices,
    telemetry: env.telemetry,
    observer: env.observer,
    leniencies: env.leniencies?.(env),
    inquire: env.inquire,
    clockAdvanceMs: env.clockAdvanceMs,
    resetClientId: env.resetClientId,
    partitions,
    storageLimit: env.storageLimit,
    wouldAppend: (batch) => wouldAppend(node, batch),
    retention: maintenance.retention,
    groups,
    get transactions() {
      return deps.transactions()
    },
    shareStates,
    get sharePersister() {
      return deps.shareCalls()
    },
    ...shareGroups(env, () => node),
    verifications: new Verifications((id) => env.survivors?.hasProducer(id) === true),
    brokers: links,
    toBrokers,
    producerIds: producerIdsOf(env, { id, metadata }, deps),
    fetchSessions: fetchSessionsOf(env),
    quotas: clientQuotas(quotaEnv, (name) => listeners.isController(name)),
    leaderThrottle: replicationThrottle('leader', quotaEnv),
    metadata,
    replicaFetched: (partition) => replicas?.onFollowerFetch(partition),
    quorum: deps.metadata.server,
    releaseCap: releaseCapOf(env),
    handlersOn: (listener) => (listeners.isController(listener) ? controllerHandlers : ofClients),
    ...listenerAccessors(listeners),
    ownEndpoint: (listener) =>
      listeners.endpoints(listeners.isController(listener)).find(({ name }) => name === listener)!,
    supportedFeatures: [...SUPPORTED_FEATURES].map(([name, range]) => ({ name, ...range })),
    configLayers: env.layers,
    certificates,
    groupConfig: (groupId) => groups.settings().of(groupId),
    parked: new ParkedRequests(env),
    limits: { fetchMaxBytes: config.get('fetch.max.bytes') },
    imageCache: imageCache(),
  }
  return node
}

function clientHandlers({ telemetry, config }: BrokerEnvironment): typeof handlers {
  const takesMetrics = telemetry !== undefined && hasDevelopmentShortcuts(config)
  return takesMetrics ? handlersWithMetrics : handlers
}

function fetchSessionsOf({ config, clock, random }: BrokerEnvironment): FetchSessionCache {
  return new FetchSessionCache(
    {
      slots: config.get('max.incremental.fetch.session.cache.slots'),
      evictionMs: FETCH_SESSION_EVICTION_MS,
      partitions: MAX_FETCH_SESSION_PARTITIONS,
    },
    () => clock.monotonic(),
    () => random.uint32(),
  )
}

function listenerAccessors(
  listeners: ClaimedNode['listeners'],
): Pick<
  Node,
  'advertisesConnectionAddress' | 'gateOptions' | 'hostNames' | 'isControllerListener'
> {
  return {
    gateOptions: (name) => listeners.gateOptions(name),
    hostNames: listeners.names,
    isControllerListener: (name) => listeners.isController(name),
    advertisesConnectionAddress: (name) => listeners.advertisesConnectionAddress(name),
  }
}

function releaseCapOf({ config }: BrokerEnvironment): ReleaseCap | null {
  const like = config.get('samsa.like')
  return like === null ? null : new ReleaseCap(like)
}

function producerIdsOf(
  { usedProducerIds, firstProducerId = 0 }: BrokerEnvironment,
  node: Pick<Node, 'id' | 'metadata'>,
  deps: NodeDeps,
): ProducerIds {
  const firstAtLeast = usedProducerIds?.next ?? firstProducerId
  return new ProducerIds((done) => {
    const brokerEpoch = deps.metadata.brokerEpoch()
    allocateProducerIds(node, { brokerEpoch, firstAtLeast }, (block) => {
      if ('first' in block) usedProducerIds?.record(block.first + block.length)
      done(block)
    })
  })
}
