// Tells the user why a command is waiting for a broker or a schema registry.
import { printable } from '../../../base/printable.ts'
import type { CommandContext } from './context.ts'

/** Concurrent requests meet the same outage, so a line is not repeated within this time. */
const REPEAT_AFTER_MS = 60_000

/** Returns the `onOutage` and `onSilence` options of a client. */
export function waitNotices(context: Pick<CommandContext, 'clock' | 'error'>) {
  const printedAt = new Map<string, number>()
  const print = (line: string): void => {
    const now = context.clock.monotonic()
    for (const [old, at] of printedAt) if (now - at >= REPEAT_AFTER_MS) printedAt.delete(old)
    if (printedAt.has(line)) return
    printedAt.set(line, now)
    context.error(`samsa: ${printable(line)}\n`)
  }
  return {
    onOutage: ({ message }: Error): void => print(`${message.replace(/\.$/, '')}; retrying`),
    onSilence: (message: string): void => print(`${message}; still waiting`),
  }
}
