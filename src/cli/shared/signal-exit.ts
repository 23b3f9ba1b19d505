// Ends a command that has handled a stop signal.
import { EXIT_FAILURE } from '../../../base/start-failure.ts'
import type { CommandContext } from './context.ts'

/** The codes that a shell reports for a process that the signal has ended. */
const SIGNAL_EXIT_CODES: Readonly<Record<string, number>> = {
  SIGHUP: 129,
  SIGINT: 130,
  SIGTERM: 143,
}

/** Exits without waiting for open connections or input. Returns the exit code. */
export function exitForSignal(context: CommandContext, signal: string): number {
  const exitCode = SIGNAL_EXIT_CODES[signal] ?? EXIT_FAILURE
  context.exit?.(exitCode)
  return exitCode
}
