// The records of one partition in the answer to a Fetch. They stay bytes until they are taken, so
// that a poll decodes no more than it hands out.
import type { DecodedPart } from '../../protocol/records/decode-parts.ts'
import type { Codecs, DecodedRecord } from '../../protocol/records/index.ts'
import { type AbortedTransaction, abortedAmong } from './aborted.ts'
import { type ConsumedRecord, decodedParts } from './consume.ts'
import type { CommittedPlace } from './group-offsets.ts'

/** What a poll may still take. */
export interface Room {
  records: number
  /** Of keys, values and headers. */
  bytes: number
  /** The first record of a poll is taken whatever its size. */
  isEmpty: boolean
}

export interface FetchedPartition {
  readonly partition: number
  readonly bytes: Uint8Array
  readonly aborted: readonly AbortedTransaction[]
  readonly highWatermark: number
}

export class Fetched {
  readonly highWatermark: number
  /** Behind all that was taken or passed over: markers, aborted and compacted records. */
  place: CommittedPlace
  isDrained = false
  readonly #partition: number
  readonly #parts: Generator<DecodedPart, void>
  readonly #isAborted: (offset: number) => boolean
  #part: DecodedPart | undefined
  #index = 0

  constructor(answer: FetchedPartition, from: CommittedPlace, codecs: Codecs) {
    this.highWatermark = answer.highWatermark
    this.place = from
    this.#partition = answer.partition
    this.#parts = decodedParts(answer.bytes, codecs)
    this.#isAborted = abortedAmong(answer.bytes, answer.aborted)
  }

  /** Appends records to `taken` while they fit. Throws ClientError at a batch that cannot be read;
   * `place` and `taken` hold what came before it. */
  take(room: Room, taken: ConsumedRecord[]): void {
    for (;;) {
      if (this.#part === undefined) {
        const next = this.#parts.next()
        this.isDrained = next.done === true
        if (next.done === true) return
        this.#part = next.value
      }
      const { batch, hasMore } = this.#part
      if (!this.#isAborted(batch.baseOffset) && !this.#takeOf(this.#part, room, taken)) return
      if (!hasMore) this.#moveTo(batch.nextOffset, batch.partitionLeaderEpoch)
      this.#part = undefined
      this.#index = 0
    }
  }

  /** False when a record does not fit. */
  #takeOf({ records, batch }: DecodedPart, room: Room, taken: ConsumedRecord[]): boolean {
    const { producerId, isTransactional, isLogAppendTime } = batch
    const partition = this.#partition
    let next = this.place.offset
    for (; this.#index < records.length; this.#index++) {
      const record = records[this.#index]!
      const { offset, timestamp, sequence, key, value, headers } = record
      if (offset < next) continue
      const size = sizeOf(record)
      if (!room.isEmpty && (room.records <= 0 || size > room.bytes)) break
      room.isEmpty = false
      room.records--
      room.bytes -= size
      const one = {
        partition,
        offset,
        timestamp,
        sequence,
        key,
        value,
        headers,
        producerId,
        isTransactional,
      }
      taken.push(isLogAppendTime ? { ...one, isLogAppendTime } : one)
      next = offset + 1
    }
    this.#moveTo(next, batch.partitionLeaderEpoch)
    return this.#index === records.length
  }

  #moveTo(offset: number, leaderEpoch: number): void {
    if (offset > this.place.offset) this.place = { offset, leaderEpoch }
  }
}

/** At least 1, so that a limit of bytes also bounds empty records. */
function sizeOf({ key, value, headers }: DecodedRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0)
  return Math.max(1, bytes)
}
