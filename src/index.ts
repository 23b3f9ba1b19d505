// The public entry point of the samsa package, for embedding a broker in an application. It takes
// the options of `samsa start` as values, logs only to the given logger and never exits the
// process. Types are exported directly from their declaring files, so that the package's
// declarations include no broker internals.
import type { RunningBroker as Broker } from './broker/lifecycle/running.ts'
import { startBroker as start } from './broker/local-broker.ts'
import { loadConfig } from './config/load.ts'
import { rewrapFailure } from '../base/failure-kind.ts'
import { StartFailure } from '../base/start-failure.ts'
import { rejectUnsupported } from './config/supported.ts'
import {
  checkStartOptions,
  replaceFlagsWithOptions,
  type StartBrokerOptions,
} from './config/start-options.ts'
import { silentLogger } from '../base/logger.ts'
import { isTestRunner } from '../base/test-runner.ts'

export type { BoundListener, LogTriggers } from './broker/lifecycle/running.ts'
export type { RetentionRound } from './broker/partition/rounds.ts'
export type { StartBrokerOptions } from './config/start-options.ts'
export { StartFailure } from '../base/start-failure.ts'
export { createLogger, type Logger, type LogOptions, silentLogger } from '../base/logger.ts'

/** A started broker. `await using` stops it at the end of the block. */
export interface RunningBroker extends Broker {
  [Symbol.asyncDispose](): Promise<void>
}

/**
 * Starts a broker in this process. Resolves when clients can connect. Rejects with a StartFailure
 * whose `message` explains what to change.
 *
 * The broker keeps the process alive until you call `stop()` or `unref()`. In a test runner it does
 * not, so that a forgotten `stop()` cannot hang the run.
 *
 * @example
 * ```js
 * import { startBroker } from 'samsa'
 *
 * const broker = await startBroker({ memory: true, port: 0 })
 * const { port } = broker.listeners[0] // clients connect to this port on localhost
 * await broker.stop()
 * ```
 */
export async function startBroker(options: StartBrokerOptions = {}): Promise<RunningBroker> {
  try {
    const broker = await startWith(checkStartOptions(options))
    if (isTestRunner()) broker.unref()
    return { ...broker, [Symbol.asyncDispose]: () => broker.stop() }
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    throw rewrapFailure(error, replaceFlagsWithOptions(error.message))
  }
}

async function startWith(options: StartBrokerOptions): Promise<Broker> {
  const set = Object.entries(options.config ?? {}).map(([name, value]) => `${name}=${value}`)
  if (options.dataDir !== undefined) set.push(`log.dirs=${options.dataDir}`)
  const config = loadConfig(options.port === undefined ? { set } : { set, port: options.port })
  rejectUnsupported(config)
  const log = options.log ?? silentLogger
  for (const warning of config.warnings) log.warn(warning)
  const starting: Promise<Broker> = start({
    config,
    log,
    memory: options.memory ?? false,
    failed: (error) => void stopAfter(error),
  })
  async function stopAfter(error: unknown): Promise<void> {
    // The callback may run before `start` has returned. A failed start only rejects.
    await Promise.resolve()
    const broker = await starting.catch(() => undefined)
    if (broker === undefined) return
    await broker.stop()
    options.failed?.(error)
  }
  return starting
}
