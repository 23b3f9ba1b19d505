// The queue of unprocessed records of one partition. Only the first record is deserialized, because
// its timestamp determines which queue the task processes next.
import { decoded } from './serdes.ts'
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

export interface QueuedRecord {
  readonly raw: RawRecord
  /**
   * The record as deserialized by each source node of the queue. The timestamp of the first one
   * determines the processing order.
   */
  readonly records: readonly AnyRecord[]
}

export class RecordQueue {
  readonly sources: readonly SourceNode[]
  readonly #records: RawRecord[] = []
  #next = 0
  #head: QueuedRecord | null = null
  /**
   * Handles a record that cannot be deserialized. The record is skipped unless this function
   * throws.
   */
  readonly #unreadable: (raw: RawRecord, error: unknown) => void

  constructor(
    sources: readonly SourceNode[],
    unreadable: (raw: RawRecord, error: unknown) => void,
  ) {
    this.sources = sources
    this.#unreadable = unreadable
  }

  get length(): number {
    return this.#records.length - this.#next
  }

  push(raw: RawRecord): void {
    this.#records.push(raw)
  }

  /** Returns the first readable record without removing it, or null if there is none. */
  peek(): QueuedRecord | null {
    while (this.#head === null && this.#next < this.#records.length) {
      const raw = this.#records[this.#next]!
      try {
        this.#head = { raw, records: this.sources.map((source) => decode(source, raw)) }
      } catch (error) {
        this.#drop()
        this.#unreadable(raw, error)
      }
    }
    return this.#head
  }

  take(): QueuedRecord | null {
    const head = this.peek()
    if (head !== null) this.#drop()
    return head
  }

  #drop(): void {
    this.#head = null
    this.#next++
    if (this.#next < this.#records.length && this.#next < 1000) return
    this.#records.splice(0, this.#next)
    this.#next = 0
  }
}

function decode(source: SourceNode, raw: RawRecord): AnyRecord {
  const key = raw.key === null ? null : decoded(source.key, raw.key)
  const value = raw.value === null ? null : decoded(source.value, raw.value)
  const timestamp = source.timestamp?.(key, value, raw.timestamp) ?? raw.timestamp
  if (!(timestamp >= 0))
    throw new RangeError(`Invalid timestamp ${timestamp}: expected a number that is 0 or greater`)
  return { key, value, timestamp, headers: raw.headers }
}
