// Handles InitProducerId for a transactional id (KIP-98, KIP-360). The producer gets a new epoch,
// which fences all earlier producers. If an earlier producer left a transaction open, it is aborted
// first.
import { errors } from '../../../../protocol/errors.ts'
import { abortAndFence } from './end.ts'
import {
  type InitRequest,
  type OrProducerId,
  type ProducerIdAndEpoch,
  type ProducerResponse,
  errorResponse,
} from './messages.ts'
import { writeTransition, previousProducer, type TxnContext } from './shard-state.ts'
import {
  isEnding,
  isExhausted,
  LAST_EPOCH,
  NO_EPOCH,
  NO_PRODUCER_ID,
  type Transaction,
} from './transaction.ts'

type Request = InitRequest & { readonly freshProducerId: number | undefined }

export function initProducerId(
  context: TxnContext,
  request: Request,
): OrProducerId<ProducerResponse> {
  const { transactionalId, expected, freshProducerId } = request
  const known = context.state.hard.transactions.get(transactionalId)
  if (known === undefined) {
    if (freshProducerId === undefined) return 'needs a producer id'
    const from = { ...NEW_TRANSACTION, producerId: freshProducerId }
    return writeEmptyTransaction(context, request, {
      from,
      producerId: freshProducerId,
      producerEpoch: 0,
    })
  }
  if (isEnding(known)) return errorResponse(errors.CONCURRENT_TRANSACTIONS)
  if (expected !== null && !isKnownProducerId(context, transactionalId, known, expected)) {
    return errorResponse(errors.PRODUCER_FENCED)
  }
  if (known.state === 'Ongoing') {
    const endsId =
      isExhausted(known.producerEpoch) && context.environment.image.transactionVersion >= 2
    const nextProducerId = endsId ? freshProducerId : NO_PRODUCER_ID
    if (nextProducerId === undefined) return 'needs a producer id'
    // When the request is retried, it gets the epoch after the fencing epoch.
    abortAndFence(context, transactionalId, known, { nextProducerId })
    return errorResponse(errors.CONCURRENT_TRANSACTIONS)
  }
  return bumpEpoch(context, request, known)
}

function bumpEpoch(
  context: TxnContext,
  request: Request,
  known: Transaction,
): OrProducerId<ProducerResponse> {
  const { transactionalId, expected, freshProducerId } = request
  const { producerId, producerEpoch } = known
  if (expected !== null && expected.producerEpoch !== producerEpoch) {
    const before = previousProducer(context, transactionalId).epoch
    if (expected.producerEpoch !== before) return errorResponse(errors.PRODUCER_FENCED)
    // This is a retry. The producer was already given the current epoch, but missed the response.
    if (producerEpoch < LAST_EPOCH) {
      return writeEmptyTransaction(context, request, { from: known, producerId, producerEpoch })
    }
  }
  const epochBefore = expected?.producerEpoch ?? NO_EPOCH
  if (!isExhausted(producerEpoch)) {
    const next = { producerId, producerEpoch: producerEpoch + 1 }
    return writeEmptyTransaction(context, request, { from: known, ...next, epochBefore })
  }
  if (freshProducerId === undefined) return 'needs a producer id'
  const next = { producerId: freshProducerId, producerEpoch: 0 }
  return writeEmptyTransaction(context, request, { from: known, ...next, epochBefore })
}

/**
 * Returns whether the producer id is the current one, or the previous one with its epochs
 * exhausted.
 */
function isKnownProducerId(
  context: TxnContext,
  transactionalId: string,
  known: Transaction,
  { producerId, producerEpoch }: ProducerIdAndEpoch,
): boolean {
  if (producerId === known.producerId) return true
  const before = previousProducer(context, transactionalId).producerId
  return producerId === before && isExhausted(producerEpoch)
}

function writeEmptyTransaction(
  context: TxnContext,
  { transactionalId, timeoutMs }: InitRequest,
  next: ProducerIdAndEpoch & { readonly from: Transaction; readonly epochBefore?: number },
): ProducerResponse {
  const { from, epochBefore, producerId, producerEpoch } = next
  const producer = { producerId, producerEpoch }
  const empty = { state: 'Empty', partitions: [], startTimestamp: -1 } as const
  writeTransition(context, transactionalId, {
    from,
    to: { ...producer, timeoutMs, ...empty },
    ...(epochBefore !== undefined && { epochBefore }),
  })
  return { errorCode: errors.NONE, ...producer }
}

const NEW_TRANSACTION: Transaction = {
  producerId: NO_PRODUCER_ID,
  producerEpoch: NO_EPOCH,
  previousProducerId: NO_PRODUCER_ID,
  nextProducerId: NO_PRODUCER_ID,
  timeoutMs: 0,
  state: 'Empty',
  partitions: [],
  startTimestamp: -1,
  lastUpdateTimestamp: -1,
  clientVersion: 0,
}
