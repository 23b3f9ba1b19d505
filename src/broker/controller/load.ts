// What a directory holds for the controller, read without changing it, and whether this build can
// continue it: unknown records, feature levels or a quorum of others end the start with a sentence.
import { BrokenInvariant } from '../../../base/assert.ts'
import { ZERO_UUID } from '../../../base/uuid.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { RESERVE_FILE } from '../../../storage/directory/reserve.ts'
import { StartFailure } from '../../config/start-failure.ts'
import { type DataRecord, UnreadableMetadata } from '../raft/batches.ts'
import { type ScannedLog, scanMetadataLog } from '../raft/scan.ts'
import { newestVoters } from '../raft/voter-history.ts'
import { readSnapshot } from '../raft/snapshot.ts'
import { isReservedDirectory } from './brokers.ts'
import { METADATA_VERSION } from './features.ts'
import { BOOTSTRAP_CHECKPOINT, type DirectoryIdentity, METADATA_DIRECTORY } from './format.ts'
import type { LoggedRecord } from './metadata-log.ts'
import { decodeRecord } from './record-codec.ts'
import { type MetadataRecord, newRecord } from './records.ts'
import { emptyState, type MetadataState, replay } from './state.ts'

export interface LoadedDirectory {
  readonly metadataDirectory: string
  /** Without the bytes of the records, which are views of whole files. */
  readonly scanned: Omit<ScannedLog, 'records' | 'bootstrap'>
  readonly records: readonly LoggedRecord[]
  readonly bootstrapRecords: readonly MetadataRecord[]
}

/** The quorum that the configuration makes of this node. */
export interface ExpectedQuorum {
  /** Node ids of controller.quorum.voters. Without them those of the directory vote, and without
   * those this node alone. */
  readonly voters?: readonly number[] | undefined
  /** A broker has no vote, and follows whatever the controllers wrote. */
  readonly isObserver?: boolean
  /** The node has other log directories too; partitions of a missing one are offline. */
  readonly hasSeveralDirectories?: boolean
}

/** Throws StartFailure; writes nothing. */
export function loadDirectory(
  fs: FileSystem,
  directory: string,
  identity: DirectoryIdentity,
  expected: ExpectedQuorum = {},
): LoadedDirectory {
  const metadataDirectory = join(directory, METADATA_DIRECTORY)
  try {
    const { records: found, bootstrap, ...scanned } = scanMetadataLog(fs, metadataDirectory)
    if (expected.isObserver !== true) {
      checkVoters(scanned, metadataDirectory, identity, expected.voters)
    }
    const records = found.map((data) => ({
      record: decoded(data),
      offset: data.offset,
      epoch: data.epoch,
    }))
    const state = tryReplay(records, metadataDirectory)
    const hasOthers = isOneOfMany(scanned, identity, expected)
    const isReplaced = hasOthers && hasNewDisk(fs, state, { directory, identity })
    if (!isReplaced && expected.hasSeveralDirectories !== true) {
      checkDirectories(state, directory, identity)
    }
    const bootstrapRecords = firstRecords(fs, directory, bootstrap)
    return { metadataDirectory, scanned, records, bootstrapRecords }
  } catch (error) {
    if (!(error instanceof UnreadableMetadata)) throw error
    throw new StartFailure(`The metadata cannot be read: ${error.message}.`, 1, error)
  }
}

/** Throws StartFailure for a record that this version does not implement: never skip one. */
export function decoded(data: DataRecord): MetadataRecord {
  const record = decodeRecord(data.value)
  if (typeof record !== 'string') return record
  throw new StartFailure(
    `${data.file} holds what this version of Samsa does not implement: ${record} ` +
      `(offset ${data.offset}); nothing was changed: go on with Apache Kafka on this directory, ` +
      'or copy its topics over the wire as docs/moving.md tells.',
  )
}

/** Records that do not fit together are found before the log is opened for writing. */
function tryReplay(records: readonly LoggedRecord[], path: string): MetadataState {
  const state = emptyState(() => new Map(), undefined)
  try {
    for (const { record, offset } of records) replay(state, record, offset)
    return state
  } catch (error) {
    if (!(error instanceof BrokenInvariant)) throw error
    throw new StartFailure(`${path} contradicts itself: ${error.message}.`, 1, error)
  }
}

/** A node of a cluster whose disk was replaced: others have its partitions, or nobody, and their
 * former directory is known to be gone. Until it has registered, the metadata that it copied names
 * only the former one; a metadata.log.dir of Apache Kafka looks the same, but for the reserve. */
function hasNewDisk(
  fs: FileSystem,
  state: MetadataState,
  at: {
    readonly directory: string
    readonly identity: DirectoryIdentity
  },
): boolean {
  const { nodeId, directoryId } = at.identity
  const registered = state.brokers.get(nodeId)?.directories ?? []
  if (registered.length !== 1) return false
  return registered[0] === directoryId || fs.stat(join(at.directory, RESERVE_FILE)) !== undefined
}

/** There are other controllers, by the configuration or by the log. */
function isOneOfMany(
  scanned: LoadedDirectory['scanned'],
  { nodeId }: DirectoryIdentity,
  { voters = [], isObserver = false }: ExpectedQuorum,
): boolean {
  const ofLog = newestVoters(scanned.voters).voters ?? []
  return isObserver || voters.length > 1 || ofLog.some(({ voterId }) => voterId !== nodeId)
}

/** A partition in another log directory would be empty here. Where there are several, the metadata
 * learns where a new one is only after a while. */
function checkDirectories(
  state: MetadataState,
  directory: string,
  { nodeId, directoryId }: DirectoryIdentity,
): void {
  const registered = state.brokers.get(nodeId)?.directories ?? []
  const isOnlyOne = registered.every((id) => id === directoryId)
  for (const { name, partitions } of state.topicsById.values()) {
    for (const { index, replicas, directories } of partitions) {
      const place = replicas.indexOf(nodeId)
      const assigned = directories[place] ?? ZERO_UUID
      if (place < 0 || assigned === directoryId) continue
      if (isOnlyOne && isReservedDirectory(assigned)) continue
      const where = isReservedDirectory(assigned)
        ? 'may be in another'
        : `is in directory ${assigned}`
      throw new StartFailure(
        `${directory} (directory ${directoryId}) is not the only log directory of node ${nodeId}: ` +
          `${name}-${index} ${where}; nothing was changed: name all of them in log.dirs, and ` +
          'an empty directory in place of one that is lost.',
      )
    }
  }
}

/** Voters of the log may be others than the configuration names, as with Apache Kafka: they change
 * while the cluster runs. */
function checkVoters(
  scanned: LoadedDirectory['scanned'],
  path: string,
  identity: DirectoryIdentity,
  configured: readonly number[] | undefined,
): void {
  const { nodeId, directoryId } = identity
  const named = newestVoters(scanned.voters).voters
  if (named !== undefined) {
    const [voter, ...others] = named
    const isOther = voter?.voterId === nodeId && voter.voterDirectoryId !== directoryId
    if (!isOther || others.length > 0) return
    throw new StartFailure(
      `${path} names directory ${voter.voterDirectoryId} as its voter, ` +
        `but this directory is ${directoryId}.`,
    )
  }
  const ids = scanned.quorumState?.staticVoters ?? [nodeId]
  const voters = configured ?? [nodeId]
  const isSame = ids.length === voters.length && ids.every((id) => voters.includes(id))
  // The only voter of a quorum has all of its log, so others may join it.
  const grows = ids.length === 1 && ids[0] === nodeId && voters.includes(nodeId)
  // It never had a vote, and follows whoever leads.
  const isObserver = ids.length === 0 && configured === undefined
  if (!isSame && !grows && !isObserver) {
    throw new StartFailure(
      `${path} belongs to a quorum of voters ${ids.join(', ')}, and controller.quorum.voters makes ` +
        `it one of ${voters.join(', ')}: nothing was changed; name the voters that it had.`,
    )
  }
}

/** 3.9-IV0: of a directory that was formatted and says no level. */
const LEVEL_WITHOUT_RECORD = 21

/** bootstrap.checkpoint, then the 0-0 checkpoint (Apache Kafka 4.4). */
function firstRecords(
  fs: FileSystem,
  directory: string,
  ofFirstSnapshot: readonly DataRecord[],
): MetadataRecord[] {
  const path = join(directory, BOOTSTRAP_CHECKPOINT)
  const checkpoint = readSnapshot(fs, path)
  const records =
    checkpoint === undefined ? ofFirstSnapshot.map(decoded) : checkpoint.records.map(decoded)
  const hasLevel = records.some(
    ({ name, value }) => name === 'FeatureLevelRecord' && value.name === METADATA_VERSION,
  )
  if (hasLevel) return records
  const level = { name: METADATA_VERSION, featureLevel: LEVEL_WITHOUT_RECORD }
  return [newRecord('FeatureLevelRecord', 0, level), ...records]
}
