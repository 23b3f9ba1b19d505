// A transaction coordinator shard is the state machine for one partition of __transaction_state. It
// routes inputs, aborts transactions that time out, removes expired transactional ids and applies
// records from the log.
import type { HostInput, StateMachine } from '../../machine/machine.ts'
import { abortAndFence, complete, endTransaction } from './end.ts'
import { initProducerId } from './init-producer-id.ts'
import type { EndedTransaction, ListedTransaction, TxnReply, TxnRequest } from './messages.ts'
import { addPartitions, searchLater, verifyPartitions } from './partitions.ts'
import type { TxnRecord } from './record-codec.ts'
import {
  arm,
  createTxnState,
  fits,
  sendMarkers,
  sizeBound,
  type TxnImage,
  type TxnState,
  type TxnTurn,
} from './shard-state.ts'
import { isEnding } from './transaction.ts'

export type TxnInput =
  | TxnRequest
  /** Reports that every partition of the transaction has its marker. */
  | { readonly kind: 'marked'; readonly ended: EndedTransaction }

export interface TxnTypes {
  state: TxnState
  input: TxnInput
  record: TxnRecord
  token: number
  reply: TxnReply
  image: TxnImage
  message: EndedTransaction
}

export const txnMachine: StateMachine<TxnTypes> = {
  name: 'transaction coordinator',
  create: createTxnState,
  decide(state, input, around) {
    const turn: TxnTurn = { state, around, records: [], bytes: 0, effects: [] }
    route(turn, input)
    return turn
  },
  apply({ hard }, { transactionalId, value }) {
    if (value === null) hard.transactions.delete(transactionalId)
    else hard.transactions.set(transactionalId, value)
  },
}

function route(turn: TxnTurn, input: TxnInput | HostInput): void {
  switch (input.kind) {
    case 'marked':
      return complete(turn, input.ended)
    case 'timer':
      return input.key === 'expiry' ? forgetUnused(turn) : abortLate(turn)
    case 'loaded':
      return loaded(turn)
    default: {
      const { token } = input
      turn.effects.push({ kind: 'answer', token, reply: replyTo(turn, input) })
    }
  }
}

function replyTo(turn: TxnTurn, { kind, request }: TxnRequest): TxnReply {
  switch (kind) {
    case 'init':
      return initProducerId(turn, request)
    case 'add':
      return addPartitions(turn, request)
    case 'verify':
      return verifyPartitions(turn, request)
    case 'end':
      return endTransaction(turn, request)
    case 'describe':
      return turn.state.hard.transactions.get(request.transactionalId) ?? null
    case 'list':
      return list(turn, request)
  }
}

/**
 * Resends the markers of all prepared transactions, because the previous coordinator may not have
 * written them.
 */
function loaded(turn: TxnTurn): void {
  for (const [transactionalId, transaction] of turn.state.hard.transactions) {
    if (isEnding(transaction)) sendMarkers(turn, transactionalId, transaction)
    else if (transaction.state === 'Ongoing') searchLater(turn)
  }
  arm(turn, 'expiry', turn.around.image.expirationCheckIntervalMs)
}

/**
 * Aborts the transactions that have timed out. Those that do not fit into this batch are left to
 * another decision, which follows immediately.
 */
function abortLate(turn: TxnTurn): void {
  const { around, state } = turn
  state.soft.searches = false
  for (const [transactionalId, transaction] of state.hard.transactions) {
    if (transaction.state !== 'Ongoing') continue
    if (transaction.startTimestamp + transaction.timeoutMs >= around.now) searchLater(turn)
    else if (fits(turn, transactionalId, transaction.partitions)) {
      abortAndFence(turn, transactionalId, transaction)
    } else if (turn.records.length > 0) {
      state.soft.searches = true
      return arm(turn, 'timeouts', 0)
    } else {
      // The record is too large even for an empty batch, because max.message.bytes was lowered. Try
      // again at the next check.
      searchLater(turn)
    }
  }
}

function forgetUnused(turn: TxnTurn): void {
  const { around, state } = turn
  const { expirationMs, expirationCheckIntervalMs } = around.image
  for (const [transactionalId, transaction] of state.hard.transactions) {
    if (isEnding(transaction) || transaction.state === 'Ongoing') continue
    if (transaction.lastUpdateTimestamp > around.now - expirationMs) continue
    if (!fits(turn, transactionalId, [])) return arm(turn, 'expiry', 0)
    state.soft.before.delete(transactionalId)
    turn.records.push({ transactionalId, value: null, version: 0 })
    turn.bytes += sizeBound(transactionalId, [])
  }
  arm(turn, 'expiry', expirationCheckIntervalMs)
}

function list(
  { state, around }: TxnTurn,
  request: Extract<TxnRequest, { kind: 'list' }>['request'],
): ListedTransaction[] {
  const states = new Set(request.stateFilters)
  const producers = new Set(request.producerIdFilters)
  const found: ListedTransaction[] = []
  for (const [transactionalId, transaction] of state.hard.transactions) {
    const { producerId, startTimestamp } = transaction
    if (producers.size > 0 && !producers.has(producerId)) continue
    if (states.size > 0 && !states.has(transaction.state)) continue
    if (request.durationFilter >= 0 && around.now - startTimestamp <= request.durationFilter) {
      continue
    }
    found.push({ transactionalId, producerId, transactionState: transaction.state })
  }
  return found
}
