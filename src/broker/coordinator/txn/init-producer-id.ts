// Handles InitProducerId for a transactional id (KIP-98, KIP-360). The producer gets a new epoch,
// which fences all earlier producers. If an earlier producer left a transaction open, it is aborted
// first.
import { errors } from '../../../../protocol/errors.ts'
import { abortAndFence } from './end.ts'
import {
  type InitRequest,
  type OrProducerId,
  type ProducerIdAndEpoch,
  type ProducerReply,
  refused,
} from './messages.ts'
import { change, producerBefore, type TxnTurn } from './shard-state.ts'
import { isEnding, isExhausted, NO_EPOCH, NO_PRODUCER_ID, type Transaction } from './transaction.ts'

type Request = InitRequest & { readonly freshProducerId: number | undefined }

export function initProducerId(turn: TxnTurn, request: Request): OrProducerId<ProducerReply> {
  const { transactionalId, expected, freshProducerId } = request
  const known = turn.state.hard.transactions.get(transactionalId)
  if (known === undefined) {
    if (freshProducerId === undefined) return 'needs a producer id'
    const from = { ...NEW, producerId: freshProducerId }
    return begin(turn, request, { from, producerId: freshProducerId, producerEpoch: 0 })
  }
  if (isEnding(known)) return refused(errors.CONCURRENT_TRANSACTIONS)
  if (expected !== null && !mayGoOn(turn, transactionalId, known, expected)) {
    return refused(errors.PRODUCER_FENCED)
  }
  if (known.state === 'Ongoing') {
    // The fencing epoch is never handed out. When the request is retried, it gets the next epoch.
    abortAndFence(turn, transactionalId, known)
    return refused(errors.CONCURRENT_TRANSACTIONS)
  }
  return goOn(turn, request, known)
}

function goOn(turn: TxnTurn, request: Request, known: Transaction): OrProducerId<ProducerReply> {
  const { transactionalId, expected, freshProducerId } = request
  const { producerId, producerEpoch } = known
  if (expected !== null && expected.producerEpoch !== producerEpoch) {
    const before = producerBefore(turn, transactionalId).epoch
    if (expected.producerEpoch !== before) return refused(errors.PRODUCER_FENCED)
    // This is a retry. The producer was already given the current epoch, but missed the response.
    return begin(turn, request, { from: known, producerId, producerEpoch })
  }
  const epochBefore = expected === null ? NO_EPOCH : producerEpoch
  if (!isExhausted(producerEpoch)) {
    const next = { producerId, producerEpoch: producerEpoch + 1 }
    return begin(turn, request, { from: known, ...next, epochBefore })
  }
  if (freshProducerId === undefined) return 'needs a producer id'
  const next = { producerId: freshProducerId, producerEpoch: 0 }
  return begin(turn, request, { from: known, ...next, epochBefore })
}

/**
 * Returns whether the producer id is the current one, or the previous one with its epochs
 * exhausted.
 */
function mayGoOn(
  turn: TxnTurn,
  transactionalId: string,
  known: Transaction,
  { producerId, producerEpoch }: ProducerIdAndEpoch,
): boolean {
  if (producerId === known.producerId) return true
  const before = producerBefore(turn, transactionalId).producerId
  return producerId === before && isExhausted(producerEpoch)
}

function begin(
  turn: TxnTurn,
  { transactionalId, timeoutMs }: InitRequest,
  next: ProducerIdAndEpoch & { readonly from: Transaction; readonly epochBefore?: number },
): ProducerReply {
  const { from, epochBefore, producerId, producerEpoch } = next
  const producer = { producerId, producerEpoch }
  const empty = { state: 'Empty', partitions: [], startTimestamp: -1 } as const
  change(turn, transactionalId, {
    from,
    to: { ...producer, timeoutMs, ...empty },
    ...(epochBefore !== undefined && { epochBefore }),
  })
  return { errorCode: errors.NONE, ...producer }
}

const NEW: Transaction = {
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
