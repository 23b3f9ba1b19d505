// The end of many logs: all of them write what is left to write, then what they have not on disk
// goes there together, and last they are closed one after the other. In this order the file system
// makes all new names durable at once: a name that is made between two syncs costs the second one a
// commit of its journal. Knows nothing of partitions; what fails here the closing of its log tells.
import type { Clock } from '../../../base/clock.ts'
import { inSlices } from '../../../base/slices.ts'
import type { Log } from '../../../storage/log/log.ts'

/** More share a commit of the file system's journal; each has a few files. */
const LOGS_AT_ONCE = 8

export function syncTogether(logs: readonly Log[], clock: Clock): Promise<void> {
  return new Promise((resolve, reject) => {
    inSlices(clock, finishing(logs), (error) => {
      if (error === undefined) syncAll(logs, clock).then(resolve, reject)
      else reject(error)
    })
  })
}

function* finishing(logs: readonly Log[]): Generator<void, void> {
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

/** Closes it; why it is not wholly on disk, undefined when it is. */
export function closed(log: Log): string | undefined {
  try {
    return log.close()?.message
  } catch (error) {
    return String(error)
  }
}
