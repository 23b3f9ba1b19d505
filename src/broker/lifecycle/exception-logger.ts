// Logs unexpected exceptions from callbacks, so that they do not bring down the process, other
// connections or other partitions. Each exception is logged with its stack trace, and the output is
// rate-limited.
import { isError } from '../../../base/built-in-types.ts'
import type { Clock } from '../../../base/clock.ts'
import { type LogLine, PeerLog } from '../../net/peer-log.ts'

export function createExceptionLogger(clock: Clock, line: LogLine): (error: unknown) => void {
  const log = new PeerLog(clock, line)
  return (error) => {
    const stack = isError(error) ? (error.stack ?? error.message) : String(error)
    log.line('error', 'this broker', `unexpected exception: ${stack}`)
  }
}
