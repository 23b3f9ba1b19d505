// Validates the records of a produced batch on the leader, all at once or in chunks. It only
// collects findings. append.ts decides what happens to the batch.
import type { BatchView } from '../../../protocol/records/batch.ts'
import { addTimestamp, type RecordCursor } from '../../../protocol/records/record.ts'
import type { PartitionSettings } from './settings.ts'

/** The largest possible record size, which means no limit. */
const MAX_RECORD_BYTES = 0x7fff_ffff
/** The maximum number of record errors that are reported for one batch. */
const MAX_RECORD_ERRORS = 10_000

export interface RecordFaultAt {
  readonly index: number
  readonly kind: 'key' | 'time' | 'time type'
}

export class RecordChecks {
  /** The largest timestamp of the records. */
  maxTimestamp = -1
  /** True if an offset delta differs from the record's position in the batch. */
  hasGaps = false
  /** True if a record exceeds the size limit. The records after it were not checked. */
  isTooLarge = false
  faults: RecordFaultAt[] | undefined
  readonly #settings: PartitionSettings
  readonly #minAllowedTimestamp: number
  readonly #maxAllowedTimestamp: number
  readonly #baseTimestamp: number
  /**
   * The timestamp of all records if the batch is marked as LogAppendTime. Producers are not
   * supposed to set that timestamp type.
   */
  readonly #appendTime: number | undefined
  readonly #maxRecordBytes: number

  constructor(batch: BatchView, settings: PartitionSettings, now: number) {
    this.#settings = settings
    this.#minAllowedTimestamp = now - settings.timestampBeforeMaxMs
    this.#maxAllowedTimestamp = now + settings.timestampAfterMaxMs
    this.#baseTimestamp = batch.baseTimestamp
    this.#appendTime = batch.isLogAppendTime ? batch.maxTimestamp : undefined
    this.#maxRecordBytes =
      batch.codec === 0 ? MAX_RECORD_BYTES : settings.decompressedRecordMaxBytes
  }

  /** Checks the cursor's remaining records. */
  check(cursor: RecordCursor): void {
    const { logAppendTime, compacted } = this.#settings
    const [oldest, newest, base] = [
      this.#minAllowedTimestamp,
      this.#maxAllowedTimestamp,
      this.#baseTimestamp,
    ]
    const [appendTime, maxRecordBytes] = [this.#appendTime, this.#maxRecordBytes]
    const wrongKind = appendTime !== undefined
    let { maxTimestamp, hasGaps } = this
    while (cursor.next()) {
      if (cursor.sizeInBytes > maxRecordBytes && bodyBytes(cursor) > maxRecordBytes) {
        this.isTooLarge = true
        return
      }
      const timestamp = appendTime ?? addTimestamp(base, cursor.timestampDelta)
      if (timestamp > maxTimestamp) maxTimestamp = timestamp
      if (cursor.offsetDelta !== cursor.index) hasGaps = true
      const checked = !logAppendTime && timestamp !== -1
      const outside = checked && (timestamp < oldest || timestamp > newest)
      if (compacted && cursor.keyLength === -1) {
        this.#addFault(cursor.index, 'key')
      } else if (outside || (!checked && wrongKind)) {
        this.#addFault(cursor.index, outside ? 'time' : 'time type')
      }
    }
    this.maxTimestamp = maxTimestamp
    this.hasGaps = hasGaps
  }

  #addFault(index: number, kind: RecordFaultAt['kind']): void {
    this.faults ??= []
    if (this.faults.length < MAX_RECORD_ERRORS) this.faults.push({ index, kind })
  }
}

/** Returns the size of the current record without its length prefix. */
function bodyBytes({ sizeInBytes }: RecordCursor): number {
  let lengthBytes = 1
  while ((sizeInBytes - lengthBytes) * 2 >= 2 ** (7 * lengthBytes)) lengthBytes++
  return sizeInBytes - lengthBytes
}
