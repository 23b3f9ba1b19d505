// The connections that have responses to send or requests to start at the end of this tick. The
// broker calls flush() after it has written the logs, advanced the high watermarks, completed
// waiting requests and run the state machines. One socket write then carries all of a connection's
// responses from the tick.

export interface Flushable {
  flush(): void
}

export class FlushQueue {
  #waiting: Flushable[] = []
  #flushing: Flushable[] = []
  readonly #wake: () => void

  /** `wake` schedules the end-of-tick work. It is called when the first entry is added. */
  constructor(wake: () => void) {
    this.#wake = wake
  }

  /**
   * Adds an entry. An entry that is added twice is flushed twice, so callers must track whether
   * they are queued.
   */
  enqueue(flushable: Flushable): void {
    this.#waiting.push(flushable)
    if (this.#waiting.length === 1) this.#wake()
  }

  /** Flushes the queued entries. Entries that are added meanwhile wait for the next call. */
  flush(): void {
    const due = this.#waiting
    this.#waiting = this.#flushing
    this.#flushing = due
    for (const flushable of due) flushable.flush()
    due.length = 0
  }
}
