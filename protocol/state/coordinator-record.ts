// Encodes and decodes coordinator records. The key is an int16 record type followed by the body,
// and the value is an int16 version followed by the body. A null value is a tombstone. The record
// types are listed in index.ts.
import type { Shape } from '../schema/field.ts'
import type { Draft, Message, Value } from '../schema/message.ts'
import {
  decodeAfterPrefix,
  decodeVersioned,
  encodePrefixed,
  encodeVersioned,
  readPrefix,
} from './prefixed.ts'

export interface CoordinatorRecord<Key extends Shape = Shape, Body extends Shape = Shape> {
  /** The record type, which is the int16 prefix of the key. */
  readonly type: number
  readonly key: Message<Key>
  readonly value: Message<Body>
}

/** The record types of one log, by name. */
export interface CoordinatorRecords {
  readonly [name: string]: CoordinatorRecord
}

/** A decoded record of one of the types in `Table`, discriminated by `name`. */
export type Decoded<Table extends CoordinatorRecords> =
  | {
      [Name in keyof Table]: {
        readonly name: Name
        readonly key: Value<Table[Name]['key']>
        /** The value, or null for a tombstone. */
        readonly value: Value<Table[Name]['value']> | null
        /** The version of the value, or -1 for a tombstone. */
        readonly version: number
      }
    }[keyof Table]
  /**
   * A record type that this release does not know. Kafka skips such records when it loads a log.
   */
  | { readonly name: 'unknown'; readonly type: number }

export function coordinatorRecord<Key extends Shape, Body extends Shape>(
  type: number,
  key: Message<Key>,
  value: Message<Body>,
): CoordinatorRecord<Key, Body> {
  return { type, key, value }
}

export function encodeKey<R extends CoordinatorRecord>(record: R, key: Draft<R['key']>): Buffer {
  return encodePrefixed(record.key, { prefix: record.type, version: 0 }, key)
}

/** Encodes a record's value in the given schema version. */
export function encodeValue<R extends CoordinatorRecord>(
  record: R,
  version: number,
  value: Draft<R['value']>,
): Buffer {
  return encodeVersioned(record.value, version, value)
}

/**
 * Decodes a record. Throws MalformedFrame if the bytes are invalid or the value's version is
 * unknown.
 */
export function decodeRecord<Table extends CoordinatorRecords>(
  table: Table,
  key: Uint8Array,
  value: Uint8Array | null,
): Decoded<Table> {
  const type = readPrefix(RECORD_KEY, key)
  const name = nameOf(table, type)
  if (name === undefined) return { name: 'unknown', type }
  const record = table[name]!
  return {
    name,
    key: decodeAfterPrefix(record.key, 0, key),
    value: value === null ? null : decodeVersioned(record.value, value),
    version: value === null ? -1 : readPrefix(record.value, value),
  } as Decoded<Table>
}

const RECORD_KEY = { name: 'record key' }

/**
 * Finds the name of a record type. This runs for every record loaded, so it scans the roughly 20
 * entries without allocating.
 */
function nameOf(table: CoordinatorRecords, type: number): string | undefined {
  for (const name in table) {
    if (table[name]!.type === type) return name
  }
  return undefined
}
