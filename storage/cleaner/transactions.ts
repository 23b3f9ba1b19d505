// What becomes of transactions while a log is read from its start: whose data was aborted, and
// which markers end nothing any more because all of their transaction's batches are gone. The rules
// are Apache Kafka's. Knows the batches in their order and the aborted transactions; no file.
import { pushAll } from '../../base/arrays.ts'
import type { BatchView } from '../../protocol/records/batch.ts'
import { CONTROL_TYPES, controlType } from '../../protocol/records/control.ts'
import type { AbortedTxn, TxnIndex } from '../segment/txn-index.ts'

interface OngoingAbort {
  readonly txn: AbortedTxn
  /** A batch of it was seen, so its marker has to stay. */
  hasBatch: boolean
}

export class CleanedTransactions {
  /** Producers with data of a transaction that was not aborted. */
  readonly #committing = new Set<number>()
  /** By producer. */
  readonly #aborting = new Map<number, OngoingAbort>()
  /** Not begun yet where the reading stands; the first offsets fall, the next one is last. */
  #ahead: AbortedTxn[] = []

  /** Told before the batches that these transactions reach into; one told again does no harm. */
  addAborted(txns: readonly AbortedTxn[]): void {
    if (txns.length === 0) return
    pushAll(this.#ahead, txns)
    this.#ahead.sort((a, b) => b.firstOffset - a.firstOffset || b.lastOffset - a.lastOffset)
  }

  /** A data batch comes by; true when its records are of an aborted transaction. */
  isAborted(batch: BatchView): boolean {
    this.#begin(batch.lastOffset)
    if (!batch.isTransactional) return false
    const aborting = this.#aborting.get(batch.producerId)
    if (aborting === undefined) {
      this.#committing.add(batch.producerId)
      return false
    }
    aborting.hasBatch = true
    return true
  }

  /** A control batch comes by; true when no batch of its transaction is left, or there is no
   * marker in it. An aborted transaction of which something is left goes into `index`. */
  endsNothing(batch: BatchView, index?: TxnIndex): boolean {
    this.#begin(batch.lastOffset)
    if (batch.recordCount === 0) return true
    const type = controlType(batch)
    if (type === CONTROL_TYPES.commit) return !this.#committing.delete(batch.producerId)
    if (type !== CONTROL_TYPES.abort) return false
    const aborting = this.#aborting.get(batch.producerId)
    this.#aborting.delete(batch.producerId)
    if (aborting?.hasBatch !== true) return true
    index?.append(aborting.txn)
    return false
  }

  #begin(offset: number): void {
    for (;;) {
      const next = this.#ahead.at(-1)
      if (next === undefined || next.firstOffset > offset) return
      this.#ahead.pop()
      if (!this.#aborting.has(next.producerId)) {
        this.#aborting.set(next.producerId, { txn: next, hasBatch: false })
      }
    }
  }
}
