// Hands out producer IDs from blocks that the controller allocates (KIP-730). No ID is used twice,
// even across restarts, because the unused rest of a block is discarded. Compare Apache Kafka's
// `ProducerIdManager`.
import { errors } from '../../../../protocol/errors.ts'

export interface ProducerIdBlock {
  readonly first: number
  readonly length: number
}

type ProducerIdResult = number | { readonly errorCode: number }

type ProducerIdCallback = (id: ProducerIdResult) => void

/** The maximum number of requests that may wait for a new block. */
const MAX_WAITING = 10_000

export class ProducerIds {
  readonly #allocate: (done: (block: ProducerIdBlock | { errorCode: number }) => void) => void
  #next = 0
  #end = 0
  #state: 'idle' | 'allocating' = 'idle'
  #waiters: ProducerIdCallback[] = []

  constructor(allocate: (done: (block: ProducerIdBlock | { errorCode: number }) => void) => void) {
    this.#allocate = allocate
  }

  /**
   * Calls the callback with a new ID or an error code. The call is synchronous while the current
   * block lasts.
   */
  next(give: ProducerIdCallback): void {
    if (this.#next < this.#end) {
      give(this.#next++)
      return
    }
    if (this.#waiters.length >= MAX_WAITING) {
      give({ errorCode: errors.COORDINATOR_LOAD_IN_PROGRESS })
      return
    }
    this.#waiters.push(give)
    if (this.#state === 'idle') this.#refill()
  }

  #refill(): void {
    this.#state = 'allocating'
    this.#allocate((block) => {
      this.#state = 'idle'
      const waiting = this.#waiters
      this.#waiters = []
      if ('errorCode' in block) {
        for (const give of waiting) give(block)
        return
      }
      this.#next = block.first
      this.#end = block.first + block.length
      for (const give of waiting) this.next(give)
    })
  }
}
