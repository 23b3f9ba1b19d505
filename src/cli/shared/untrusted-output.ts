// Prints text that clients have chosen, such as records and IDs, which must not be able to control
// the terminal.
import { printableLines } from '../../../base/printable.ts'
import type { CommandContext } from './context.ts'

/** Escapes control characters on a terminal. A pipe or a file gets the exact bytes. */
export function printUntrusted(context: CommandContext, output: string | Buffer): void {
  context.out(context.isOutputTerminal ? printableLines(output.toString()) : output)
}

/**
 * Escapes all text that a command prints to a terminal's standard output. Bytes pass unchanged, so
 * a command must write its own control sequences as bytes. Standard error is always escaped,
 * because it usually reaches a terminal even if the output is redirected.
 */
export function withEscapedOutput(context: CommandContext): CommandContext {
  const error = (text: string): void => context.error(printableLines(text))
  if (!context.isOutputTerminal) return { ...context, error }
  return {
    ...context,
    error,
    out: (output) => context.out(typeof output === 'string' ? printableLines(output) : output),
  }
}
