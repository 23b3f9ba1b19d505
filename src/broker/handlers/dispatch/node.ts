// The interface through which handlers access the components of their broker. `broker.ts` assembles
// them.
import type { Clock } from '../../../../base/clock.ts'
import type { Deadlines } from '../../../../base/deadlines.ts'
import type { Random } from '../../../../base/random.ts'
import type { GroupConfig } from '../../../config/group.ts'
import type { ConfigLayers, Overrides } from '../../../config/layers.ts'
import type { BrokerConfig } from '../../../config/load.ts'
import type { Authorizer } from '../../controller/authorizer.ts'
import type {
  DescribeQuorumRequest,
  DescribeQuorumResponse,
} from '../../controller/describe-quorum.ts'
import type { EndpointImage, MetadataImage } from '../../controller/image.ts'
import type { Caller } from '../../controller/active-controller.ts'
import type { CallKind, ResponseTo, RequestTo } from '../../controller/calls.ts'
import type { GroupCoordinatorService } from '../../coordinator/group-coordinator-service.ts'
import type { ShareCallKind, ShareExchange } from '../../coordinator/share/messages.ts'
import type { SharePartition } from '../../coordinator/share/share-partition.ts'
import type { ShareCoordinatorService } from '../../coordinator/share-coordinator-service.ts'
import type { TransactionCoordinator } from '../../coordinator/transaction-coordinator.ts'
import type { BrokerCalls } from '../../../net/link.ts'
import type { Connection } from '../../../net/connection.ts'
import type { GateOptions } from '../../../net/gate.ts'
import type { Network } from '../../../net/network.ts'
import type { HostNames } from '../../../net/host-names.ts'
import type { ServerTls } from '../../../net/tls-server.ts'
import type { FetchSessionCache } from '../../partition/fetch-session.ts'
import type { Partition } from '../../partition/partition.ts'
import type { ReplicaManager } from '../../partition/replica-manager.ts'
import type { RaftServer } from '../../raft/server.ts'
import type { Retention } from '../../partition/retention.ts'
import type { TickScheduler } from '../../partition/tick-scheduler.ts'
import type { SharePartitionManager } from '../../share/share-partition-manager.ts'
import type { ShareSessionCache } from '../../share/share-sessions.ts'
import type { RootLogger } from '../../../telemetry/root-logger.ts'
import type { Telemetry } from '../../../telemetry/telemetry.ts'
import type { ClientQuotaManager } from '../../quotas/client-quotas.ts'
import type { ReplicationQuotaManager } from '../../quotas/replication-throttle.ts'
import type { SharePersister } from '../../share/persister.ts'
import type { ImageCache } from './image-cache.ts'
import type { Notices } from './notices.ts'
import type { LeniencyObserver, RequestObserver } from './observer.ts'
import type { ProducerIds } from '../transactions/producer-ids.ts'
import type { Handler } from './handler.ts'
import type { Verifications } from '../transactions/verifications.ts'
import type { MetadataTarget } from '../../controller/restore.ts'
import type { Inquire } from '../../../telemetry/inquiry.ts'
import type { ParkedRequests } from './parked-requests.ts'
import type { ReleaseCap } from './release-cap.ts'
import type { StorageLimit } from '../../partition/append.ts'

interface FeatureRange {
  readonly name: string
  readonly min: number
  readonly max: number
}

/** Sends requests to share coordinators, on this broker or another. */
export interface ShareStateClient {
  /**
   * Calls the callback once, possibly before this method returns. Calls for the same share
   * partition arrive in order.
   */
  call<Kind extends ShareCallKind>(
    kind: Kind,
    of: SharePartition,
    request: ShareExchange[Kind]['request'],
    onResponse: (response: ShareExchange[Kind]['response']) => void,
  ): void
}

/** The keystores and truststores that this node uses in TLS handshakes. */
export interface Certificates {
  /** Called with the configuration of each published image. */
  applyConfig(layers: ConfigLayers): void
  /** Calls the callback with a TLS listener's current settings, and again after each change. */
  watch(listener: string, renew: (tls: ServerTls) => void): void
  /** Whether any of these configuration keys affects TLS on a listener that this node uses. */
  isAffectedBy(names: readonly string[]): boolean
  /**
   * Returns an error message if the node cannot use `after` as its dynamic configuration. `names`
   * are the keys that the request alters. Reads the keystore and truststore files.
   */
  validateChange(after: Overrides, names: readonly string[]): string | undefined
}

export interface Node {
  readonly id: number
  readonly clusterId: string
  readonly config: BrokerConfig
  /** Null if no authorizer is configured, in which case all operations are allowed. */
  readonly authorizer: Authorizer | null
  readonly clock: Clock
  readonly random: Random
  readonly deadlines: Deadlines
  readonly scheduler: TickScheduler
  /** Logs an unexpected exception that must not affect other requests. */
  readonly unexpected: (error: unknown) => void
  readonly partitions: ReplicaManager
  readonly retention: Retention
  readonly storageLimit?: StorageLimit | undefined
  /**
   * Whether Produce would append this batch now, which must not be transactional. Changes nothing.
   * The retry of a stored batch is not appended.
   */
  readonly wouldAppend: (batch: TrialBatch) => boolean
  readonly groups: GroupCoordinatorService
  readonly transactions: TransactionCoordinator
  /** The states of share partitions that this broker coordinates. */
  readonly shareStates: ShareCoordinatorService
  /** Reads and writes share partition state through its coordinator, on any broker. */
  readonly sharePersister: SharePersister & ShareStateClient
  /** The delivery state of share groups for the partitions that this broker leads. */
  readonly shares: SharePartitionManager
  readonly shareSessions: ShareSessionCache
  readonly verifications: Verifications
  readonly brokers: BrokerCalls
  readonly producerIds: ProducerIds
  readonly fetchSessions: FetchSessionCache
  readonly quotas: ClientQuotaManager
  readonly hostNames: HostNames
  /**
   * Returns the options for an additional port of this process, whose connections count toward the
   * same limits as the listeners.
   */
  gateOptions(name: string): GateOptions
  /**
   * Connects to the inter-broker listener of other nodes, with this node's TLS settings and SASL
   * credentials.
   */
  readonly toBrokers: Network
  /** Throttles the data that followers fetch from this broker. */
  readonly leaderThrottle: ReplicationQuotaManager
  readonly metadata: {
    image(): MetadataImage
    /** How often a snapshot from the leader has replaced the image. */
    receivedSnapshots(): number
    /**
     * Sends a request to the active controller. The callback is called once, when the outcome is
     * committed or the request has failed. Without `by`, the request is made on this node's own
     * behalf.
     */
    call<Kind extends CallKind>(
      kind: Kind,
      request: RequestTo<Kind>,
      respond: (response: ResponseTo<Kind> | { readonly rejected: number }) => void,
      by?: Caller,
    ): void
    /** Like `call`, but fails with NOT_CONTROLLER if this node is not the active controller. */
    callLocally<Kind extends CallKind>(
      kind: Kind,
      request: RequestTo<Kind>,
      respond: (response: ResponseTo<Kind> | { readonly rejected: number }) => void,
      by?: Caller,
    ): void
    /** Whether this node is the active controller. */
    isActive(): boolean
    /** See `Metadata.restore`. */
    restore(target: MetadataTarget, done: (isRestored: boolean) => void): void
    /** Gets the quorum's state from its leader. */
    queryQuorum(
      request: DescribeQuorumRequest,
      by: Pick<Caller, 'client' | 'version'>,
      respond: (response: DescribeQuorumResponse | { readonly rejected: number }) => void,
    ): void
    /** Sends a voter change to the quorum leader, which may be another node. */
    changeVoters<Kind extends 'addRaftVoter' | 'removeRaftVoter'>(
      kind: Kind,
      request: RequestTo<Kind>,
      by: Pick<Caller, 'client' | 'version'>,
      respond: (response: ResponseTo<Kind> | { readonly rejected: number }) => void,
    ): void
    /** Returns the quorum's state as this node knows it. */
    describeQuorum(request: DescribeQuorumRequest): DescribeQuorumResponse
  }
  /** Called when a follower has fetched from a partition that this broker leads. */
  replicaFetched(partition: Partition): void
  /** Handles Raft requests from other nodes for this node's replica of the metadata log. */
  readonly quorum: RaftServer
  /** The limit that samsa.like puts on client listeners, or null if the key is not set. */
  readonly releaseCap: ReleaseCap | null
  /** Returns the handlers of a listener, without applying `releaseCap`. */
  handlersOn(listener: string): readonly Handler[]
  isControllerListener(name: string): boolean
  readonly supportedFeatures: readonly FeatureRange[]
  /** Returns the broker's current configuration, including dynamic changes. */
  configLayers(): ConfigLayers
  /** Undefined if the node has no secured connections. */
  readonly certificates: Certificates | undefined
  /** Returns the current configuration of a group. */
  groupConfig(groupId: string): GroupConfig
  readonly parked: ParkedRequests
  readonly limits: { readonly fetchMaxBytes: number }
  readonly imageCache: ImageCache
  /**
   * Whether each client is given the address that it connected to. This is the case for a wildcard
   * listener or the default listener, if advertised.listeners names no host for it.
   */
  advertisesConnectionAddress(listener: string): boolean
  /** The address that this node registers for one of its listeners. */
  ownEndpoint(listener: string): EndpointImage
  readonly logger: Pick<RootLogger, 'rootLevel' | 'setRootLevel'>
  readonly notices: Notices
  /** Undefined if telemetry is off. */
  readonly telemetry?: Telemetry | undefined
  /** Provides the reports for `samsa findings` and `samsa flow`. */
  readonly inquire?: Inquire | undefined
  /** Set only by a fixture. */
  readonly clockAdvanceMs?: (() => number) | undefined
  readonly resetClientId?: string | undefined
  /** Undefined if findings are off. */
  readonly observer?: RequestObserver | undefined
  readonly leniencies?: LeniencyObserver | undefined
}

/** One batch of a Produce request, with the fields of the request that its checks depend on. */
export interface TrialBatch {
  readonly topic: string
  readonly index: number
  readonly bytes: Uint8Array
  readonly acks: number
  readonly version: number
  readonly connection: Connection
  readonly clientId: string | null
}
