// The environment of a broker under test: an adjustable clock, a network that this process can
// reach in memory, an interceptor for requests, and a buffer of recent log lines.
import { stoppableClock, systemClock } from '../../../base/clock.ts'
import { systemRandom } from '../../../base/random.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import type { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { FIXTURE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import {
  type BrokerOptions,
  type BrokerInternals,
  type RunningBroker,
  startBrokerOn,
} from '../../broker/broker.ts'
import { FindingDetectors } from '../../diagnostics/findings/detectors.ts'
import { watchLeniencies } from '../../diagnostics/findings/leniencies.ts'
import type { ClearLogs, FixtureControls } from '../../broker/lifecycle/fixture-hooks.ts'
import type { Network } from '../../net/network.ts'
import { tcpNetwork, webAccess } from '../../net/tcp-network.ts'
import { createLogger, type Logger } from '../../../base/logger.ts'
import { InsideNetwork } from '../../net/inside-network.ts'
import type { Warning } from '../../telemetry/finding.ts'
import { AdjustableClock } from './adjustable-clock.ts'
import type { RunBroker } from './run-broker.ts'
import { FoldedLines } from '../waits/timeout-report.ts'
import { type HazardHooksClass, TestInterceptor } from '../interceptor/interceptor.ts'
import { clientProcesses } from '../../platform/client-process.ts'
import { firstProducerIdOf } from '../../broker/lifecycle/first-producer-id.ts'
import { memoryLimit, memoryStorage } from '../../broker/memory-storage.ts'

/** Where a broker reads the files and URLs that its configuration names. */
interface ConfigSources {
  readonly configFiles: FileSystem
  readonly webAccess?: typeof webAccess
}

const MAX_WARNINGS = 100

export class TestEnvironment {
  /**
   * The real clock, for the fixture's timeouts. Advancing the broker's clock does not affect it.
   */
  readonly machineClock = systemClock()
  readonly #timers = stoppableClock(this.machineClock)
  readonly #storages: MemoryFileSystem[] = []
  /** Cancels the timers and frees the files, once the brokers have stopped for good. */
  readonly stop = (): void => {
    this.#timers.stop()
    for (const files of this.#storages.splice(0)) files.discard()
  }
  readonly clock = new AdjustableClock(this.#timers)
  readonly network: InsideNetwork
  readonly detectors: FindingDetectors
  readonly traffic: TestInterceptor
  /** Shows a warning to the user, although the fixture's log is silent by default. */
  showWarning = (warning: string): void => process.emitWarning(warning, 'SamsaWarning')
  /** Present if the application may use the broker of `samsa run` instead of these. */
  runBroker: RunBroker | undefined
  readonly #warnings = new Set<string>()
  /** The broker's most recent log lines since the last reset. */
  readonly lines = new FoldedLines()
  /** The components of each broker from its latest start, by broker ID. */
  readonly internals = new Map<number, FixtureControls>()
  readonly clearLogs = new Map<number, ClearLogs>()
  /** The first warning of each kind about Samsa's lenient defaults. A reset keeps them. */
  readonly leniencies = new Map<string, Warning>()
  readonly #configSources: ConfigSources

  /** `network` carries the connections from other processes. */
  constructor(
    HazardRunner: HazardHooksClass,
    network: Network = tcpNetwork(),
    configSources: ConfigSources = { configFiles: nodeFileSystem(), webAccess },
    detectors?: FindingDetectors,
  ) {
    this.traffic = new TestInterceptor(
      (socket) => this.network.isInside(socket),
      () => this.detectors.disturb(),
      { HazardRunner, clock: this.clock },
    )
    this.detectors = detectors ?? new FindingDetectors(this.#timers)
    this.#configSources = configSources
    this.network = new InsideNetwork(network, this.machineClock)
  }

  warnOnce(warning: string): void {
    if (this.#warnings.has(warning) || this.#warnings.size >= MAX_WARNINGS) return
    this.#warnings.add(warning)
    this.showWarning(warning)
  }

  /**
   * Creates an in-memory file system. Pass the same one to `startBroker` again to restart a broker
   * with its data.
   */
  memoryFiles(): FileSystem {
    const files = memoryStorage(this.clock)
    this.#storages.push(files)
    return files
  }

  /** `watch` is for `samsa start`, whose other ports need more than `FixtureControls`. */
  async startBroker(
    options: BrokerOptions,
    files?: FileSystem,
    watch?: (parts: BrokerInternals) => void,
  ): Promise<RunningBroker> {
    const { clock, network, traffic, detectors } = this
    const observer = options.config.get('samsa.findings.enable') ? detectors : undefined
    const leniencies = watchLeniencies(this.machineClock, (warning) => {
      if (this.leniencies.has(warning.kind)) return
      this.leniencies.set(warning.kind, { ...warning, timestamp: this.machineClock.now() })
    })
    const processOf = clientProcesses()
    const warn = (line: string): void => this.warnOnce(line)
    const random = systemRandom()
    const broker = await startBrokerOn(
      {
        clock,
        random,
        // The fixture passes its files, which remember the IDs through each of its restarts.
        firstProducerId: files === undefined ? firstProducerIdOf(options, random) : 0,
        fs: files ?? (options.memory === true ? this.memoryFiles() : nodeFileSystem()),
        storageLimit: options.memory === true ? memoryLimit(options.config, warn) : undefined,
        workingDirectory: process.cwd(),
        network: network.outer,
        ...this.#configSources,
        processOf: (socket) => (network.isInside(socket) ? undefined : processOf(socket)),
        security: () => import('../../broker/listeners/listener-security.ts'),
        reports: () => import('../../broker/metrics/node-report.ts'),
      },
      {
        observer,
        leniencies,
        ...options,
        clockAdvanceMs: () => clock.recordsAheadMs(),
        resetClientId: FIXTURE_CLIENT_ID,
        interceptor: traffic,
        survivors: traffic.clients,
        onControls: (parts, waiting, clear) => {
          traffic.brokerStarts(parts, waiting)
          this.internals.set(parts.id, parts)
          this.clearLogs.set(parts.id, clear)
          options.onControls?.(parts, waiting, clear)
        },
        log: this.recordingLogger(options.log),
      },
      watch,
    )
    detectors.brokerStarted(broker.nodeId)
    if (traffic.hasHadClients) traffic.activity.outageEnded()
    return {
      ...broker,
      stop(ending) {
        detectors.brokerStopped(broker.nodeId)
        traffic.activity.outageStarts()
        traffic.clients.brokerStops(broker.nodeId)
        return broker.stop(ending)
      },
    }
  }

  /** Returns a logger that also writes to `lines`. */
  recordingLogger(log: Logger): Logger {
    const own = createLogger({
      clock: this.clock,
      write: (line) => {
        const withoutTime = line.slice(line.indexOf(' ') + 1)
        this.lines.add(line.trimEnd(), !withoutTime.startsWith('INFO'), withoutTime)
      },
    })
    const both =
      (level: 'info' | 'warn' | 'error'): Logger['info'] =>
      (message, facts) => {
        own[level](message, facts)
        log[level](message, facts)
      }
    return {
      isDebug: log.isDebug,
      ...(log.level !== undefined && { level: log.level }),
      setLevel: (level) => log.setLevel?.(level),
      debug: (message, facts) => log.debug(message, facts),
      info: both('info'),
      warn: both('warn'),
      error: both('error'),
    }
  }
}
