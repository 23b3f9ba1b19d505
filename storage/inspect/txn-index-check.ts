// Compares a transaction index (`.txnindex`, txn-index.ts) with the abort markers in its segment.
// It must list every aborted transaction that has records, and nothing else. A missing entry
// exposes aborted records to read_committed consumers.
import { int16At, int64At } from '../../protocol/records/int.ts'
import type { CompletedTxn } from '../producers/producers.ts'
import { TXN_INDEX_ENTRY_BYTES } from '../segment/txn-index.ts'
import type { Report } from './finding.ts'

/** The expected index entry for one abort marker, derived from the batches. */
export interface AbortMarker {
  readonly producerId: number
  readonly offset: number
  /** The transaction that the marker ends, or undefined if none of its records is left. */
  readonly completed: CompletedTxn | undefined
  /**
   * The highest first offset that the index entry may have. It can exceed `completed.firstOffset`
   * if the log start offset has moved.
   */
  readonly latestFirstOffset: number
  /** True if the transaction's last records are at or above the log start offset. */
  readonly isVisible: boolean
  /**
   * The valid values of the entry's last stable offset, inclusive. Several are valid, because the
   * start offsets of other open transactions can also move up with the log start offset.
   */
  readonly lastStableOffset: { readonly from: number; readonly to: number }
}

export class TxnIndexCheck {
  readonly #report: Report
  readonly #bytes: Uint8Array
  readonly #count: number
  readonly #isComplete: boolean
  /**
   * Maps a marker offset to the number of its index entry. An entry is removed when its marker is
   * checked.
   */
  readonly #byMarker = new Map<number, number>()

  /**
   * `isComplete` means that the segment was rolled or closed cleanly, so the file must be complete.
   */
  constructor(report: Report, bytes: Uint8Array, { isComplete }: { isComplete: boolean }) {
    this.#report = report
    this.#isComplete = isComplete
    this.#bytes = bytes
    this.#count = Math.floor(bytes.length / TXN_INDEX_ENTRY_BYTES)
    const surplus = bytes.length % TXN_INDEX_ENTRY_BYTES
    if (surplus > 0) {
      const position = bytes.length - surplus
      const what = `${surplus} extra bytes after the last complete entry`
      report({ position, code: 'invalid-index', severity: 'warning', remedy: 'rescan', what })
    }
    let last = -1
    for (let entry = 0; entry < this.#count; entry++) {
      const version = int16At(bytes, entry * TXN_INDEX_ENTRY_BYTES)
      const marker = this.#field(entry, 2)
      if (version !== 0) this.#reportInvalid(entry, `has unknown version ${version}`)
      if (this.#byMarker.has(marker)) this.#reportInvalid(entry, `repeats marker offset ${marker}`)
      else if (marker < last) this.#reportInvalid(entry, 'is out of order')
      last = Math.max(last, marker)
      this.#byMarker.set(marker, entry)
    }
  }

  /**
   * Checks one marker. `known` says how much of the earlier log was seen: all of it, all that was
   * not deleted or compacted, or too little to tell where the transaction started.
   */
  marker(marker: AbortMarker, known: 'all' | 'some' | 'broken'): void {
    const isExact = known === 'all'
    const { offset, producerId, completed, lastStableOffset } = marker
    const entry = this.#byMarker.get(offset)
    this.#byMarker.delete(offset)
    if (entry === undefined) {
      if (completed !== undefined && marker.isVisible) this.#reportMissing(completed)
      return
    }
    if (this.#field(entry, 0) !== producerId) {
      const named = this.#field(entry, 0)
      this.#reportInvalid(
        entry,
        `has producer ${named}, but the marker belongs to producer ${producerId}`,
      )
    }
    const first = this.#field(entry, 1)
    const firstKnown = completed?.firstOffset
    const isLate = known !== 'broken' && completed !== undefined && first > marker.latestFirstOffset
    const isEarly = isExact && (firstKnown === undefined || first < firstKnown)
    if (first > offset || isLate || isEarly) {
      const txn = firstKnown === undefined ? 'has no records' : `begins at ${firstKnown}`
      this.#reportInvalid(entry, `begins at offset ${first}, but the transaction ${txn}`)
    }
    const stable = this.#field(entry, 3)
    const isBehind = stable > offset + 1 || stable < 0
    const isOther = stable < lastStableOffset.from || stable > lastStableOffset.to
    if (isBehind || (isExact && isOther)) {
      this.#reportInvalid(
        entry,
        `has last stable offset ${stable}, expected ${lastStableOffset.from}`,
      )
    }
  }

  /** Reports entries without a marker, if every batch of the segment was seen (`isIntact`). */
  end(isIntact: boolean): void {
    if (!isIntact) return
    for (const [offset, entry] of this.#byMarker) {
      this.#reportInvalid(entry, `points to offset ${offset}, which is not an abort marker`)
    }
  }

  #reportMissing({ producerId, firstOffset, lastOffset }: CompletedTxn): void {
    const txn = `of producer ${producerId}, offsets ${firstOffset} to ${lastOffset}`
    this.#report({
      position: this.#bytes.length,
      code: 'missing-index-entry',
      severity: this.#isComplete ? 'error' : 'note',
      remedy: this.#isComplete ? 'rescan' : 'start',
      what: `the aborted transaction ${txn}, is missing`,
    })
  }

  #reportInvalid(entry: number, what: string): void {
    const position = entry * TXN_INDEX_ENTRY_BYTES
    this.#report({
      position,
      code: 'wrong-index-entry',
      severity: 'error',
      remedy: 'rescan',
      what: `entry ${entry} ${what}`,
    })
  }

  /** Reads a field: 0 is producerId, 1 firstOffset, 2 lastOffset, and 3 lastStableOffset. */
  #field(entry: number, field: 0 | 1 | 2 | 3): number {
    return int64At(this.#bytes, entry * TXN_INDEX_ENTRY_BYTES + 2 + field * 8)
  }
}
