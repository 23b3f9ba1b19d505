// Public entry of samsa: a broker inside another program. It takes the options of `samsa start` as
// values, logs only to the given logger and never ends its host process.
// Types come from where they are declared: those of the package hold nothing else of the broker.
import type { RunningBroker } from './broker/assembly/running.ts'
import { startBroker as start } from './broker/local-broker.ts'
import { loadConfig } from './config/load.ts'
import { StartFailure } from './config/start-failure.ts'
import { refuseUnsupported } from './config/supported.ts'
import { givenOptions, inWordsOfOptions } from './start-options.ts'
import { type Logger, silentLogger } from './telemetry/log.ts'
import { isTestRunner } from './test-runner.ts'

export type { BoundListener, LogTriggers, RunningBroker } from './broker/assembly/running.ts'
export type { RetentionRound } from './broker/partition/rounds.ts'
export { StartFailure } from './config/start-failure.ts'
export { createLogger, type Logger, type LogOptions, silentLogger } from './telemetry/log.ts'

/** Options of startBroker. */
export interface StartBrokerOptions {
  /** Keeps all data in memory; it ends with the broker. Default: false. */
  readonly memory?: boolean
  /** Port for clients. 0 takes a free port: see RunningBroker.listeners. Default: 9092. */
  readonly port?: number
  /** Data directory for topics and metadata. Default: ./samsa-data. */
  readonly dataDir?: string
  /** Kafka's configuration keys, such as { 'num.partitions': '3' }. */
  readonly config?: Readonly<Record<string, string>>
  /** Receives the broker's log lines. Default: none are written. */
  readonly log?: Logger
  /** Called once if the broker cannot continue and has stopped serving. */
  readonly failed?: (error: unknown) => void
}

/**
 * Starts a broker in this process. Resolves when clients can connect, and rejects with
 * StartFailure, whose `sentence` says what to change. The broker keeps the process alive until
 * `stop()` or `unref()`. In a test runner it does not, so that a forgotten `stop()` cannot hang the
 * run.
 */
export async function startBroker(options: StartBrokerOptions = {}): Promise<RunningBroker> {
  try {
    const broker = await startWith(givenOptions(options))
    if (isTestRunner()) broker.unref()
    return broker
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    throw new StartFailure(inWordsOfOptions(error.sentence), error.exitCode, error.cause)
  }
}

async function startWith(options: StartBrokerOptions): Promise<RunningBroker> {
  const set = Object.entries(options.config ?? {}).map(([name, value]) => `${name}=${value}`)
  if (options.dataDir !== undefined) set.push(`log.dirs=${options.dataDir}`)
  const config = loadConfig(options.port === undefined ? { set } : { set, port: options.port })
  refuseUnsupported(config)
  const log = options.log ?? silentLogger
  for (const warning of config.warnings) log.warn(warning)
  return start({
    config,
    log,
    memory: options.memory ?? false,
    ...(options.failed === undefined ? {} : { failed: options.failed }),
  })
}
