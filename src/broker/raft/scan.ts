// Reads the latest snapshot and the log after it without modifying the directory, so that an
// unsupported directory is rejected before anything is written.
import type { BatchView } from '../../../protocol/records/index.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { type DataRecord, UnreadableMetadata, visitBatches } from './batches.ts'
import { type QuorumState, readQuorumState } from './quorum-state.ts'
import {
  BOOTSTRAP_SNAPSHOT,
  listSnapshots,
  readSnapshot,
  snapshotFile,
  type SnapshotId,
} from './snapshot.ts'
import { STATIC_VOTERS, type VoterHistory, withControls } from './voter-history.ts'

export interface ScannedLog {
  readonly quorumState: QuorumState | undefined
  readonly snapshot: SnapshotId | undefined
  /** The ID in the snapshot's file name, whose epoch may be too late (see `maxSnapshotEpoch`). */
  readonly snapshotOnDisk?: SnapshotId | undefined
  /**
   * The records of the latest snapshot, followed by those of the log after it. All offsets are
   * below `endOffset`.
   */
  readonly records: readonly DataRecord[]
  readonly voters: VoterHistory
  /**
   * The data records of the bootstrap snapshot, where Apache Kafka 4.4 stores the initial feature
   * levels.
   */
  readonly bootstrap: readonly DataRecord[]
  /** Whether the bootstrap snapshot (offset 0, epoch 0) exists. */
  readonly hasBootstrap: boolean
  readonly endOffset: number
  /** The epoch of the last record, or 0 if there is none. */
  readonly lastEpoch: number
  readonly lastTimestampMs: number
  /** The size of the log after the snapshot. */
  readonly bytesAfterSnapshot: number
}

const EMPTY_SCAN: ScannedLog = {
  quorumState: undefined,
  snapshot: undefined,
  records: [],
  voters: [STATIC_VOTERS],
  bootstrap: [],
  hasBootstrap: false,
  endOffset: 0,
  lastEpoch: 0,
  lastTimestampMs: -1,
  bytesAfterSnapshot: 0,
}

/** Scans the directory of the metadata log. Throws UnreadableMetadata if its files are corrupt. */
export function scanMetadataLog(fs: FileSystem, directory: string): ScannedLog {
  if (fs.stat(directory) === undefined) return EMPTY_SCAN
  const quorumState = readQuorumState(fs, directory)
  if (quorumState === 'garbled') {
    throw new UnreadableMetadata(`${directory}/quorum-state is corrupt`)
  }
  const first = readSnapshot(fs, join(directory, snapshotFile(BOOTSTRAP_SNAPSHOT)))
  const snapshot = listSnapshots(fs, directory).at(-1)
  const content = snapshot && readSnapshot(fs, join(directory, snapshotFile(snapshot)), snapshot)
  const ofFirst = first?.voters ?? STATIC_VOTERS
  const ofNewest = content?.voters ?? ofFirst
  const ofSnapshot = {
    records: (content?.records ?? []).map((each) => ({ ...each, offset: snapshot!.endOffset - 1 })),
    voters: [{ ...ofNewest, voters: ofNewest.voters ?? ofFirst.voters }],
    endOffset: snapshot?.endOffset ?? 0,
    lastEpoch: snapshot?.epoch ?? 0,
    lastTimestampMs: -1,
    bytesAfterSnapshot: 0,
  }
  const withLog: ScanState = { ...ofSnapshot, records: [...ofSnapshot.records] }
  scanSegments(fs, directory, withLog)
  const epoch = Math.min(ofSnapshot.lastEpoch, withLog.maxSnapshotEpoch ?? Infinity)
  if (withLog.bytesAfterSnapshot === 0) withLog.lastEpoch = epoch
  // A log that ends in an epoch before the snapshot's has diverged, and the snapshot replaces it.
  const found = withLog.lastEpoch < epoch ? ofSnapshot : withLog
  const hasBootstrap = first !== undefined
  const ids = { snapshot: snapshot && { ...snapshot, epoch }, snapshotOnDisk: snapshot }
  return { quorumState, ...ids, bootstrap: first?.records ?? [], hasBootstrap, ...found }
}

interface ScanState {
  readonly records: DataRecord[]
  voters: VoterHistory
  endOffset: number
  lastEpoch: number
  lastTimestampMs: number
  bytesAfterSnapshot: number
  maxSnapshotEpoch?: number
}

/**
 * Returns the latest epoch that a snapshot can have, given the first batch that reaches its end.
 * Version 0.2.0 named a snapshot after the current epoch if it ended with a control record. That
 * record has the true epoch, and if the log starts after it, the next batch gives an upper bound.
 * An earlier epoch in any other batch means that the log has diverged from a downloaded snapshot.
 * If a log that passes has diverged after all, its node cannot win an election. It downloads the
 * snapshot again, or stops if the leader asks it to truncate into the snapshot.
 */
function maxSnapshotEpoch(batch: BatchView, endOffset: number): number {
  const isLastRecord = batch.isControl && batch.nextOffset === endOffset
  return isLastRecord || batch.baseOffset === endOffset ? batch.partitionLeaderEpoch : Infinity
}

function scanSegments(fs: FileSystem, directory: string, found: ScanState): void {
  const from = found.endOffset
  const names = fs.readdir(directory).filter((name) => /^\d{20}\.log$/.test(name))
  const bases = names.map((name) => Number(name.slice(0, 20))).sort((a, b) => a - b)
  // Start with the segment that holds the snapshot's last record, if the log still has it.
  const firstIndex = bases.findLastIndex((base) => base < from)
  if (bases.length > 0 && bases[0]! > from) {
    throw new UnreadableMetadata(`${directory}: offsets from ${from} to ${bases[0]} are missing`)
  }
  for (const [i, base] of bases.entries()) {
    if (i < firstIndex) continue
    const path = join(directory, `${String(base).padStart(20, '0')}.log`)
    const bytes = readFile(fs, path) ?? Buffer.alloc(0)
    const end = scanSegment(bytes, path, found)
    if (end < bytes.length && i < bases.length - 1 && bases[i + 1]! > from) {
      throw new UnreadableMetadata(`${path} is corrupt at byte ${end} and is not the last segment`)
    }
  }
}

function scanSegment(bytes: Buffer, path: string, found: ScanState): number {
  const from = found.endOffset
  return visitBatches(bytes, path, {
    data(record) {
      if (record.offset >= from) found.records.push(record)
    },
    control(record, offset) {
      if (offset >= from) found.voters = withControls(found.voters, [{ record, offset }])
    },
    batch(batch) {
      const { nextOffset, partitionLeaderEpoch, maxTimestamp, sizeInBytes } = batch
      if (nextOffset >= from) found.maxSnapshotEpoch ??= maxSnapshotEpoch(batch, from)
      if (nextOffset <= from) return
      found.endOffset = nextOffset
      found.lastEpoch = partitionLeaderEpoch
      found.lastTimestampMs = maxTimestamp
      found.bytesAfterSnapshot += sizeInBytes
    },
  })
}
