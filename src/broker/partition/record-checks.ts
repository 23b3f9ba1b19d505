// What the leader asks of the records of a produced batch, whether they lie there whole or come in
// pieces. Says what it saw; what becomes of the batch is for append.ts to say.
import type { BatchView } from '../../../protocol/records/batch.ts'
import { addTimestamp, type RecordCursor } from '../../../protocol/records/record.ts'
import type { PartitionSettings } from './settings.ts'

/** No array is longer. */
const MOST_BYTES = 0x7fff_ffff
/** Of one batch; the answer names no more. */
const MOST_FAULTS = 10_000

export interface RecordFaultAt {
  readonly index: number
  readonly kind: 'key' | 'time' | 'time type'
}

export class RecordChecks {
  /** The largest timestamp of the records. */
  maxTimestamp = -1
  /** Offsets differ from the places of the records in the batch. */
  hasGaps = false
  /** A record is larger than one may be. Nothing was looked at behind it. */
  isTooLarge = false
  faults: RecordFaultAt[] | undefined
  readonly #settings: PartitionSettings
  readonly #oldest: number
  readonly #newest: number
  readonly #baseTimestamp: number
  /** The time that all records have, where the batch says so; no producer may. */
  readonly #appendTime: number | undefined
  readonly #mostBytes: number

  constructor(batch: BatchView, settings: PartitionSettings, now: number) {
    this.#settings = settings
    this.#oldest = now - settings.timestampBeforeMaxMs
    this.#newest = now + settings.timestampAfterMaxMs
    this.#baseTimestamp = batch.baseTimestamp
    this.#appendTime = batch.isLogAppendTime ? batch.maxTimestamp : undefined
    this.#mostBytes = batch.codec === 0 ? MOST_BYTES : settings.decompressedRecordMaxBytes
  }

  /** Takes the records that the cursor has. */
  look(cursor: RecordCursor): void {
    const { logAppendTime, compacted } = this.#settings
    const [oldest, newest, base] = [this.#oldest, this.#newest, this.#baseTimestamp]
    const [appendTime, mostBytes] = [this.#appendTime, this.#mostBytes]
    const wrongKind = appendTime !== undefined
    let { maxTimestamp, hasGaps } = this
    while (cursor.next()) {
      if (cursor.sizeInBytes > mostBytes && bodyBytes(cursor) > mostBytes) {
        this.isTooLarge = true
        return
      }
      const timestamp = appendTime ?? addTimestamp(base, cursor.timestampDelta)
      if (timestamp > maxTimestamp) maxTimestamp = timestamp
      if (cursor.offsetDelta !== cursor.index) hasGaps = true
      const checked = !logAppendTime && timestamp !== -1
      const outside = checked && (timestamp < oldest || timestamp > newest)
      if (compacted && cursor.keyLength === -1) {
        this.#note(cursor.index, 'key')
      } else if (outside || (!checked && wrongKind)) {
        this.#note(cursor.index, outside ? 'time' : 'time type')
      }
    }
    this.maxTimestamp = maxTimestamp
    this.hasGaps = hasGaps
  }

  #note(index: number, kind: RecordFaultAt['kind']): void {
    this.faults ??= []
    if (this.faults.length < MOST_FAULTS) this.faults.push({ index, kind })
  }
}

/** The size of the record under the cursor without the length in front of it. */
function bodyBytes({ sizeInBytes }: RecordCursor): number {
  let lengthBytes = 1
  while ((sizeInBytes - lengthBytes) * 2 >= 2 ** (7 * lengthBytes)) lengthBytes++
  return sizeInBytes - lengthBytes
}
