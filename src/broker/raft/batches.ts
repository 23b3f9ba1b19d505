// Parses the batches of a metadata log segment or snapshot in memory. It separates control records
// from data records and finds where the valid bytes end.
import {
  BatchView,
  checkBatch,
  type ControlRecord,
  controlRecords,
  RecordCursor,
} from '../../../protocol/records/index.ts'

export interface DataRecord {
  readonly value: Uint8Array
  /** The path of the file that the record was read from. */
  readonly file: string
  readonly offset: number
  readonly epoch: number
  /** The maximum timestamp of the record's batch. */
  readonly timestampMs: number
}

export interface BatchVisitor {
  data(record: DataRecord): void
  control(record: ControlRecord, offset: number): void
  /** Called after each batch. The view is valid only during the call. */
  batch(batch: BatchView): void
}

/** Thrown if a metadata file is corrupt or contains data that no Kafka node would write. */
export class UnreadableMetadata extends Error {
  override readonly name = 'UnreadableMetadata'
}

/**
 * Visits all valid batches. Returns bytes.length, or the position of the first incomplete or
 * corrupt batch.
 */
export function visitBatches(bytes: Uint8Array, path: string, visitor: BatchVisitor): number {
  const batch = new BatchView(bytes)
  const cursor = new RecordCursor()
  let at = 0
  while (at < bytes.length && checkBatch(bytes, at, bytes.length) === undefined) {
    batch.at(bytes, at)
    if (batch.codec !== 0)
      throw new UnreadableMetadata(`${path} has an unexpected compressed batch at byte ${at}`)
    if (batch.isControl) visitControl(batch, path, visitor)
    else visitData(batch, cursor, { path, visitor })
    visitor.batch(batch)
    at = batch.end
  }
  return at
}

function visitControl(batch: BatchView, path: string, visitor: BatchVisitor): void {
  const records = controlRecords(batch)
  if (records === undefined) {
    throw new UnreadableMetadata(`${path} has a malformed control batch at byte ${batch.start}`)
  }
  for (const [i, record] of records.entries()) visitor.control(record, batch.baseOffset + i)
}

function visitData(
  batch: BatchView,
  cursor: RecordCursor,
  to: { readonly path: string; readonly visitor: BatchVisitor },
): void {
  const { baseOffset, partitionLeaderEpoch: epoch, maxTimestamp: timestampMs } = batch
  cursor.at(batch.buffer, batch.recordsStart, batch.end, batch.recordCount)
  while (cursor.next()) {
    const value = batch.buffer.subarray(cursor.valueStart, cursor.valueStart + cursor.valueLength)
    to.visitor.data({
      value,
      file: to.path,
      offset: baseOffset + cursor.offsetDelta,
      epoch,
      timestampMs,
    })
  }
  if (cursor.fault === undefined) return
  throw new UnreadableMetadata(
    `${to.path} has an invalid batch at byte ${batch.start}: ${cursor.fault}`,
  )
}
