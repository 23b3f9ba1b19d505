// One broker of the pair, with the waits that all of its concurrent sequences share.
import { errors } from '../../../../protocol/errors.ts'
import { metadataApplied } from '../barriers.ts'
import type { Pair } from '../pair.ts'
import { listAt, numberAt } from '../pick.ts'
import type { Side } from '../play.ts'
import { Trial } from '../trial.ts'
import { COORDINATOR_PARTITIONS } from './config.ts'

export class Broker {
  readonly side: Side
  readonly trial: Trial
  #running: Promise<void> = Promise.resolve()
  #next: Promise<void> | undefined

  constructor(side: Side, { shared, levels }: Pair) {
    this.side = side
    this.trial = new Trial({ scenario: 'stateful', run: '0', door: side.door, shared, levels })
  }

  /** Waits until the transaction coordinators have loaded and the broker leads its partitions. */
  async ready(): Promise<void> {
    // Consecutive digits hash to consecutive partitions.
    const transactionalIds = Array.from({ length: COORDINATOR_PARTITIONS }, (_, i) => String(i))
    await this.trial.poll('FindCoordinator', 1, { key: '0', keyType: 1 }, (body) => {
      return numberAt(body, 'errorCode') === errors.NONE
    })
    await this.trial.poll('DescribeTransactions', 0, { transactionalIds }, (body) =>
      listAt(body, 'transactionStates').every(
        (state) => numberAt(state, 'errorCode') === errors.TRANSACTIONAL_ID_NOT_FOUND,
      ),
    )
    await this.metadataApplied()
  }

  /**
   * Waits until every acknowledged metadata change has taken effect. A barrier that is already
   * running may have missed the caller's change, so callers share the next one.
   */
  metadataApplied(): Promise<void> {
    this.#next ??= this.#running.then(() => {
      this.#next = undefined
      this.#running = metadataApplied(this.trial)
      return this.#running
    })
    return this.#next
  }
}
