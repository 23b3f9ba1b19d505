// Waits for a broker in another process, and says so if that takes long.
import { StartFailure } from '../../../base/start-failure.ts'
import { ControlHangUp, ControlTimeout } from '../process/control-channel.ts'
import { type BrokerStatus, requestStatus } from '../shared/background-control.ts'
import type { CommandContext } from '../shared/context.ts'
import { commandFor } from './directory.ts'

export const POLL_INTERVAL_MS = 20
export const PROGRESS_INTERVAL_MS = 5000

/** `action` completes the sentence "Still waiting for the broker to". */
export async function withProgress<Result>(
  context: CommandContext,
  action: string,
  work: Promise<Result>,
): Promise<Result> {
  const settled = work.then((result) => ({ result }))
  const startedAt = context.uptime()
  for (let reportAtMs = PROGRESS_INTERVAL_MS; ;) {
    const outcome = await Promise.race([settled, context.pause(POLL_INTERVAL_MS)])
    if (typeof outcome === 'object') return outcome.result
    if (context.uptime() - startedAt >= reportAtMs) {
      context.error(`Still waiting for the broker to ${action} after ${reportAtMs / 1000} s.\n`)
      reportAtMs += PROGRESS_INTERVAL_MS
    }
  }
}

/**
 * Waits until the broker of the directory is running, or there is none. Rejects with StartFailure
 * if it does not respond.
 */
export function settledStatus(
  context: CommandContext,
  directory: string,
): Promise<BrokerStatus | undefined> {
  const poll = async (): Promise<BrokerStatus | undefined> => {
    for (; ; await context.pause(POLL_INTERVAL_MS)) {
      try {
        const status = await requestStatus(directory)
        if (status === undefined || status.state === 'running') return status
      } catch (error) {
        if (!(error instanceof ControlHangUp)) throw error
      }
    }
  }
  return withProgress(context, 'start or stop', poll()).catch((error: unknown) => {
    if (!(error instanceof ControlTimeout)) throw error
    throw new StartFailure(
      `A broker is running in ${directory}, but does not respond. Run ` +
        `'${commandFor(context, 'status', directory)}' to check it again.`,
    )
  })
}
