// Validates the records of a produced batch on the leader, all at once or in chunks.
import { errors } from '../../../protocol/errors.ts'
import type { BatchView } from '../../../protocol/records/batch.ts'
import { addTimestamp, type RecordCursor } from '../../../protocol/records/record.ts'
import { type AppendResult, reject } from './append-result.ts'
import type { PartitionSettings } from './settings.ts'

/** The largest possible record size, which means no limit. */
const MAX_RECORD_BYTES = 0x7fff_ffff
/** The maximum number of record errors that are reported for one batch. */
const MAX_RECORD_ERRORS = 10_000

const FAULT_TEXTS = {
  key: 'The record has no key, but the topic is compacted and requires one.',
  time: "The record's timestamp is outside the range that the topic allows.",
  'time type': 'A producer may not set the timestamp type to LogAppendTime.',
} as const

interface RecordFaultAt {
  readonly index: number
  readonly kind: keyof typeof FAULT_TEXTS
}

export class RecordChecks {
  /** The largest timestamp of the records. */
  maxTimestamp = -1
  /** True if an offset delta differs from the record's position in the batch. */
  hasGaps = false
  /** True if a record exceeds the size limit. The records after it were not checked. */
  isTooLarge = false
  scannedBytes = 0
  #faults: RecordFaultAt[] | undefined
  readonly #settings: PartitionSettings
  readonly #minAllowedTimestamp: number
  readonly #maxAllowedTimestamp: number
  /** The timestamp of all records if the batch is marked as LogAppendTime. */
  readonly #baseTimestamp: number
  /** Producers are not supposed to set that timestamp type. */
  readonly #isLogAppendTime: boolean
  readonly #maxRecordBytes: number

  constructor(batch: BatchView, settings: PartitionSettings, now: number) {
    this.#settings = settings
    this.#minAllowedTimestamp = now - settings.timestampBeforeMaxMs
    this.#maxAllowedTimestamp = now + settings.timestampAfterMaxMs
    this.#isLogAppendTime = batch.isLogAppendTime
    this.#baseTimestamp = batch.isLogAppendTime ? batch.maxTimestamp : batch.baseTimestamp
    this.#maxRecordBytes =
      batch.codec === 0 ? MAX_RECORD_BYTES : settings.decompressedRecordMaxBytes
  }

  /** Checks the cursor's remaining records. */
  check(cursor: RecordCursor): void {
    const { logAppendTime, compacted } = this.#settings
    const oldest = this.#minAllowedTimestamp
    const newest = this.#maxAllowedTimestamp
    const base = this.#baseTimestamp
    const maxRecordBytes = this.#maxRecordBytes
    const wrongKind = this.#isLogAppendTime
    let { maxTimestamp, hasGaps, scannedBytes } = this
    while (cursor.next()) {
      if (cursor.sizeInBytes > maxRecordBytes && bodyBytes(cursor) > maxRecordBytes) {
        this.isTooLarge = true
        return
      }
      scannedBytes += cursor.sizeInBytes
      const timestamp = addTimestamp(base, wrongKind ? 0 : cursor.timestampDelta)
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
    this.scannedBytes = scannedBytes
  }

  /** Returns the error for the batch after its last `check`, or undefined if it is valid. */
  rejection({ fault }: RecordCursor, logStartOffset: number): AppendResult | undefined {
    if (this.isTooLarge || fault !== undefined) return reject(errors.INVALID_RECORD, logStartOffset)
    const faults = this.#faults
    if (faults === undefined) return undefined
    const time = faults.some((fault) => fault.kind !== 'key')
    return {
      ...reject(time ? errors.INVALID_TIMESTAMP : errors.INVALID_RECORD, logStartOffset),
      errorMessage: time
        ? 'One or more records have an invalid timestamp.'
        : `The batch was rejected because ${faults.length} of its records failed validation.`,
      ...(!time && { errorCause: 'missing-key' }),
      recordErrors: faults.map(({ index, kind }) => ({
        batchIndex: index,
        batchIndexErrorMessage: FAULT_TEXTS[kind],
      })),
    }
  }

  #addFault(index: number, kind: RecordFaultAt['kind']): void {
    this.#faults ??= []
    if (this.#faults.length < MAX_RECORD_ERRORS) this.#faults.push({ index, kind })
  }
}

/** Returns the size of the current record without its length prefix. */
function bodyBytes({ sizeInBytes }: RecordCursor): number {
  let lengthBytes = 1
  while ((sizeInBytes - lengthBytes) * 2 >= 2 ** (7 * lengthBytes)) lengthBytes++
  return sizeInBytes - lengthBytes
}
