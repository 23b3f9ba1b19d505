// The queue of unprocessed records of one partition. Only the first record is deserialized, because
// its timestamp determines which queue the task processes next.
import { RecordView } from '../../client/records/record-view.ts'
import { type BinarySerde, binarySerdeOf } from './binary-serde.ts'
import { timestampOf } from './callback-results.ts'
import type { AnyRecord, Headers } from './record.ts'
import type { SourceNode } from './topology.ts'

/** A record as it was received. */
export interface RawRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: Headers
}

/** A queued record. It has no topic field, because the queue knows the topic. */
export type InputRecord = Omit<RawRecord, 'topic'>

export interface QueuedRecord {
  readonly topic: string
  readonly input: InputRecord
  /** The timestamp of `record`, which determines the processing order. */
  readonly timestamp: number
  /** The task sets this when it processes the record. */
  streamTime: number
  /** The record as deserialized by the first source node. */
  readonly record: AnyRecord
  /** The record as deserialized by the other source nodes of the queue, if there are any. */
  readonly others: readonly AnyRecord[] | null
}

interface Decoder {
  readonly key: BinarySerde<unknown>
  readonly value: BinarySerde<unknown>
  readonly timestamp: SourceNode['timestamp']
}

/** The part of reading a record that failed. 'timestamp' is the record's own timestamp. */
export type DecodeStep = 'key' | 'value' | 'timestamp' | 'extractor'

class DecodeFailure extends Error {
  readonly step: DecodeStep

  constructor(step: DecodeStep, cause: unknown) {
    super(step, { cause })
    this.step = step
  }
}

const NO_RECORDS: readonly InputRecord[] = []
const NOT_LOOKED = { offset: -1, timestamp: Infinity }

export class RecordQueue {
  readonly topic: string
  readonly sources: readonly SourceNode[]
  /** Timestamps after this one are ahead of the clock. */
  futureAfter = Infinity
  readonly #firstDecoder: Decoder
  readonly #otherDecoders: readonly Decoder[] | null
  #records = NO_RECORDS
  /** The same array as `#records` if the queue created it and may append to it, or else null. */
  #appendable: InputRecord[] | null = null
  #next = 0
  #head: QueuedRecord | null = null
  /** The last record that `orderOf` has looked at. Its time is Infinity unless it is punctual. */
  #lookedAt = NOT_LOOKED
  /**
   * Handles a record that cannot be deserialized. The record is skipped unless this function
   * throws.
   */
  readonly #unreadable: (raw: RawRecord, error: unknown, step: DecodeStep) => void

  constructor(
    topic: string,
    sources: readonly SourceNode[],
    unreadable: (raw: RawRecord, error: unknown, step: DecodeStep) => void,
  ) {
    const [first, ...others] = sources.map(({ key, value, timestamp }) => {
      return { key: binarySerdeOf(key), value: binarySerdeOf(value), timestamp }
    })
    this.topic = topic
    this.sources = sources
    this.#firstDecoder = first!
    this.#otherDecoders = others.length === 0 ? null : others
    this.#unreadable = unreadable
  }

  get length(): number {
    return this.#records.length - this.#next
  }

  /** The offset of the first record that has not been taken or skipped. */
  get firstOffset(): number | undefined {
    return this.#records[this.#next]?.offset
  }

  /** The record that `peek` has returned, until it is dropped. */
  get head(): QueuedRecord | null {
    return this.#head
  }

  /** Appends records. The queue may keep the array, so the caller must not modify it. */
  add(records: readonly InputRecord[]): void {
    if (this.length === 0) {
      this.#records = records
      return
    }
    // Copying the waiting records on every call would take quadratic time for many small arrays.
    if (this.#appendable === null || this.#next >= this.length) {
      this.#records = this.#appendable = this.#records.slice(this.#next)
      this.#next = 0
    }
    for (const record of records) this.#appendable.push(record)
  }

  /** Removes the records at `offset` and after it. */
  truncate(offset: number): void {
    this.#records = this.#records.slice(this.#next).filter((record) => record.offset < offset)
    this.#appendable = null
    this.#next = 0
    this.#lookedAt = NOT_LOOKED
    if (this.length === 0) this.#head = null
  }

  /** Returns the first readable record without removing it, or null if there is none. */
  peek(): QueuedRecord | null {
    while (this.#head === null && this.#next < this.#records.length) {
      const input = this.#records[this.#next]!
      try {
        const record = decode(this.#firstDecoder, input)
        const others = this.#otherDecoders === null ? null : decodeAll(this.#otherDecoders, input)
        const { timestamp } = record
        this.#head = { topic: this.topic, input, timestamp, streamTime: timestamp, record, others }
      } catch (error) {
        if (!(error instanceof DecodeFailure)) throw error
        this.drop()
        this.#unreadable(rawOf(this.topic, input), error.cause, error.step)
      }
    }
    return this.#head
  }

  /**
   * Returns the time at which the first record takes its turn among those of other queues. One that
   * is ahead of the clock has the time of the next punctual record, if that is queued. It would
   * otherwise hold that record back until the other queues have closed its window.
   */
  orderOf({ timestamp, input }: QueuedRecord): number {
    if (timestamp <= this.futureAfter) return timestamp
    const { offset, timestamp: found } = this.#lookedAt
    if (offset <= input.offset || found === Infinity)
      this.#findPunctual(Math.max(offset, input.offset))
    return Math.min(timestamp, this.#lookedAt.timestamp)
  }

  #findPunctual(after: number): void {
    const records = this.#records
    const lastOffset = records.at(-1)!.offset
    this.#lookedAt = { offset: lastOffset, timestamp: Infinity }
    if (after >= lastOffset) return
    for (let i = this.#next; i < records.length; i++) {
      const { offset } = records[i]!
      const timestamp = offset > after ? timeOrInfinity(this.#firstDecoder, records[i]!) : Infinity
      if (timestamp > this.futureAfter) continue
      this.#lookedAt = { offset, timestamp }
      return
    }
  }

  /** Removes the first record, after `peek` has returned it. */
  drop(): void {
    this.#head = null
    if (++this.#next < this.#records.length) return
    this.#records = NO_RECORDS
    this.#appendable = null
    this.#next = 0
  }
}

/** An unreadable record is reported when it is the first of its queue. */
function timeOrInfinity(decoder: Decoder, input: InputRecord): number {
  try {
    return decode(decoder, input).timestamp
  } catch {
    return Infinity
  }
}

function decodeAll(decoders: readonly Decoder[], input: InputRecord): AnyRecord[] {
  return decoders.map((decoder) => decode(decoder, input))
}

export function rawOf(topic: string, input: InputRecord): RawRecord {
  const { partition, offset, timestamp, key, value, headers } = input
  return { topic, partition, offset, timestamp, key, value, headers }
}

function decode(source: Decoder, input: InputRecord): AnyRecord {
  let key: unknown = null
  let value: unknown = null
  let step: DecodeStep = 'key'
  try {
    if (input instanceof RecordView) {
      const { bytes, keyStart, keyLength, valueStart, valueLength } = input
      if (keyLength >= 0) key = source.key.read(bytes, keyStart, keyStart + keyLength)
      step = 'value'
      if (valueLength >= 0) value = source.value.read(bytes, valueStart, valueStart + valueLength)
    } else {
      if (input.key !== null) key = source.key.read(input.key, 0, input.key.length)
      step = 'value'
      if (input.value !== null) value = source.value.read(input.value, 0, input.value.length)
    }
    step = 'timestamp'
    const timestamp = timestampOf(
      source.timestamp?.(key, value, input.timestamp) ?? input.timestamp,
    )
    if (timestamp < 0)
      throw new RangeError(`Invalid timestamp ${timestamp}: expected a number that is 0 or greater`)
    if (timestamp === Infinity)
      throw new RangeError('Invalid timestamp Infinity: expected a finite number')
    return { key, value, timestamp, headers: input.headers }
  } catch (error) {
    throw new DecodeFailure(step === 'timestamp' && source.timestamp ? 'extractor' : step, error)
  }
}
