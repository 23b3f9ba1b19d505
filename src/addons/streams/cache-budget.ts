// The memory that the record caches of all tasks of an instance share. It also notices when it is
// too small for the caches to combine updates.

/** The caches are judged after this many evictions. */
const EVICTIONS_BEFORE_CHECK = 10_000
/** A full cache that combines a smaller share of its updates costs more than it saves. */
const MIN_COMBINED_SHARE = 0.25

export class CacheBudget {
  readonly maxBytes: number
  usedBytes = 0
  /** Null after the warning. */
  #warn: ((message: string) => void) | null
  #evicted = 0
  #combined = 0

  constructor(maxBytes: number, warn: (message: string) => void) {
    this.maxBytes = maxBytes
    this.#warn = warn
  }

  /** Counts an update that was combined with an earlier update of its row. */
  countCombined(): void {
    this.#combined++
  }

  /** Counts a row that left a cache because the budget was exceeded. */
  countEvicted(): void {
    if (++this.#evicted < EVICTIONS_BEFORE_CHECK) return
    if (this.#combined < MIN_COMBINED_SHARE * (this.#combined + this.#evicted)) {
      this.#warn?.(
        `The record cache of ${this.maxBytes} bytes is too small to help: it evicted ` +
          `${this.#evicted} rows while it combined ${this.#combined} of the updates. Raise ` +
          'stateStoreCacheMaxBytes, or set it to 0 if keys rarely repeat',
      )
      this.#warn = null
    }
    this.#evicted = this.#combined = 0
  }
}
