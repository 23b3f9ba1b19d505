// `samsa start --detach` runs the same command line again in a background process, and shows that
// process's log until the broker is ready or has failed.
import { createLogger, type Logger } from '../../../base/logger.ts'
import { CONTROL_SOCKET } from '../../../storage/directory/background-files.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { join } from '../../../storage/fs/path.ts'
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { rejectUnknownFiles } from '../../broker/controller/format.ts'
import { claimDataDirectory, directoryFailure } from '../../config/data-directory.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { withPrivateFiles } from '../shared/private-files.ts'
import type { CommandContext } from '../shared/context.ts'
import { ControlTimeout } from '../process/control-channel.ts'
import { withProgramName } from '../shared/hints.ts'
import { brokerChannel, requestStatus } from '../shared/background-control.ts'
import { commandFor } from './directory.ts'
import { logPath, LogReader, rotateIfFull } from '../shared/background-log.ts'
import { type BrokerProcess, type SpawnBroker, spawnBroker } from './process.ts'
import { type BackgroundBroker, serveInBackground } from './serve.ts'

/**
 * The environment variable that marks the background process. Its name does not start with SAMSA_,
 * because such variables are read as configuration keys.
 */
const BACKGROUND_VARIABLE = 'DETACHED_SAMSA_BROKER'

const POLL_INTERVAL_MS = 20
/** How long the log may be silent before the wait is reported. */
const PROGRESS_INTERVAL_MS = 5000

export interface DetachOptions extends Omit<BackgroundBroker, 'directory'> {
  /** The arguments of `samsa start`. */
  readonly words: readonly string[]
  readonly config: BrokerConfig
}

export async function detach(
  context: CommandContext,
  { words, config, ...broker }: DetachOptions,
  spawn: SpawnBroker = spawnBroker,
): Promise<number> {
  const directory = config.logDirectories[0]!
  if (context.environment[BACKGROUND_VARIABLE] !== undefined) {
    return serveInBackground(context, { ...broker, directory })
  }
  rejectInheritedFiles(words)
  const interrupted = context.stopSignal()
  let reader: LogReader
  let child: BrokerProcess
  try {
    reader = await prepareDirectory(context, directory, broker.inMemory)
    child = spawn(words, { ...context.environment, [BACKGROUND_VARIABLE]: '1' }, logPath(directory))
  } catch (error) {
    throw directoryFailure(directory, error)
  }
  const exitCode = await waitUntilReady(context, { directory, child, reader, interrupted })
  if (exitCode !== 0) return exitCode
  if (config.get('samsa.log.format') === 'json') {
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

/**
 * Creates the directory and removes the socket of a killed broker. Returns a reader at the end of
 * the log. Throws StartFailure if a broker is using the directory.
 */
async function prepareDirectory(
  context: CommandContext,
  directory: string,
  inMemory: boolean,
): Promise<LogReader> {
  const { fs } = withPrivateFiles(context)
  // Fail before anything is created if the path is too long for a socket.
  brokerChannel(directory)
  await rejectIfRunning(context, directory)
  // Do not leave a log in a directory that the broker is going to reject.
  if (!inMemory && fs.stat(join(directory, META_PROPERTIES)) === undefined) {
    rejectUnknownFiles(fs, directory)
  }
  // The lock keeps two concurrent starts from removing each other's socket.
  const lock = await claimDataDirectory(fs, directory)
  try {
    const socketFile = join(directory, CONTROL_SOCKET)
    if (fs.stat(socketFile) !== undefined) {
      await rejectIfRunning(context, directory)
      removeFile(fs, socketFile)
    }
    return new LogReader(fs, directory, rotateIfFull(fs, directory))
  } finally {
    lock.release()
  }
}

async function rejectIfRunning(context: CommandContext, directory: string): Promise<void> {
  try {
    if ((await requestStatus(directory)) === undefined) return
  } catch (error) {
    if (!(error instanceof ControlTimeout)) throw error
  }
  throw new StartFailure(
    `A broker is already running in the background in ${directory}. Run ` +
      `'${commandFor(context, 'stop', directory)}' to stop it, or choose another directory with ` +
      '--data-dir.',
  )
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
 * Prints the broker's log until the broker is ready, and then returns 0. If the broker exits with
 * an error message, returns its exit code. There is no timeout, because recovery and seeding take
 * as long as the data requires.
 */
async function waitUntilReady(
  context: CommandContext,
  { directory, child, reader, interrupted }: Startup,
): Promise<number> {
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
      return 0
    }
    if (typeof outcome === 'boolean') readiness = isReady(context, directory, child)
    else if (outcome !== undefined) {
      if (errorText !== '') {
        context.error(errorText.split(LOG_LINE)[0]!)
        return typeof outcome === 'number' && outcome > 0 ? outcome : EXIT_FAILURE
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
