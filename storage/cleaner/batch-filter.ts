// Decides what compaction keeps of one batch: all of it, some records under the same offsets, an
// empty batch, or nothing. The rules are Apache Kafka's (Cleaner, MemoryRecords.filterTo, KIP-98
// and KIP-534). The input bytes are never modified. A batch that decompresses to a large size is
// read in chunks, and read a second time if it must be rewritten.
import type { BatchView } from '../../protocol/records/batch.ts'
import type { Codecs } from '../../protocol/records/compression/codecs.ts'
import { type RecordBytes, smallRecordBytes } from '../../protocol/records/decode.ts'
import { RecordCursor } from '../../protocol/records/record.ts'
import { streamRecords } from '../../protocol/records/record-stream.ts'
import { batchWith, rewriteRecords, timestampOf } from '../../protocol/records/rewrite.ts'
import type { Producers } from '../producers/producers.ts'
import type { TxnIndex } from '../segment/txn-index.ts'
import type { OffsetMap } from './offset-map.ts'
import { attributesWith, emptyBatch, KeptRecords } from './rewrite.ts'
import type { CleanedTransactionMetadata } from './transactions.ts'

export interface FilterRules {
  readonly map: OffsetMap
  readonly transactions: CleanedTransactionMetadata
  readonly producers: Producers
  readonly highWatermark: () => number
  /**
   * The wall-clock time of this compaction. Tombstones and markers are kept for `deleteRetentionMs`
   * from then.
   */
  readonly now: number
  readonly deleteRetentionMs: number
  readonly codecs: Codecs
  readonly maxDecompressedBytes: number
}

export interface FilterCounts {
  recordsRead: number
  recordsKept: number
  /** The records that were dropped because they have no key. */
  keylessRecords: number
}

export class BatchFilter {
  readonly #rules: FilterRules
  readonly #counts: FilterCounts
  readonly #cursor = new RecordCursor()
  readonly #kept = new KeptRecords()

  constructor(rules: FilterRules, counts: FilterCounts) {
    this.#rules = rules
    this.#counts = counts
  }

  /** Returns the records for `filter`, or undefined if the batch needs `filterInChunks`. */
  smallRecordBytes(batch: BatchView): RecordBytes | undefined {
    return smallRecordBytes(batch, this.#rules.codecs, this.#rules.maxDecompressedBytes)
  }

  /**
   * Returns the bytes to keep (those of `batch` itself if unchanged), undefined to drop the batch,
   * or a string that says why its records cannot be read. Aborted transactions that still have
   * batches are added to `index`.
   */
  filter(batch: BatchView, records: RecordBytes, index: TxnIndex): Uint8Array | string | undefined {
    const { isOver, horizon, dropsAll } = this.#transactionStatus(batch, index)
    const kept = this.#kept
    kept.clear()
    if (!dropsAll) {
      const fault = this.#filterRecords(batch, records, horizon)
      if (fault !== undefined) return fault
    }
    this.#counts.recordsKept += kept.count
    if (kept.count === 0) return this.#shouldKeepEmpty(batch) ? emptyBatch(batch) : undefined
    const needsHorizon = kept.hasTombstone || (isOver && batch.isControl)
    const newHorizon = horizon ?? (needsHorizon ? this.#newHorizon() : undefined)
    if (kept.count === batch.recordCount && newHorizon === horizon) return bytesOf(batch)
    // A batch that cannot be rewritten (timestamps beyond 2^53) is kept unchanged.
    return kept.rewrite(batch, newHorizon, this.#rules.codecs) ?? bytesOf(batch)
  }

  /** Like `filter`, but processes one chunk of records per step. */
  *filterInChunks(
    batch: BatchView,
    index: TxnIndex,
  ): Generator<void, Uint8Array | string | undefined> {
    const { maxDecompressedBytes: maxBytes } = this.#rules
    const { horizon, dropsAll } = this.#transactionStatus(batch, index)
    const kept = { count: 0, hasTombstone: false, earliest: Infinity, latest: -Infinity, first: -1 }
    const cursor = new RecordCursor()
    const look = (): boolean => {
      while (cursor.next()) {
        if (!this.#shouldKeep(batch, cursor, horizon)) {
          if (isKeyless(cursor)) this.#counts.keylessRecords++
          continue
        }
        const timestamp = timestampOf(batch, cursor)
        if (kept.count++ === 0) kept.first = timestamp
        kept.earliest = Math.min(kept.earliest, timestamp)
        kept.latest = Math.max(kept.latest, timestamp)
        if (cursor.valueLength < 0) kept.hasTombstone = true
      }
      return true
    }
    const fault = dropsAll ? undefined : yield* streamRecords(batch, cursor, { maxBytes }, look)
    if (fault !== undefined || cursor.fault !== undefined) return fault ?? cursor.fault
    this.#counts.recordsKept += kept.count
    if (kept.count === 0) return this.#shouldKeepEmpty(batch) ? emptyBatch(batch) : undefined
    const newHorizon = horizon ?? (kept.hasTombstone ? this.#newHorizon() : undefined)
    if (kept.count === batch.recordCount && newHorizon === horizon) return bytesOf(batch)
    const base = newHorizon ?? kept.first
    const isWritable = [kept.earliest, kept.latest].every((t) => Number.isSafeInteger(t - base))
    if (!isWritable) return bytesOf(batch)
    const written = yield* rewriteRecords(batch, {
      codec: batch.codec,
      maxBytes,
      baseTimestamp: base,
      isDense: false,
      keeps: (record) => this.#shouldKeep(batch, record, horizon),
    })
    if (typeof written === 'string') return written
    return batchWith(batch, written.records, {
      attributes: attributesWith(batch, newHorizon),
      baseTimestamp: base,
      maxTimestamp: batch.isLogAppendTime ? undefined : Math.max(-1, kept.latest),
      count: written.count,
      lastOffsetDelta: batch.lastOffsetDelta,
    })
  }

  /** Determines whether the batch's transaction, if any, allows it to be dropped. */
  #transactionStatus(
    batch: BatchView,
    index: TxnIndex,
  ): {
    readonly isOver: boolean
    readonly horizon: number | undefined
    readonly dropsAll: boolean
  } {
    const { transactions, now } = this.#rules
    const isOver = batch.isControl
      ? transactions.isObsoleteMarker(batch, index)
      : transactions.isAborted(batch)
    const horizon = batch.hasDeleteHorizon ? batch.baseTimestamp : undefined
    this.#counts.recordsRead += batch.recordCount
    // A marker stays until its delete horizon, so that slow consumers see how the transaction
    // ended.
    const dropsAll = isOver && (!batch.isControl || (horizon !== undefined && horizon <= now))
    return { isOver, horizon, dropsAll }
  }

  #filterRecords(
    batch: BatchView,
    bytes: RecordBytes,
    horizon: number | undefined,
  ): string | undefined {
    if (!ArrayBuffer.isView(bytes)) return bytes.reason
    const cursor = this.#cursor.at(bytes, 0, bytes.length, batch.recordCount)
    while (cursor.next()) {
      if (batch.isControl || this.#shouldKeep(batch, cursor, horizon)) {
        this.#kept.add(cursor, timestampOf(batch, cursor))
      } else if (isKeyless(cursor)) this.#counts.keylessRecords++
    }
    return cursor.fault
  }

  /** Whether to keep the cursor's current record. */
  #shouldKeep(
    { baseOffset }: BatchView,
    record: RecordCursor,
    horizon: number | undefined,
  ): boolean {
    const { map, now } = this.#rules
    const { bytes, keyStart, keyLength, valueLength } = record
    const offset = baseOffset + record.offsetDelta
    if (offset > map.latestOffset) return true
    if (keyLength < 0) return false
    if (valueLength < 0 && horizon !== undefined && now >= horizon) return false
    return offset >= map.get(bytes, keyStart, keyLength)
  }

  /**
   * Whether to keep a batch that has no records left. A producer's last batch preserves its
   * sequence number, and the batch that ends at the high watermark preserves that offset.
   */
  #shouldKeepEmpty(batch: BatchView): boolean {
    if (batch.nextOffset === this.#rules.highWatermark()) return true
    if (!batch.hasProducerId) return false
    const entry = this.#rules.producers.get(batch.producerId)
    if (entry === undefined) return false
    const lastData = entry.batches.at(-1)?.lastOffset
    if (lastData !== undefined) return batch.lastOffset === lastData
    return batch.isControl && batch.producerEpoch === entry.epoch
  }

  /**
   * Returns the delete horizon for tombstones and markers, or undefined if they are kept forever.
   */
  #newHorizon(): number | undefined {
    const horizon = this.#rules.now + this.#rules.deleteRetentionMs
    return Number.isSafeInteger(horizon) ? horizon : undefined
  }
}

/** Compaction drops records without a key. */
function isKeyless({ keyLength }: RecordCursor): boolean {
  return keyLength < 0
}

function bytesOf(batch: BatchView): Uint8Array {
  return batch.buffer.subarray(batch.start, batch.end)
}
