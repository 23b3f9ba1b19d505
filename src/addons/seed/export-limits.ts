// Raises the limits of an exported topic, so that a broker with default settings accepts its
// records. The source may have had higher broker-wide limits, or may have compressed the records.
import { buildBatch, RECORD_BATCH_OVERHEAD } from '../../../protocol/records/index.ts'
import type { ConsumedRecord } from '../../client/readers/consume.ts'
import { topicKey } from '../../config/keys/index.ts'
import { maxSizeOf } from './partitioning.ts'
import { NO_TIME_LIMIT } from './seed.ts'

const SIZE_KEY = 'max.message.bytes'
const FUTURE_KEY = 'message.timestamp.after.max.ms'

/**
 * Returns the size and timestamp limits that must replace those in `config` so that the topic
 * accepts the records.
 */
export function raisedLimits(
  config: ReadonlyMap<string, string | number>,
  records: readonly ConsumedRecord[],
  nowMs: number,
): Map<string, string | number> {
  const limitOf = (key: string): number => Number(config.get(key) ?? topicKey(key)!.defaultValue)
  const raised = new Map<string, string | number>()
  const latestMs = nowMs + limitOf(FUTURE_KEY)
  let maxBytes = limitOf(SIZE_KEY)
  for (const record of records) {
    if (record.timestamp > latestMs) raised.set(FUTURE_KEY, NO_TIME_LIMIT)
    const bound = maxSizeOf(record) + RECORD_BATCH_OVERHEAD
    if (bound <= maxBytes || buildBatch([record]).length <= maxBytes) continue
    maxBytes = bound
    raised.set(SIZE_KEY, bound)
  }
  return raised
}
