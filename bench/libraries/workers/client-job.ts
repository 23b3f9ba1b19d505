// The job of a client worker, and the records and settings that all clients share.
import { randomBytes } from 'node:crypto'

export interface ClientJob {
  readonly mode: 'produce' | 'consume'
  readonly host: string
  readonly port: number
  readonly topic: string
  readonly partitions: number
  readonly records: number
  /** A new group, for a client that cannot consume without one. */
  readonly groupId: string
}

export const VALUE_BYTES = 100
/** The limit on records that a producer has accepted and the broker has not acknowledged. */
export const MAX_PENDING_RECORDS = 20_000
const DISTINCT_VALUES = 1000

/** Returns a function that cycles through values that are created in advance. */
export function valueSource(): (index: number) => Buffer {
  const values = Array.from({ length: DISTINCT_VALUES }, () => randomBytes(VALUE_BYTES))
  return (index) => values[index % DISTINCT_VALUES]!
}

/** Counts consumed records, and checks that they are complete and in order. */
export class ConsumedCount {
  records = 0
  readonly #nextOffsets: number[]

  constructor(partitions: number) {
    this.#nextOffsets = Array.from({ length: partitions }, () => 0)
  }

  add(partition: number, offset: number, value: Uint8Array | null): void {
    const expected = this.#nextOffsets[partition]++
    if (offset !== expected || value?.length !== VALUE_BYTES) {
      throw new Error(
        `Partition ${partition} returned offset ${offset} with ${value?.length} bytes, ` +
          `expected offset ${expected} with ${VALUE_BYTES} bytes`,
      )
    }
    this.records++
  }
}
