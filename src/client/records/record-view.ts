// A consumed record that refers to the bytes of its batch. Creating a Buffer costs more than
// parsing a record, so a reader that can work on the bytes in place never has to create one.
import { type Slicer, slicerOf } from '../../../protocol/records/decode.ts'
import type { RecordsPart } from '../../../protocol/records/decode-parts.ts'
import {
  addSequence,
  addTimestamp,
  type DecodedRecord,
  decodeHeaders,
  NO_SEQUENCE,
  type RecordCursor,
  type RecordHeader,
} from '../../../protocol/records/index.ts'

export interface ConsumedRecord extends DecodedRecord {
  readonly partition: number
  /** The producer id, or -1 if the producer is not idempotent. */
  readonly producerId: number
  readonly isTransactional: boolean
  /** Set if the broker assigned the timestamp (LogAppendTime). */
  readonly isLogAppendTime?: true
}

/** The fields that the records of a batch share. */
export interface BatchHeader {
  readonly partition: number
  readonly baseOffset: number
  readonly baseTimestamp: number
  readonly baseSequence: number
  /** The timestamp of all records if the broker assigned it, otherwise null. */
  readonly logAppendTime: number | null
  readonly producerId: number
  readonly isTransactional: boolean
  /** Returns views of the part's bytes. */
  readonly slice: Slicer
}

export function headerOf({ batch, records }: RecordsPart, partition: number): BatchHeader {
  const { baseOffset, baseTimestamp, baseSequence, producerId, isTransactional } = batch
  const logAppendTime = batch.isLogAppendTime ? batch.maxTimestamp : null
  return {
    partition,
    baseOffset,
    baseTimestamp,
    baseSequence,
    logAppendTime,
    producerId,
    isTransactional,
    slice: slicerOf(records.bytes),
  }
}

/** Returns the current record of the cursor as a plain object. */
export function recordOf(batch: BatchHeader, cursor: RecordCursor): ConsumedRecord {
  const { baseSequence, logAppendTime } = batch
  const record = {
    partition: batch.partition,
    offset: batch.baseOffset + cursor.offsetDelta,
    timestamp: logAppendTime ?? addTimestamp(batch.baseTimestamp, cursor.timestampDelta),
    sequence: baseSequence < 0 ? NO_SEQUENCE : addSequence(baseSequence, cursor.offsetDelta),
    key: batch.slice(cursor.keyStart, cursor.keyLength),
    value: batch.slice(cursor.valueStart, cursor.valueLength),
    headers: decodeHeaders(cursor),
    producerId: batch.producerId,
    isTransactional: batch.isTransactional,
  }
  return logAppendTime === null ? record : { ...record, isLogAppendTime: true }
}

/** Returns the size of the key, the value and the headers of the cursor's current record. */
export function sizeOf({ keyLength, valueLength, headerCount, headerBytes }: RecordCursor): number {
  return Math.max(0, keyLength) + Math.max(0, valueLength) + (headerCount === 0 ? 0 : headerBytes)
}

/** Most fields are getters, so spreading a view does not copy them. */
export class RecordView implements ConsumedRecord {
  readonly offset: number
  readonly timestamp: number
  /** The bytes that `keyStart` and `valueStart` point into. A length of -1 means null. */
  readonly bytes: Uint8Array
  readonly keyStart: number
  readonly keyLength: number
  readonly valueStart: number
  readonly valueLength: number
  readonly headersStart: number
  readonly headerCount: number
  readonly #batch: BatchHeader
  #value: Uint8Array | null = null
  #headers: readonly RecordHeader[] | undefined

  /** Captures the current record of the cursor. */
  constructor(batch: BatchHeader, cursor: RecordCursor) {
    this.offset = batch.baseOffset + cursor.offsetDelta
    this.timestamp = batch.logAppendTime ?? addTimestamp(batch.baseTimestamp, cursor.timestampDelta)
    this.bytes = cursor.bytes
    this.keyStart = cursor.keyStart
    this.keyLength = cursor.keyLength
    this.valueStart = cursor.valueStart
    this.valueLength = cursor.valueLength
    this.headersStart = cursor.headersStart
    this.headerCount = cursor.headerCount
    this.#batch = batch
  }

  get key(): Uint8Array | null {
    return this.#batch.slice(this.keyStart, this.keyLength)
  }

  get value(): Uint8Array | null {
    return (this.#value ??= this.#batch.slice(this.valueStart, this.valueLength))
  }

  get headers(): readonly RecordHeader[] {
    return (this.#headers ??= decodeHeaders(this))
  }

  get partition(): number {
    return this.#batch.partition
  }

  get producerId(): number {
    return this.#batch.producerId
  }

  get isTransactional(): boolean {
    return this.#batch.isTransactional
  }

  get sequence(): number {
    const { baseSequence, baseOffset } = this.#batch
    return baseSequence < 0 ? NO_SEQUENCE : addSequence(baseSequence, this.offset - baseOffset)
  }
}
