// Runs a complete broker in memory. The test controls the clock, the file system can fail or lose
// power, and connections never leave the process.
import { seededRandom } from '../../base/random.ts'
import { VirtualClock } from '../../base/virtual-clock.ts'
import * as listenerSecurity from '../../src/broker/listeners/listener-security.ts'
import * as nodeReport from '../../src/broker/metrics/node-report.ts'
import {
  type BrokerInternals,
  type HostInterfaces,
  type RunningBroker,
  startBrokerOn,
} from '../../src/broker/broker.ts'
import type { Interceptor } from '../../src/broker/handlers/dispatch/interceptor.ts'
import type { RequestObserver } from '../../src/broker/handlers/dispatch/observer.ts'
import { loadConfig } from '../../src/config/load.ts'
import { memoryNetwork } from '../../src/net/memory-network.ts'
import type { Network } from '../../src/net/network.ts'
import { createLogger } from '../../base/logger.ts'
import { Telemetry } from '../../src/telemetry/telemetry.ts'
import type { FileSystem } from '../../storage/fs/fs.ts'
import { FaultyFileSystem } from '../../storage/fs/faulty-fs.ts'
import { type MemoryFileSystem, type Survival } from '../../storage/fs/memory-fs.ts'
import { RawLink } from './raw-link.ts'
import { memoryFiles } from './memory-files.ts'
import type { BrokerEventListener } from '../../src/telemetry/broker-event.ts'

export const DATA = '/data'

export interface HarnessOptions {
  /** `key=value` settings that override the harness's defaults. */
  readonly set?: readonly string[]
  readonly seed?: number
  /** The wall-clock time of the first start, in milliseconds. */
  readonly epoch?: number
  /** Puts files in place before the first start. */
  readonly prepare?: (files: FileSystem) => void
  /** Makes the file system case-insensitive, as on macOS. */
  readonly ignoresCase?: boolean
  /** Makes the file system follow the rules of NTFS. */
  readonly isWindows?: boolean
  /** Lets the broker notice that the test removes or replaces its directories. */
  readonly isShared?: boolean
  /** Enables telemetry, which records the clients' requests and errors. */
  readonly isWatched?: boolean
  readonly processOf?: HostInterfaces['processOf']
  readonly storageLimit?: HostInterfaces['storageLimit']
  readonly interceptor?: Interceptor
  readonly onEvent?: BrokerEventListener
  /** Creates the observer of each start. */
  readonly observer?: (clock: VirtualClock) => RequestObserver
  /** DNS entries, from host name to addresses. */
  readonly names?: ReadonlyMap<string, readonly string[]>
}

const SMALL = [
  `log.dirs=${DATA}`,
  'offsets.topic.num.partitions=3',
  'num.partitions=2',
  'log.index.size.max.bytes=4096',
]

export class BrokerHarness {
  /**
   * The clock of the current process. `crash` replaces it with one that continues from the same
   * wall-clock time.
   */
  clock: VirtualClock
  readonly memory: MemoryFileSystem
  /** The fault injection layer between the broker and `memory`. It injects nothing by default. */
  files: FaultyFileSystem
  /** The broker's log lines, without timestamps. */
  readonly lines: string[] = []
  /** The errors that the broker passed to its `failed` callback. */
  readonly failures: unknown[] = []
  network: Network
  /** The internals of the most recently started broker. */
  parts: BrokerInternals | undefined
  telemetry: Telemetry | undefined
  readonly #options: HarnessOptions
  #broker: RunningBroker | undefined
  #starts = 0

  private constructor(options: HarnessOptions) {
    this.#options = options
    this.clock = new VirtualClock(options.epoch)
    this.memory = memoryFiles(
      {
        defer: (run) => this.clock.endOfTurn(run),
        now: () => this.clock.now(),
        crashable: true,
        isShared: options.isShared === true,
        ignoresCase: options.ignoresCase === true,
      },
      options.isWindows,
    )
    options.prepare?.(this.memory)
    this.files = new FaultyFileSystem(this.memory)
    this.network = memoryNetwork(this.clock, { names: this.#options.names })
  }

  static async start(options: HarnessOptions = {}): Promise<BrokerHarness> {
    const harness = new BrokerHarness(options)
    await harness.start()
    return harness
  }

  /** Starts the broker on the existing files. `set` replaces the settings given in the options. */
  async start(set = this.#options.set ?? []): Promise<void> {
    const { seed = 1, isWatched = false, interceptor } = this.#options
    const seams = {
      clock: this.clock,
      random: seededRandom(seed + 1000 * this.#starts++),
      fs: this.files,
      network: this.network,
      processOf: this.#options.processOf,
      storageLimit: this.#options.storageLimit,
      security: () => Promise.resolve(listenerSecurity),
      reports: () => Promise.resolve(nodeReport),
    }
    const config = loadConfig({ set: [...SMALL, ...set], port: 9092 })
    const log = createLogger({
      level: 'info',
      format: 'text',
      clock: this.clock,
      write: (line) => this.lines.push(line.slice('00:00:00.000 '.length).trimEnd()),
    })
    const failed = (error: unknown): void => void this.failures.push(error)
    this.telemetry = isWatched ? new Telemetry(this.clock) : undefined
    const observer = this.#options.observer?.(this.clock)
    const options = {
      config,
      log,
      failed,
      telemetry: this.telemetry,
      observer,
      onEvent: this.#options.onEvent,
      ...(interceptor && { interceptor }),
    }
    this.#broker = await this.settled(
      startBrokerOn(seams, options, (parts) => (this.parts = parts)),
    )
  }

  broker(): RunningBroker {
    if (this.#broker === undefined) throw new Error('the broker is not running')
    return this.#broker
  }

  async stop(): Promise<void> {
    await this.settled(this.broker().stop())
    this.#broker = undefined
  }

  /** Simulates SIGKILL or a power loss. None of the broker's pending work runs afterwards. */
  crash(survives: (path: string) => Survival = () => 'written'): void {
    this.memory.crash(survives)
    this.clock = new VirtualClock(this.clock.now() + 1)
    this.files = new FaultyFileSystem(this.memory)
    this.network = memoryNetwork(this.clock, { names: this.#options.names })
    this.#broker = undefined
  }

  link(options: { clientId?: string | null } = {}): RawLink {
    return new RawLink(this.clock, this.network, options)
  }

  settle(): void {
    this.clock.settle()
  }

  advance(ms: number): void {
    this.clock.advance(ms)
  }

  /** Runs ticks and promise callbacks until `promise` settles, without advancing time. */
  async settled<Value>(promise: Promise<Value>): Promise<Value> {
    const state = { done: false }
    const finish = (): void => {
      state.done = true
    }
    promise.then(finish, finish)
    for (let turns = 0; !state.done; turns++) {
      if (turns >= 100_000) throw new Error('The promise did not settle within 100,000 ticks')
      this.clock.runTick()
      await Promise.resolve()
    }
    return promise
  }
}
