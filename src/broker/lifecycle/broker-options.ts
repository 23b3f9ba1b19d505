// The options for starting a broker, and the injected interfaces through which it uses the host
// system.
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { InterceptorSlot } from '../handlers/dispatch/interceptor.ts'
import type { LeniencyWatch, RequestObserver } from '../handlers/dispatch/observer.ts'
import type { Network, WebAccess } from '../../net/network.ts'
import type { Logger } from '../../../base/logger.ts'
import type { Telemetry } from '../../telemetry/telemetry.ts'
import type { Inquire } from '../../telemetry/inquiry.ts'
import type { ProcessLookup } from '../coordinator/group/shard-state.ts'
import type { BrokerEventListener } from '../../telemetry/broker-event.ts'
import type { StorageLimit } from '../partition/append.ts'
import type { FixtureHooks } from './fixture-hooks.ts'

export interface BrokerOptions extends FixtureHooks {
  readonly config: BrokerConfig
  /** Keeps all data in memory and does not use the disk. */
  readonly memory?: boolean
  readonly log: Logger
  /** Called for each change of a topic, leader, ISR, group or segment. It must not throw. */
  readonly onEvent?: BrokerEventListener | undefined
  /** Called with the logged warning when a follower truncates committed records. */
  readonly onRecordsLost?: ((warning: string) => void) | undefined
  /**
   * Called once if the broker cannot continue, for example because its metadata log cannot be
   * written or another process has registered with its ID. The caller must then stop the broker.
   * Without this callback, the broker stops itself.
   */
  failed?(error: unknown): void
  /**
   * When this promise settles, a startup that is still waiting for other nodes is aborted and
   * rejects.
   */
  readonly givenUp?: Promise<unknown>
  /** Called during startup. The live timeline uses the slot while it records. */
  readonly onInterceptorSlot?: (slot: InterceptorSlot) => void
  /** Watches client requests for findings. */
  readonly observer?: RequestObserver | undefined
  /** Watches for requests that only Samsa's lenient defaults accept. */
  readonly leniencies?: LeniencyWatch | undefined
  /** Records client requests and errors for the console and for metrics. */
  readonly telemetry?: Telemetry | undefined
  /** Provides the reports for `samsa findings` and `samsa flow`. */
  readonly inquire?: Inquire | undefined
  readonly usedProducerIds?: UsedProducerIds | undefined
}

/** The producer IDs of earlier brokers, whose data is gone but whose clients may still run. */
export interface UsedProducerIds {
  /** The lowest unused ID, if it is known. It takes precedence over `firstProducerId`. */
  readonly next: number | undefined
  /** Called with the end of each new block of IDs, before a producer gets one of them. */
  record(next: number): void
}

export interface HostInterfaces {
  readonly clock: Clock
  readonly random: Random
  readonly fs: FileSystem
  readonly storageLimit?: StorageLimit | undefined
  /** The lowest producer ID of a broker that is its own controller (default: 0). */
  readonly firstProducerId?: number
  readonly network: Network
  /**
   * The directory that relative paths in `fs` are resolved against. Defaults to the root directory,
   * as in the in-memory file system.
   */
  readonly workingDirectory?: string
  /** The file system that holds key stores, certificates and JAAS files. Defaults to `fs`. */
  readonly configFiles?: FileSystem
  /** Loads the code for TLS and SASL listeners. Most brokers never need it. */
  readonly security?: () => Promise<typeof import('../listeners/listener-security.ts')>
  /** Loads the code that serves the console's queries. Not called until a query arrives. */
  readonly reports?: () => Promise<typeof import('../metrics/node-report.ts')>
  /** Watches the local process behind a connection, for the eviction of group members. */
  readonly processOf?: ProcessLookup
  /** Without this, the broker cannot fetch the keys of an OAuth identity provider over HTTP. */
  readonly webAccess?: () => WebAccess
}
