// Which failures an application gets over, and how.
import { keepProcessAlive } from '../../../../base/clock.ts'
import { errors } from '../../../../protocol/errors.ts'
import { hasCode, isPassing, OF_A_REBALANCE } from '../../../client/index.ts'

/** The transaction of a task cannot go on: another instance has the task, the transaction timed
 * out, or the cluster has forgotten its producer. */
const OF_A_LOST_TRANSACTION: readonly number[] = [
  errors.PRODUCER_FENCED,
  errors.INVALID_PRODUCER_EPOCH,
  errors.INVALID_PRODUCER_ID_MAPPING,
  errors.INVALID_TXN_STATE,
  errors.TRANSACTION_ABORTABLE,
  errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
  errors.UNKNOWN_PRODUCER_ID,
]

const OF_AN_OLD_EPOCH: readonly number[] = [errors.STALE_MEMBER_EPOCH, errors.FENCED_MEMBER_EPOCH]

/** Only the next assignment of the group says how it goes on: opening the task before it would
 * fence its new owner. */
export function needsAssignment(error: unknown): boolean {
  return hasCode(error, ...OF_A_REBALANCE, ...OF_AN_OLD_EPOCH, ...OF_A_LOST_TRANSACTION)
}

/** Does it until it fails for another reason than the cluster. `again` is told why, and waits.
 * Without a connection nothing else would keep the process alive meanwhile. */
export function persist<T>(
  work: () => Promise<T>,
  again: (error: unknown) => Promise<void>,
): Promise<T> {
  return keepProcessAlive(async () => {
    for (;;) {
      try {
        return await work()
      } catch (error) {
        if (!isPassing(error)) throw error
        await again(error)
      }
    }
  })
}
