// Ends a command that has handled a stop signal.
import { EXIT_FAILURE } from '../../../base/start-failure.ts'
import type { CommandContext } from './context.ts'

/** The codes that a shell reports for a process that the signal has ended. */
const SIGNAL_EXIT_CODES: Readonly<Record<string, number>> = {
  SIGHUP: 129,
  SIGINT: 130,
  SIGTERM: 143,
}

/** A command that stops normally needs much less time than this. */
const SLOW_STOP_MS = 3000

/**
 * Like `context.stopSignal()`, for a command whose stop can wait for a broker or for the reader of
 * its output. If the process is still running some seconds later, it says how to end it.
 */
export async function stopSignalWithHint(context: CommandContext): Promise<string> {
  const signal = await context.stopSignal()
  if (signal !== 'SIGINT' && signal !== 'SIGTERM') return signal
  const repeat = signal === 'SIGINT' ? 'Press Ctrl-C' : 'Send SIGTERM'
  context.clock.at(context.clock.monotonic() + SLOW_STOP_MS, () =>
    context.error(`Still stopping. ${repeat} again to exit at once.\n`),
  )
  return signal
}

/** Exits without waiting for open connections or input. Returns the exit code. */
export function exitForSignal(context: CommandContext, signal: string): number {
  const exitCode = SIGNAL_EXIT_CODES[signal] ?? EXIT_FAILURE
  context.exit(exitCode)
  return exitCode
}
