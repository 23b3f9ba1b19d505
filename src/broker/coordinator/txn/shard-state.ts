// The state of one transaction coordinator shard (a partition of __transaction_state), and the
// context of one operation on it, such as handling a request or a timer.
import type { Effect, DecisionContext } from '../../machine/machine.ts'
import type { EndedTransaction, TxnResponse } from './messages.ts'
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
    /**
     * For each transactional id, the producer id before its last change and the epoch before its
     * last bump. With these, a producer that retries after a lost response is not fenced. As in
     * Apache Kafka, the previous epoch is not stored in the log.
     */
    readonly before: Map<string, { readonly producerId: number; readonly epoch: number }>
    /** Whether the next check for timed-out transactions is scheduled. */
    isTimeoutCheckScheduled: boolean
  }
}

/** The configuration and feature levels that the coordinator's operations can read. */
export interface TxnImage {
  readonly transactionVersion: number
  readonly timeoutCheckIntervalMs: number
  readonly expirationMs: number
  readonly expirationCheckIntervalMs: number
  /** Exempts a transactional id from expiry. */
  readonly isInUse?: ((transactionalId: string) => boolean) | undefined
  /**
   * The maximum size of the records that one operation writes, which is max.message.bytes of
   * __transaction_state.
   */
  readonly maxBatchBytes: number
}

export interface TxnContext {
  readonly state: TxnState
  readonly environment: DecisionContext<TxnImage>
  readonly records: TxnRecord[]
  /** An upper bound on the size of `records` in the log. */
  bytes: number
  readonly effects: Effect<number, TxnResponse, EndedTransaction>[]
}

export function createTxnState(): TxnState {
  return {
    hard: { transactions: new Map() },
    soft: { before: new Map(), isTimeoutCheckScheduled: false },
  }
}

/**
 * Writes a state transition and returns the transaction as written. Fields that `to` omits keep
 * their values, except for previousProducerId and lastUpdateTimestamp. Record version 0 resets the
 * fields that it cannot store. If `epochBefore` is given, it is remembered as the previous epoch,
 * so that a retry with that epoch is recognized.
 */
export function writeTransition(
  context: TxnContext,
  transactionalId: string,
  { from, to, epochBefore }: Change,
): Transaction {
  const { now, image } = context.environment
  const { before } = context.state.soft
  const epoch = epochBefore ?? before.get(transactionalId)?.epoch ?? NO_EPOCH
  before.set(transactionalId, { producerId: from.producerId, epoch })
  const changed = { ...from, previousProducerId: from.producerId, lastUpdateTimestamp: now, ...to }
  const version = image.transactionVersion >= 1 ? 1 : 0
  const value = version === 1 ? changed : { ...changed, ...ONLY_IN_VERSION_1 }
  context.records.push({ transactionalId, value, version })
  context.bytes += sizeBound(transactionalId, value.partitions)
  return value
}

/**
 * Returns whether another record fits into the batch that the current operation writes. The log
 * rejects a batch that is too large.
 */
export function fitsInBatch(
  { bytes, environment }: TxnContext,
  transactionalId: string,
  partitions: readonly TopicPartitions[],
): boolean {
  return bytes + sizeBound(transactionalId, partitions) <= environment.image.maxBatchBytes
}

/** Returns an upper bound on the record's size in a batch, in bytes. */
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

/**
 * Returns the producer id before the last change and the epoch before the last bump. Each is -1 if
 * it is unknown.
 */
export function previousProducer(
  { state }: TxnContext,
  transactionalId: string,
): { readonly producerId: number; readonly epoch: number } {
  const known = state.soft.before.get(transactionalId)
  if (known !== undefined) return known
  const stored = state.hard.transactions.get(transactionalId)?.previousProducerId
  return { producerId: stored ?? NO_PRODUCER_ID, epoch: NO_EPOCH }
}

/**
 * Requests the markers of a transaction that is ending. They are sent after the records of the
 * current operation are committed.
 */
export function sendMarkers(
  context: TxnContext,
  transactionalId: string,
  ending: Transaction,
  exceededTimeoutMs?: number,
): void {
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
    ...(exceededTimeoutMs !== undefined && { exceededTimeoutMs }),
  }
  context.effects.push({ kind: 'send', message })
}

export function setTimer(context: TxnContext, key: string, delayMs: number): void {
  context.effects.push({ kind: 'timer', key, at: context.environment.monotonic + delayMs })
}
