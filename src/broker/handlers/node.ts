// What a handler sees of the broker that it runs in: the parts that broker.ts put together.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { Random } from '../../../base/random.ts'
import type { Read, Shape } from '../../../protocol/schema/field.ts'
import type { GroupConfig } from '../../config/group.ts'
import type { ConfigLayers, Overrides } from '../../config/layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { Authorizer } from '../controller/authorizer.ts'
import type {
  DescribeQuorumRequest,
  DescribeQuorumResponse,
} from '../controller/describe-quorum.ts'
import type { EndpointImage, MetadataImage } from '../controller/image.ts'
import type { Caller } from '../controller/active-controller.ts'
import type { CallKind, ReplyTo, RequestTo } from '../controller/calls.ts'
import type { GroupCoordinatorService } from '../coordinator/group-coordinator-service.ts'
import type { ShareCallKind, ShareExchange } from '../coordinator/share/messages.ts'
import type { SharePartition } from '../coordinator/share/share-partition.ts'
import type { ShareCoordinatorService } from '../coordinator/share-coordinator-service.ts'
import type { TransactionCoordinator } from '../coordinator/transaction-coordinator.ts'
import type { LinkCall } from '../../net/link.ts'
import type { GateOptions } from '../../net/gate.ts'
import type { Network } from '../../net/network.ts'
import type { HostNames } from '../../net/host-names.ts'
import type { Replied } from '../../net/peer.ts'
import type { ServerTls } from '../../net/tls-server.ts'
import type { FetchSessionCache } from '../partition/fetch-session.ts'
import type { Partition } from '../partition/partition.ts'
import type { ReplicaManager } from '../partition/replica-manager.ts'
import type { RaftServer } from '../raft/server.ts'
import type { Retention } from '../partition/retention.ts'
import type { TickScheduler } from '../partition/tick-scheduler.ts'
import type { SharePartitionManager } from '../share/share-partition-manager.ts'
import type { ShareSessionCache } from '../share/share-sessions.ts'
import type { RootLogger } from '../../telemetry/root-logger.ts'
import type { Telemetry } from '../../telemetry/telemetry.ts'
import type { ClientQuotaManager } from '../quotas/client-quotas.ts'
import type { ReplicationQuotaManager } from '../quotas/replication-throttle.ts'
import type { SharePersister } from '../share/persister.ts'
import type { ImageCache } from './image-cache.ts'
import type { Notices } from './notices.ts'
import type { ProducerIds } from './producer-ids.ts'
import type { Handler } from './handler.ts'
import type { Verifications } from './verifications.ts'

/** A request that waits and must be answered when the node stops. */
export interface Parked {
  stop(): void
}

export interface FeatureRange {
  readonly name: string
  readonly min: number
  readonly max: number
}

/** What this broker asks of others. */
export interface BrokerCalls {
  /** `done` is called once, possibly before this returns. */
  call<Q extends Shape, R extends Shape>(
    to: { readonly brokerId: number; readonly purpose: string },
    call: LinkCall<Q, R>,
    done: (result: Replied<Read<R>>) => void,
  ): void
}

/** What this broker asks of share coordinators, its own or another broker's. */
export interface ShareStateQuestions {
  /** `answered` is called once, possibly before this returns. Calls for one share partition arrive
   * in their order. */
  call<Kind extends ShareCallKind>(
    kind: Kind,
    of: SharePartition,
    request: ShareExchange[Kind]['request'],
    answered: (reply: ShareExchange[Kind]['reply']) => void,
  ): void
}

/** What this node shows and trusts in TLS handshakes. */
export interface Certificates {
  /** Called with the configuration of each published image. */
  follow(layers: ConfigLayers): void
  /** `renew` is told the settings of a listener with TLS now, and after each change. */
  watch(listener: string, renew: (tls: ServerTls) => void): void
  /** One of these keys is about TLS of a listener that this node uses. */
  concerns(names: readonly string[]): boolean
  /** One sentence where the node cannot go on with `after` as its own dynamic values; `names` are
   * the keys that a request alters. Reads the stores. */
  changeFault(after: Overrides, names: readonly string[]): string | undefined
}

export interface Node {
  readonly id: number
  readonly clusterId: string
  readonly config: BrokerConfig
  /** null: everyone may do everything. */
  readonly authorizer: Authorizer | null
  readonly clock: Clock
  readonly random: Random
  readonly deadlines: Deadlines
  readonly turn: TickScheduler
  /** One line for the log of an exception that must not harm anybody else. */
  readonly unexpected: (error: unknown) => void
  readonly partitions: ReplicaManager
  readonly retention: Retention
  readonly groups: GroupCoordinatorService
  readonly transactions: TransactionCoordinator
  /** The states of share partitions that this broker coordinates. */
  readonly shareStates: ShareCoordinatorService
  /** Those of all brokers. */
  readonly sharePersister: SharePersister & ShareStateQuestions
  /** What share groups do with the partitions that are led here. */
  readonly shares: SharePartitionManager
  readonly shareSessions: ShareSessionCache
  readonly verifications: Verifications
  readonly brokers: BrokerCalls
  readonly producerIds: ProducerIds
  readonly fetchSessions: FetchSessionCache
  readonly quotas: ClientQuotaManager
  readonly hostNames: HostNames
  /** For a further port of this process, whose connections count with those of the listeners. */
  gateOptions(name: string): GateOptions
  /** Connects to the listener between brokers of other nodes, with this node's TLS and login. */
  readonly toBrokers: Network
  /** Of what followers fetch from this broker. */
  readonly leaderThrottle: ReplicationQuotaManager
  readonly metadata: {
    image(): MetadataImage
    /** Asks the active controller; `answer` is called once, when the outcome is committed. Without
     * `by` this node asks for itself. */
    call<Kind extends CallKind>(
      kind: Kind,
      request: RequestTo<Kind>,
      answer: (reply: ReplyTo<Kind> | { readonly refused: number }) => void,
      by?: Caller,
    ): void
    /** As call, but refused with NOT_CONTROLLER where this node is not the active controller. */
    callHere<Kind extends CallKind>(
      kind: Kind,
      request: RequestTo<Kind>,
      answer: (reply: ReplyTo<Kind> | { readonly refused: number }) => void,
      by?: Caller,
    ): void
    /** The active controller is this node. */
    isActive(): boolean
    /** As the leader of the quorum sees it. */
    askQuorum(
      request: DescribeQuorumRequest,
      by: Pick<Caller, 'client' | 'version'>,
      answer: (reply: DescribeQuorumResponse | { readonly refused: number }) => void,
    ): void
    /** Asks the leader of the quorum, wherever that is. */
    changeVoters<Kind extends 'addRaftVoter' | 'removeRaftVoter'>(
      kind: Kind,
      request: RequestTo<Kind>,
      by: Pick<Caller, 'client' | 'version'>,
      answer: (reply: ReplyTo<Kind> | { readonly refused: number }) => void,
    ): void
    /** As this node sees it. */
    describeQuorum(request: DescribeQuorumRequest): DescribeQuorumResponse
  }
  /** A follower has fetched from a partition that this broker leads. */
  replicaFetched(partition: Partition): void
  /** What other nodes ask of this one's copy of the metadata log. */
  readonly quorum: RaftServer
  /** What is served on that listener. */
  handlersOn(listener: string): readonly Handler[]
  isControllerListener(name: string): boolean
  readonly supportedFeatures: readonly FeatureRange[]
  /** What the broker's keys are worth now, dynamic changes included. */
  configLayers(): ConfigLayers
  /** undefined where no connection is secured. */
  readonly certificates: Certificates | undefined
  /** The settings of a group, as they are now. */
  groupConfig(groupId: string): GroupConfig
  readonly parked: Set<Parked>
  readonly limits: { readonly fetchMaxBytes: number }
  readonly imageCache: ImageCache
  /** Is the listener bound to a wildcard and not advertised, so that the client's way decides? */
  answersByConnection(listener: string): boolean
  /** The address that this node registers for one of its listeners. */
  ownEndpoint(listener: string): EndpointImage
  readonly logger: Pick<RootLogger, 'rootLevel' | 'setRootLevel'>
  readonly notices: Notices
  /** undefined where nobody looks at it. */
  readonly telemetry?: Telemetry | undefined
}
