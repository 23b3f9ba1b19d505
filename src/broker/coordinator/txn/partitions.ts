// Adds partitions to a transaction, and verifies them. A partition is added before the producer
// writes to it, or with the first write (KIP-890). Its leader verifies that it is in the
// transaction before accepting that write.
import { errors } from '../../../../protocol/errors.ts'
import type { PartitionsRequest } from './messages.ts'
import { setTimer, writeTransition, fitsInBatch, type TxnContext } from './shard-state.ts'
import { hasPartition, isEnding, LAST_EPOCH, type Transaction, union } from './transaction.ts'

/** Adds partitions to the transaction, and returns one error code for all of them. */
export function addPartitions(context: TxnContext, request: PartitionsRequest): number {
  const { transactionalId, partitions, clientVersion } = request
  const known = context.state.hard.transactions.get(transactionalId)
  if (known !== undefined && isEnding(known)) return errors.CONCURRENT_TRANSACTIONS
  const errorCode = validateProducer(known, request)
  if (known === undefined || errorCode !== errors.NONE) return errorCode
  const isOpen = known.state === 'Ongoing'
  // Earlier releases could hand out the last epoch, whose transactions a timeout cannot fence.
  if (!isOpen && known.producerEpoch === LAST_EPOCH) return errors.PRODUCER_FENCED
  const isKnown = partitions.every((one) =>
    one.partitions.every((partition) => hasPartition(known.partitions, one.topic, partition)),
  )
  if (isOpen && isKnown) return errors.NONE
  const all = union(isOpen ? known.partitions : [], partitions)
  if (!fitsInBatch(context, transactionalId, all)) return errors.UNKNOWN_SERVER_ERROR
  const startTimestamp = isOpen ? known.startTimestamp : context.environment.now
  const to = { state: 'Ongoing', partitions: all, startTimestamp, clientVersion } as const
  writeTransition(context, transactionalId, { from: known, to })
  scheduleTimeoutCheck(context)
  return errors.NONE
}

/** Schedules the next check for timed-out transactions, unless one is already scheduled. */
export function scheduleTimeoutCheck(context: TxnContext): void {
  const { soft } = context.state
  if (soft.isTimeoutCheckScheduled) return
  soft.isTimeoutCheckScheduled = true
  setTimer(context, 'timeouts', context.environment.image.timeoutCheckIntervalMs)
}

/**
 * Verifies that partitions belong to the producer's transaction. Returns a function that gives the
 * error code for each partition.
 */
export function verifyPartitions(
  context: TxnContext,
  request: PartitionsRequest,
): (topic: string, partition: number) => number {
  const known = context.state.hard.transactions.get(request.transactionalId)
  const errorCode = validateProducer(known, request)
  if (known === undefined || errorCode !== errors.NONE) return () => errorCode
  const { partitions } = known
  return (topic, partition) =>
    hasPartition(partitions, topic, partition) ? errors.NONE : errors.TRANSACTION_ABORTABLE
}

function validateProducer(known: Transaction | undefined, request: PartitionsRequest): number {
  if (known?.producerId !== request.producerId) return errors.INVALID_PRODUCER_ID_MAPPING
  if (known.producerEpoch !== request.producerEpoch) return errors.PRODUCER_FENCED
  return isEnding(known) ? errors.CONCURRENT_TRANSACTIONS : errors.NONE
}
