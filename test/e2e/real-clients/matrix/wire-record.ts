// Records in the JSON format that the runner and the programs exchange. Bytes are encoded as
// base64, and JSON null stands for a null key or value.
import { seededBytes } from './seeded-bytes.ts'

export interface WireRecord {
  readonly partition: number
  readonly offset: number
  readonly key: string | null
  readonly value: string | null
  readonly headers: readonly (readonly [string, string | null])[]
  /** Milliseconds. */
  readonly timestamp: number | null
}

export type NewWireRecord = Omit<WireRecord, 'partition' | 'offset'> & {
  readonly partition?: number
}

/** A fixed timestamp, old enough to be distinguished from one that a library would assign. */
export const BASE_TIME = 1_700_000_000_000

export function text(value: string): string {
  return Buffer.from(value).toString('base64')
}

/** Creates a record. The library chooses the partition and timestamp unless `rest` sets them. */
export function record(
  key: string | null,
  value: string | null,
  rest: Partial<NewWireRecord> = {},
): NewWireRecord {
  return {
    key: key === null ? null : text(key),
    value: value === null ? null : text(value),
    headers: [],
    timestamp: null,
    ...rest,
  }
}

/** `count` records with a key each, and values that compress to about half. */
export function someRecords(count: number, seed: number): NewWireRecord[] {
  return Array.from({ length: count }, (_, i) =>
    record(`key-${i}`, null, {
      value: Buffer.concat([
        Buffer.from(`value-${i}-`.padEnd(100, 'samsa ')),
        seededBytes(100, seed * 1000 + i),
      ]).toString('base64'),
      timestamp: BASE_TIME + i * 10,
      partition: 0,
    }),
  )
}

/**
 * Returns the fields that must survive a round trip: key, value, headers and timestamp. Headers and
 * timestamp are blanked if the library lacks support for them.
 */
export function content(
  one: NewWireRecord | WireRecord,
  lacks: Readonly<Record<string, string>> = {},
): unknown {
  return {
    key: one.key,
    value: one.value,
    headers: lacks['headers'] === undefined ? one.headers : [],
    timestamp: lacks['timestamp'] === undefined ? one.timestamp : null,
  }
}
