// InitProducerId with a transactional id: gives the producer an epoch of its own, which fences
// every earlier one. A transaction that the earlier one left open is aborted first. KIP-98,
// KIP-360.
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
    // The epoch that fences is given to nobody: whoever asks again gets the next one.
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
    // It was given this epoch before, and did not hear of it.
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

/** The producer id is the current one, or the one before it, whose epochs are used up. */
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
