// The record types of the consumer, share and streams protocols (KIP-848, KIP-932, KIP-1071). In
// memory, their keys and values have exactly the shapes defined in protocol/state/.
import { encodeKey, encodeValue } from '../../../../protocol/state/coordinator-record.ts'
import type { groupRecords as allRecords } from '../../../../protocol/state/index.ts'
import { groupRecords } from '../../../../protocol/state/index.ts'
import type { Value } from '../../../../protocol/schema/message.ts'

type Table = Omit<typeof allRecords, 'LegacyOffsetCommit' | 'OffsetCommit' | 'GroupMetadata'>
export type ProtocolRecordName = keyof Table
export type KeyOf<Name extends ProtocolRecordName> = Value<Table[Name]['key']>
export type ValueOf<Name extends ProtocolRecordName> = Value<Table[Name]['value']>

/**
 * In a record read from the log, byte fields point into a buffer that holds many batches. Copy them
 * before keeping them.
 */
export type ProtocolRecord = {
  [Name in ProtocolRecordName]: {
    readonly kind: 'protocol'
    readonly name: Name
    readonly key: KeyOf<Name>
    /** Null for a tombstone. */
    readonly value: ValueOf<Name> | null
    /** The encoded key and value to write, or null for a record that was read from the log. */
    readonly bytes: RecordPair | null
  }
}[ProtocolRecordName]

/** All of these record values have only one version so far. */
const VERSION = 0

/** Creates and encodes a record that can be appended. */
export function protocolRecord<Name extends ProtocolRecordName>(
  name: Name,
  key: KeyOf<Name>,
  value: ValueOf<Name> | null,
): ProtocolRecord {
  const record = groupRecords[name]
  const bytes: RecordPair = {
    key: encodeKey(record, key as never),
    value: value === null ? null : encodeValue(record, VERSION, value as never),
  }
  return { kind: 'protocol', name, key, value, bytes } as ProtocolRecord
}

export interface RecordPair {
  readonly key: Buffer
  /** Null for a tombstone. */
  readonly value: Buffer | null
}
