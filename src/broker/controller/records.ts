// The types of decoded metadata records, each with a name, a version and a value. protocol/state
// defines their encoding, and state.ts applies them.
import type { ClusterRecord } from '../../../protocol/state/index.ts'

export type MetadataRecord = ClusterRecord
export type RecordName = MetadataRecord['name']
export type ValueOf<Name extends RecordName> = Extract<
  MetadataRecord,
  { readonly name: Name }
>['value']

export function newRecord<Name extends RecordName>(
  name: Name,
  version: number,
  value: ValueOf<Name>,
): Extract<MetadataRecord, { readonly name: Name }> {
  return { name, version, value } as unknown as Extract<MetadataRecord, { readonly name: Name }>
}
