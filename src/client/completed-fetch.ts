// Holds one partition's records from a Fetch response, like CompletedFetch in the Java client.
// Batches are decoded lazily, so that a poll decodes little more than it returns.
import type { DecodedPart } from '../../protocol/records/decode-parts.ts'
import type { Codecs, DecodedRecord } from '../../protocol/records/index.ts'
import { type AbortedTransaction, createAbortedFilter } from './aborted.ts'
import { type ConsumedRecord, decodedParts } from './consume.ts'
import type { OffsetAndMetadata } from './group-offsets.ts'

/** The number of records and bytes that a poll may still return. */
export interface PollBudget {
  records: number
  /** The remaining size of keys, values and headers. */
  bytes: number
  /** True until the poll has its first record, which is returned regardless of its size. */
  isEmpty: boolean
}

export interface FetchedPartition {
  readonly partition: number
  readonly bytes: Uint8Array
  readonly aborted: readonly AbortedTransaction[]
  readonly highWatermark: number
}

export class CompletedFetch {
  readonly highWatermark: number
  /**
   * The position after everything that was returned or skipped. Transaction markers, aborted
   * records and gaps from compaction are skipped.
   */
  position: OffsetAndMetadata
  isDrained = false
  readonly #partition: number
  readonly #parts: Generator<DecodedPart, void>
  readonly #isAborted: (offset: number) => boolean
  #part: DecodedPart | undefined
  #index = 0

  constructor(answer: FetchedPartition, from: OffsetAndMetadata, codecs: Codecs) {
    this.highWatermark = answer.highWatermark
    this.position = from
    this.#partition = answer.partition
    this.#parts = decodedParts(answer.bytes, codecs)
    this.#isAborted = createAbortedFilter(answer.bytes, answer.aborted)
  }

  /**
   * Appends records to `taken` while they fit within the poll's limits. Throws ClientError if a
   * batch cannot be decoded, and the position and `taken` then reflect the records before that
   * batch.
   */
  take(budget: PollBudget, taken: ConsumedRecord[]): void {
    for (;;) {
      if (this.#part === undefined) {
        const next = this.#parts.next()
        this.isDrained = next.done === true
        if (next.done === true) return
        this.#part = next.value
      }
      const { batch, hasMore } = this.#part
      if (!this.#isAborted(batch.baseOffset) && !this.#takeOf(this.#part, budget, taken)) return
      if (!hasMore) this.#moveTo(batch.nextOffset, batch.partitionLeaderEpoch)
      this.#part = undefined
      this.#index = 0
    }
  }

  /**
   * Takes records from one decoded part. Returns false if it stopped because a record did not fit.
   */
  #takeOf({ records, batch }: DecodedPart, budget: PollBudget, taken: ConsumedRecord[]): boolean {
    const { producerId, isTransactional, isLogAppendTime } = batch
    const partition = this.#partition
    let next = this.position.offset
    for (; this.#index < records.length; this.#index++) {
      const record = records[this.#index]!
      const { offset, timestamp, sequence, key, value, headers } = record
      if (offset < next) continue
      const size = sizeOf(record)
      if (!budget.isEmpty && (budget.records <= 0 || size > budget.bytes)) break
      budget.isEmpty = false
      budget.records--
      budget.bytes -= size
      const one = {
        partition,
        offset,
        timestamp,
        sequence,
        key,
        value,
        headers,
        producerId,
        isTransactional,
      }
      taken.push(isLogAppendTime ? { ...one, isLogAppendTime } : one)
      next = offset + 1
    }
    this.#moveTo(next, batch.partitionLeaderEpoch)
    return this.#index === records.length
  }

  #moveTo(offset: number, leaderEpoch: number): void {
    if (offset > this.position.offset) this.position = { offset, leaderEpoch }
  }
}

/**
 * Returns the record's size. The minimum is 1, so that a byte limit also limits the number of empty
 * records.
 */
function sizeOf({ key, value, headers }: DecodedRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0)
  return Math.max(1, bytes)
}
