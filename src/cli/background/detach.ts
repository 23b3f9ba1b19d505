// `samsa start --detach` runs the same command line again in a background process, and shows that
// process's log until the broker is ready or has failed. Of several starts at the same time, the
// one whose broker opens the control socket wins, and the others use that broker.
import { kindOf, withKind } from '../../../base/failure-kind.ts'
import { createLogger, type Logger } from '../../../base/logger.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { join } from '../../../storage/fs/path.ts'
import { rejectUnknownFiles } from '../../broker/controller/format.ts'
import { createDataDirectory, directoryFailure, inUseFailure } from '../../config/data-directory.ts'
import type { Environment } from '../../config/environment.ts'
import { READY, type ReportedFailure } from '../process/launcher-channel.ts'
import { BACKGROUND_VARIABLE } from '../process/process-life.ts'
import { brokerChannel } from '../shared/background-control.ts'
import { logPath } from '../shared/background-log.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { PROGRESS_INTERVAL_MS } from '../shared/with-progress.ts'
import { isTaken, outranks } from './claim.ts'
import { commandFor, isInUse } from './directory.ts'
import { type BrokerProcess, type SpawnBroker, spawnBroker } from './process.ts'
import { POLL_INTERVAL_MS, settledStatus } from './progress.ts'
import { reuseBroker, type WantedBroker } from './reuse.ts'

/**
 * Starts can get in each other's way without a winner, because replacing the socket of a killed
 * broker briefly takes the directory's lock.
 */
const MAX_ATTEMPTS = 10
const ATTEMPT_PAUSE_MS = 100

export interface DetachOptions extends WantedBroker {
  readonly environment: Environment
  readonly inMemory: boolean
  /** Whether the broker comes from samsa.yaml. */
  readonly isDeclared: boolean
  /** The broker's working directory. Default: that of this process. */
  readonly folder?: string | undefined
}

/** Starts the broker, or applies the seed if it already runs. Rejects with StartFailure. */
export async function detach(
  context: CommandContext,
  options: DetachOptions,
  spawn: SpawnBroker = spawnBroker,
): Promise<number> {
  rejectInheritedFiles(options.words)
  // Fail before anything is created if the path is too long for a socket.
  brokerChannel(options.directory)
  let failure: StartFailure | undefined
  for (let attempts = 0; ; attempts++) {
    // Any failure may be the effect of another start.
    const running = await runningBroker(context, options)
    if (running !== undefined) return reuseBroker(context, options, running)
    if (failure !== undefined && (!isContention(failure) || attempts === MAX_ATTEMPTS))
      throw failure
    if (failure !== undefined) await context.pause(ATTEMPT_PAUSE_MS)
    try {
      await startProcess(context, options, spawn)
      return 0
    } catch (error) {
      if (!(error instanceof StartFailure) || error instanceof Interruption) throw error
      failure = error
    }
  }
}

class Interruption extends StartFailure {}

function isContention(failure: StartFailure): boolean {
  return isTaken(failure) || kindOf(failure)?.name === 'directory-in-use'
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

/** Resolves when the new broker is ready. Rejects with StartFailure. */
async function startProcess(context: CommandContext, options: DetachOptions, spawn: SpawnBroker) {
  const { fs } = context
  const { words, directory, folder, inMemory } = options
  let child: BrokerProcess
  let interrupted: Promise<unknown>
  try {
    // Do not leave a log in a directory that the broker is going to reject.
    if (!inMemory && fs.stat(join(directory, META_PROPERTIES)) === undefined)
      rejectUnknownFiles(fs, directory)
    // Taking the lock here would keep the broker of another start from getting it.
    if (await isInUse(context, directory)) throw inUseFailure(directory)
    createDataDirectory(fs, directory)
    interrupted = context.stopSignal()
    const environment = { ...options.environment, [BACKGROUND_VARIABLE]: '1' }
    child = spawn(words, environment, logPath(directory), folder)
  } catch (error) {
    throw directoryFailure(directory, error)
  }
  await waitUntilReady(context, { directory, child, interrupted })
  child.disconnect()
  if (options.isJson) {
    const facts = { pid: child.pid, logFile: logPath(directory) }
    jsonLog(context).info('Running in the background', facts)
  } else context.log(nextSteps(context, directory, child))
}

interface Startup {
  readonly directory: string
  readonly child: BrokerProcess
  /** Resolves on Ctrl-C, which stops the broker too. */
  readonly interrupted: Promise<unknown>
}

/**
 * Prints the broker's log until the broker is ready. Rejects with StartFailure if it exits. There
 * is no timeout, because recovery and seeding take as long as the data requires.
 */
async function waitUntilReady(
  context: CommandContext,
  { directory, child, interrupted }: Startup,
): Promise<void> {
  let isInterrupted = false
  void interrupted.then(() => {
    isInterrupted = true
    child.terminate()
  })
  const startedAt = context.uptime()
  let printedAt = startedAt
  let failure: ReportedFailure | undefined
  let crash: string | undefined
  const ready = Promise.withResolvers<true>()
  child.onMessage((message) => {
    if (message === READY) {
      if (!isInterrupted) ready.resolve(true)
    } else if ('failure' in message) failure = message.failure
    else if ('error' in message) crash = message.error
    else if ('log' in message) {
      printedAt = context.uptime()
      context.log(message.log)
    }
  })
  for (;;) {
    const outcome = await Promise.race([
      child.exited,
      ready.promise,
      context.pause(POLL_INTERVAL_MS),
    ])
    if (outcome === true) return
    if (outcome !== undefined) {
      if (isInterrupted)
        throw new Interruption('The start was interrupted. The broker has stopped.')
      if (failure !== undefined) throw failureOf(failure)
      const cause = crash ?? (typeof outcome === 'number' ? `exit code ${outcome}` : outcome)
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

function failureOf({ message, exitCode, kind, takenPort }: ReportedFailure): StartFailure {
  const cause = takenPort && { code: 'EADDRINUSE', port: takenPort.port }
  const failure = new StartFailure(message, exitCode, cause)
  return kind === undefined ? failure : withKind(kind, failure)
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
