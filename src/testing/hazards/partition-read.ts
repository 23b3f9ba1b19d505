// The records of one partition in a Fetch or ShareFetch response, which hazards inspect and change
// before the response is sent. The log itself is never changed here.
import { CODEC_MASK } from '../../../protocol/records/batch.ts'
import {
  BatchView,
  type Codecs,
  type DecodedRecord,
  decodeRecords,
  MAGIC_V2,
  nextBatch,
  RecordCursor,
  recordBytes,
} from '../../../protocol/records/index.ts'
import { batchWith } from '../../../protocol/records/rewrite.ts'
import type { RecordParts } from '../../../protocol/wire/part.ts'
import type { FileRegion } from '../../../storage/segment/file-region.ts'
import { type AbortedTransaction, createAbortedFilter } from '../../client/fetch/aborted.ts'
import type { Connection } from '../../net/connection.ts'
import type { GroupMember } from '../clients/group-members.ts'
import { isKafkaGo } from '../../net/client-software.ts'

/** Hazards leave a batch alone if it decompresses to more than this. */
export const MAX_DECOMPRESSED_BYTES = 64 * 1024 * 1024

const NO_RECORDS = new Uint8Array(0)

type Records = Uint8Array | RecordParts

export interface ReadSource {
  readonly topic: string
  readonly partition: number
  readonly clientId: string
  readonly connection: Connection
  /** Whether the fixture sent the request. */
  readonly isInside: boolean
  /** The fetch offset, or 0 if it is unknown. */
  readonly fetchOffset: number
  readonly highWatermark: number
  /** Whether the connection appears to serve this partition alone, as with kafka-go. */
  readonly isDedicated: boolean
  readonly records: Records | null
  readonly aborted: readonly AbortedTransaction[]
  /** The members that may have sent the request, at most one for each group. */
  readonly members: readonly GroupMember[]
  /** The group of a ShareFetch request. Its records are acquired, so they must not be changed. */
  readonly shareGroup: string | undefined
}

/** The first record of a response that the application will see. */
export interface FirstRecord {
  readonly offset: number
  /** Removes everything after this record from the response. */
  keepOnly(): void
}

export class PartitionRead {
  readonly topic: string
  readonly partition: number
  readonly clientId: string
  readonly isInside: boolean
  readonly source: ReadSource
  /** The groups to which the consumer may belong. A Fetch request does not name its group. */
  readonly groups: readonly string[]
  /** The records to send. */
  records: Records
  /** The offsets to send in place of the real ones. */
  offsets: { readonly highWatermark: number; readonly lastStableOffset: number } | undefined
  /** How long to delay the whole response. */
  delayMs = 0
  readonly #codecs: Codecs

  constructor(source: ReadSource, codecs: Codecs) {
    const { members, shareGroup } = source
    this.topic = source.topic
    this.partition = source.partition
    this.clientId = source.clientId
    this.isInside = source.isInside
    this.source = source
    this.groups = shareGroup === undefined ? members.map(({ group }) => group) : [shareGroup]
    this.records = source.records ?? NO_RECORDS
    this.#codecs = codecs
  }

  get isEmpty(): boolean {
    return this.records.byteLength === 0
  }

  /**
   * Removes the records but keeps the high watermark, as Kafka does when the response is full or a
   * read from tiered storage is slow. A lower high watermark would signal the end of the partition.
   *
   * kafka-go is the exception. It drops a connection that returns nothing below the high watermark,
   * and tells the application a high watermark only together with a record.
   */
  hide(): void {
    this.records = NO_RECORDS
    const { isDedicated, fetchOffset } = this.source
    if (!isDedicated || !isKafkaGo(this.clientId)) return
    this.offsets = { highWatermark: fetchOffset, lastStableOffset: fetchOffset }
  }

  /** Returns the complete batches. */
  batches(): BatchView[] {
    const bytes = this.#bytes()
    const batches: BatchView[] = []
    for (let at = 0; nextBatch(bytes, at, bytes.length) > 0; at = batches.at(-1)!.end) {
      const batch = new BatchView(bytes, at)
      if (batch.magic !== MAGIC_V2) break
      batches.push(batch)
    }
    return batches
  }

  /** Replaces each batch for which `substitute` returns bytes. */
  replace(substitute: (batch: BatchView) => Uint8Array | undefined): void {
    const batches = this.batches()
    const changed = batches.map(substitute)
    if (changed.every((bytes) => bytes === undefined)) return
    this.records = Buffer.concat(
      batches.map(({ buffer, start, end }, i) => changed[i] ?? buffer.subarray(start, end)),
    )
  }

  /** Removes the batches from this offset on. */
  truncate(offset: number): void {
    const first = this.batches().find(({ baseOffset }) => baseOffset >= offset)
    if (first?.start === 0) this.hide()
    else if (first !== undefined) this.records = this.#bytes().subarray(0, first.start)
  }

  /** Returns an uncompressed batch with some of the records, or undefined if none is kept. */
  subset(batch: BatchView, keeps: (offset: number) => boolean): Uint8Array | undefined {
    const plain = recordBytes(batch, this.#codecs, MAX_DECOMPRESSED_BYTES)
    if (!ArrayBuffer.isView(plain)) return batch.buffer.subarray(batch.start, batch.end)
    const cursor = new RecordCursor().at(plain, 0, plain.length, batch.recordCount)
    const kept: Uint8Array[] = []
    let lastOffsetDelta = 0
    while (cursor.next()) {
      if (!keeps(batch.baseOffset + cursor.offsetDelta)) continue
      kept.push(plain.subarray(cursor.start, cursor.start + cursor.sizeInBytes))
      lastOffsetDelta = cursor.offsetDelta
    }
    if (kept.length === 0) return undefined
    return batchWith(batch, Buffer.concat(kept), {
      attributes: batch.attributes & ~CODEC_MASK,
      baseTimestamp: batch.baseTimestamp,
      maxTimestamp: undefined,
      count: kept.length,
      lastOffsetDelta,
    })
  }

  /** Returns the records that the application will see. */
  visibleRecords(): DecodedRecord[] {
    const { fetchOffset, aborted } = this.source
    const isAborted = createAbortedFilter(this.#bytes(), aborted)
    return this.batches().flatMap(({ isControl, baseOffset, buffer, start, end }) => {
      if (isControl || isAborted(baseOffset)) return []
      const all = decodeRecords(buffer.subarray(start, end), this.#codecs, MAX_DECOMPRESSED_BYTES)
      return Array.isArray(all) ? all.filter(({ offset }) => offset >= fetchOffset) : []
    })
  }

  /** Skips markers, aborted transactions and records before the fetch offset. */
  firstRecord(): FirstRecord | undefined {
    const { fetchOffset, aborted } = this.source
    const isAborted = createAbortedFilter(this.#bytes(), aborted)
    for (const batch of this.batches()) {
      if (batch.isControl || isAborted(batch.baseOffset)) continue
      const plain = recordBytes(batch, this.#codecs, MAX_DECOMPRESSED_BYTES)
      if (!ArrayBuffer.isView(plain)) return undefined
      const cursor = new RecordCursor().at(plain, 0, plain.length, batch.recordCount)
      while (cursor.next()) {
        const offset = batch.baseOffset + cursor.offsetDelta
        if (offset < fetchOffset) continue
        const single = singleRecordBatch(batch, cursor)
        const keepOnly = (): void => {
          this.records = Buffer.concat([batch.buffer.subarray(0, batch.start), single])
        }
        return { offset, keepOnly }
      }
    }
    return undefined
  }

  #bytes(): Uint8Array {
    return (this.records = joinedBytes(this.records))
  }
}

/** Returns the records of a response in one buffer. Parts that are in files are read. */
export function joinedBytes(records: Records): Uint8Array {
  if (ArrayBuffer.isView(records)) return records
  const bytes = Buffer.allocUnsafe(records.byteLength)
  let at = 0
  for (const part of records.parts) {
    if (ArrayBuffer.isView(part)) bytes.set(part, at)
    else (part as FileRegion).readInto(bytes, at, 0, part.byteLength)
    at += part.byteLength
  }
  return bytes
}

/**
 * Builds an uncompressed batch that ends with the cursor's record and contains only that record.
 * The consumer's next fetch then starts in the middle of the stored batch.
 */
function singleRecordBatch(batch: BatchView, cursor: RecordCursor): Buffer {
  const { bytes, start, sizeInBytes, offsetDelta, timestampDelta } = cursor
  return batchWith(batch, bytes.subarray(start, start + sizeInBytes), {
    attributes: batch.attributes & ~CODEC_MASK,
    baseTimestamp: batch.baseTimestamp,
    maxTimestamp: batch.isLogAppendTime ? undefined : batch.baseTimestamp + timestampDelta,
    count: 1,
    lastOffsetDelta: offsetDelta,
  })
}
