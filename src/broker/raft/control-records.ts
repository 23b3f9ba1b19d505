// Control records of the metadata log and its snapshots (KIP-595, 630, 853): their bodies, in the
// versions that Apache Kafka writes, and the batches that they stand in.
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

/** A voter as the Voters control record states it. */
export interface Voter {
  readonly voterId: number
  readonly voterDirectoryId: Uuid
  readonly endpoints: readonly VoterEndpoint[]
  readonly kRaftVersionFeature: {
    readonly minSupportedVersion: number
    readonly maxSupportedVersion: number
  }
}

/** What Samsa implements of kraft.version. */
export const KRAFT_VERSIONS: Voter['kRaftVersionFeature'] = {
  minSupportedVersion: 0,
  maxSupportedVersion: 1,
}

export interface BatchPlace {
  readonly baseOffset: number
  readonly epoch: number
  /** Wall time (milliseconds) of every record. */
  readonly timestampMs: number
}

/** What a leader appends first in its epoch. */
export function leaderChangeRecord(leaderId: number, voterIds: readonly number[]): ControlRecord {
  const voters = voterIds.map((voterId) => ({ voterId }))
  const change = { version: 0, leaderId, voters, grantingVoters: voters }
  return { type: CONTROL_TYPES.leaderChange, value: encode(LeaderChangeMessage, 0, change) }
}

/** The first batch of a snapshot. `voterSet` from kraft.version 1 on. */
export function snapshotHeaderBatch(
  lastContainedLogTimestamp: number,
  place: BatchPlace,
  voterSet?: readonly Voter[],
): Buffer {
  const header = encode(SnapshotHeaderRecord, 0, { version: 0, lastContainedLogTimestamp })
  const records: ControlRecord[] = [{ type: CONTROL_TYPES.snapshotHeader, value: header }]
  if (voterSet !== undefined) records.push(kraftVersionRecord(1), votersRecord(voterSet))
  return controlBatch(records, place)
}

export function snapshotFooterBatch(place: BatchPlace): Buffer {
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

export function controlBatch(records: readonly ControlRecord[], place: BatchPlace): Buffer {
  const fields = { baseOffset: place.baseOffset, partitionLeaderEpoch: place.epoch }
  return buildControlBatch(records, place.timestampMs, fields)
}
