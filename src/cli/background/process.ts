// Starts the process of a background broker, which outlives this process and its terminal.
import { spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import type { Environment } from '../../config/environment.ts'
import { signalChild } from '../../platform/signals.ts'
import { IN_BACKGROUND } from '../../platform/spawn.ts'
import { afterLastMessage, type LauncherMessage } from '../process/launcher-channel.ts'

export interface BrokerProcess {
  /** Undefined if the process could not be created. */
  readonly pid: number | undefined
  /** Resolves with the exit code, or with the signal or error that ended the process. */
  readonly exited: Promise<number | string>
  /** Sets the receiver of the process's messages. All of them arrive before `exited` resolves. */
  onMessage(receive: (message: LauncherMessage) => void): void
  /** Ends the messages, so that this process can exit while the broker runs. */
  disconnect(): void
  /** Sends SIGTERM, unless the process has exited. */
  terminate(): void
}

/** Runs `samsa start` with these arguments and appends all of its output to `logFile`. */
export type SpawnBroker = (
  words: readonly string[],
  environment: Environment,
  logFile: string,
  workingDirectory?: string,
) => BrokerProcess

/**
 * The mode of the log file. Only its owner may read it, because the startup banner can contain
 * passwords.
 */
const OWNER_ONLY = 0o600

export const spawnBroker: SpawnBroker = (words, environment, logFile, cwd) => {
  const output = openSync(logFile, 'a', OWNER_ONLY)
  try {
    const args = [...process.execArgv, process.argv[1]!, 'start', ...words]
    const child = spawn(process.execPath, args, {
      ...IN_BACKGROUND,
      stdio: ['ignore', output, output, 'ipc'],
      env: environment,
      cwd,
    })
    child.unref()
    return {
      pid: child.pid,
      exited: new Promise((resolve) => {
        child.once('error', (error) => resolve(error.message))
        afterLastMessage(child, (code, signal) => resolve(code ?? signal ?? 'unknown cause'))
      }),
      onMessage: (receive) => void child.on('message', receive),
      disconnect() {
        if (child.connected) child.disconnect()
      },
      terminate: () => signalChild(child, 'SIGTERM'),
    }
  } finally {
    closeSync(output)
  }
}
