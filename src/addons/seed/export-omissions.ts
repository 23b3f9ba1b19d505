// Reports the records that a seed cannot hold.
import { StartFailure } from '../../../base/start-failure.ts'
import type { ConsumedRecord } from '../../client/readers/consume.ts'
import { maxSizeOf } from './partitioning.ts'

type Warn = (message: string) => void

/** The default of socket.request.max.bytes, less room for the request and batch headers. */
const MAX_RECORD_BYTES = 100 * 1024 * 1024 - 1024

/** A compacted topic can have such records from before compaction was enabled. */
export function warnOfKeyless(topic: string, skipped: number, warn: Warn): void {
  if (skipped === 0) return
  warn(
    `Skipping ${skipped} ${skipped === 1 ? 'record' : 'records'} without a key in topic ` +
      `${topic}: a compacted topic accepts only records with a key. To export all records, ` +
      "set the topic's cleanup.policy to delete.",
  )
}

/** Throws StartFailure if the record fits in a request only when it is compressed. */
export function checkSize(topic: string, record: ConsumedRecord): void {
  if (maxSizeOf(record) <= MAX_RECORD_BYTES) return
  throw new StartFailure(
    `The record at offset ${record.offset} of ${topic}-${record.partition} exceeds the limit of ` +
      `100 MiB for a seed. Run samsa export with --exclude ${topic} for the other topics.`,
  )
}
