// A bounded queue of the records that a background consumer has read and the runner has not yet
// requested. Callers can wait for records to arrive or for the queue to have room.

const LIMIT = 10_000

export class Received {
  #records = []
  #waiting = new Set()

  add(record) {
    this.#records.push(record)
    this.wake()
  }

  isFull() {
    return this.#records.length >= LIMIT
  }

  /** Removes and returns all records. */
  empty() {
    const all = this.#records.splice(0)
    this.wake()
    return all
  }

  /**
   * Removes and returns up to `count` records. Waits until there are that many, the timeout
   * expires, or `isOver` returns true.
   */
  async take(count, timeoutMs, isOver = () => false) {
    const deadline = performance.now() + timeoutMs
    while (this.#records.length < count && performance.now() < deadline && !isOver()) {
      await this.#change(deadline - performance.now())
    }
    const taken = this.#records.splice(0, count)
    this.wake()
    return taken
  }

  /** If the queue is full, waits until it changes or the timeout expires. */
  async room(timeoutMs) {
    if (this.isFull()) await this.#change(timeoutMs)
  }

  #change(timeoutMs) {
    return new Promise((resolve) => {
      const done = () => {
        clearTimeout(timer)
        this.#waiting.delete(done)
        resolve()
      }
      const timer = setTimeout(done, timeoutMs)
      this.#waiting.add(done)
    })
  }

  /** Wakes all waiters, so that they check their conditions again. */
  wake() {
    for (const done of this.#waiting) done()
  }
}
