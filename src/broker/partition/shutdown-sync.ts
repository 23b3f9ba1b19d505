// Syncs many logs at shutdown. All logs first write their remaining files, then they are synced
// concurrently, and finally the caller closes them one by one. This order lets the file system make
// all new file names durable at once, whereas a file created between two syncs costs an extra
// journal commit. Failures here are reported when the log is closed.
import type { Clock } from '../../../base/clock.ts'
import { inSlices } from '../../../base/slices.ts'
import type { Log } from '../../../storage/log/log.ts'

/**
 * The number of logs to sync concurrently. Each log has a few files, and concurrent syncs can share
 * a commit of the file system's journal.
 */
const LOGS_AT_ONCE = 8

export function syncTogether(logs: readonly Log[], clock: Clock): Promise<void> {
  return new Promise((resolve, reject) => {
    inSlices(clock, finishSteps(logs), (error) => {
      if (error === undefined) syncAll(logs, clock).then(resolve, reject)
      else reject(error)
    })
  })
}

function* finishSteps(logs: readonly Log[]): Generator<void, void> {
  for (const log of logs) {
    log.finish()
    yield
  }
}

function syncAll(logs: readonly Log[], clock: Clock): Promise<void> {
  const left = logs.values()
  let lanes = LOGS_AT_ONCE
  return new Promise((resolve) => {
    const next = (): void => {
      const { value: log } = left.next()
      if (log !== undefined) log.syncAhead(() => clock.endOfTurn(next))
      else if (--lanes === 0) resolve()
    }
    for (let lane = 0; lane < LOGS_AT_ONCE; lane++) next()
  })
}

/** Closes the log. Returns an error message if it is not fully on disk, otherwise undefined. */
export function closeLog(log: Log): string | undefined {
  try {
    return log.close()?.message
  } catch (error) {
    return String(error)
  }
}
