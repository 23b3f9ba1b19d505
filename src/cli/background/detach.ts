// `samsa start --detach` runs the same command line again in a background process, and shows that
// process's log until the broker is ready or has failed.
import { kindOf } from '../../../base/failure-kind.ts'
import { createLogger, type Logger } from '../../../base/logger.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { join } from '../../../storage/fs/path.ts'
import { rejectUnknownFiles } from '../../broker/controller/format.ts'
import { claimDataDirectory, directoryFailure } from '../../config/data-directory.ts'
import type { Environment } from '../../config/environment.ts'
import { brokerChannel, type BrokerStatus, requestStatus } from '../shared/background-control.ts'
import { logPath, LogReader, rotateIfFull } from '../shared/background-log.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { withPrivateFiles } from '../shared/private-files.ts'
import { PROGRESS_INTERVAL_MS } from '../shared/with-progress.ts'
import { outranks } from './claim.ts'
import { commandFor } from './directory.ts'
import { type BrokerProcess, type SpawnBroker, spawnBroker } from './process.ts'
import { POLL_INTERVAL_MS, settledStatus } from './progress.ts'
import { reuseBroker, type WantedBroker } from './reuse.ts'
import { BACKGROUND_VARIABLE } from './serve.ts'

/** How long a concurrent start may hold the directory's lock before it has a control socket. */
const RIVAL_PAUSE_MS = 200

export interface DetachOptions extends WantedBroker {
  readonly environment: Environment
  readonly inMemory: boolean
  /** Whether the broker comes from samsa.yaml. */
  readonly isDeclared: boolean
  /** The broker's working directory. Default: that of this process. */
  readonly folder?: string | undefined
}

/** Starts the broker, or applies the seed if the same broker already runs. */
export async function detach(
  context: CommandContext,
  options: DetachOptions,
  spawn: SpawnBroker = spawnBroker,
): Promise<number> {
  const { words, directory, folder } = options
  rejectInheritedFiles(words)
  const found = await runningOrPrepared(context, options).catch(async (error: unknown) => {
    if (kindOf(error)?.name !== 'directory-in-use') throw error
    await context.pause(RIVAL_PAUSE_MS)
    return runningOrPrepared(context, options)
  })
  if (!(found instanceof LogReader)) return reuseBroker(context, options, found)
  const interrupted = context.stopSignal()
  let child: BrokerProcess
  try {
    const environment = { ...options.environment, [BACKGROUND_VARIABLE]: '1' }
    child = spawn(words, environment, logPath(directory), folder)
  } catch (error) {
    throw directoryFailure(directory, error)
  }
  const failure = await waitUntilReady(context, { directory, child, reader: found, interrupted })
  if (failure !== undefined) {
    // Two scripts of one project often start its broker at the same time.
    const rival = await runningBroker(context, options)
    if (rival !== undefined) return reuseBroker(context, options, rival)
    context.error(failure.text)
    return failure.exitCode
  }
  if (options.isJson) {
    const facts = { pid: child.pid, logFile: logPath(directory) }
    jsonLog(context).info('Running in the background', facts)
  } else context.log(nextSteps(context, directory, child))
  return 0
}

/** Standard input, or the path that a shell substitutes for `<(COMMAND)`. */
const INHERITED_FILE = /(?<=^|=)\/(?:dev\/stdin|(?:dev|proc\/self)\/fd\/\d+)$/

/**
 * Rejects paths such as /dev/stdin and /dev/fd/N. The background process would read such a file as
 * empty, and start with the default settings.
 */
function rejectInheritedFiles(words: readonly string[]): void {
  for (const word of words) {
    const [file] = INHERITED_FILE.exec(word) ?? []
    if (file === undefined) continue
    throw usageFailure(
      `Cannot use ${file} with --detach, because the background process cannot read this ` +
        "process's standard input or pipes. Save the content to a regular file, and pass its " +
        'path instead.',
    )
  }
}

/** Returns the broker that runs in the directory, unless it would make way for the new one. */
async function runningBroker(context: CommandContext, options: DetachOptions) {
  const running = await settledStatus(context, options.directory)
  return running && !outranks({ ...options, isForeground: false }, running) ? running : undefined
}

/**
 * Returns the broker that already runs. Otherwise creates the directory, and returns a reader at
 * the end of the log. Rejects with StartFailure if another process is using the directory.
 */
async function runningOrPrepared(
  context: CommandContext,
  options: DetachOptions,
): Promise<BrokerStatus | LogReader> {
  const { directory, inMemory } = options
  const { fs } = withPrivateFiles(context)
  try {
    // Fail before anything is created if the path is too long for a socket.
    brokerChannel(directory)
    const running = await runningBroker(context, options)
    if (running !== undefined) return running
    // Do not leave a log in a directory that the broker is going to reject.
    if (!inMemory && fs.stat(join(directory, META_PROPERTIES)) === undefined)
      rejectUnknownFiles(fs, directory)
    const lock = await claimDataDirectory(fs, directory)
    try {
      return new LogReader(fs, directory, rotateIfFull(fs, directory))
    } finally {
      lock.release()
    }
  } catch (error) {
    throw directoryFailure(directory, error)
  }
}

/**
 * Matches the start of a log line in text or JSON format. A log line that follows an error message
 * comes from another broker that writes to the same file.
 */
const LOG_LINE = /^(?:\d\d:\d\d:\d\d\.\d{3} |\{")/m

interface Startup {
  readonly directory: string
  readonly child: BrokerProcess
  readonly reader: LogReader
  /** Resolves on Ctrl-C, which stops the broker too. */
  readonly interrupted: Promise<unknown>
}

/**
 * Prints the broker's log until the broker is ready. If the broker exits with an error message,
 * returns that message and the exit code. There is no timeout, because recovery and seeding take
 * as long as the data requires.
 */
async function waitUntilReady(
  context: CommandContext,
  { directory, child, reader, interrupted }: Startup,
): Promise<{ readonly text: string; readonly exitCode: number } | undefined> {
  let isInterrupted = false
  void interrupted.then(() => {
    isInterrupted = true
    child.terminate()
  })
  const startedAt = context.uptime()
  let printedAt = startedAt
  // A concurrent start writes to the same log, so an error counts only if this broker exits.
  let errorText = ''
  let readiness = isReady(context, directory, child)
  for (;;) {
    const outcome = await Promise.race([child.exited, readiness, context.pause(POLL_INTERVAL_MS)])
    const text = reader.read()
    // The error message is the last thing that a broker prints, and it may have several lines.
    const errorAt: number = errorText === '' ? text.search(/^samsa: /m) : 0
    const logText = errorAt === -1 ? text : text.slice(0, errorAt)
    errorText += text.slice(logText.length)
    if (logText !== '') {
      printedAt = context.uptime()
      context.log(logText)
    }
    if (outcome === true && !isInterrupted) {
      context.log(errorText.replaceAll(/^samsa: .*\n/gm, ''))
      return undefined
    }
    if (typeof outcome === 'boolean') readiness = isReady(context, directory, child)
    else if (outcome !== undefined) {
      if (errorText !== '') {
        const exitCode = typeof outcome === 'number' && outcome > 0 ? outcome : EXIT_FAILURE
        return { text: errorText.split(LOG_LINE)[0]!, exitCode }
      }
      if (isInterrupted)
        throw new StartFailure('The start was interrupted. The broker has stopped.')
      const cause = typeof outcome === 'number' ? `exit code ${outcome}` : outcome
      throw new StartFailure(
        `The broker exited before it was ready (${cause}). Its log is ${logPath(directory)}.`,
      )
    }
    if (context.uptime() - printedAt >= PROGRESS_INTERVAL_MS) {
      printedAt = context.uptime()
      const seconds = Math.round((printedAt - startedAt) / 1000)
      context.error(`The broker is still starting after ${seconds} s. Press Ctrl-C to stop it.\n`)
    }
  }
}

/**
 * Returns whether `child` reports that it is running. Sends one status request, after a short
 * delay. A broker that another command started does not count.
 */
async function isReady(
  context: CommandContext,
  directory: string,
  child: BrokerProcess,
): Promise<boolean> {
  await context.pause(POLL_INTERVAL_MS)
  try {
    const status = await requestStatus(directory)
    return status?.state === 'running' && status.pid === child.pid
  } catch (error) {
    // The broker is busy, or it is exiting, which `child.exited` reports.
    if (error instanceof StartFailure) return false
    throw error
  }
}

function jsonLog({ clock, log }: CommandContext): Logger {
  return createLogger({ format: 'json', clock, write: log })
}

function nextSteps(context: CommandContext, directory: string, { pid }: BrokerProcess): string {
  const commands = ['status', 'logs', 'stop'].map((name) => {
    return `  ${withProgramName(commandFor(context, name, directory), context.program)}\n`
  })
  const heading = `The broker is running in the background (pid ${pid}). Manage it with:`
  return `\n${heading}\n${commands.join('')}`
}
