// Checks a compacted log record by record, and updates the model with the rewritten batches.
import { BatchView } from '../../../protocol/records/batch.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { type DecodedRecord, decodeRecords } from '../../../protocol/records/decode.ts'
import type { Log } from '../../../storage/log/log.ts'
import { claim, same } from './log-checks.ts'
import { type Compaction, recordsAfter } from './log-compaction-model.ts'
import { type LogModel, type ModelBatch, type ModelRecord, timestampOf } from './log-model.ts'

const codecs = new Codecs()

export interface CompactionCheck extends Compaction {
  /** True if the cleaning finished. Otherwise each batch may be either unchanged or cleaned. */
  readonly isWhole: boolean
  /** A batch whose last offset is at or after this offset may have been lost. */
  readonly left: number
}

/** A missing batch that a power loss may have removed. */
export interface Missing {
  readonly batch: ModelBatch
  /** True if the cleaner may have removed the batch before the power loss. */
  readonly mayBeCompacted: boolean
}

/**
 * Checks the result of a cleaning. Returns the missing batches that may have been lost rather than
 * compacted away.
 */
export function checkCompacted(log: Log, model: LogModel, check: CompactionCheck): Missing[] {
  const { upTo, now } = check
  const after = recordsAfter(model, check)
  const kept = new Set<ModelBatch>()
  const missing: Missing[] = []
  let i = model.indexOf(model.start)
  const passUpTo = (base: number): void => {
    for (; (model.batches[i]?.base ?? Infinity) < base; i++) {
      const gone = model.batches[i]!
      const isOver = gone.marker === undefined || (gone.horizon ?? Infinity) <= now
      const mayGo = isOver && after.get(gone)?.length === 0
      const mayBeLost = gone.last >= check.left
      claim(mayGo || mayBeLost, () => `compaction took the batch at ${gone.base}`)
      if (mayBeLost) missing.push({ batch: gone, mayBeCompacted: mayGo })
    }
  }
  log.forEachBatch(model.start, (batch) => {
    if (batch.baseOffset >= upTo) return false
    passUpTo(batch.baseOffset)
    const before = model.batches[i++]
    same('batch of a compacted log', batch.baseOffset, before?.base)
    const bytes = Buffer.from(batch.buffer.subarray(batch.start, batch.end))
    take(before!, bytes, { records: after.get(before!)!, check, start: model.start })
    kept.add(before!)
    return true
  })
  passUpTo(upTo)
  model.batches = model.batches.filter(
    (batch) => batch.last >= upTo || batch.last < model.start || kept.has(batch),
  )
  model.cleanedTo = Math.max(model.cleanedTo, upTo)
  return missing
}

interface Expected {
  readonly records: readonly ModelRecord[]
  readonly check: CompactionCheck
  /** The log start offset. Records below it are not checked. */
  readonly start: number
}

/**
 * Checks that a rewritten batch keeps its offsets and producer fields and has the expected records.
 * Then updates the model's batch.
 */
function take(batch: ModelBatch, bytes: Buffer, expected: Expected): void {
  const { records, check, start } = expected
  const isAsBefore = bytes.equals(batch.bytes)
  if (isAsBefore && (!check.isWhole || batch.records.length === records.length)) return
  const view = new BatchView(bytes)
  const head = headOf(new BatchView(batch.bytes))
  same(`head of the batch at ${batch.base}`, headOf(view), head)
  checkHorizon(batch, view, expected)
  const decoded = decodeRecords(bytes, codecs, 1e6)
  claim(Array.isArray(decoded), () => `the batch at ${batch.base} cannot be read`)
  batch.bytes = bytes
  if (batch.marker !== undefined) {
    // A marker without its record is kept only to preserve its producer's state.
    if (decoded.length === 0) batch.records = []
    else same(`records of the marker at ${batch.base}`, decoded.length, 1)
    return
  }
  const visible = decoded.filter(({ offset }) => offset >= start)
  const left = new Set(decoded.map(({ offset }) => offset))
  batch.records = batch.records.filter(({ offsetDelta }) => left.has(batch.base + offsetDelta))
  const wanted = records.map((record) => [
    batch.base + record.offsetDelta,
    timestampOf(batch, record),
    record.key,
    record.value,
  ])
  const shown = JSON.stringify(visible.map(shownRecord))
  same(`records of the batch at ${batch.base}`, shown, JSON.stringify(wanted))
}

/**
 * Checks the delete horizon. Tombstones, and markers whose transaction has no records left, are
 * kept for delete.retention.ms after the first cleaning.
 */
function checkHorizon(batch: ModelBatch, view: BatchView, expected: Expected): void {
  const { records, check, start } = expected
  const horizon = view.hasDeleteHorizon ? view.baseTimestamp : undefined
  if (horizon !== undefined && batch.base < start) batch.horizon ??= horizon
  const added = check.now + check.deleteRetentionMs
  const hasTombstone = records.some(({ value }) => value === null)
  if (batch.marker === undefined && records.length > 0) {
    const wanted = batch.horizon ?? (hasTombstone ? added : undefined)
    same(`delete horizon of the batch at ${batch.base}`, horizon, wanted)
  } else if (horizon !== undefined) {
    same(`delete horizon of the batch at ${batch.base}`, horizon, batch.horizon ?? added)
  }
  if (horizon !== undefined) batch.horizon = horizon
}

function headOf(batch: BatchView): string {
  const { lastOffset, producerId, producerEpoch, baseSequence, partitionLeaderEpoch } = batch
  const kind = [batch.isTransactional, batch.isControl, batch.isLogAppendTime]
  return String([lastOffset, producerId, producerEpoch, baseSequence, partitionLeaderEpoch, kind])
}

function shownRecord({ offset, timestamp, key, value }: DecodedRecord): unknown[] {
  const text = (bytes: Uint8Array | null) => (bytes === null ? null : Buffer.from(bytes).toString())
  return [offset, timestamp, text(key), text(value)]
}
