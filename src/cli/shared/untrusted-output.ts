// Prints text that clients have chosen, such as records and IDs, which must not be able to control
// the terminal.
import { printableLines } from '../../../base/printable.ts'
import type { CommandContext } from './context.ts'

/** Escapes control characters on a terminal. A pipe or a file gets the exact bytes. */
export function printUntrusted(context: CommandContext, output: string | Buffer): void {
  context.out(context.isOutputTerminal ? printableLines(output.toString()) : output)
}
