// Adds partitions to a transaction, and verifies them. A partition is added before the producer
// writes to it, or with the first write (KIP-890). Its leader verifies that it is in the
// transaction before accepting that write.
import { errors } from '../../../../protocol/errors.ts'
import type { PartitionsRequest } from './messages.ts'
import { arm, change, fits, type TxnTurn } from './shard-state.ts'
import { hasPartition, isEnding, type Transaction, union } from './transaction.ts'

/** Adds partitions to the transaction, and returns one error code for all of them. */
export function addPartitions(turn: TxnTurn, request: PartitionsRequest): number {
  const { transactionalId, partitions, clientVersion } = request
  const known = turn.state.hard.transactions.get(transactionalId)
  if (known !== undefined && isEnding(known)) return errors.CONCURRENT_TRANSACTIONS
  const errorCode = judge(known, request)
  if (known === undefined || errorCode !== errors.NONE) return errorCode
  const isOpen = known.state === 'Ongoing'
  const isKnown = partitions.every((one) =>
    one.partitions.every((partition) => hasPartition(known.partitions, one.topic, partition)),
  )
  if (isOpen && isKnown) return errors.NONE
  const all = union(isOpen ? known.partitions : [], partitions)
  if (!fits(turn, transactionalId, all)) return errors.UNKNOWN_SERVER_ERROR
  const startTimestamp = isOpen ? known.startTimestamp : turn.around.now
  const to = { state: 'Ongoing', partitions: all, startTimestamp, clientVersion } as const
  change(turn, transactionalId, { from: known, to })
  searchLater(turn)
  return errors.NONE
}

/** Schedules the next check for timed-out transactions, unless one is already scheduled. */
export function searchLater(turn: TxnTurn): void {
  const { soft } = turn.state
  if (soft.searches) return
  soft.searches = true
  arm(turn, 'timeouts', turn.around.image.timeoutCheckIntervalMs)
}

/** Returns a function that gives the error code for each partition. */
export function verifyPartitions(
  turn: TxnTurn,
  request: PartitionsRequest,
): (topic: string, partition: number) => number {
  const known = turn.state.hard.transactions.get(request.transactionalId)
  const errorCode = judge(known, request)
  if (known === undefined || errorCode !== errors.NONE) return () => errorCode
  const { partitions } = known
  return (topic, partition) =>
    hasPartition(partitions, topic, partition) ? errors.NONE : errors.TRANSACTION_ABORTABLE
}

function judge(known: Transaction | undefined, request: PartitionsRequest): number {
  if (known?.producerId !== request.producerId) return errors.INVALID_PRODUCER_ID_MAPPING
  if (known.producerEpoch !== request.producerEpoch) return errors.PRODUCER_FENCED
  return isEnding(known) ? errors.CONCURRENT_TRANSACTIONS : errors.NONE
}
