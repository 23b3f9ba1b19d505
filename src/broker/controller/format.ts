// Whose a data directory is, and how a new one begins: meta.properties, bootstrap.checkpoint and,
// for a quorum that can change its voters, the 0-0 checkpoint. A directory with foreign files is
// refused by name and left as it is. meta.properties is written last: it makes the directory ours.
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import { randomUuid, type Uuid } from '../../../base/uuid.ts'
import { makeDirectory } from '../../../storage/fs/durable-directory.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile, replaceFile } from '../../../storage/fs/whole-file.ts'
import {
  CLEAN_SHUTDOWN,
  META_PROPERTIES,
  type MetaProperties,
  readCleanShutdown,
  readMetaProperties,
  removeCleanShutdown,
  writeMetaProperties,
} from '../../../storage/directory/identity.ts'
import { RESERVE_FILE } from '../../../storage/directory/reserve.ts'
import { StartFailure } from '../../config/start-failure.ts'
import { KRAFT_VERSIONS, type Voter, type VoterEndpoint } from '../raft/control-records.ts'
import { BOOTSTRAP_SNAPSHOT, snapshotBytes, snapshotFile } from '../raft/snapshot.ts'
import { KRAFT_VERSION, METADATA_VERSION } from './features.ts'
import { encodeRecord } from './record-codec.ts'
import { newRecord, type ValueOf } from './records.ts'
import { featuresAtStart, NEWEST_RELEASED_LEVEL } from './releases.ts'

export const METADATA_DIRECTORY = '__cluster_metadata-0'
export const BOOTSTRAP_CHECKPOINT = 'bootstrap.checkpoint'
const DEFAULT_NODE_ID = 1

export interface DirectorySeams {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  /** One of log.dirs. */
  readonly directory: string
}

export interface FormatOptions extends DirectorySeams {
  readonly clusterId: string
  readonly nodeId: number
  /** Levels by feature, metadata.version among them. Default: those of Apache Kafka 4.4. */
  readonly features?: ReadonlyMap<string, number>
  /** Users that are there from the first start on. */
  readonly users?: readonly ValueOf<'UserScramCredentialRecord'>[]
  /** Default: a new one. */
  readonly directoryId?: Uuid
  /** kraft.version 1 with this node as the only voter, reached at these endpoints. */
  readonly standalone?: readonly VoterEndpoint[]
  /** kraft.version 1 with these voters, this node among them. */
  readonly initialVoters?: readonly Omit<Voter, 'kRaftVersionFeature'>[]
  /** A controller without a vote: it follows whoever its bootstrap servers name. */
  readonly isObserver?: boolean
}

export interface DirectoryIdentity {
  readonly clusterId: string
  readonly nodeId: number
  readonly directoryId: Uuid
}

/** Makes a directory ours; a crash at any point leaves one that can be formatted again. */
export function formatDirectory(options: FormatOptions): DirectoryIdentity {
  const { fs, clock, random, directory, clusterId, nodeId } = options
  prepareDirectory(fs, directory)
  const directoryId = options.directoryId ?? randomUuid(random)
  const levels = firstLevels(options.features ?? DEFAULT_FEATURES).map(([name, featureLevel]) =>
    newRecord('FeatureLevelRecord', 0, { name, featureLevel }),
  )
  const facts = { id: BOOTSTRAP_SNAPSHOT, lastContainedLogTimestamp: 0, voters: undefined }
  const users = (options.users ?? []).map((user) => newRecord('UserScramCredentialRecord', 0, user))
  const bootstrap = snapshotBytes(facts, [...levels, ...users].map(encodeRecord), clock.now())
  replaceFile(fs, join(directory, BOOTSTRAP_CHECKPOINT), bootstrap)
  const own = { voterId: nodeId, voterDirectoryId: directoryId }
  const voters =
    options.initialVoters ?? (options.standalone && [{ ...own, endpoints: options.standalone }])
  if (voters !== undefined || options.isObserver === true) writeFirstVoters(options, voters)
  const identity = { clusterId, nodeId, directoryId }
  writeMetaProperties(fs, directory, identity)
  return identity
}

/** As formatDirectory, one that is to have partitions only. */
export function formatLogDirectory(
  options: Pick<FormatOptions, 'fs' | 'random' | 'directory' | 'clusterId' | 'nodeId'>,
): void {
  const { fs, random, directory, clusterId, nodeId } = options
  prepareDirectory(fs, directory)
  writeMetaProperties(fs, directory, { clusterId, nodeId, directoryId: randomUuid(random) })
}

function prepareDirectory(fs: FileSystem, directory: string): void {
  refuseForeignFiles(fs, directory)
  makeDirectory(fs, directory)
  // A marker that outlived its data would tell the controller that this broker lost nothing.
  removeCleanShutdown(fs, directory)
}

const DEFAULT_FEATURES: ReadonlyMap<string, number> = featuresAtStart(NEWEST_RELEASED_LEVEL)

/** Those that stand in bootstrap.checkpoint: metadata.version, then the others by name. The level
 * of kraft.version is told by the voters. */
export function firstLevels(features: ReadonlyMap<string, number>): (readonly [string, number])[] {
  const placeOf = (name: string): string => (name === METADATA_VERSION ? '' : name)
  return [...features]
    .filter(([name, level]) => name !== KRAFT_VERSION && level > 0)
    .sort(([one], [other]) => (placeOf(one) < placeOf(other) ? -1 : 1))
}

function writeFirstVoters(
  { fs, clock, directory }: FormatOptions,
  voters: FormatOptions['initialVoters'],
): void {
  const metadataDirectory = join(directory, METADATA_DIRECTORY)
  makeDirectory(fs, metadataDirectory)
  const timestampMs = clock.now()
  const facts = {
    id: BOOTSTRAP_SNAPSHOT,
    lastContainedLogTimestamp: timestampMs,
    voters: voters?.map((voter) => ({ ...voter, kRaftVersionFeature: KRAFT_VERSIONS })),
  }
  const bytes = snapshotBytes(facts, [], timestampMs)
  replaceFile(fs, join(metadataDirectory, snapshotFile(BOOTSTRAP_SNAPSHOT)), bytes)
}

export interface IdentityOptions extends DirectorySeams, Pick<FormatOptions, 'users'> {
  /** Of a new directory; undefined: the default levels. */
  readonly features?: FormatOptions['features'] | undefined
  /** From the configuration; undefined takes the directory's, or a new one. */
  readonly clusterId: string | undefined
  readonly nodeId: number | undefined
  warn(sentence: string): void
}

export interface OpenedIdentity extends DirectoryIdentity {
  /** True when this start formatted the directory. */
  readonly fresh: boolean
  /** The broker epoch of the last stop if that was clean (-1: it does not say), else undefined. */
  readonly cleanShutdownEpoch: number | undefined
}

/** Reads who the directory belongs to, formatting it first if it is new. Throws StartFailure. */
export function openIdentity(options: IdentityOptions): OpenedIdentity {
  const { fs, directory, random } = options
  const found = identityOf(fs, directory, options.nodeId)
  if (found === undefined) {
    const clusterId = options.clusterId ?? randomUuid(random)
    const nodeId = options.nodeId ?? DEFAULT_NODE_ID
    const features = options.features ?? DEFAULT_FEATURES
    const made = formatDirectory({ ...options, features, clusterId, nodeId })
    return { ...made, fresh: true, cleanShutdownEpoch: undefined }
  }
  if (options.clusterId !== undefined && options.clusterId !== found.clusterId) {
    options.warn(
      `The data directory ${directory} belongs to cluster ${found.clusterId}; ` +
        `the configured cluster id ${options.clusterId} is ignored.`,
    )
  }
  const { clusterId, nodeId } = found
  const directoryId = found.directoryId ?? randomUuid(random)
  const identity = { clusterId, nodeId, directoryId }
  if (found.directoryId === undefined) writeMetaProperties(fs, directory, identity)
  return { ...identity, fresh: false, cleanShutdownEpoch: readCleanShutdown(fs, directory) }
}

/** undefined: not formatted yet. Writes nothing; throws StartFailure when it is another node's. */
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
        : `${path} is not a meta.properties file.`,
    )
  }
  if (found === undefined || nodeId === undefined || nodeId === found.nodeId) return found
  throw new StartFailure(
    `The data directory ${directory} belongs to node.id ${found.nodeId}, ` +
      `not to ${nodeId}: set node.id=${found.nodeId} or choose another directory.`,
  )
}

/** What may lie in a directory that is not formatted yet. */
const HARMLESS = new Set([
  '.gitignore',
  '.samsa-lock',
  '.lock',
  'lost+found',
  // `rm -rf DIR/*` leaves hidden files behind.
  CLEAN_SHUTDOWN,
  `${CLEAN_SHUTDOWN}.tmp`,
  RESERVE_FILE,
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

/** Throws StartFailure; writes nothing. */
export function refuseForeignFiles(fs: FileSystem, directory: string): void {
  if (fs.stat(directory) === undefined) return
  const foreign = fs.readdir(directory).filter((name) => !mayStand(fs, directory, name))
  if (foreign.length === 0) return
  if (foreign.includes('cluster.json')) {
    throw new StartFailure(
      `${directory} holds the nodes of a cluster: 'samsa cluster start --data-dir ${directory}' ` +
        'starts all of them.',
    )
  }
  const named = foreign.toSorted().slice(0, 3).join(', ')
  const more = foreign.length > 3 ? ` and ${foreign.length - 3} more` : ''
  throw new StartFailure(
    `${directory} is no data directory (it has no ${META_PROPERTIES}) and holds ${named}${more}: ` +
      'choose an empty directory.',
  )
}

function mayStand(fs: FileSystem, directory: string, name: string): boolean {
  if (HARMLESS.has(name) || name.startsWith('.samsa-lock')) return true
  const path = join(directory, name)
  // macOS stores the extended attributes of NAME in the file ._NAME on foreign file systems. A
  // directory with such a name may be a partition.
  if (name.startsWith('._')) return fs.stat(path)?.kind === 'file'
  // The container image has this mount point in /bitnami/kafka, which log.dirs may name.
  if (name === 'data') return fs.stat(path)?.kind === 'directory' && fs.readdir(path).length === 0
  if (name !== METADATA_DIRECTORY) return false
  // An interrupted format: nothing but the voters of a quorum that never started.
  const first = snapshotFile(BOOTSTRAP_SNAPSHOT)
  const inside = fs.readdir(path)
  return inside.every((each) => each === first || each === `${first}.tmp`)
}
