// Builds the `Node` object, which is the request handlers' view of the broker.
import type { ConfigLayers } from '../../config/layers.ts'
import { SUPPORTED_FEATURES } from '../controller/features.ts'
import type { Metadata } from '../controller/metadata.ts'
import type { GroupCoordinator } from '../coordinator/registry.ts'
import type { ShareCoordinator } from '../coordinator/share-states.ts'
import type { TransactionCoordinator } from '../coordinator/transactions.ts'
import { imageCache } from '../handlers/image-cache.ts'
import { controllerHandlers, handlers, handlersWithMetrics } from '../handlers/index.ts'
import type { Node, Parked } from '../handlers/node.ts'
import { ProducerIds } from '../handlers/producer-ids.ts'
import { Verifications } from '../handlers/verifications.ts'
import { FetchSessionCache } from '../partition/fetch-session.ts'
import type { ReplicaManager } from '../partition/replica-manager.ts'
import type { ReplicationManager } from '../partition/replication-manager.ts'
import { authorizerOf } from './authorizer.ts'
import type { ClaimedNode } from './claimed-node.ts'
import type { LogCare } from './log-care.ts'
import { askedMetadata } from './open-metadata.ts'
import { allocateProducerIds } from './producer-id-blocks.ts'
import type { ShareStateCalls } from './share-state-calls.ts'
import { clientQuotas, replicationThrottle } from './quotas.ts'
import { shareGroups } from './share-groups.ts'
import type { Surroundings } from './surroundings.ts'

export interface NodeParts {
  readonly partitions: ReplicaManager
  readonly metadata: Metadata
  readonly groups: GroupCoordinator
  /** A getter, because the transaction coordinator needs the `Node` and is created after it. */
  readonly transactions: () => TransactionCoordinator
  readonly shareStates: ShareCoordinator
  /** A getter for the same reason as `transactions`. */
  readonly shareCalls: () => ShareStateCalls
  readonly replicas: ReplicationManager | undefined
  readonly care: LogCare
  readonly links: Node['brokers']
}

const FETCH_SESSION_EVICTION_MS = 120_000
/** Limits the fetch session cache to about 250 MB. */
const MAX_FETCH_SESSION_PARTITIONS = 1_000_000

export function nodeOf(
  on: Surroundings & { readonly layers: () => ConfigLayers },
  { identity, listeners, certificates, toBrokers }: ClaimedNode,
  parts: NodeParts,
): Node {
  const { config, clock, random, turn } = on
  const { partitions, groups, shareStates, links, care, replicas } = parts
  const { nodeId: id, clusterId } = identity
  const metadata = askedMetadata(parts.metadata, turn)
  const takesMetrics = on.telemetry !== undefined && config.get('samsa.profile') !== 'kafka'
  const ofClients = takesMetrics ? handlersWithMetrics : handlers
  const around = { ...on, nodeId: id, metadata }
  const node: Node = {
    id,
    clusterId,
    config,
    authorizer: authorizerOf(on, () => parts.metadata.image()),
    clock,
    random,
    deadlines: on.deadlines,
    turn,
    unexpected: on.unexpected,
    logger: on.log,
    notices: on.notices,
    telemetry: on.telemetry,
    partitions,
    retention: care.retention,
    groups,
    get transactions() {
      return parts.transactions()
    },
    shareStates,
    get sharePersister() {
      return parts.shareCalls()
    },
    ...shareGroups(on, () => node),
    verifications: new Verifications(),
    brokers: links,
    toBrokers,
    producerIds: new ProducerIds((done) =>
      allocateProducerIds({ id, metadata }, parts.metadata.brokerEpoch(), done),
    ),
    fetchSessions: new FetchSessionCache(
      {
        slots: config.get('max.incremental.fetch.session.cache.slots'),
        evictionMs: FETCH_SESSION_EVICTION_MS,
        partitions: MAX_FETCH_SESSION_PARTITIONS,
      },
      () => clock.monotonic(),
      () => random.uint32(),
    ),
    quotas: clientQuotas(around, (name) => listeners.isController(name)),
    leaderThrottle: replicationThrottle('leader', around),
    metadata,
    replicaFetched: (partition) => replicas?.fetched(partition),
    quorum: parts.metadata.server,
    handlersOn: (listener) => (listeners.isController(listener) ? controllerHandlers : ofClients),
    ...ofListeners(listeners),
    ownEndpoint: (listener) =>
      listeners.endpoints(listeners.isController(listener)).find(({ name }) => name === listener)!,
    supportedFeatures: [...SUPPORTED_FEATURES].map(([name, range]) => ({ name, ...range })),
    configLayers: on.layers,
    certificates,
    groupConfig: (groupId) => groups.settings().of(groupId),
    parked: new Set<Parked>(),
    limits: { fetchMaxBytes: config.get('fetch.max.bytes') },
    imageCache: imageCache(),
  }
  return node
}

function ofListeners(
  listeners: ClaimedNode['listeners'],
): Pick<Node, 'answersByConnection' | 'gateOptions' | 'hostNames' | 'isControllerListener'> {
  return {
    gateOptions: (name) => listeners.gateOptions(name),
    hostNames: listeners.names,
    isControllerListener: (name) => listeners.isController(name),
    answersByConnection: (name) => listeners.answersByConnection(name),
  }
}
