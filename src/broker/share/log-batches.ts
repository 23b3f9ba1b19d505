// Finds the batches in a log read by looking only at their headers. A share partition's leader
// needs the batch boundaries, but sends the batches without decoding their records.
import { isBytes } from '../../../base/built-in-types.ts'
import {
  BatchView,
  MAGIC_AT,
  MAGIC_V2,
  nextBatch,
  RECORD_BATCH_OVERHEAD,
} from '../../../protocol/records/batch.ts'
import type { Part, RecordParts } from '../../../protocol/wire/part.ts'
import { whileInOrder } from '../../../storage/log/batch-order.ts'
import type { LogSlice } from '../../../storage/log/log-slice.ts'
import { FileRegion } from '../../../storage/segment/file-region.ts'
import type { AbortedTxn } from '../../../storage/segment/txn-index.ts'
import type { LoggedBatch } from './acquisition.ts'

export interface SentBatch extends LoggedBatch {
  readonly isControl: boolean
  readonly recordCount: number
  readonly part: number
  /** The byte position of the batch in `parts[part]` of the log slice. */
  readonly position: number
  readonly bytes: number
}

/**
 * Returns the whole batches from the start of `records` up to the one that contains `lastOffset`.
 * Stops before a damaged header, because a share group archives any offsets that it finds in no
 * batch.
 */
export function batchesIn(
  records: LogSlice,
  lastOffset: number,
  aborted: readonly AbortedTxn[],
): SentBatch[] {
  const all = allBatches(records, aborted)
  const batches: SentBatch[] = []
  for (const batch of records.parts.every(isBytes) ? all : whileInOrder(all)) {
    batches.push(batch)
    if (batch.lastOffset >= lastOffset) break
  }
  return batches
}

function* allBatches(
  records: LogSlice,
  aborted: readonly AbortedTxn[],
): Generator<SentBatch, void> {
  for (const [part, source] of records.parts.entries()) {
    const headers = new BatchHeaderReader(source)
    for (let position = 0; ;) {
      const batch = headers.at(position)
      if (batch === undefined) break
      const { baseOffset, lastOffset, isControl, recordCount, sizeInBytes: bytes } = batch
      yield {
        baseOffset,
        lastOffset,
        isControl,
        recordCount,
        isAborted: isAborted(batch, aborted),
        part,
        position,
        bytes,
      }
      position += bytes
    }
  }
}

/** Returns the bytes from batch `first` through batch `last`. */
export function partsBetween(records: LogSlice, first: SentBatch, last: SentBatch): RecordParts {
  const parts: Part[] = []
  let byteLength = 0
  for (let i = first.part; i <= last.part; i++) {
    const part = records.parts[i]!
    const from = i === first.part ? first.position : 0
    const to = i === last.part ? last.position + last.bytes : part.byteLength
    parts.push(section(part, from, to))
    byteLength += to - from
  }
  return { kind: 'parts', byteLength, parts }
}

function section(part: Part, from: number, to: number): Part {
  if (from === 0 && to === part.byteLength) return part
  return part instanceof FileRegion
    ? part.section(from, to)
    : (part as Uint8Array).subarray(from, to)
}

function isAborted(batch: BatchView, aborted: readonly AbortedTxn[]): boolean {
  if (aborted.length === 0 || !batch.isTransactional || batch.isControl) return false
  const { producerId, baseOffset } = batch
  return aborted.some(
    (txn) =>
      txn.producerId === producerId && txn.firstOffset <= baseOffset && baseOffset < txn.lastOffset,
  )
}

const WINDOW_BYTES = 8 * 1024

/** Reads the batch headers in one part of a log slice. A file region is read in small chunks. */
class BatchHeaderReader {
  readonly #part: Part
  readonly #view = new BatchView(new Uint8Array(0))
  #window = new Uint8Array(0)
  #windowStart = 0

  constructor(part: Part) {
    this.#part = part
  }

  /** Returns the batch at `position`, or undefined if no complete batch starts there. */
  at(position: number): BatchView | undefined {
    const { byteLength } = this.#part
    if (byteLength - position < RECORD_BATCH_OVERHEAD) return undefined
    if (isBytes(this.#part)) {
      if (nextBatch(this.#part, position, byteLength) === 0) return undefined
      return this.#view.at(this.#part, position)
    }
    const inWindow = position - this.#windowStart
    const isHeld = inWindow >= 0 && inWindow + RECORD_BATCH_OVERHEAD <= this.#window.length
    if (!isHeld) this.#read(position)
    const batch = this.#view.at(this.#window, position - this.#windowStart)
    const { sizeInBytes } = batch
    const isComplete = sizeInBytes >= RECORD_BATCH_OVERHEAD && position + sizeInBytes <= byteLength
    return isComplete && this.#window[batch.start + MAGIC_AT] === MAGIC_V2 ? batch : undefined
  }

  #read(position: number): void {
    const region = this.#part as FileRegion
    const length = Math.min(WINDOW_BYTES, region.byteLength - position)
    this.#window = new Uint8Array(length)
    this.#windowStart = position
    region.readInto(this.#window, 0, position, length)
  }
}
