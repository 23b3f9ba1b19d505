// The environment that all components of a broker share: the injected interfaces, the configuration
// and a few shared services. It is created before any component starts.
import { Deadlines } from '../../../base/deadlines.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { GuardedFileSystem } from '../../../storage/fs/guarded-fs.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { Notices } from '../handlers/dispatch/notices.ts'
import { FlushQueue } from '../../net/flush-queue.ts'
import { type LogLine, PeerLog } from '../../net/peer-log.ts'
import type { BrokerLimits } from '../partition/limits.ts'
import { TickScheduler } from '../partition/tick-scheduler.ts'
import { RootLogger } from '../../telemetry/root-logger.ts'
import type { Telemetry } from '../../telemetry/telemetry.ts'
import { type Budgets, budgets } from './budgets.ts'
import { createExceptionLogger } from './exception-logger.ts'
import { metadataDirectoryOf } from './other-directories.ts'
import type { BrokerOptions, HostInterfaces } from './broker-options.ts'
import { nameOf } from '../../../storage/fs/path.ts'
import type { RollListener } from '../../../storage/segment/log-context.ts'
import type { ProbeDeps } from './unreachable-controllers.ts'

export interface BrokerEnvironment extends HostInterfaces {
  readonly config: BrokerConfig
  /** The directory that holds the metadata log. It is usually one of the log directories. */
  readonly directory: string
  /** The layer below `fs` that protects directories which have been removed or replaced. */
  readonly guardedFs: GuardedFileSystem
  readonly deadlines: Deadlines
  readonly probes: ProbeDeps['probes']
  readonly scheduler: TickScheduler
  readonly codecs: Codecs
  readonly budgets: Budgets
  readonly flushQueue: FlushQueue
  readonly notices: Notices
  readonly log: RootLogger
  /** Logs client errors. */
  readonly peers: PeerLog
  /** Undefined if telemetry is disabled. */
  readonly telemetry: Telemetry | undefined
  /** Watches client requests for findings. Undefined if findings are disabled. */
  readonly observer: BrokerOptions['observer']
  readonly leniencies: BrokerOptions['leniencies']
  readonly survivors: BrokerOptions['survivors']
  readonly ownsAllNodes: BrokerOptions['ownsAllNodes']
  readonly clockAdvanceMs: BrokerOptions['clockAdvanceMs']
  readonly resetClientId: BrokerOptions['resetClientId']
  readonly inquire: BrokerOptions['inquire']
  readonly onEvent: BrokerOptions['onEvent']
  readonly onRecordsLost: BrokerOptions['onRecordsLost']
  readonly usedProducerIds: BrokerOptions['usedProducerIds']
  /** Logs a message at the given level. */
  readonly note: LogLine
  /**
   * Logs an unexpected exception. Components call this instead of rethrowing, so that other
   * components keep running.
   */
  readonly unexpected: (error: unknown) => void
  /** Aborted when the node has stopped. It ends the requests to an OAuth identity provider. */
  readonly stopped: AbortSignal
  /** Wraps a promise that depends on other nodes, so that it rejects if startup is aborted. */
  readonly abortable: <Result>(waited: Promise<Result>) => Promise<Result>
}

export function createEnvironment(
  host: HostInterfaces & Pick<BrokerEnvironment, 'stopped'>,
  options: BrokerOptions,
): BrokerEnvironment {
  const { clock } = host
  const { config, givenUp, telemetry } = options
  const log = new RootLogger(options.log)
  const note: LogLine = (level, line) => log[level](line)
  const unexpected = createExceptionLogger(clock, note)
  const scheduler = new TickScheduler(clock, unexpected)
  const guardedFs = new GuardedFileSystem(host.fs, clock)
  // The wrapper is skipped for a broker in memory, whose files nothing else can remove.
  const shares = budgets(options.memory === true ? host.fs : guardedFs, config)
  const onRoll: RollListener = (directory, offset, cause) =>
    options.onEvent?.({ kind: 'segment-rolled', partition: nameOf(directory), offset, cause })
  const ended = givenUp?.then(() => Promise.reject(new StartAborted()))
  // Nothing awaits this promise once the broker is running, so prevent an unhandled rejection.
  ended?.catch(() => undefined)
  return {
    ...host,
    fs: shares.logs.files.fs,
    guardedFs,
    config,
    directory: metadataDirectoryOf(host.fs, config),
    deadlines: new Deadlines(clock, unexpected),
    probes: new Set(),
    scheduler,
    codecs: new Codecs(),
    budgets: { ...shares, logs: { ...shares.logs, onRoll } },
    flushQueue: new FlushQueue(() => scheduler.schedule()),
    notices: new Notices(clock, (line) => log.warn(line)),
    log,
    peers: new PeerLog(clock, note, (client) => telemetry?.connectionRejected(client)),
    telemetry,
    observer: options.observer,
    leniencies: options.leniencies,
    survivors: options.survivors,
    ownsAllNodes: options.ownsAllNodes,
    clockAdvanceMs: options.clockAdvanceMs,
    resetClientId: options.resetClientId,
    inquire: options.inquire,
    onEvent: options.onEvent,
    onRecordsLost: options.onRecordsLost,
    usedProducerIds: options.usedProducerIds,
    note,
    unexpected,
    abortable: (waited) => (ended === undefined ? waited : Promise.race([waited, ended])),
  }
}

/** Thrown when the caller aborts startup. */
class StartAborted extends Error {
  override readonly name = 'StartGivenUp'
}

/** Returns the broker-wide settings for record validation, decompression and record age. */
export function brokerLimits(config: BrokerConfig): BrokerLimits {
  return {
    validateRecords: config.get('samsa.record.validation') === 'full',
    decompressedMaxBytes: config.get('samsa.decompressed.max.bytes'),
    agesByArrival: config.get('samsa.record.age') === 'arrival',
  }
}
