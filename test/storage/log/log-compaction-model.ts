// A model of Kafka's compaction rules. Compaction keeps the last record of each key, unless it is a
// tombstone past its delete horizon. It removes aborted records and records without a key, and
// never changes offsets. Records after the point where the offset map filled up are kept unless
// they are aborted. A marker may be removed once its transaction has no records left.
import type { LogModel, ModelBatch, ModelRecord } from './log-model.ts'

export interface Compaction {
  /** The exclusive end offset of the last segment that is cleaned. */
  readonly upTo: number
  /**
   * The exclusive end of the range that the offset map covers. Later records are not deduplicated.
   */
  readonly keysEnd: number
  readonly now: number
  readonly deleteRetentionMs: number
}

/**
 * Returns the end of the range that an offset map of `mostKeys` keys covers, starting at `from`.
 * The range ends at the first keyed record that finds the map full (see Kafka's
 * Cleaner.buildOffsetMapForSegment). A fully read segment ends at the next base offset in `bases`.
 */
export function endOfKeys(
  { batches }: LogModel,
  { from, upTo, mostKeys }: { from: number; upTo: number; mostKeys: number },
  bases: readonly number[],
): number {
  const keys = new Set<string>()
  let end = from
  for (const batch of batches) {
    if (batch.last < from || batch.last >= upTo) continue
    end = Math.max(end, ...bases.filter((base) => base <= batch.base))
    const hasKeys = batch.marker === undefined && batch.txn?.outcome !== 'abort'
    for (const { key, offsetDelta } of hasKeys ? batch.records : []) {
      const offset = batch.base + offsetDelta
      if (key === null || offset < from) continue
      if (keys.size >= mostKeys) return end
      keys.add(key)
      end = offset + 1
    }
    end = batch.last + 1
  }
  return upTo
}

/**
 * Returns the records that each batch between the log start offset and `upTo` must have after the
 * cleaning. A marker maps to no records if it may be removed after its delete horizon, and to its
 * one record otherwise.
 */
export function recordsAfter(
  model: LogModel,
  { upTo, keysEnd, now }: Compaction,
): Map<ModelBatch, readonly ModelRecord[]> {
  const { start, batches } = model
  const cleaned = batches.filter(({ last }) => last < upTo && last >= start)
  const latest = new Map<string, number>()
  for (const batch of cleaned) {
    if (batch.marker !== undefined || batch.txn?.outcome === 'abort') continue
    for (const { key, offsetDelta } of batch.records) {
      const offset = batch.base + offsetDelta
      if (key !== null && offset >= start && offset < keysEnd) latest.set(key, offset)
    }
  }
  const after = new Map<ModelBatch, readonly ModelRecord[]>()
  const ended = new Set<number>()
  for (const batch of cleaned) {
    const isOver = (batch.horizon ?? Infinity) <= now
    const isAborted = batch.txn?.outcome === 'abort'
    const kept = batch.records.filter(
      ({ key, value, offsetDelta }) =>
        !isAborted &&
        (batch.base + offsetDelta >= keysEnd ||
          (key !== null &&
            latest.get(key) === batch.base + offsetDelta &&
            (value !== null || !isOver))),
    )
    if (kept.length > 0 && batch.txn !== undefined) ended.add(batch.txn.marker)
    after.set(batch, batch.marker === undefined ? kept : [])
  }
  for (const batch of cleaned) {
    if (batch.marker === undefined) continue
    after.set(batch, ended.has(batch.base) ? batch.records : [])
  }
  return after
}
