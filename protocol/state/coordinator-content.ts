// Decodes the records of the coordinators' topics for display, in `samsa log` and the console.
import type { DecodedRecord } from '../records/index.ts'
import type { Message } from '../schema/message.ts'
import { MalformedFrame } from '../wire/reader.ts'
import { ConsumerProtocolAssignment, ConsumerProtocolSubscription } from './blobs.ts'
import { type CoordinatorRecords, decodeRecord } from './coordinator-record.ts'
import { groupRecords, shareRecords, txnRecords } from './index.ts'
import { decodeForward } from './prefixed.ts'

/** A decoded record and the name of its type. */
export interface DecodedContent {
  readonly name: string
  /** The schema version, if the type has one. */
  readonly version?: number
  readonly key?: unknown
  /**
   * The decoded value, or null for a tombstone. For a record that cannot be decoded, this is the
   * raw value or the error message.
   */
  readonly value: unknown
}

export const COORDINATOR_TABLES: Readonly<Record<string, CoordinatorRecords>> = {
  __consumer_offsets: groupRecords,
  __transaction_state: txnRecords,
  __share_group_state: shareRecords,
}

/** Throws MalformedFrame. */
export function decodeCoordinatorContent(
  table: CoordinatorRecords,
  { key, value }: Pick<DecodedRecord, 'key' | 'value'>,
): DecodedContent {
  if (key === null) return { name: 'no key', value }
  const decoded = decodeRecord(table, key, value)
  if (!('key' in decoded)) return { name: `unknown type ${decoded.type}`, value }
  const { name, version } = decoded
  const content = name === 'GroupMetadata' ? withMembers(decoded.value) : decoded.value
  return { name, version, key: decoded.key, value: content }
}

interface Member {
  readonly subscription: Uint8Array
  readonly assignment: Uint8Array
}

/** Also decodes the subscriptions and assignments of the members of a classic consumer group. */
function withMembers(value: unknown): unknown {
  const group = value as { protocolType: string; members: readonly Member[] } | null
  if (group === null || group.protocolType !== 'consumer') return group
  return {
    ...group,
    members: group.members.map((member) => ({
      ...member,
      subscription: tryDecodeMessage(ConsumerProtocolSubscription, member.subscription),
      assignment: tryDecodeMessage(ConsumerProtocolAssignment, member.assignment),
    })),
  }
}

function tryDecodeMessage(message: Message, bytes: Uint8Array): unknown {
  try {
    return bytes.length === 0 ? null : decodeForward(message, bytes)
  } catch (error) {
    if (!(error instanceof MalformedFrame)) throw error
    return bytes
  }
}
