// A transaction coordinator shard is the state machine for one partition of __transaction_state. It
// routes inputs, aborts transactions that time out, removes expired transactional ids and applies
// records from the log.
import type { HostInput, StateMachine, StateViews } from '../../machine/machine.ts'
import { abortAndFence, complete, endTransaction } from './end.ts'
import { initProducerId } from './init-producer-id.ts'
import type { EndedTransaction, ListedTransaction, TxnResponse, TxnRequest } from './messages.ts'
import { addPartitions, scheduleTimeoutCheck, verifyPartitions } from './partitions.ts'
import type { TxnRecord } from './record-codec.ts'
import {
  setTimer,
  createTxnState,
  fitsInBatch,
  sendMarkers,
  sizeBound,
  type TxnImage,
  type TxnState,
  type TxnContext,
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
  response: TxnResponse
  image: TxnImage
  message: EndedTransaction
}

export const txnMachine: StateMachine<TxnTypes> = {
  name: 'transaction coordinator',
  create: createTxnState,
  decide(state, input, environment) {
    const context: TxnContext = { state, environment, records: [], bytes: 0, effects: [] }
    route(context, input)
    return context
  },
  apply({ hard }, { transactionalId, value }) {
    if (value === null) hard.transactions.delete(transactionalId)
    else hard.transactions.set(transactionalId, value)
  },
  read(views, input, environment) {
    if (input.kind === 'marked') return undefined
    const state = committedView(views, input)
    if (state === undefined) return undefined
    const context: TxnContext = { state, environment, records: [], bytes: 0, effects: [] }
    const response = responseTo(context, input)
    return context.records.length === 0 ? { response } : undefined
  },
  // A request that `read` cannot serve either writes, or depends on an uncommitted write.
  isWrite: () => true,
}

/**
 * Returns a state on which the request can be tried without any effect. A producer's request has
 * none while a change of its own transactional id is uncommitted, but never waits for other ids.
 */
function committedView(
  { committed, latest }: StateViews<TxnState>,
  { kind, request }: TxnRequest,
): TxnState | undefined {
  if (kind === 'list' || kind === 'describe') return committed
  const id = request.transactionalId
  if (committed.hard.transactions.get(id) !== latest.hard.transactions.get(id)) return undefined
  const { soft } = createTxnState()
  const before = latest.soft.before.get(id)
  if (before !== undefined) soft.before.set(id, before)
  return { hard: committed.hard, soft }
}

function route(context: TxnContext, input: TxnInput | HostInput): void {
  switch (input.kind) {
    case 'marked':
      return complete(context, input.ended)
    case 'timer':
      return input.key === 'expiry' ? expireTransactionalIds(context) : abortTimedOut(context)
    case 'loaded':
      return onLoaded(context)
    default: {
      const { token } = input
      context.effects.push({ kind: 'respond', token, response: responseTo(context, input) })
    }
  }
}

function responseTo(context: TxnContext, { kind, request }: TxnRequest): TxnResponse {
  switch (kind) {
    case 'init':
      return initProducerId(context, request)
    case 'add':
      return addPartitions(context, request)
    case 'verify':
      return verifyPartitions(context, request)
    case 'end':
      return endTransaction(context, request)
    case 'describe':
      return context.state.hard.transactions.get(request.transactionalId) ?? null
    case 'list':
      return list(context, request)
  }
}

/**
 * Resends the markers of all prepared transactions, because the previous coordinator may not have
 * written them.
 */
function onLoaded(context: TxnContext): void {
  for (const [transactionalId, transaction] of context.state.hard.transactions) {
    if (isEnding(transaction)) sendMarkers(context, transactionalId, transaction)
    else if (transaction.state === 'Ongoing') scheduleTimeoutCheck(context)
  }
  setTimer(context, 'expiry', context.environment.image.expirationCheckIntervalMs)
}

/**
 * Aborts the transactions that have timed out. If their records do not all fit into one batch,
 * another check is scheduled immediately for the rest.
 */
function abortTimedOut(context: TxnContext): void {
  const { environment, state } = context
  state.soft.isTimeoutCheckScheduled = false
  for (const [transactionalId, transaction] of state.hard.transactions) {
    if (transaction.state !== 'Ongoing') continue
    if (transaction.startTimestamp + transaction.timeoutMs >= environment.now)
      scheduleTimeoutCheck(context)
    else if (fitsInBatch(context, transactionalId, transaction.partitions)) {
      abortAndFence(context, transactionalId, transaction, {
        exceededTimeoutMs: transaction.timeoutMs,
      })
    } else if (context.records.length > 0) {
      state.soft.isTimeoutCheckScheduled = true
      return setTimer(context, 'timeouts', 0)
    } else {
      // The record is too large even for an empty batch, because max.message.bytes was lowered. Try
      // again at the next check.
      scheduleTimeoutCheck(context)
    }
  }
}

function expireTransactionalIds(context: TxnContext): void {
  const { environment, state } = context
  const { expirationMs, expirationCheckIntervalMs } = environment.image
  for (const [transactionalId, transaction] of state.hard.transactions) {
    if (isEnding(transaction) || transaction.state === 'Ongoing') continue
    if (transaction.lastUpdateTimestamp > environment.now - expirationMs) continue
    if (environment.image.isInUse?.(transactionalId) === true) continue
    if (!fitsInBatch(context, transactionalId, [])) return setTimer(context, 'expiry', 0)
    state.soft.before.delete(transactionalId)
    context.records.push({ transactionalId, value: null, version: 0 })
    context.bytes += sizeBound(transactionalId, [])
  }
  setTimer(context, 'expiry', expirationCheckIntervalMs)
}

function list(
  { state, environment }: TxnContext,
  request: Extract<TxnRequest, { kind: 'list' }>['request'],
): ListedTransaction[] {
  const states = new Set(request.stateFilters)
  const producers = new Set(request.producerIdFilters)
  const found: ListedTransaction[] = []
  for (const [transactionalId, transaction] of state.hard.transactions) {
    const { producerId, startTimestamp } = transaction
    if (producers.size > 0 && !producers.has(producerId)) continue
    if (states.size > 0 && !states.has(transaction.state)) continue
    if (request.durationFilter >= 0 && environment.now - startTimestamp <= request.durationFilter) {
      continue
    }
    found.push({ transactionalId, producerId, transactionState: transaction.state })
  }
  return found
}
