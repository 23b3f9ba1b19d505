// Runs another program on this process's terminal, forwards signals to it, and returns its exit
// code.
import type { ChildProcess } from 'node:child_process'
import { constants } from 'node:os'
import process from 'node:process'
import { isError } from '../../../base/built-in-types.ts'
import type { Environment } from '../../config/environment.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { terminateOnParentExit } from '../../platform/orphan-guard.ts'
import { forwardSignals, hasSignals, signalChild } from '../../platform/signals.ts'
import { commandSpawner } from '../../platform/spawn.ts'
import { watchTerminalSignals } from '../../platform/terminal-signals.ts'
import { whenNpmExits } from './process-life.ts'
import {
  terminateProcessTree,
  interruptProcessTree,
  signalProcessTree,
} from '../../platform/process-tree.ts'

/** The exit codes that shells use. */
const EXIT_NOT_FOUND = 127
const EXIT_SIGNAL = 128

/**
 * Resolves with the exit code, or 128 plus the signal number, as a shell does. Rejects with
 * StartFailure if the program cannot be started. Aborting `stop` ends the program and its
 * descendants. With `endsWithParent`, the program gets SIGTERM if this process is killed.
 */
export async function runProgram(
  words: readonly string[],
  environment: Environment,
  stop?: AbortSignal,
  { platform = process.platform, endsWithParent = false } = {},
): Promise<number> {
  const spawn = await commandSpawner(platform)
  const failure = (error: NodeJS.ErrnoException): StartFailure => {
    const why =
      error.code === 'ENOENT' ? `command not found.${shellHint(words[0]!)}` : `${error.message}.`
    return new StartFailure(`Cannot run ${words[0]}: ${why}`, EXIT_NOT_FOUND)
  }
  let child: ChildProcess
  let interrupting: Promise<void> | undefined
  // SIGTERM for `npx samsa run` may reach only npm and its shell.
  const stopWatchingNpm = whenNpmExits(() => {
    interrupting ??= interruptProcessTree(child, 'SIGTERM', reportWait)
  })
  try {
    child = spawn(words, { stdio: 'inherit', env: environment })
  } catch (error) {
    stopWatchingNpm()
    throw isError(error) ? failure(error) : error
  }
  if (endsWithParent) terminateOnParentExit(child, platform)
  const reportWait = (): void => {
    process.stderr.write(
      `samsa: Waiting for ${words[0]} to exit. Repeat the signal to send it to all of its processes.\n`,
    )
  }
  // After Ctrl-C, the command is already cleaning up, and SIGTERM would abort that.
  process.once('SIGINT', stopWatchingNpm)
  const stopForwarding = forwardOnce(platform, (name) => {
    // SIGQUIT need not end a program. Java prints its threads.
    if (name === 'SIGQUIT') signalChild(child, name)
    else if (interrupting === undefined)
      interrupting = interruptProcessTree(child, name, reportWait)
    else void signalProcessTree(child, name)
  })
  let ending: Promise<void> | undefined
  const end = (): void => {
    ending = terminateProcessTree(child)
  }
  stop?.addEventListener('abort', end)
  try {
    return await new Promise<number>((resolve, reject) => {
      child.once('error', (error) => reject(failure(error)))
      child.once('close', (code, signal) => {
        resolve(code ?? EXIT_SIGNAL + (signal === null ? 0 : constants.signals[signal]))
      })
    })
  } finally {
    stop?.removeEventListener('abort', end)
    stopWatchingNpm()
    process.off('SIGINT', stopWatchingNpm)
    await ending
    await interrupting
    stopForwarding()
  }
}

/**
 * Keeps this process alive through signals, and passes on those that the terminal has not sent to
 * the program too. Returns a function that ends this.
 */
function forwardOnce(platform: NodeJS.Platform, forward: (name: NodeJS.Signals) => void) {
  const terminal = watchTerminalSignals(platform)
  const signal = async (name: NodeJS.Signals): Promise<void> => {
    const hasKey = name === 'SIGINT' || name === 'SIGQUIT'
    if (!hasKey || !(await terminal.hasReachedGroup())) forward(name)
  }
  const stop = forwardSignals(platform, process, (name) => void signal(name))
  const onQuit = (): void => void signal('SIGQUIT')
  if (hasSignals(platform)) process.on('SIGQUIT', onQuit)
  return (): void => {
    stop()
    process.off('SIGQUIT', onQuit)
    terminal.close()
  }
}

/** Returns '' unless `program` looks like a line for a shell, as in a script of package.json. */
function shellHint(program: string): string {
  const variable = /^(\w+)=/.exec(program)?.[1]
  if (variable !== undefined) {
    return ` Samsa does not use a shell, so set ${variable} before you start Samsa.`
  }
  return /^[\w-]+\s/.test(program)
    ? ' Samsa does not use a shell, so pass the command and its arguments without quotes.'
    : ''
}
