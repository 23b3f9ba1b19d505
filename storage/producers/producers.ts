// The in-memory state of a log's idempotent and transactional producers (KIP-98): each one's epoch,
// last five batches and open transaction. `validate` checks a batch that a client or coordinator
// wants to append, and `apply` records a batch that was appended or replayed. producer-state.ts
// persists this state.
import type { BatchView } from '../../protocol/records/batch.ts'
import { CONTROL_TYPES } from '../../protocol/records/control.ts'
import { int16At, int32At } from '../../protocol/records/int.ts'
import { addTimestamp, RecordCursor } from '../../protocol/records/record.ts'

const BATCHES_TO_RETAIN = 5
const NO_EPOCH = -1
const MAX_EPOCH = 0x7fff
const MAX_SEQUENCE = 0x7fff_ffff

export interface ProducerBatch {
  readonly lastSequence: number
  readonly lastOffset: number
  readonly offsetDelta: number
  readonly timestamp: number
}

export interface ProducerEntry {
  readonly producerId: number
  epoch: number
  coordinatorEpoch: number
  /** The timestamp of the last batch or marker, in milliseconds. */
  lastTimestamp: number
  /** undefined if no transaction is open. */
  currentTxnFirstOffset: number | undefined
  /** The latest batches in `epoch`, oldest first, at most BATCHES_TO_RETAIN. */
  readonly batches: ProducerBatch[]
  /**
   * True if the entry was loaded from a snapshot, which holds only the last batch, and its epoch
   * has not changed since.
   */
  isPartial?: boolean
}

/** The batches among a producer's last five that its snapshot did not keep. */
export interface UnretainedBatches {
  /** Base offset of the oldest retained batch. */
  readonly endOffset: number
  readonly count: number
}

export interface CompletedTxn {
  readonly producerId: number
  readonly firstOffset: number
  /** The offset of the transaction marker. */
  readonly lastOffset: number
  readonly isAborted: boolean
}

type ProducerError =
  | 'INVALID_PRODUCER_EPOCH'
  | 'OUT_OF_ORDER_SEQUENCE_NUMBER'
  | 'INVALID_TXN_STATE'
  | 'TRANSACTION_COORDINATOR_FENCED'

export type ProducerVerdict =
  | { readonly kind: 'accepted' }
  /** A retry of one of the last five batches, which gets the same response as the first time. */
  | { readonly kind: 'duplicate'; readonly batch: ProducerBatch }
  | {
      readonly kind: 'error'
      readonly error: ProducerError
      /**
       * Set if the batch may be a retry of one that is too old to be in the producer state. The log
       * is then searched for the original (log/sequence-search.ts).
       */
      readonly unretained?: UnretainedBatches
    }

/** The source of an append. Followers do not validate, because their leader already has. */
export type AppendOrigin = 'client' | 'coordinator'

/** The result of verifying a producer with the transaction coordinator (KIP-890). */
export interface Verification {
  readonly supportsEpochBump: boolean
  readonly lowestSequence: number
}

interface OpenTxn {
  readonly producerId: number
  readonly firstOffset: number
}

const ACCEPTED: ProducerVerdict = { kind: 'accepted' }
const STALE_EPOCH: ProducerVerdict = { kind: 'error', error: 'INVALID_PRODUCER_EPOCH' }
const OUT_OF_ORDER = { kind: 'error', error: 'OUT_OF_ORDER_SEQUENCE_NUMBER' } as const
const BAD_TXN_STATE: ProducerVerdict = { kind: 'error', error: 'INVALID_TXN_STATE' }
const FENCED: ProducerVerdict = { kind: 'error', error: 'TRANSACTION_COORDINATOR_FENCED' }

/** Shared by all logs without producers or transactions, which saves memory with many logs. */
const NO_ENTRIES: ReadonlyMap<number, ProducerEntry> = new Map()
const NO_OPEN_TXNS: ReadonlyMap<number, OpenTxn> = new Map()
const NO_COMPLETED_TXNS: ReadonlyMap<number, CompletedTxn> = new Map()

export class Producers {
  #entries = NO_ENTRIES as Map<number, ProducerEntry>
  /** Open transactions by first offset, which is also the insertion order. */
  #ongoing = NO_OPEN_TXNS as Map<number, OpenTxn>
  /** Completed transactions whose marker is not below the high watermark yet, by first offset. */
  #unreplicated = NO_COMPLETED_TXNS as Map<number, CompletedTxn>

  get size(): number {
    return this.#entries.size
  }

  get(producerId: number): ProducerEntry | undefined {
    return this.#entries.get(producerId)
  }

  entries(): IterableIterator<ProducerEntry> {
    return this.#entries.values()
  }

  /** Validates a data batch before it is appended, with the checks in the same order as Kafka's. */
  validate(batch: BatchView, origin: AppendOrigin, verification?: Verification): ProducerVerdict {
    if (!batch.hasProducerId) return ACCEPTED
    const entry = this.#entries.get(batch.producerId)
    if (entry !== undefined && origin === 'client') {
      const duplicate = findDuplicate(entry, batch)
      if (duplicate !== undefined) return { kind: 'duplicate', batch: duplicate }
    }
    if (entry !== undefined && batch.producerEpoch < entry.epoch) return STALE_EPOCH
    if (origin === 'client' && !isNextSequence(entry, batch, verification)) {
      const unretained = entry === undefined ? undefined : unretainedBefore(entry, batch)
      return unretained === undefined ? OUT_OF_ORDER : { ...OUT_OF_ORDER, unretained }
    }
    if (entry?.currentTxnFirstOffset !== undefined && !batch.isTransactional) return BAD_TXN_STATE
    return ACCEPTED
  }

  /**
   * Validates a transaction marker. In `transactionVersion` 2 each marker bumps the epoch
   * (KIP-890).
   */
  validateMarker(
    producerId: number,
    producerEpoch: number,
    marker: { readonly coordinatorEpoch: number; readonly transactionVersion: number },
  ): ProducerVerdict {
    const entry = this.#entries.get(producerId)
    if (entry === undefined) return ACCEPTED
    if (producerEpoch < entry.epoch) return STALE_EPOCH
    if (marker.transactionVersion >= 2 && producerEpoch === entry.epoch) {
      const isRetry = entry.currentTxnFirstOffset === undefined || producerEpoch === MAX_EPOCH
      if (!isRetry) return STALE_EPOCH
    }
    return entry.coordinatorEpoch > marker.coordinatorEpoch ? FENCED : ACCEPTED
  }

  /**
   * Updates the producer state with a batch whose offsets have been assigned. If the batch is a
   * transaction marker, returns the open transaction that it ends, if any.
   */
  apply(batch: BatchView): CompletedTxn | undefined {
    if (!batch.hasProducerId) return undefined
    if (batch.isControl) {
      const marker = endTxnMarker(batch)
      return marker === undefined ? undefined : this.#applyMarker(batch, marker)
    }
    const entry = this.#entryFor(batch)
    if (entry.batches.length === BATCHES_TO_RETAIN) entry.batches.shift()
    entry.batches.push({
      lastSequence: batch.lastSequence,
      lastOffset: batch.lastOffset,
      offsetDelta: batch.lastOffsetDelta,
      timestamp: batch.maxTimestamp,
    })
    entry.lastTimestamp = batch.maxTimestamp
    if (batch.isTransactional && entry.currentTxnFirstOffset === undefined) {
      const firstOffset = batch.baseOffset
      entry.currentTxnFirstOffset = firstOffset
      this.#addOpenTxn({ producerId: entry.producerId, firstOffset })
    }
    return undefined
  }

  /**
   * Returns the last stable offset just after `completed` ends, given the other open transactions.
   */
  lastStableOffset(completed: CompletedTxn): number {
    for (const txn of this.#ongoing.values()) {
      if (txn.producerId !== completed.producerId) return txn.firstOffset
    }
    return completed.lastOffset + 1
  }

  /**
   * Returns the first offset of the oldest transaction that read_committed consumers cannot pass.
   */
  firstUnstableOffset(): number | undefined {
    let first: number | undefined
    for (const firstOffset of this.#ongoing.keys()) {
      first = firstOffset
      break
    }
    for (const firstOffset of this.#unreplicated.keys()) {
      if (first === undefined || firstOffset < first) first = firstOffset
    }
    return first
  }

  onHighWatermark(highWatermark: number): void {
    if (this.#unreplicated.size === 0) return
    for (const [firstOffset, txn] of this.#unreplicated) {
      if (txn.lastOffset < highWatermark) this.#unreplicated.delete(firstOffset)
    }
  }

  /** Removes producers that have no open transaction and were inactive for `expirationMs`. */
  expire(now: number, expirationMs: number, activeAt?: (entry: ProducerEntry) => number): void {
    for (const [producerId, entry] of this.#entries) {
      if (isExpired(entry, now, expirationMs, activeAt?.(entry))) this.#entries.delete(producerId)
    }
  }

  /**
   * Sets each open transaction's first offset to the result of `firstOf`. If the result is
   * undefined, the transaction is no longer open.
   */
  restateTxns(firstOf: (entry: ProducerEntry, firstOffset: number) => number | undefined): void {
    if (this.#ongoing.size === 0) return
    const open: OpenTxn[] = []
    for (const { producerId, firstOffset: before } of this.#ongoing.values()) {
      const entry = this.#entries.get(producerId)!
      const firstOffset = firstOf(entry, before)
      entry.currentTxnFirstOffset = firstOffset
      if (firstOffset !== undefined) open.push({ producerId, firstOffset })
    }
    this.#ongoing = NO_OPEN_TXNS as Map<number, OpenTxn>
    this.#addOpenTxns(open)
  }

  /** Replaces the whole state with the unexpired entries of a snapshot. */
  load(entries: readonly ProducerEntry[], now: number, expirationMs: number): void {
    this.clear()
    const open: OpenTxn[] = []
    for (const entry of entries) {
      if (isExpired(entry, now, expirationMs)) continue
      entry.isPartial = true
      this.#add(entry)
      const firstOffset = entry.currentTxnFirstOffset
      if (firstOffset !== undefined) open.push({ producerId: entry.producerId, firstOffset })
    }
    this.#addOpenTxns(open)
  }

  clear(): void {
    this.#entries = NO_ENTRIES as Map<number, ProducerEntry>
    this.#ongoing = NO_OPEN_TXNS as Map<number, OpenTxn>
    this.#unreplicated = NO_COMPLETED_TXNS as Map<number, CompletedTxn>
  }

  #add(entry: ProducerEntry): void {
    if (this.#entries === NO_ENTRIES) this.#entries = new Map()
    this.#entries.set(entry.producerId, entry)
  }

  #addOpenTxns(open: OpenTxn[]): void {
    open.sort((a, b) => a.firstOffset - b.firstOffset)
    for (const txn of open) this.#addOpenTxn(txn)
  }

  #addOpenTxn(txn: OpenTxn): void {
    if (this.#ongoing === NO_OPEN_TXNS) this.#ongoing = new Map()
    this.#ongoing.set(txn.firstOffset, txn)
  }

  #applyMarker(batch: BatchView, marker: EndTxnMarker): CompletedTxn | undefined {
    const entry = this.#entryFor(batch)
    const firstOffset = entry.currentTxnFirstOffset
    entry.coordinatorEpoch = marker.coordinatorEpoch
    entry.lastTimestamp = marker.timestamp
    entry.currentTxnFirstOffset = undefined
    if (firstOffset === undefined) return undefined
    const completed = {
      producerId: entry.producerId,
      firstOffset,
      lastOffset: batch.baseOffset,
      isAborted: marker.isAbort,
    }
    this.#ongoing.delete(firstOffset)
    if (this.#unreplicated === NO_COMPLETED_TXNS) this.#unreplicated = new Map()
    this.#unreplicated.set(firstOffset, completed)
    return completed
  }

  /** Returns the entry for the batch's producer. A change of epoch clears its retained batches. */
  #entryFor(batch: BatchView): ProducerEntry {
    const producerId = batch.producerId
    const epoch = batch.producerEpoch
    let entry = this.#entries.get(producerId)
    if (entry === undefined) {
      entry = {
        producerId,
        epoch,
        coordinatorEpoch: -1,
        lastTimestamp: -1,
        currentTxnFirstOffset: undefined,
        batches: [],
      }
      this.#add(entry)
    } else if (entry.epoch !== epoch) {
      entry.epoch = epoch
      entry.batches.length = 0
      entry.isPartial = false
    }
    return entry
  }
}

/** The first sequence number of a retained batch; sequence numbers wrap to 0. */
export function firstSequenceOf(batch: ProducerBatch): number {
  const first = batch.lastSequence - batch.offsetDelta
  return first >= 0 ? first : first + MAX_SEQUENCE + 1
}

function findDuplicate(entry: ProducerEntry, batch: BatchView): ProducerBatch | undefined {
  if (batch.producerEpoch !== entry.epoch) return undefined
  const first = batch.baseSequence
  const last = batch.lastSequence
  for (const known of entry.batches) {
    if (known.lastSequence === last && firstSequenceOf(known) === first) return known
  }
  return undefined
}

/**
 * Returns the number and end offset of the producer's batches that the snapshot did not keep, if
 * `batch` could be a retry of one of them. Otherwise returns undefined.
 */
function unretainedBefore(entry: ProducerEntry, batch: BatchView): UnretainedBatches | undefined {
  const oldest = entry.batches[0]
  const count = BATCHES_TO_RETAIN - entry.batches.length
  if (entry.isPartial !== true || oldest === undefined || count === 0) return undefined
  if (batch.producerEpoch !== entry.epoch || batch.lastSequence >= firstSequenceOf(oldest)) {
    return undefined
  }
  return { endOffset: oldest.lastOffset - oldest.offsetDelta, count }
}

function isNextSequence(
  entry: ProducerEntry | undefined,
  batch: BatchView,
  verification: Verification | undefined,
): boolean {
  const first = batch.baseSequence
  const lastBatch = entry?.batches.at(-1)
  if (verification !== undefined) {
    if (verification.supportsEpochBump && first !== 0 && lastBatch === undefined) return false
    if (first > verification.lowestSequence) return false
  }
  const epoch = entry?.epoch ?? NO_EPOCH
  if (epoch === NO_EPOCH) return true
  if (batch.producerEpoch !== epoch) return first === 0
  const last = lastBatch?.lastSequence ?? -1
  return first === last + 1 || (first === 0 && last === MAX_SEQUENCE)
}

function isExpired(
  entry: ProducerEntry,
  now: number,
  expirationMs: number,
  activeAt = entry.lastTimestamp,
): boolean {
  return entry.currentTxnFirstOffset === undefined && now - activeAt >= expirationMs
}

/** A transaction marker: the single record of the control batch that ends a transaction. */
export interface EndTxnMarker {
  readonly isAbort: boolean
  readonly coordinatorEpoch: number
  /** The marker's timestamp in milliseconds. */
  readonly timestamp: number
}

/**
 * The transaction marker in a control batch; undefined for control batches of other kinds.
 *
 *   key: i16 version 0 | i16 type (0 abort, 1 commit).  value: i16 version 0 | i32 coordinatorEpoch
 */
export function endTxnMarker(batch: BatchView): EndTxnMarker | undefined {
  if (batch.recordCount < 1 || batch.codec !== 0) return undefined
  const cursor = new RecordCursor()
  cursor.at(batch.buffer, batch.recordsStart, batch.end, batch.recordCount)
  if (!cursor.next() || cursor.keyLength < 4 || cursor.valueLength < 6) return undefined
  const type = int16At(cursor.bytes, cursor.keyStart + 2)
  if (type !== CONTROL_TYPES.abort && type !== CONTROL_TYPES.commit) return undefined
  return {
    isAbort: type === CONTROL_TYPES.abort,
    coordinatorEpoch: int32At(cursor.bytes, cursor.valueStart + 2),
    timestamp: batch.isLogAppendTime
      ? batch.maxTimestamp
      : addTimestamp(batch.baseTimestamp, cursor.timestampDelta),
  }
}
