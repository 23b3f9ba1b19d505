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
 * a command must write its own control sequences as bytes.
 */
export function withEscapedOutput(context: CommandContext): CommandContext {
  if (context.isOutputTerminal !== true) return context
  return {
    ...context,
    out: (output) => context.out(typeof output === 'string' ? printableLines(output) : output),
  }
}

/** Escapes standard error, which usually reaches a terminal even if the output is redirected. */
export function withEscapedErrors(context: CommandContext): CommandContext {
  return { ...context, error: (text) => context.error(printableLines(text)) }
}
