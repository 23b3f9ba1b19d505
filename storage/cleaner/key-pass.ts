// The first pass of a compaction. It reads the dirty part of a log in bounded steps and records the
// newest offset of each key, ignoring aborted transactions. It stops early if the map is full, and
// the next compaction continues from there.
import type { BatchView } from '../../protocol/records/batch.ts'
import type { Codecs } from '../../protocol/records/compression/codecs.ts'
import { type RecordBytes, smallRecordBytes } from '../../protocol/records/decode.ts'
import { RecordCursor } from '../../protocol/records/record.ts'
import { streamRecords } from '../../protocol/records/record-stream.ts'
import type { Log } from '../log/log.ts'
import type { Segment } from '../segment/segment.ts'
import { BatchReader } from './batch-reader.ts'
import type { OffsetMap } from './offset-map.ts'
import { CleanedTransactionMetadata } from './transactions.ts'

/** The extra work counted for each record, because its key must be hashed. */
const RECORD_WORK_BYTES = 100
/** The work counted for one chunk of a large batch. */
const CHUNK_WORK_BYTES = 128 * 1024

export interface KeyPassOptions {
  readonly log: Log
  readonly map: OffsetMap
  /**
   * The start of the dirty part of the log. This offset is in a sealed segment. The dirty part ends
   * before `upTo`, which is the base offset of a later segment.
   */
  readonly from: number
  readonly upTo: number
  readonly codecs: Codecs
  readonly maxDecompressedBytes: number
  readonly windowBytes: number
}

/** A large batch whose keys are being read in chunks. */
interface LargeBatch {
  readonly lastOffset: number
  readonly steps: Generator<void, void>
}

export class KeyPass {
  bytesRead = 0
  readonly #options: KeyPassOptions
  readonly #transactions = new CleanedTransactionMetadata()
  readonly #cursor = new RecordCursor()
  /** The segments that remain to be read. The next one is at the end. */
  readonly #remainingSegments: Segment[] = []
  #reader: BatchReader | undefined
  #state: 'begun' | 'reading' | 'done' = 'begun'
  #largeBatch: LargeBatch | undefined

  constructor(options: KeyPassOptions) {
    this.#options = options
  }

  /**
   * Reads about `workBytes`, counting decompressed bytes too. Returns 'done' when the map is
   * complete. After 'loading', call `load`.
   */
  step(workBytes: number): 'more' | 'loading' | 'done' {
    if (this.#state === 'begun') this.#begin()
    for (let left = workBytes; left > 0 && this.#state === 'reading';) {
      if (this.#largeBatch !== undefined) {
        this.#continueLargeBatch(this.#largeBatch)
        left -= CHUNK_WORK_BYTES
        continue
      }
      this.#reader ??= this.#nextReader()
      const batch = this.#reader?.next()
      if (batch === 'loading') return 'loading'
      if (batch === undefined) this.#finishSegment()
      else left -= batch.sizeInBytes + this.#indexBatch(batch)
    }
    return this.#state === 'done' ? 'done' : 'more'
  }

  /** Loads the next window of the file and calls `done` later. */
  load(done: (error: Error | null) => void): void {
    this.#reader!.load(done)
  }

  /** Whether the current and the next segment are still in the log. */
  isCurrent(): boolean {
    return this.#reader?.segment.closed !== true && this.#remainingSegments.at(-1)?.closed !== true
  }

  #begin(): void {
    const { log, from, upTo } = this.#options
    const segments = log.segments()
    for (let i = segments.floor(from); i < segments.length; i++) {
      const segment = segments.at(i)!
      if (segment.baseOffset < upTo) this.#remainingSegments.push(segment)
    }
    this.#remainingSegments.reverse()
    this.#state = 'reading'
  }

  #nextReader(): BatchReader | undefined {
    const segment = this.#remainingSegments.pop()
    if (segment === undefined) return undefined
    const { log, from, upTo, windowBytes } = this.#options
    const next = this.#remainingSegments.at(-1)?.baseOffset ?? upTo
    // Skip transactions that ended before `from`. Their markers are not read, so they would look
    // open.
    const start = Math.max(from, segment.baseOffset)
    this.#transactions.addAborted(log.abortedTxns(start, next))
    return new BatchReader(segment, segment.positionOf(from), windowBytes)
  }

  /**
   * Marks all offsets before the next segment as covered, including gaps from earlier compactions.
   */
  #finishSegment(): void {
    const { map, upTo } = this.#options
    map.latestOffset = (this.#remainingSegments.at(-1)?.baseOffset ?? upTo) - 1
    if (this.#remainingSegments.length === 0) this.#state = 'done'
    this.#reader = undefined
  }

  /** Records a batch's keys. Returns the work done in addition to reading its bytes. */
  #indexBatch(batch: BatchView): number {
    this.bytesRead += batch.sizeInBytes
    const { lastOffset } = batch
    let work = 0
    if (batch.isControl) this.#transactions.isObsoleteMarker(batch)
    else if (!this.#transactions.isAborted(batch)) {
      const { codecs, maxDecompressedBytes } = this.#options
      const bytes = smallRecordBytes(batch, codecs, maxDecompressedBytes)
      if (bytes === undefined) {
        this.#largeBatch = { lastOffset, steps: this.#indexKeysInChunks(batch) }
        return 0
      }
      work = this.#indexKeys(batch, bytes)
    }
    this.#markCovered(lastOffset)
    return work
  }

  #markCovered(lastOffset: number): void {
    const { map, from } = this.#options
    if (this.#state === 'reading' && lastOffset >= from) map.latestOffset = lastOffset
  }

  #continueLargeBatch({ lastOffset, steps }: LargeBatch): void {
    if (steps.next().done !== true) return
    this.#largeBatch = undefined
    this.#markCovered(lastOffset)
  }

  /** Records a large batch's keys in chunks. The reader must not advance until this is done. */
  *#indexKeysInChunks(batch: BatchView): Generator<void, void> {
    const cursor = new RecordCursor()
    const { maxDecompressedBytes: maxBytes } = this.#options
    const fault = yield* streamRecords(batch, cursor, { maxBytes }, () => {
      this.#put(batch, cursor)
      return this.#state === 'reading'
    })
    if (fault !== undefined) throw this.#fault(fault)
    if (cursor.fault !== undefined) throw this.#fault(cursor.fault)
  }

  #indexKeys(batch: BatchView, bytes: RecordBytes): number {
    if (!ArrayBuffer.isView(bytes)) throw this.#fault(bytes.reason)
    const cursor = this.#cursor.at(bytes, 0, bytes.length, batch.recordCount)
    this.#put(batch, cursor)
    if (cursor.fault !== undefined) throw this.#fault(cursor.fault)
    return bytes.length + cursor.index * RECORD_WORK_BYTES
  }

  /** Adds the keys of the cursor's remaining records to the map. */
  #put({ baseOffset }: BatchView, cursor: RecordCursor): void {
    const { map, from } = this.#options
    while (cursor.next()) {
      const offset = baseOffset + cursor.offsetDelta
      if (cursor.keyLength < 0 || offset < from) continue
      if (!map.put(cursor.bytes, cursor.keyStart, cursor.keyLength, offset)) {
        this.#state = 'done'
        return
      }
    }
  }

  #fault(reason: string): Error {
    return this.#reader!.fault(reason)
  }
}
