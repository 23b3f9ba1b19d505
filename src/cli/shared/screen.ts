// Redraws the whole terminal, for commands with --watch.
import { printableLines } from '../../../base/printable.ts'
import type { CommandContext } from './context.ts'

/** An upper limit for the height that a terminal reports. */
const MAX_ROWS = 1000

/** Scrolls the current screen content into the scrollback, so that it is not overwritten. */
export function scrollScreen(context: CommandContext): void {
  context.out('\n'.repeat(Math.max(0, Math.min(context.screen().rows, MAX_ROWS) - 1)))
}

/** Replaces the screen content with as many of the lines as fit. */
export function drawScreen(context: CommandContext, lines: readonly string[]): void {
  const { rows, columns } = context.screen()
  // Truncate long lines, because a wrapped line would shift all lines below it.
  const shown = lines
    .slice(0, rows - 1)
    .map((line) => `${printableLines(line).slice(0, columns)}\x1b[K\n`)
  context.out(Buffer.from(`\x1b[H${shown.join('')}\x1b[J`))
}
