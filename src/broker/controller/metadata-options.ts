// The settings and callbacks with which a node opens its metadata log.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { Random } from '../../../base/random.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import type { LogLimits } from '../../../storage/segment/log-context.ts'
import type { LogReport } from '../../../storage/segment/log-failure.ts'
import type { TailCache } from '../../../storage/segment/tail-cache.ts'
import type { BrokerEventListener } from '../../telemetry/broker-event.ts'
import type { VoterEndpoint } from '../raft/control-records.ts'
import type { QuorumNetwork } from '../raft/quorum-network.ts'
import type { QuorumRules } from '../raft/quorum-rules.ts'
import type { SessionLimits } from './broker-heartbeat-manager.ts'
import type { ElectionIntervals } from './controller.ts'
import type { TokenRules } from './delegation-tokens.ts'
import type { OpenedIdentity } from './format.ts'
import type { EndpointImage } from './image.ts'
import type { LoadedDirectory } from './load.ts'
import type { OwnRegistrationsOptions } from './own-registrations.ts'
import type { ConfigValidators } from './validators.ts'

export interface MetadataOptions {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly random: Random
  readonly tail: TailCache
  /** The directory that holds __cluster_metadata-0. */
  readonly directory: string
  readonly identity: OpenedIdentity
  /** The contents of the directory, if they were already loaded. */
  readonly loaded?: LoadedDirectory | undefined
  readonly validators: ConfigValidators
  readonly limits: LogLimits
  /** metadata.log.max.record.bytes.between.snapshots and metadata.log.max.snapshot.interval.ms. */
  readonly snapshotBytes: number
  readonly snapshotIntervalMs: number
  /** The settings for reaching other nodes. Absent for a standalone node. */
  readonly cluster?: ClusterOptions | undefined
  readonly maxOpenRequests: number
  /** If absent, delegation tokens are disabled. */
  readonly tokens?: TokenRules | undefined
  /**
   * Returns false while the next startup would still need the topic deletions in the log, which a
   * snapshot does not preserve.
   */
  mayTakeSnapshot?(): boolean
  sessionExpired?(brokerId: number, why: string): void
  readonly onEvent?: BrokerEventListener | undefined
  logDirectories: OwnRegistrationsOptions['logDirectories']
  /** The endpoints of this node's controller. Empty if it has no listener. */
  readonly controllerEndpoints: readonly EndpointImage[]
  /**
   * The controller endpoints as other machines reach them. They are written to the log from
   * kraft.version 1 on.
   */
  readonly voterEndpoints?: readonly VoterEndpoint[] | undefined
  /**
   * Called when the controller fails permanently, because the log cannot be written or an invariant
   * was violated.
   */
  failed(error: unknown): void
  /**
   * Called when the log runs out of space. No requests are processed until `resume` succeeds, but
   * the published image remains valid.
   */
  outOfSpace(log: ResumableLog, failure: unknown): void
  /** Called when a response callback or another effect of the state machine throws. */
  unexpected(error: unknown): void
  report(report: LogReport): void
}

export interface ClusterOptions {
  readonly rules: QuorumRules
  readonly network: QuorumNetwork
  /** Returns the endpoint of a voter's controller. */
  endpointOf(voterId: number): VoterEndpoint | undefined
  readonly requestTimeoutMs: number
  readonly sessions: SessionLimits
  readonly elections: ElectionIntervals
}

/**
 * A log that ran out of disk space or file descriptors, and can be resumed once they are available.
 */
export interface ResumableLog {
  readonly name: string
  isWaiting(): boolean
  /** Tries to resume. Returns the error if that is not possible. */
  resume(): unknown
}
