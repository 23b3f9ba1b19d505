// Records of the newer group protocols (KIP-848, KIP-932, KIP-1071). They have no second form in
// memory: key and value are what protocol/state/ says.
import { encodeKey, encodeValue } from '../../../../protocol/state/coordinator-record.ts'
import type { groupRecords as allRecords } from '../../../../protocol/state/index.ts'
import { groupRecords } from '../../../../protocol/state/index.ts'
import type { Value } from '../../../../protocol/schema/message.ts'
import type { RecordPair } from './record-codec.ts'

type Table = Omit<typeof allRecords, 'LegacyOffsetCommit' | 'OffsetCommit' | 'GroupMetadata'>
export type ProtocolRecordName = keyof Table
export type KeyOf<Name extends ProtocolRecordName> = Value<Table[Name]['key']>
export type ValueOf<Name extends ProtocolRecordName> = Value<Table[Name]['value']>

/** Byte fields of a record that was read lie in a buffer of many batches: copy what is kept. */
export type ProtocolRecord = {
  [Name in ProtocolRecordName]: {
    readonly kind: 'protocol'
    readonly name: Name
    readonly key: KeyOf<Name>
    /** null: a tombstone. */
    readonly value: ValueOf<Name> | null
    /** What is written; null for what was read. */
    readonly bytes: RecordPair | null
  }
}[ProtocolRecordName]

/** Every value has one version so far. */
const VERSION = 0

/** A record to append. */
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
