// Formats new data directories and reads the identity of existing ones. Formatting writes
// bootstrap.checkpoint, the initial snapshot (for a dynamic quorum) and finally meta.properties,
// which marks the directory as formatted. A directory that contains unknown files is rejected and
// left unchanged.
import type { Clock } from '../../../base/clock.ts'
import { joinShortened } from '../../../base/number-text.ts'
import type { Random } from '../../../base/random.ts'
import { randomUuid, type Uuid } from '../../../base/uuid.ts'
import { METADATA_TOPIC } from '../../../protocol/codes.ts'
import { createDirectory } from '../../../storage/fs/durable-directory.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile, removeFile, replaceFile } from '../../../storage/fs/whole-file.ts'
import {
  CLEAN_SHUTDOWN,
  ERASED,
  ERASING,
  META_PROPERTIES,
  type MetaProperties,
  readCleanShutdown,
  readMetaProperties,
  removeCleanShutdown,
  SEED_OUTLINE,
  USED_PRODUCER_IDS,
  USED_SCHEMA_IDS,
  writeMetaProperties,
} from '../../../storage/directory/identity.ts'
import { CLUSTER_FILE, BACKGROUND_FILES } from '../../../storage/directory/background-files.ts'
import { RESERVE_FILE } from '../../../storage/directory/reserve.ts'
import { withKind } from '../../../base/failure-kind.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { KRAFT_VERSIONS, type Voter, type VoterEndpoint } from '../raft/control-records.ts'
import { BOOTSTRAP_SNAPSHOT, snapshotBytes, snapshotFile } from '../raft/snapshot.ts'
import { KRAFT_VERSION, METADATA_VERSION } from './features.ts'
import { encodeRecord } from './record-codec.ts'
import { newRecord, type ValueOf } from './records.ts'
import { featuresAtStart, NEWEST_RELEASED_LEVEL } from './releases.ts'

export const METADATA_DIRECTORY = `${METADATA_TOPIC}-0`
export const BOOTSTRAP_CHECKPOINT = 'bootstrap.checkpoint'
const DEFAULT_NODE_ID = 1

interface DirectoryEnvironment {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  /** One of log.dirs, or metadata.log.dir. */
  readonly directory: string
}

export interface FormatOptions extends DirectoryEnvironment {
  readonly clusterId: string
  readonly nodeId: number
  /**
   * The initial level of each feature, including metadata.version. Defaults to the levels of Apache
   * Kafka 4.4.
   */
  readonly features?: ReadonlyMap<string, number>
  /** The SCRAM users that exist from the first startup. */
  readonly users?: readonly ValueOf<'UserScramCredentialRecord'>[]
  /** Defaults to a random ID. */
  readonly directoryId?: Uuid
  /** If set, formats for kraft.version 1 with this node as the only voter, at these endpoints. */
  readonly standalone?: readonly VoterEndpoint[]
  /** If set, formats for kraft.version 1 with these voters, which include this node. */
  readonly initialVoters?: readonly Omit<Voter, 'kRaftVersionFeature'>[]
  /**
   * If true, formats a non-voting controller that finds the leader through its bootstrap servers.
   */
  readonly isObserver?: boolean
}

export interface DirectoryIdentity {
  readonly clusterId: string
  readonly nodeId: number
  readonly directoryId: Uuid
}

/** Formats a directory. After a crash at any point, the directory can be formatted again. */
export function formatDirectory(options: FormatOptions): DirectoryIdentity {
  const { fs, clock, random, directory, clusterId, nodeId } = options
  prepareDirectory(fs, directory)
  const directoryId = options.directoryId ?? randomUuid(random)
  const levels = bootstrapFeatureLevels(options.features ?? DEFAULT_FEATURES).map(
    ([name, featureLevel]) => newRecord('FeatureLevelRecord', 0, { name, featureLevel }),
  )
  const facts = { id: BOOTSTRAP_SNAPSHOT, lastContainedLogTimestamp: 0, voters: undefined }
  const users = (options.users ?? []).map((user) => newRecord('UserScramCredentialRecord', 0, user))
  const bootstrap = snapshotBytes(facts, [...levels, ...users].map(encodeRecord), clock.now())
  replaceFile(fs, join(directory, BOOTSTRAP_CHECKPOINT), bootstrap)
  const own = { voterId: nodeId, voterDirectoryId: directoryId }
  const voters =
    options.initialVoters ?? (options.standalone && [{ ...own, endpoints: options.standalone }])
  if (voters !== undefined || options.isObserver === true) writeInitialVoters(options, voters)
  const identity = { clusterId, nodeId, directoryId }
  writeMetaProperties(fs, directory, identity)
  removeFile(fs, join(directory, ERASED))
  return identity
}

/** Formats a directory that will hold partitions but no metadata log. */
export function formatLogDirectory(
  options: Pick<FormatOptions, 'fs' | 'random' | 'directory' | 'clusterId' | 'nodeId'>,
): void {
  const { fs, random, directory, clusterId, nodeId } = options
  prepareDirectory(fs, directory)
  writeMetaProperties(fs, directory, { clusterId, nodeId, directoryId: randomUuid(random) })
}

function prepareDirectory(fs: FileSystem, directory: string): void {
  rejectUnknownFiles(fs, directory)
  createDirectory(fs, directory)
  // A leftover clean shutdown marker would wrongly tell the controller that this broker lost no
  // data.
  removeCleanShutdown(fs, directory)
}

const DEFAULT_FEATURES: ReadonlyMap<string, number> = featuresAtStart(NEWEST_RELEASED_LEVEL)

/**
 * Returns the feature levels to write to bootstrap.checkpoint: metadata.version first, then the
 * others by name. kraft.version is omitted, because it is stored with the voters.
 */
export function bootstrapFeatureLevels(
  features: ReadonlyMap<string, number>,
): (readonly [string, number])[] {
  const placeOf = (name: string): string => (name === METADATA_VERSION ? '' : name)
  return [...features]
    .filter(([name, level]) => name !== KRAFT_VERSION && level > 0)
    .sort(([one], [other]) => (placeOf(one) < placeOf(other) ? -1 : 1))
}

function writeInitialVoters(
  { fs, clock, directory }: FormatOptions,
  voters: FormatOptions['initialVoters'],
): void {
  const metadataDirectory = join(directory, METADATA_DIRECTORY)
  createDirectory(fs, metadataDirectory)
  const timestampMs = clock.now()
  const facts = {
    id: BOOTSTRAP_SNAPSHOT,
    lastContainedLogTimestamp: timestampMs,
    voters: voters?.map((voter) => ({ ...voter, kRaftVersionFeature: KRAFT_VERSIONS })),
  }
  const bytes = snapshotBytes(facts, [], timestampMs)
  replaceFile(fs, join(metadataDirectory, snapshotFile(BOOTSTRAP_SNAPSHOT)), bytes)
}

export interface IdentityOptions extends DirectoryEnvironment, Pick<FormatOptions, 'users'> {
  /** The feature levels for a new directory, or undefined for the defaults. */
  readonly features?: FormatOptions['features'] | undefined
  /**
   * The configured cluster ID. If undefined, the directory's ID is used or a new one is generated.
   */
  readonly clusterId: string | undefined
  readonly nodeId: number | undefined
  warn(message: string): void
}

export interface OpenedIdentity extends DirectoryIdentity {
  /** True if this startup formatted the directory. */
  readonly fresh: boolean
  /**
   * The broker epoch at the last shutdown, or undefined if that shutdown was not clean. It is -1 if
   * the marker has no epoch.
   */
  readonly cleanShutdownEpoch: number | undefined
}

/**
 * Reads the directory's identity, formatting the directory first if it is new. Throws StartFailure.
 */
export function openIdentity(options: IdentityOptions): OpenedIdentity {
  const { fs, directory, random } = options
  const found = identityOf(fs, directory, options.nodeId)
  if (found === undefined) {
    const clusterId = options.clusterId ?? randomUuid(random)
    const nodeId = options.nodeId ?? DEFAULT_NODE_ID
    const features = options.features ?? DEFAULT_FEATURES
    const formatted = formatDirectory({ ...options, features, clusterId, nodeId })
    return { ...formatted, fresh: true, cleanShutdownEpoch: undefined }
  }
  if (options.clusterId !== undefined && options.clusterId !== found.clusterId) {
    options.warn(
      `Ignoring the configured cluster ID ${options.clusterId}, because the data directory ` +
        `${directory} belongs to cluster ${found.clusterId}.`,
    )
  }
  const { clusterId, nodeId } = found
  const directoryId = found.directoryId ?? randomUuid(random)
  const identity = { clusterId, nodeId, directoryId }
  if (found.directoryId === undefined) writeMetaProperties(fs, directory, identity)
  return { ...identity, fresh: false, cleanShutdownEpoch: readCleanShutdown(fs, directory) }
}

/**
 * Reads meta.properties, or returns undefined if the directory is not formatted. Throws
 * StartFailure if the file is invalid or belongs to another node.
 */
export function identityOf(
  fs: FileSystem,
  directory: string,
  nodeId: number | undefined,
): MetaProperties | undefined {
  const found = readMetaProperties(fs, directory)
  if (found === 'garbled') {
    const path = join(directory, META_PROPERTIES)
    const isOfZooKeeper = /^version=0\s*$/m.test(readFile(fs, path)?.toString() ?? '')
    throw new StartFailure(
      isOfZooKeeper
        ? `${directory} was written by Apache Kafka in ZooKeeper mode, and its metadata is in ` +
            'ZooKeeper. Use an empty directory, or migrate that cluster to KRaft first.'
        : `${path} is not a valid meta.properties file.`,
    )
  }
  if (found === undefined || nodeId === undefined || nodeId === found.nodeId) return found
  const message =
    `The data directory ${directory} belongs to node.id ${found.nodeId}, not to ${nodeId}. ` +
    `Choose another directory, or change broker.id or node.id to ${found.nodeId}.`
  throw withKind({ name: 'directory-of-other-node' }, new StartFailure(message))
}

/** The files that are allowed in an unformatted directory. */
const ALLOWED_FILES = new Set([
  '.gitignore',
  '.samsa-lock',
  '.lock',
  'lost+found',
  // `rm -rf DIR/*` leaves hidden files behind.
  CLEAN_SHUTDOWN,
  `${CLEAN_SHUTDOWN}.tmp`,
  RESERVE_FILE,
  ...BACKGROUND_FILES,
  ...[SEED_OUTLINE, USED_PRODUCER_IDS, USED_SCHEMA_IDS].flatMap((name) => [name, `${name}.tmp`]),
  // Placeholders for version control, and files that file managers and file systems create.
  '.gitkeep',
  '.keep',
  '.DS_Store',
  '.fseventsd',
  '.Spotlight-V100',
  '.Trashes',
  '.snapshot',
  'Thumbs.db',
  'desktop.ini',
  '$RECYCLE.BIN',
  'System Volume Information',
  // Written by docker/bin/samsa-init, in /bitnami/kafka.
  '.user_scripts_initialized',
  BOOTSTRAP_CHECKPOINT,
  `${BOOTSTRAP_CHECKPOINT}.tmp`,
  `${META_PROPERTIES}.tmp`,
])

/** Throws StartFailure if an unformatted directory contains unknown files. */
export function rejectUnknownFiles(fs: FileSystem, directory: string): void {
  if (fs.stat(directory) === undefined) return
  const names = fs.readdir(directory)
  if (names.includes(ERASING))
    throw new StartFailure(`A reset of ${directory} was interrupted. Run 'samsa reset' again.`)
  const foreign = names.filter((name) => !isAllowedFile(fs, directory, name))
  // The user's files were already there when this was a data directory.
  if (foreign.length === 0 || names.includes(ERASED)) return
  if (foreign.includes(CLUSTER_FILE)) {
    throw new StartFailure(
      `${directory} contains the nodes of a cluster. Start them with 'samsa cluster start ` +
        `--data-dir ${directory}'.`,
    )
  }
  throw new StartFailure(
    `${directory} is not a data directory (it has no ${META_PROPERTIES}) and contains ` +
      `${joinShortened(foreign.toSorted(), 3)}. Choose an empty directory.`,
  )
}

function isAllowedFile(fs: FileSystem, directory: string, name: string): boolean {
  if (ALLOWED_FILES.has(name) || name.startsWith('.samsa-lock')) return true
  const path = join(directory, name)
  // On file systems without extended attributes, macOS stores a file's attributes in a companion
  // file named ._NAME. Only files are allowed, because a directory with such a name may be a
  // partition.
  if (name.startsWith('._')) return fs.stat(path)?.kind === 'file'
  // The container image has an empty mount point at /bitnami/kafka/data, and log.dirs may be set to
  // its parent.
  if (name === 'data') return fs.stat(path)?.kind === 'directory' && fs.readdir(path).length === 0
  if (name !== METADATA_DIRECTORY) return false
  // An interrupted format can leave a metadata directory that contains only the initial snapshot.
  const first = snapshotFile(BOOTSTRAP_SNAPSHOT)
  const inside = fs.readdir(path)
  return inside.every((each) => each === first || each === `${first}.tmp`)
}
