// Encodes and decodes the control records of the metadata log and its snapshots (KIP-595, KIP-630,
// KIP-853), in the versions that Apache Kafka writes.
import type { Uuid } from '../../../base/uuid.ts'
import {
  buildControlBatch,
  CONTROL_TYPES,
  type ControlRecord,
} from '../../../protocol/records/index.ts'
import { decode, encode } from '../../../protocol/schema/codec.ts'
import {
  KRaftVersionRecord,
  LeaderChangeMessage,
  SnapshotFooterRecord,
  SnapshotHeaderRecord,
  VotersRecord,
} from '../../../protocol/state/control.ts'

export interface VoterEndpoint {
  readonly name: string
  readonly host: string
  readonly port: number
}

/** One entry of a VotersRecord. */
export interface Voter {
  readonly voterId: number
  readonly voterDirectoryId: Uuid
  readonly endpoints: readonly VoterEndpoint[]
  readonly kRaftVersionFeature: {
    readonly minSupportedVersion: number
    readonly maxSupportedVersion: number
  }
}

/** The range of kraft.version that Samsa supports. */
export const KRAFT_VERSIONS: Voter['kRaftVersionFeature'] = {
  minSupportedVersion: 0,
  maxSupportedVersion: 1,
}

export interface BatchPosition {
  readonly baseOffset: number
  readonly epoch: number
  /** The timestamp of every record in the batch. */
  readonly timestampMs: number
}

/** Creates the LeaderChange record, which a leader appends first in its epoch. */
export function leaderChangeRecord(leaderId: number, voterIds: readonly number[]): ControlRecord {
  const voters = voterIds.map((voterId) => ({ voterId }))
  const change = { version: 0, leaderId, voters, grantingVoters: voters }
  return { type: CONTROL_TYPES.leaderChange, value: encode(LeaderChangeMessage, 0, change) }
}

/** Creates the first batch of a snapshot. `voterSet` is given from kraft.version 1 on. */
export function snapshotHeaderBatch(
  lastContainedLogTimestamp: number,
  place: BatchPosition,
  voterSet?: readonly Voter[],
): Buffer {
  const header = encode(SnapshotHeaderRecord, 0, { version: 0, lastContainedLogTimestamp })
  const records: ControlRecord[] = [{ type: CONTROL_TYPES.snapshotHeader, value: header }]
  if (voterSet !== undefined) records.push(kraftVersionRecord(1), votersRecord(voterSet))
  return controlBatch(records, place)
}

export function snapshotFooterBatch(place: BatchPosition): Buffer {
  const value = encode(SnapshotFooterRecord, 0, { version: 0 })
  return controlBatch([{ type: CONTROL_TYPES.snapshotFooter, value }], place)
}

export function kraftVersionRecord(kRaftVersion: number): ControlRecord {
  const value = encode(KRaftVersionRecord, 0, { version: 0, kRaftVersion })
  return { type: CONTROL_TYPES.kraftVersion, value }
}

export function votersRecord(voters: readonly Voter[]): ControlRecord {
  const value = encode(VotersRecord, 0, { version: 0, voters })
  return { type: CONTROL_TYPES.kraftVoters, value }
}

export function kraftVersionOf({ value }: ControlRecord): number {
  return decode(KRaftVersionRecord, 0, value).kRaftVersion
}

export function votersOf({ value }: ControlRecord): readonly Voter[] {
  return decode(VotersRecord, 0, value).voters
}

export function controlBatch(records: readonly ControlRecord[], place: BatchPosition): Buffer {
  const fields = { baseOffset: place.baseOffset, partitionLeaderEpoch: place.epoch }
  return buildControlBatch(records, place.timestampMs, fields)
}
