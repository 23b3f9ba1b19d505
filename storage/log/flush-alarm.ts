// Implements flush.ms: requests an fsync that long after the first unsynced record was written.
import type { Alarm } from '../../base/clock.ts'
import type { LogContext } from '../segment/log-context.ts'

export class FlushAlarm {
  readonly #context: LogContext
  readonly #sync: () => void
  #alarm: Alarm | undefined

  constructor(context: LogContext, sync: () => void) {
    this.#context = context
    this.#sync = sync
  }

  /** Called when a record is written. Has no effect if the alarm is already set. */
  start(): void {
    const { clock, limits } = this.#context
    if (limits.flushMs === Infinity || this.#alarm !== undefined) return
    this.#alarm = clock.at(clock.monotonic() + limits.flushMs, () => {
      this.#alarm = undefined
      this.#sync()
    })
  }

  /** Cancels the alarm, because everything is synced or the log has failed or closed. */
  stop(): void {
    this.#alarm?.cancel()
    this.#alarm = undefined
  }
}
