// Asynchronous work of which one piece runs at a time, in the order of arrival.
import { RestError } from '../../net/rest/exchange.ts'

/** As many as the port has connections. */
const MOST_WAITING = 1024

export class Turns {
  readonly #what: string
  #last: Promise<unknown> = Promise.resolve()
  #waiting = 0

  /** `what` follows a number in the refusal: 'changes wait'. */
  constructor(what: string) {
    this.#what = what
  }

  /** Rejects as `run` does, or with RestError where too many wait. */
  async take<Result>(run: () => Promise<Result>): Promise<Result> {
    if (this.#waiting >= MOST_WAITING) {
      throw new RestError(503, `${MOST_WAITING} ${this.#what} already: try again.`)
    }
    this.#waiting++
    const result = this.#last.then(run).finally(() => this.#waiting--)
    this.#last = result.catch(() => undefined)
    return result
  }
}
