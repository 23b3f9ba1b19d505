// Decodes the records of the internal topics: offset commits, groups, transactions, share groups
// and cluster metadata. Records of other topics are opaque.
import { ownValue } from '../../../base/own-value.ts'
import { METADATA_TOPIC } from '../../../protocol/codes.ts'
import type { DecodedRecord } from '../../../protocol/records/index.ts'
import * as control from '../../../protocol/state/control.ts'
import {
  COORDINATOR_TABLES,
  decodeCoordinatorContent,
  type DecodedContent,
} from '../../../protocol/state/coordinator-content.ts'
import { decodeMetadata } from '../../../protocol/state/metadata-record.ts'
import { metadataRecords } from '../../../protocol/state/index.ts'
import { CONTROL_TYPES } from '../../../protocol/records/control.ts'
import { decode } from '../../../protocol/schema/codec.ts'
import type { Message } from '../../../protocol/schema/message.ts'
import { int16At, int32At } from '../../../protocol/records/int.ts'
import { MalformedFrame } from '../../../protocol/wire/reader.ts'

/**
 * Decodes a record of an internal topic. Returns undefined for other topics, and the type
 * 'unreadable' for malformed bytes.
 */
export function decodeContent(
  topic: string | undefined,
  record: DecodedRecord,
): DecodedContent | undefined {
  if (topic === undefined) return undefined
  const table = ownValue(COORDINATOR_TABLES, topic)
  if (table === undefined && topic !== METADATA_TOPIC) return undefined
  try {
    return table === undefined
      ? decodeMetadataContent(record)
      : decodeCoordinatorContent(table, record)
  } catch (error) {
    if (!(error instanceof MalformedFrame)) throw error
    return { name: 'unreadable', value: error.message }
  }
}

/** Decodes the record of a control batch. */
export function decodeControlRecord({ key, value }: DecodedRecord): DecodedContent {
  const type = key === null || key.length < 4 ? -1 : int16At(key, 2)
  const bytes = value ?? new Uint8Array(0)
  if (type === CONTROL_TYPES.abort || type === CONTROL_TYPES.commit) {
    const name = type === CONTROL_TYPES.abort ? 'abort' : 'commit'
    const coordinatorEpoch = bytes.length < 6 ? undefined : int32At(bytes, 2)
    return { name, value: { coordinatorEpoch } }
  }
  const known = CONTROL_MESSAGES.get(type)
  if (known === undefined) return { name: `control type ${type}`, value: bytes }
  try {
    return { name: known.name, value: decode(known, 0, bytes) }
  } catch (error) {
    if (!(error instanceof MalformedFrame)) throw error
    return { name: 'unreadable', value: error.message }
  }
}

export const CONTROL_MESSAGES: ReadonlyMap<number, Message> = new Map<number, Message>([
  [CONTROL_TYPES.leaderChange, control.LeaderChangeMessage],
  [CONTROL_TYPES.snapshotHeader, control.SnapshotHeaderRecord],
  [CONTROL_TYPES.snapshotFooter, control.SnapshotFooterRecord],
  [CONTROL_TYPES.kraftVersion, control.KRaftVersionRecord],
  [CONTROL_TYPES.kraftVoters, control.VotersRecord],
])

function decodeMetadataContent({ value }: DecodedRecord): DecodedContent {
  if (value === null) return { name: 'no value', value: null }
  return decodeMetadata(metadataRecords, value)
}
