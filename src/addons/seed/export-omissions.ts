// Reports the records that an export has to leave out.
import type { ConsumedRecord } from '../../client/consume.ts'
import { maxSizeOf } from './partitioning.ts'

type Warn = (message: string) => void

/** The default of socket.request.max.bytes, less room for the request and batch headers. */
const MAX_RECORD_BYTES = 100 * 1024 * 1024 - 1024

/**
 * Removes the records that seeding could not write: those that fit in a request only when they are
 * compressed, and those without a key that were written before compaction was enabled.
 */
export function seedableRecords(
  topic: string,
  config: ReadonlyMap<string, string | number>,
  all: readonly (readonly ConsumedRecord[])[],
  warn: Warn,
): ConsumedRecord[][] {
  const parts = all.map((records) => records.filter((one) => fitsRequest(topic, one, warn)))
  if (!String(config.get('cleanup.policy') ?? '').includes('compact')) return parts
  const keyed = parts.map((records) => records.filter(({ key }) => key !== null))
  const skipped = parts.flat().length - keyed.flat().length
  if (skipped > 0) {
    warn(
      `Skipping ${skipped} ${skipped === 1 ? 'record' : 'records'} without a key in topic ` +
        `${topic}: a compacted topic accepts only records with a key. To export all records, ` +
        "set the topic's cleanup.policy to delete.",
    )
  }
  return keyed
}

function fitsRequest(topic: string, record: ConsumedRecord, warn: Warn): boolean {
  if (maxSizeOf(record) <= MAX_RECORD_BYTES) return true
  warn(
    `Skipping the record at offset ${record.offset} of ${topic}-${record.partition}: it is too ` +
      'large for a seed. Seeds are loaded uncompressed, and the default ' +
      'socket.request.max.bytes is 100 MiB. After loading the seed, send the record with ' +
      "'samsa produce --compression'.",
  )
  return false
}

/** `ends` must be read before `stableOffsets`, or new records would look like a transaction. */
export function warnOfOpenTransactions(
  topic: string,
  ends: ReadonlyMap<number, number>,
  stableOffsets: ReadonlyMap<number, number>,
  warn: Warn,
): void {
  const places = [...stableOffsets]
    .filter(([partition, offset]) => offset < ends.get(partition)!)
    .map(([partition, offset]) => `${topic}-${partition} from offset ${offset}`)
  if (places.length === 0) return
  warn(
    `Skipping the records of ${places.join(', ')}: a transaction is open. Export again after it ` +
      "has ended. Run 'samsa transactions' to see open transactions.",
  )
}
