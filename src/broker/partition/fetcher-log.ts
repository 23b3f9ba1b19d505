// Logs why a follower makes no progress: once for each cause, and again when it continues. Errors
// that are normal during an election or a restart are logged only if they last.
import type { Clock } from '../../../base/clock.ts'
import type { Logger } from '../../../base/logger.ts'

const GRACE_MS = 5000
/** The number of different causes that are logged for one stall. */
const MAX_CAUSES = 5

export interface FetcherLogOptions {
  readonly clock: Clock
  readonly log: Logger
}

/** The log of one connection to a leader, or of one partition. */
export class FetcherLog {
  readonly #options: FetcherLogOptions
  readonly #subject: string
  #stall: { readonly since: number; readonly causes: Set<string> } | undefined

  /** `subject` completes the phrase "cannot replicate". */
  constructor(options: FetcherLogOptions, subject: string) {
    this.#options = options
    this.#subject = subject
  }

  /** Records a failed attempt that started at the monotonic time `since`. */
  failed(cause: string, since = this.#options.clock.monotonic(), detail = cause): void {
    this.#stall ??= { since, causes: new Set() }
    const { causes } = this.#stall
    if (this.#options.clock.monotonic() - Math.min(since, this.#stall.since) < GRACE_MS) return
    if (causes.has(cause) || causes.size === MAX_CAUSES) return
    causes.add(cause)
    this.#options.log.warn(`cannot replicate ${this.#subject}, and will keep trying: ${detail}`)
  }

  /** Like `failed`, for a cause that is never normal. */
  failedUnexpectedly(cause: string): void {
    this.failed(cause, -Infinity)
  }

  succeeded(): void {
    if (this.#stall === undefined) return
    if (this.#stall.causes.size > 0) this.#options.log.info(`resumed replicating ${this.#subject}`)
    this.#stall = undefined
  }
}
