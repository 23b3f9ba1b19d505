// Holds one partition's records from a Fetch response, like CompletedFetch in the Java client.
// Batches are decoded lazily, so that a poll decodes little more than it returns.
import {
  type DecodedPart,
  decodePart,
  readParts,
  type RecordsPart,
} from '../../../protocol/records/decode-parts.ts'
import { BatchView, type Codecs, nextBatch } from '../../../protocol/records/index.ts'
import { type AbortedTransaction, createAbortedFilter } from './aborted.ts'
import { ClientError } from '../errors.ts'
import type { OffsetAndMetadata } from '../admin/group-offsets.ts'
import {
  type ConsumedRecord,
  headerOf,
  recordOf,
  RecordView,
  sizeOf,
} from '../records/record-view.ts'

export const MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024

/** The number of records and bytes that a poll may still return. */
export interface PollBudget {
  records: number
  /** The remaining size of keys, values and headers. */
  bytes: number
  /** True until the poll has its first record, which is returned regardless of its size. */
  isEmpty: boolean
  /** If true, the records are returned as RecordView objects. */
  readonly asViews?: boolean
  /**
   * If true, the budget is used up after each part of a large compressed batch, even if that part
   * was skipped. The caller can then let other work run before it continues.
   */
  readonly isStepwise?: boolean
}

export interface FetchedPartition {
  readonly partition: number
  readonly bytes: Uint8Array
  readonly aborted: readonly AbortedTransaction[]
  readonly highWatermark: number
  /** Records from this offset on are skipped. Default: no limit. */
  readonly end?: number
}

export class CompletedFetch {
  readonly highWatermark: number
  /**
   * The position after everything that was returned or skipped. Transaction markers, aborted
   * records and gaps from compaction are skipped.
   */
  position: OffsetAndMetadata
  /** The position after the last complete batch, where the next Fetch starts. */
  readonly next: OffsetAndMetadata
  readonly sizeInBytes: number
  isDrained = false
  readonly #end: number
  readonly #partition: number
  readonly #parts: Generator<RecordsPart, void>
  readonly #isAborted: (offset: number) => boolean
  #currentPart: RecordsPart | undefined
  /** Whether the cursor of the current part is on a record that did not fit into the last poll. */
  #hasDeferredRecord = false

  constructor(response: FetchedPartition, from: OffsetAndMetadata, codecs: Codecs) {
    this.highWatermark = response.highWatermark
    this.position = from
    this.next = positionAfter(response.bytes, from)
    this.sizeInBytes = response.bytes.length
    this.#end = response.end ?? Infinity
    this.#partition = response.partition
    this.#parts = recordsParts(response.bytes, codecs)
    this.#isAborted = createAbortedFilter(response.bytes, response.aborted)
  }

  /**
   * Appends records to `taken` while they fit within the poll's limits. The first record of a poll
   * is always taken. Throws ClientError if a batch cannot be decoded. The position and `taken` then
   * reflect the records that were read before the error.
   */
  take(budget: PollBudget, taken: ConsumedRecord[]): void {
    for (;;) {
      if (this.#currentPart === undefined) {
        const next = this.#parts.next()
        this.isDrained = next.done === true
        if (next.done === true) return
        this.#currentPart = next.value
      }
      const { batch, hasMore } = this.#currentPart
      if (
        !this.#isAborted(batch.baseOffset) &&
        !this.#takeFromPart(this.#currentPart, budget, taken)
      )
        return
      if (!hasMore) this.#moveTo(batch.nextOffset, batch.partitionLeaderEpoch)
      this.#currentPart = undefined
      if (hasMore && budget.isStepwise === true) {
        budget.isEmpty = false
        budget.records = 0
        return
      }
    }
  }

  /**
   * Takes records from one decoded part. Returns false if it stopped because a record did not fit.
   */
  #takeFromPart(part: RecordsPart, budget: PollBudget, taken: ConsumedRecord[]): boolean {
    const { records } = part
    const header = headerOf(part, this.#partition)
    let next = this.position.offset
    let isHeld = this.#hasDeferredRecord
    while (isHeld || records.next()) {
      isHeld = false
      const offset = header.baseOffset + records.offsetDelta
      if (offset < next || offset >= this.#end) continue
      const record = budget.asViews ? new RecordView(header, records) : recordOf(header, records)
      // The minimum is 1, so that a byte limit also limits the number of empty records.
      const size = Math.max(1, sizeOf(records))
      isHeld = !budget.isEmpty && (budget.records <= 0 || size > budget.bytes)
      if (isHeld) break
      budget.isEmpty = false
      budget.records--
      budget.bytes -= size
      taken.push(record)
      next = offset + 1
    }
    this.#hasDeferredRecord = isHeld
    this.#moveTo(next, part.batch.partitionLeaderEpoch)
    throwIfInvalid(part)
    return !isHeld
  }

  #moveTo(offset: number, leaderEpoch: number): void {
    if (offset > this.position.offset) this.position = { offset, leaderEpoch }
  }
}

function positionAfter(bytes: Uint8Array, from: OffsetAndMetadata): OffsetAndMetadata {
  let last = -1
  for (let at = 0, size; (size = nextBatch(bytes, at, bytes.length)) > 0; at += size) last = at
  if (last < 0) return from
  const { nextOffset: offset, partitionLeaderEpoch: leaderEpoch } = new BatchView(bytes, last)
  return offset > from.offset ? { offset, leaderEpoch } : from
}

/**
 * Decodes the complete batches in `bytes`, ignoring a truncated last batch. Throws ClientError if a
 * batch is invalid.
 */
export function* decodedParts(bytes: Uint8Array, codecs: Codecs): Generator<DecodedPart, void> {
  for (const part of recordsParts(bytes, codecs)) {
    const decoded = decodePart(part)
    throwIfInvalid(part)
    yield decoded
  }
}

function throwIfInvalid({ records }: RecordsPart): void {
  if (records.fault !== undefined) throw new ClientError('BAD_BATCH', records.fault)
}

/** Like `decodedParts`, but leaves it to the caller to read the records from a cursor. */
function* recordsParts(bytes: Uint8Array, codecs: Codecs): Generator<RecordsPart, void> {
  const fault = yield* readParts(bytes, codecs, MAX_DECOMPRESSED_BYTES)
  if (fault !== undefined) throw new ClientError('BAD_BATCH', fault.reason)
}
