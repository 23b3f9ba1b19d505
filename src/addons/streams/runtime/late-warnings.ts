// Warns once for each operator whose windows had closed when records arrived. The warning waits for
// the end of a backlog, so that its count shows the size of the loss.
import type { Clock } from '../../../../base/clock.ts'

/** The longest time for which a backlog delays a warning. */
const MAX_DELAY_MS = 10_000

interface LateRecords {
  count: number
  maxBehindMs: number
  readonly dueAt: number
}

export class LateWarnings {
  readonly #clock: Clock
  readonly #warn: (message: string) => void
  /** By the name of the operator's store. */
  readonly #pending = new Map<string, LateRecords>()
  readonly #reported = new Set<string>()

  /** Unlike other warnings, these are not discarded by default, because results are missing. */
  constructor(
    clock: Clock,
    warn = (message: string) => process.emitWarning(message, 'SamsaWarning'),
  ) {
    this.#clock = clock
    this.#warn = warn
  }

  count(store: string, behindMs: number): void {
    if (this.#reported.has(store)) return
    let late = this.#pending.get(store)
    if (late === undefined) {
      late = { count: 0, maxBehindMs: 0, dueAt: this.#clock.monotonic() + MAX_DELAY_MS }
      this.#pending.set(store, late)
    }
    late.count++
    late.maxBehindMs = Math.max(late.maxBehindMs, behindMs)
  }

  report({ hasBacklog }: { readonly hasBacklog: boolean }): void {
    for (const [store, { count, maxBehindMs, dueAt }] of this.#pending) {
      if (hasBacklog && this.#clock.monotonic() < dueAt) continue
      this.#pending.delete(store)
      this.#reported.add(store)
      this.#warn(
        `${count} ${count === 1 ? 'record' : 'records'} arrived too late for the windows of store ` +
          `${store}, up to ${maxBehindMs} ms behind stream time, so results can be incomplete. ` +
          'Raise the grace period. If several instances repartition a backlog, run only one ' +
          'until it has caught up. This warning is not repeated',
      )
    }
  }
}
