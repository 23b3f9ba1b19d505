// Ends transactions (KIP-98). Handles EndTxn, aborts caused by a new producer or a timeout, and the
// final step after every partition has its marker. With KIP-890 (`clientVersion` 2), ending a
// transaction bumps the producer epoch, so that a late marker cannot affect a later transaction.
import { errors } from '../../../../protocol/errors.ts'
import {
  type EndedTransaction,
  type EndRequest,
  type OrProducerId,
  type ProducerResponse,
  errorResponse,
} from './messages.ts'
import { writeTransition, previousProducer, sendMarkers, type TxnContext } from './shard-state.ts'
import {
  isEnding,
  isExhausted,
  LAST_EPOCH,
  NO_EPOCH,
  NO_PRODUCER_ID,
  type Transaction,
} from './transaction.ts'

type Request = EndRequest & { readonly freshProducerId: number | undefined }

/**
 * The result of validating an EndTxn request: it ends the transaction, repeats an earlier request,
 * or fails with an error code.
 */
type EndTxnValidation = 'ends' | 'is repeated' | number

export function endTransaction(
  context: TxnContext,
  request: Request,
): OrProducerId<ProducerResponse> {
  const known = context.state.hard.transactions.get(request.transactionalId)
  if (known === undefined) return errorResponse(errors.INVALID_PRODUCER_ID_MAPPING)
  const verdict =
    request.clientVersion >= 2
      ? validateEndV2(context, known, request)
      : validateEndV1(known, request)
  if (verdict === errors.PRODUCER_FENCED && hasCommitted(known, request))
    return { ...errorResponse(verdict), isRepeatedCommit: true }
  if (typeof verdict === 'number') return errorResponse(verdict)
  if (verdict === 'is repeated') return currentProducer(context, known, request)
  const end = request.clientVersion >= 2 ? prepareEndV2 : prepareEndV1
  return end(context, known, request)
}

/**
 * Whether the request repeats the last commit, which has bumped the epoch. Only a request of
 * transaction version 2 may do that. Flink sends an older one after it has restored a checkpoint.
 */
function hasCommitted(known: Transaction, { producerEpoch, isCommit }: Request): boolean {
  const isCommitted = known.state === 'PrepareCommit' || known.state === 'CompleteCommit'
  const hasBumpedEpoch = known.clientVersion >= 2 && known.producerEpoch === producerEpoch + 1
  return isCommit && isCommitted && hasBumpedEpoch
}

/**
 * Returns the id and epoch with which the producer continues. A timeout may have used up the last
 * epoch, which could not be fenced again, so the producer then gets a new id (KAFKA-20090).
 */
function currentProducer(
  context: TxnContext,
  known: Transaction,
  { transactionalId, freshProducerId, clientVersion }: Request,
): OrProducerId<ProducerResponse> {
  const { producerId, producerEpoch } = known
  if (producerEpoch < LAST_EPOCH || clientVersion < 2)
    return { errorCode: errors.NONE, producerId, producerEpoch }
  if (freshProducerId === undefined) return 'needs a producer id'
  const to = { producerId: freshProducerId, producerEpoch: 0 }
  writeTransition(context, transactionalId, { from: known, to })
  return { errorCode: errors.NONE, ...to }
}

function validateEndV1(
  known: Transaction,
  { producerId, producerEpoch, isCommit }: Request,
): EndTxnValidation {
  if (known.producerId !== producerId) return errors.INVALID_PRODUCER_ID_MAPPING
  if (known.producerEpoch !== producerEpoch) return errors.PRODUCER_FENCED
  if (isEnding(known)) return errors.CONCURRENT_TRANSACTIONS
  if (known.state === 'Ongoing') return 'ends'
  const isDone = known.state === (isCommit ? 'CompleteCommit' : 'CompleteAbort')
  return isDone ? 'is repeated' : errors.INVALID_TXN_STATE
}

/**
 * Validates an EndTxn request under transaction version 2, in which the epoch distinguishes a retry
 * from the next transaction.
 */
function validateEndV2(
  context: TxnContext,
  known: Transaction,
  request: Request,
): EndTxnValidation {
  const { transactionalId, producerId, producerEpoch, isCommit } = request
  if (isEnding(known)) return errors.CONCURRENT_TRANSACTIONS
  const gotNextId =
    previousProducer(context, transactionalId).producerId === producerId &&
    producerEpoch === LAST_EPOCH - 1 &&
    known.producerEpoch === 0
  const gotNextEpoch = known.producerEpoch === producerEpoch + 1
  if (known.producerId !== producerId && !gotNextId) return errors.INVALID_PRODUCER_ID_MAPPING
  const isRepeated = gotNextEpoch || gotNextId
  const isNext = known.producerEpoch === producerEpoch
  switch (known.state) {
    case 'Ongoing':
    case 'Empty':
      if (!isNext) return errors.PRODUCER_FENCED
      // A transaction without partitions can be aborted, which still bumps the epoch.
      return known.state === 'Ongoing' || !isCommit ? 'ends' : errors.INVALID_TXN_STATE
    case 'CompleteCommit':
    case 'CompleteAbort':
      if (!isRepeated && !isNext) return errors.PRODUCER_FENCED
      if (!isRepeated) return isCommit ? errors.INVALID_TXN_STATE : 'ends'
      return isCommit === (known.state === 'CompleteCommit')
        ? 'is repeated'
        : errors.INVALID_TXN_STATE
    default:
      return errors.INVALID_TXN_STATE
  }
}

function prepareEndV1(context: TxnContext, known: Transaction, request: Request): ProducerResponse {
  const { transactionalId, isCommit, producerId, producerEpoch } = request
  const state = isCommit ? 'PrepareCommit' : 'PrepareAbort'
  const to = { state, nextProducerId: NO_PRODUCER_ID, clientVersion: 0 } as const
  sendMarkers(
    context,
    transactionalId,
    writeTransition(context, transactionalId, { from: known, to }),
  )
  return { errorCode: errors.NONE, producerId, producerEpoch }
}

function prepareEndV2(
  context: TxnContext,
  known: Transaction,
  request: Request,
): OrProducerId<ProducerResponse> {
  const { transactionalId, isCommit, freshProducerId, clientVersion } = request
  const { producerId, producerEpoch } = known
  const endsId = isExhausted(producerEpoch)
  if (endsId && freshProducerId === undefined) return 'needs a producer id'
  const nextProducerId = endsId ? freshProducerId! : NO_PRODUCER_ID
  const prepared = writeTransition(context, transactionalId, {
    from: known,
    to: {
      state: isCommit ? 'PrepareCommit' : 'PrepareAbort',
      producerEpoch: epochAfter(producerEpoch),
      nextProducerId,
      clientVersion,
      ...(known.state !== 'Ongoing' && { startTimestamp: context.environment.now }),
    },
    epochBefore: producerEpoch,
  })
  sendMarkers(context, transactionalId, prepared)
  if (endsId) return { errorCode: errors.NONE, producerId: nextProducerId, producerEpoch: 0 }
  return { errorCode: errors.NONE, producerId, producerEpoch: prepared.producerEpoch }
}

function epochAfter(producerEpoch: number): number {
  return Math.min(producerEpoch + 1, LAST_EPOCH)
}

/**
 * Aborts an open transaction on behalf of its producer, and fences that producer by bumping its
 * epoch. With `nextProducerId`, the producer id changes when the abort is complete.
 */
export function abortAndFence(
  context: TxnContext,
  transactionalId: string,
  known: Transaction,
  {
    exceededTimeoutMs,
    nextProducerId = NO_PRODUCER_ID,
  }: { readonly exceededTimeoutMs?: number; readonly nextProducerId?: number },
): void {
  const { transactionVersion } = context.environment.image
  const raisesEpochs = transactionVersion >= 2
  const prepared = writeTransition(context, transactionalId, {
    from: known,
    to: {
      state: 'PrepareAbort',
      producerEpoch: epochAfter(known.producerEpoch),
      nextProducerId,
      clientVersion: raisesEpochs ? transactionVersion : 0,
    },
    epochBefore: raisesEpochs ? known.producerEpoch : NO_EPOCH,
  })
  sendMarkers(context, transactionalId, prepared, exceededTimeoutMs)
}

/** Completes a transaction after its marker has been written to every partition. */
export function complete(context: TxnContext, ended: EndedTransaction): void {
  const { transactionalId, producerId, producerEpoch } = ended
  const known = context.state.hard.transactions.get(transactionalId)
  if (known === undefined || !isEnding(known)) return
  if (known.producerId !== producerId || known.producerEpoch !== producerEpoch) return
  const { nextProducerId } = known
  const changesId = nextProducerId !== NO_PRODUCER_ID
  writeTransition(context, transactionalId, {
    from: known,
    to: {
      state: known.state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
      partitions: [],
      nextProducerId: NO_PRODUCER_ID,
      ...(changesId && { producerId: nextProducerId, producerEpoch: 0 }),
    },
  })
}
