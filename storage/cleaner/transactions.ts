// Tracks transactions while compaction reads a log in order: which batches were aborted, and which
// markers are obsolete because all batches of their transaction are gone. The rules are those of
// Apache Kafka's CleanedTransactionMetadata.
import { pushAll } from '../../base/arrays.ts'
import type { BatchView } from '../../protocol/records/batch.ts'
import { CONTROL_TYPES, controlType } from '../../protocol/records/control.ts'
import type { AbortedTxn, TxnIndex } from '../segment/txn-index.ts'

interface OngoingAbort {
  readonly txn: AbortedTxn
  /** True if a batch of the transaction was seen, so its marker must be kept. */
  hasBatch: boolean
}

export class CleanedTransactionMetadata {
  /** Producers that have batches in a current transaction that is not aborted. */
  readonly #committing = new Set<number>()
  /** The aborted transactions in progress at the read position, by producer id. */
  readonly #ongoingAborts = new Map<number, OngoingAbort>()
  /** Aborted transactions that start after the read position. The next one is at the end. */
  #upcomingAborts: AbortedTxn[] = []

  /** Registers aborted transactions before their batches are read. Duplicates are harmless. */
  addAborted(txns: readonly AbortedTxn[]): void {
    if (txns.length === 0) return
    pushAll(this.#upcomingAborts, txns)
    this.#upcomingAborts.sort(
      (a, b) => b.firstOffset - a.firstOffset || b.lastOffset - a.lastOffset,
    )
  }

  /** Processes a data batch. Returns true if it belongs to an aborted transaction. */
  isAborted(batch: BatchView): boolean {
    this.#startAbortsUpTo(batch.lastOffset)
    if (!batch.isTransactional) return false
    const aborting = this.#ongoingAborts.get(batch.producerId)
    if (aborting === undefined) {
      this.#committing.add(batch.producerId)
      return false
    }
    aborting.hasBatch = true
    return true
  }

  /**
   * Processes a control batch. Returns true if it is empty or no batch of its transaction is left.
   * An aborted transaction that still has batches is added to `index`.
   */
  isObsoleteMarker(batch: BatchView, index?: TxnIndex): boolean {
    this.#startAbortsUpTo(batch.lastOffset)
    if (batch.recordCount === 0) return true
    const type = controlType(batch)
    if (type === CONTROL_TYPES.commit) return !this.#committing.delete(batch.producerId)
    if (type !== CONTROL_TYPES.abort) return false
    const aborting = this.#ongoingAborts.get(batch.producerId)
    this.#ongoingAborts.delete(batch.producerId)
    if (aborting?.hasBatch !== true) return true
    index?.append(aborting.txn)
    return false
  }

  #startAbortsUpTo(offset: number): void {
    for (;;) {
      const next = this.#upcomingAborts.at(-1)
      if (next === undefined || next.firstOffset > offset) return
      this.#upcomingAborts.pop()
      if (!this.#ongoingAborts.has(next.producerId)) {
        this.#ongoingAborts.set(next.producerId, { txn: next, hasBatch: false })
      }
    }
  }
}
