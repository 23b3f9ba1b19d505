// A bounded queue that runs asynchronous tasks one at a time, in order of arrival.
import { RestError } from '../../net/rest/exchange.ts'

/** The same as the HTTP port's connection limit. */
const MAX_QUEUED = 1024

export class SerialQueue {
  readonly #description: string
  #lastTask: Promise<unknown> = Promise.resolve()
  #waiting = 0

  /** `what` describes the queued tasks in the error message, such as 'pending changes'. */
  constructor(what: string) {
    this.#description = what
  }

  /** Queues `run` and returns its result. Rejects with RestError if the queue is full. */
  async take<Result>(run: () => Promise<Result>): Promise<Result> {
    if (this.#waiting >= MAX_QUEUED) {
      throw new RestError(
        503,
        `The schema registry is busy: it already has ${MAX_QUEUED} ${this.#description}. Try again ` +
          'later.',
      )
    }
    this.#waiting++
    const result = this.#lastTask.then(run).finally(() => this.#waiting--)
    this.#lastTask = result.catch(() => undefined)
    return result
  }
}
