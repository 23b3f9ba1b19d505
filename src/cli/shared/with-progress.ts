// Tells the user that a command is waiting for a broker in another process.
import type { Alarm } from '../../../base/clock.ts'
import type { CommandContext } from './context.ts'

export const PROGRESS_INTERVAL_MS = 5000

/** `action` completes the sentence "Still waiting for the broker to". */
export async function withProgress<Result>(
  context: CommandContext,
  action: string,
  work: Promise<Result>,
): Promise<Result> {
  const { clock } = context
  const startedAt = clock.monotonic()
  const reportAfter = (ms: number): Alarm =>
    clock.at(startedAt + ms, () => {
      context.error(`Still waiting for the broker to ${action} after ${ms / 1000} s.\n`)
      nextReport = reportAfter(ms + PROGRESS_INTERVAL_MS)
    })
  let nextReport = reportAfter(PROGRESS_INTERVAL_MS)
  try {
    return await work
  } finally {
    nextReport.cancel()
  }
}
