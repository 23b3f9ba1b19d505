// Notices when one of a node's directories is removed, emptied or replaced while the node runs. A
// directory is recognized by its meta.properties, which a running node never rewrites.
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import type { LogDirectories } from '../partition/log-directories.ts'
import type { BrokerEnvironment } from './environment.ts'

/** Writes check their directory themselves. This interval is for a node that writes nothing. */
const IDLE_CHECK_MS = 1000

/** Guards the directories. Call it once they are formatted, and before their logs are opened. */
export function guardDirectories(
  { guardedFs, directory, clock, deadlines }: BrokerEnvironment,
  logDirectories: LogDirectories,
  fail: (error: Error) => void,
): void {
  guardedFs.guard(directory, META_PROPERTIES, fail)
  for (const logDirectory of logDirectories.all.filter(({ path }) => path !== directory)) {
    // Deferred, so that the directory does not go offline inside one of its own operations.
    guardedFs.guard(logDirectory.path, META_PROPERTIES, (error) =>
      clock.endOfTurn(() => {
        if (!logDirectories.failed(logDirectory, error)) fail(error)
      }),
    )
  }
  const checkLater = (): void => {
    deadlines.set(clock.monotonic() + IDLE_CHECK_MS, () => {
      checkLater()
      guardedFs.check()
    })
  }
  if (guardedFs.isGuarding) checkLater()
}
