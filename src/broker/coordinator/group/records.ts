// The in-memory form of the records in __consumer_offsets. record-codec.ts converts them to and
// from bytes.

import type { TxnMarker } from '../../../../storage/producers/txn-marker.ts'
import type { ProtocolRecord } from './protocol-record.ts'

export interface CommittedOffset {
  readonly offset: number
  /** The leader epoch, or -1 if the client did not send one. */
  readonly leaderEpoch: number
  readonly metadata: string
  readonly commitTimestamp: number
  /**
   * The expiry time if the commit set its own retention time (OffsetCommit versions 2-4), and -1
   * otherwise.
   */
  readonly expireTimestamp: number
  readonly topicId: string
}

export interface PersistedMember {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly rebalanceTimeoutMs: number
  readonly sessionTimeoutMs: number
  readonly subscription: Buffer
  readonly assignment: Buffer
}

export interface GroupMetadata {
  /** Empty for a group that only stores offsets. */
  readonly protocolType: string
  readonly generation: number
  readonly protocol: string | null
  readonly leader: string | null
  readonly currentStateTimestamp: number
  readonly members: readonly PersistedMember[]
}

/** The group types other than classic, spelled as in ListGroups responses. */
export type ProtocolType = 'consumer' | 'share' | 'streams'

/**
 * Returns a generous estimate of the record's size in a batch, in bytes. It is an upper bound
 * unless a classic group has a very long protocol name, which is not counted.
 */
export function sizeBound(record: GroupRecord): number {
  if (record.kind === 'protocol') {
    const { bytes } = record
    return 64 + (bytes?.key.length ?? 0) + (bytes?.value?.length ?? 0)
  }
  let size = 64 + ('group' in record ? Buffer.byteLength(record.group) : 0)
  if (record.kind === 'offset') {
    size += Buffer.byteLength(record.topic)
    if (record.value !== null) size += 64 + Buffer.byteLength(record.value.metadata)
  } else if (record.kind === 'group' && record.value !== null) {
    size += 64 + 3 * record.value.protocolType.length
    for (const member of record.value.members) size += memberSizeBound(member)
  }
  return size
}

function memberSizeBound(member: PersistedMember): number {
  const { memberId, groupInstanceId, clientId, clientHost } = member
  const units = memberId.length + (groupInstanceId?.length ?? 0) + clientId.length
  const texts = 3 * (units + clientHost.length)
  return 64 + texts + member.subscription.length + member.assignment.length
}

export type GroupRecord =
  /** A null `value` is a tombstone. `producerId` is -1 outside transactions. */
  | {
      readonly kind: 'offset'
      readonly group: string
      readonly topic: string
      readonly partition: number
      readonly value: CommittedOffset | null
      readonly producerId: number
      /** The producer epoch for the batch to write. It is absent in records read from the log. */
      readonly producerEpoch?: number
    }
  | { readonly kind: 'group'; readonly group: string; readonly value: GroupMetadata | null }
  /** A commit or abort marker, which is written as a control batch. */
  | { readonly kind: 'marker'; readonly marker: TxnMarker }
  | ProtocolRecord
