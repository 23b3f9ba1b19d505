// The state of one transaction shard (a partition of __transaction_state) and the surroundings of
// one decision about it.
import type { Effect, Surroundings } from '../../machine/machine.ts'
import type { EndedTransaction, TxnReply } from './messages.ts'
import type { TxnRecord } from './record-codec.ts'
import {
  isEnding,
  NO_EPOCH,
  NO_PRODUCER_ID,
  type TopicPartitions,
  type Transaction,
} from './transaction.ts'

export interface TxnState {
  readonly hard: { readonly transactions: Map<string, Transaction> }
  readonly soft: {
    /** Who had the transactional id before the last change: a producer that asks again because the
     * answer was lost is not fenced. Apache Kafka's log does not hold the epoch either. */
    readonly before: Map<string, { readonly producerId: number; readonly epoch: number }>
    /** The next search for transactions that timed out is set. */
    searches: boolean
  }
}

/** The settings and feature levels that a shard obeys. */
export interface TxnImage {
  readonly transactionVersion: number
  readonly timeoutCheckIntervalMs: number
  readonly expirationMs: number
  readonly expirationCheckIntervalMs: number
  /** Most bytes of one decision's records: max.message.bytes of __transaction_state. */
  readonly maxBatchBytes: number
}

export interface TxnTurn {
  readonly state: TxnState
  readonly around: Surroundings<TxnImage>
  readonly records: TxnRecord[]
  /** At least what the records take in the log. */
  bytes: number
  readonly effects: Effect<number, TxnReply, EndedTransaction>[]
}

export function createTxnState(): TxnState {
  return {
    hard: { transactions: new Map() },
    soft: { before: new Map(), searches: false },
  }
}

/** What `to` leaves open stays as it was. Returns the transaction as it is written. `epochBefore`
 * is that of the producer whose place is taken. */
export function change(
  turn: TxnTurn,
  transactionalId: string,
  { from, to, epochBefore }: Change,
): Transaction {
  const { now, image } = turn.around
  const { before } = turn.state.soft
  const epoch = epochBefore ?? before.get(transactionalId)?.epoch ?? NO_EPOCH
  before.set(transactionalId, { producerId: from.producerId, epoch })
  const changed = { ...from, previousProducerId: from.producerId, lastUpdateTimestamp: now, ...to }
  const version = image.transactionVersion >= 1 ? 1 : 0
  const value = version === 1 ? changed : { ...changed, ...ONLY_IN_VERSION_1 }
  turn.records.push({ transactionalId, value, version })
  turn.bytes += sizeBound(transactionalId, value.partitions)
  return value
}

/** A decision is one batch, and the log takes none that is larger. */
export function fits(
  { bytes, around }: TxnTurn,
  transactionalId: string,
  partitions: readonly TopicPartitions[],
): boolean {
  return bytes + sizeBound(transactionalId, partitions) <= around.image.maxBatchBytes
}

/** At least the bytes that the record takes in a batch. */
export function sizeBound(transactionalId: string, partitions: readonly TopicPartitions[]): number {
  let bytes = 200 + 3 * transactionalId.length
  for (const one of partitions) bytes += 16 + one.topic.length + 4 * one.partitions.length
  return bytes
}

export interface Change {
  readonly from: Transaction
  readonly to: Partial<Transaction>
  readonly epochBefore?: number
}

const ONLY_IN_VERSION_1 = {
  previousProducerId: NO_PRODUCER_ID,
  nextProducerId: NO_PRODUCER_ID,
  clientVersion: 0,
}

/** Who had the transactional id before its last change. */
export function producerBefore(
  { state }: TxnTurn,
  transactionalId: string,
): { readonly producerId: number; readonly epoch: number } {
  const known = state.soft.before.get(transactionalId)
  if (known !== undefined) return known
  const stored = state.hard.transactions.get(transactionalId)?.previousProducerId
  return { producerId: stored ?? NO_PRODUCER_ID, epoch: NO_EPOCH }
}

/** Has the markers written once the decision is committed. */
export function sendMarkers(turn: TxnTurn, transactionalId: string, ending: Transaction): void {
  if (!isEnding(ending)) return
  const { producerId, producerEpoch, partitions, clientVersion, state } = ending
  const isCommit = state === 'PrepareCommit'
  const message = {
    transactionalId,
    producerId,
    producerEpoch,
    isCommit,
    clientVersion,
    partitions,
  }
  turn.effects.push({ kind: 'send', message })
}

export function arm(turn: TxnTurn, key: string, delayMs: number): void {
  turn.effects.push({ kind: 'timer', key, at: turn.around.monotonic + delayMs })
}
