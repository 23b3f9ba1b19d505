// What a broker is started with: its options, and the seams it runs on.
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { Interceptor } from '../handlers/interceptor.ts'
import type { Network } from '../../net/network.ts'
import type { Logger } from '../../../base/logger.ts'
import type { Telemetry } from '../../telemetry/telemetry.ts'

export interface BrokerOptions {
  readonly config: BrokerConfig
  /** Keeps all data in memory and does not use the disk. */
  readonly memory?: boolean
  readonly log: Logger
  /** Called once if the broker cannot continue, because its metadata log cannot be written. The
   * caller should stop it. */
  failed?(error: unknown): void
  /** When it settles, a start that still waits for other nodes ends and rejects. */
  readonly givenUp?: Promise<unknown>
  /** Steps between the requests of clients and their handlers. */
  readonly interceptor?: Interceptor
  /** Keeps what clients ask and are refused, for people who look at it. */
  readonly telemetry?: Telemetry | undefined
}

export interface Seams {
  readonly clock: Clock
  readonly random: Random
  readonly fs: FileSystem
  readonly network: Network
  /** What relative paths of `fs` begin at; by default the root, as in memory. */
  readonly workingDirectory?: string
  /** Where key stores, certificates and JAAS files lie; by default with the data. */
  readonly configFiles?: FileSystem
  /** What listeners with TLS or a login need. Most brokers never load it. */
  readonly security?: () => Promise<typeof import('./listener-security.ts')>
  /** Answers the console. Loaded at its first question. */
  readonly reports?: () => Promise<typeof import('./node-report.ts')>
  /** Reads a web address: the keys of a token server. */
  readonly fetchText?: (url: string) => Promise<string>
}
