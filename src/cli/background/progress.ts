// Waits for a broker in another process, and says so if that takes long.
import { StartFailure } from '../../../base/start-failure.ts'
import { ControlHangUp, ControlTimeout } from '../process/control-channel.ts'
import { type BrokerStatus, BUSY_TIMEOUT_MS } from '../shared/background-control.ts'
import type { CommandContext } from '../shared/context.ts'
import { statusIn } from '../shared/project-broker.ts'
import { withProgress } from '../shared/with-progress.ts'
import { commandFor } from './directory.ts'

export const POLL_INTERVAL_MS = 20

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
        const status = await statusIn(context, directory, BUSY_TIMEOUT_MS)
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
