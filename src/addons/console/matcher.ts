// Applies a search to the records of a batch, and reads only the fields that the search needs.
import { slice } from '../../../protocol/records/decode.ts'
import type { BatchView, RecordCursor, RecordHeader } from '../../../protocol/records/index.ts'
import { addTimestamp, decodeHeaders } from '../../../protocol/records/index.ts'
import {
  type RecordMatcher,
  recordMatcher,
  type SearchCriteria,
  type SearchedRecord,
} from '../record-search/matcher.ts'
import type { DecodedAt } from './decoding.ts'

export interface Matcher extends Pick<RecordMatcher, 'mayHave' | 'unknown'> {
  doubts(): string[]
  /** Returns whether the cursor's current record matches. */
  matches(cursor: RecordCursor, batch: BatchView, partition: number, decoded?: DecodedAt): boolean
}

/** Throws InvalidSearch. */
export function matcherFor(criteria: SearchCriteria): Matcher {
  const matcher = recordMatcher(criteria)
  return {
    mayHave: (records) => matcher.mayHave(records),
    unknown: () => matcher.unknown(),
    doubts: () => matcher.doubts?.() ?? [],
    matches: (cursor, batch, partition, decodedAt) =>
      matcher.matches(new CursorRecord(cursor, batch, partition), (part) => {
        const decoded = decodedAt?.(part)
        return decoded !== undefined && 'text' in decoded ? decoded : undefined
      }),
  }
}

class CursorRecord implements SearchedRecord {
  readonly partition: number
  readonly #cursor: RecordCursor
  readonly #batch: BatchView

  constructor(cursor: RecordCursor, batch: BatchView, partition: number) {
    this.partition = partition
    this.#cursor = cursor
    this.#batch = batch
  }

  get key(): Uint8Array | null {
    const { bytes, keyStart, keyLength } = this.#cursor
    return slice(bytes, keyStart, keyLength)
  }

  get value(): Uint8Array | null {
    const { bytes, valueStart, valueLength } = this.#cursor
    return slice(bytes, valueStart, valueLength)
  }

  get headers(): RecordHeader[] {
    return decodeHeaders(this.#cursor)
  }

  get offset(): number {
    return this.#batch.baseOffset + this.#cursor.offsetDelta
  }

  get timestamp(): number {
    return timestampOf(this.#batch, this.#cursor)
  }
}

export function timestampOf(batch: BatchView, cursor: RecordCursor): number {
  if (batch.isLogAppendTime) return batch.maxTimestamp
  return addTimestamp(batch.baseTimestamp, cursor.timestampDelta)
}
