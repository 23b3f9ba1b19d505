// What every part of a broker runs on: the seams, the configuration, and the few things that exist
// once for all of them. Made before any file is read.
import { Deadlines } from '../../../base/deadlines.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { Notices } from '../handlers/notices.ts'
import { FlushQueue } from '../../net/flush-queue.ts'
import { type LogLine, PeerLog } from '../../net/peer-log.ts'
import type { BrokerLimits } from '../partition/limits.ts'
import { Turn } from '../partition/turn.ts'
import { RootLogger } from '../../telemetry/root-logger.ts'
import type { Telemetry } from '../../telemetry/telemetry.ts'
import { type Budgets, budgets } from './budgets.ts'
import { faultReport } from './faults.ts'
import { metadataDirectoryOf } from './other-directories.ts'
import type { BrokerOptions, Seams } from './broker-options.ts'

export interface Surroundings extends Seams {
  readonly config: BrokerConfig
  /** It holds the metadata log, and is one of the log directories as a rule. */
  readonly directory: string
  readonly deadlines: Deadlines
  readonly turn: Turn
  readonly codecs: Codecs
  readonly budgets: Budgets
  readonly flushQueue: FlushQueue
  readonly notices: Notices
  readonly log: RootLogger
  /** Lines about what clients do wrong. */
  readonly peers: PeerLog
  /** undefined where nobody looks at it. */
  readonly telemetry: Telemetry | undefined
  /** One line for the log. */
  readonly note: LogLine
  /** One line for the log of an exception that must not harm anybody else. */
  readonly unexpected: (error: unknown) => void
  /** For what other nodes decide: rejects when nobody wants this start any more. */
  readonly fromOthers: <Result>(waited: Promise<Result>) => Promise<Result>
}

export function surroundingsOf(seams: Seams, options: BrokerOptions): Surroundings {
  const { clock } = seams
  const { config, givenUp, telemetry } = options
  const log = new RootLogger(options.log)
  const note: LogLine = (level, line) => log[level](line)
  const unexpected = faultReport(clock, note)
  const turn = new Turn(clock, unexpected)
  const shares = budgets(seams.fs, config)
  const ended = givenUp?.then(() => Promise.reject(new StartGivenUp()))
  // A broker that runs does not look at it.
  ended?.catch(() => undefined)
  return {
    ...seams,
    fs: shares.logs.files.fs,
    config,
    directory: metadataDirectoryOf(seams.fs, config),
    deadlines: new Deadlines(clock, unexpected),
    turn,
    codecs: new Codecs(),
    budgets: shares,
    flushQueue: new FlushQueue(() => turn.schedule()),
    notices: new Notices(clock, (line) => log.warn(line)),
    log,
    peers: new PeerLog(clock, note, (client) => telemetry?.turnedAway(client)),
    telemetry,
    note,
    unexpected,
    fromOthers: (waited) => (ended === undefined ? waited : Promise.race([waited, ended])),
  }
}

/** Nobody waits for this broker any more. */
class StartGivenUp extends Error {
  override readonly name = 'StartGivenUp'
}

/** How the partitions of this broker treat records. */
export function brokerLimits(config: BrokerConfig): BrokerLimits {
  return {
    validateRecords: config.get('samsa.record.validation') === 'full',
    decompressedMaxBytes: config.get('samsa.decompressed.max.bytes'),
    agesByArrival: config.get('samsa.record.age') === 'arrival',
  }
}
