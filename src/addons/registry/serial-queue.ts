// A bounded queue that runs asynchronous tasks one at a time, in order of arrival.
import { RestError } from '../../net/rest/exchange.ts'

/** The same as the HTTP port's connection limit. */
const MAX_QUEUED = 1024

export class SerialQueue {
  readonly #what: string
  #last: Promise<unknown> = Promise.resolve()
  #waiting = 0

  /** `what` describes the queued tasks in the error message, such as 'pending changes'. */
  constructor(what: string) {
    this.#what = what
  }

  /** Queues `run` and returns its result. Rejects with RestError if the queue is full. */
  async take<Result>(run: () => Promise<Result>): Promise<Result> {
    if (this.#waiting >= MAX_QUEUED) {
      throw new RestError(
        503,
        `The schema registry is busy: it already has ${MAX_QUEUED} ${this.#what}. Try again ` +
          'later.',
      )
    }
    this.#waiting++
    const result = this.#last.then(run).finally(() => this.#waiting--)
    this.#last = result.catch(() => undefined)
    return result
  }
}
