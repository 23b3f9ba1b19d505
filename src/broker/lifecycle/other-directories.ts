// Inspects, locks and formats the log directories other than the one that holds the metadata log. A
// directory with a disk error goes offline, and the node starts without it. A directory that
// belongs to another node or cluster aborts startup.
import { randomUuid, type Uuid } from '../../../base/uuid.ts'
import {
  readOffsetCheckpoint,
  RECOVERY_POINT_CHECKPOINT,
} from '../../../storage/directory/checkpoint.ts'
import {
  type MetaProperties,
  readCleanShutdown,
  removeCleanShutdown,
  writeMetaProperties,
} from '../../../storage/directory/identity.ts'
import { parsePartitionDirectory } from '../../../storage/directory/removal.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { isInside, join } from '../../../storage/fs/path.ts'
import { claimDataDirectory } from '../../config/data-directory.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import {
  BOOTSTRAP_CHECKPOINT,
  identityOf,
  METADATA_DIRECTORY,
  type OpenedIdentity,
  rejectUnknownFiles,
} from '../controller/format.ts'
import { type ConfiguredDirectory, isDiskFailure } from '../partition/log-directories.ts'
import type { Components } from './components.ts'
import type { BrokerEnvironment } from './environment.ts'

/**
 * Returns the directory for the metadata log. This is the configured directory, unless an entry of
 * log.dirs already holds the log, for example because log.dirs was reordered or metadata.log.dir
 * was set later. For a new log, an entry of log.dirs is also used if it contains metadata.log.dir
 * or lies inside it, because the outer directory would reject the inner one as an unknown file.
 */
export function metadataDirectoryOf(fs: FileSystem, config: BrokerConfig): string {
  const { metadataDirectory: wanted, logDirectories } = config
  if (logDirectories.every((path) => path === wanted)) return wanted
  const holding = (name: string): string | undefined =>
    [wanted, ...logDirectories].find((path) => {
      try {
        const isThere = fs.stat(join(path, name)) !== undefined
        return isThere && (name === METADATA_DIRECTORY || partitionIn(fs, path) === undefined)
      } catch {
        // A disk error is reported later, when the directory is locked.
        return false
      }
    })
  const found = holding(METADATA_DIRECTORY) ?? holding(BOOTSTRAP_CHECKPOINT)
  if (found === undefined) {
    if (logDirectories.includes(wanted)) return wanted
    return logDirectories.find((path) => isInside(path, wanted) || isInside(wanted, path)) ?? wanted
  }
  if (logDirectories.includes(found)) return found
  // metadata.log.dir may be an alias, such as a symbolic link, for an entry of log.dirs.
  const id = directoryIdOf(fs, found)
  const isFound = (path: string): boolean =>
    directoryIdOf(fs, path) === id && fs.stat(join(path, METADATA_DIRECTORY)) !== undefined
  return (id === undefined ? undefined : logDirectories.find(isFound)) ?? found
}

function directoryIdOf(fs: FileSystem, path: string): Uuid | undefined {
  try {
    return identityOf(fs, path, undefined)?.directoryId
  } catch {
    // The error is reported later, when the directory is locked.
    return undefined
  }
}

/** Returns the name of any one partition in the directory, or undefined if there is none. */
export function partitionIn(fs: FileSystem, directory: string): string | undefined {
  const isLive = (name: string): boolean => parsePartitionDirectory(name)?.state === 'live'
  return fs.readdir(directory).find((name) => name !== METADATA_DIRECTORY && isLive(name))
}

/** Whether a partition that had records at the last checkpoint has no directory. */
function lacksPartition(fs: FileSystem, directory: string): boolean {
  const points = readOffsetCheckpoint(fs, join(directory, RECOVERY_POINT_CHECKPOINT))
  if (points === 'garbled') return false
  const names = new Set(fs.readdir(directory))
  return points.some(
    ({ topic, partition, offset }) => offset > 0 && !names.has(`${topic}-${partition}`),
  )
}

export class OtherDirectories {
  readonly #env: BrokerEnvironment
  /**
   * The meta.properties of each usable directory, keyed by path. The value is undefined if the
   * directory is not formatted yet.
   */
  readonly #metaByPath = new Map<string, MetaProperties | undefined>()
  #hasOffline = false

  /** Inspects the directories without writing to them. Throws StartFailure. */
  constructor(env: BrokerEnvironment) {
    this.#env = env
    for (const path of env.config.logDirectories.filter((each) => each !== env.directory)) {
      try {
        const found = identityOf(env.fs, path, undefined)
        if (found === undefined) rejectUnknownFiles(env.fs, path)
        this.#metaByPath.set(path, found)
      } catch (error) {
        this.#markOffline(path, error)
      }
    }
  }

  /** Whether any directory is configured besides the one that holds the metadata log. */
  get areConfigured(): boolean {
    return this.#hasOffline || this.#metaByPath.size > 0
  }

  /** The meta.properties of the first formatted directory. */
  get owner(): MetaProperties | undefined {
    return [...this.#metaByPath.values()].find((found) => found !== undefined)
  }

  /**
   * Throws StartFailure if a directory belongs to another node or cluster, or is a copy of another
   * directory.
   */
  check(own: Partial<MetaProperties>): void {
    const { nodeId = this.owner?.nodeId, clusterId = this.owner?.clusterId } = own
    const seen = new Map<Uuid | undefined, string>([[own.directoryId, this.#env.directory]])
    for (const [path, found] of this.#metaByPath) {
      if (found === undefined) continue
      if (found.nodeId !== nodeId || found.clusterId !== clusterId) {
        throw new StartFailure(
          `The log directory ${path} belongs to node ${found.nodeId} of cluster ` +
            `${found.clusterId}, not to node ${nodeId} of cluster ${clusterId}. Remove it ` +
            'from log.dirs.',
        )
      }
      const duplicate = found.directoryId && seen.get(found.directoryId)
      if (duplicate !== undefined) {
        throw new StartFailure(
          `${duplicate} and ${path} have the same directory ID, ${found.directoryId}. They are ` +
            'the same directory, or one is a copy of the other. Remove one of them from ' +
            'log.dirs.',
        )
      }
      seen.set(found.directoryId, path)
    }
  }

  /**
   * Throws StartFailure if any directory contains partitions. Called when the node has no metadata
   * log and no other node to fetch it from.
   */
  rejectOrphanedPartitions(): void {
    const { fs, directory } = this.#env
    for (const [path, found] of this.#metaByPath) {
      const partition = found && partitionIn(fs, path)
      if (partition === undefined) continue
      throw new StartFailure(
        `The directory ${path} contains partitions, such as ${partition}, but the metadata ` +
          `directory ${directory} has no metadata log. Find the directory that contains ` +
          `${METADATA_DIRECTORY}, and add it to log.dirs. Set it as metadata.log.dir instead ` +
          'only if it has no other partitions. Nothing was changed.',
      )
    }
  }

  /**
   * Locks each directory and adds the lock to `components`. A directory with a disk failure is
   * marked offline instead. Otherwise throws StartFailure if a directory cannot be locked.
   */
  async lock(components: Components): Promise<void> {
    for (const path of this.#metaByPath.keys()) {
      try {
        const lock = await claimDataDirectory(this.#env.fs, path, (line) =>
          this.#env.log.warn(line),
        )
        await components.start([{ name: `the lock on ${path}`, stop: () => lock.release() }])
      } catch (error) {
        this.#markOffline(path, error)
      }
    }
  }

  /**
   * Opens all of log.dirs and formats the new ones. Also returns the broker epoch of the last
   * shutdown, if that shutdown was clean in every directory and no partition was lost since.
   */
  open(identity: OpenedIdentity): {
    readonly logDirectories: readonly ConfiguredDirectory[]
    readonly cleanShutdownEpoch: number | undefined
  } {
    const { config, directory } = this.#env
    const opened = config.logDirectories.map((path) =>
      path === directory
        ? { path, id: identity.directoryId, epoch: identity.cleanShutdownEpoch }
        : { path, ...this.#open(path, identity) },
    )
    if (opened.every(({ id }) => id === undefined)) {
      throw new StartFailure(
        `None of the directories in log.dirs can be used: ${config.logDirectories.join(', ')}.`,
      )
    }
    const epochs = new Set(opened.map(({ epoch }) => epoch))
    // With its epoch, the controller would let this broker lead, and the other replicas would
    // truncate their logs to match. Apache Kafka has no such check.
    const isIntact = epochs.size === 1 && !epochs.has(undefined) && !this.#hasLostPartitions()
    return {
      logDirectories: opened.map(({ path, id, epoch }) =>
        id === undefined
          ? { path, offline: true }
          : { path, id, cleanShutdown: epoch !== undefined },
      ),
      cleanShutdownEpoch: isIntact ? opened[0]!.epoch : undefined,
    }
  }

  #hasLostPartitions(): boolean {
    const { fs, config } = this.#env
    try {
      return config.logDirectories.some((path) => lacksPartition(fs, path))
    } catch (error) {
      // The error is reported when the partitions are opened.
      if (isDiskFailure(error)) return true
      throw error
    }
  }

  #open(path: string, { clusterId, nodeId }: OpenedIdentity) {
    const { fs, random } = this.#env
    const offline = { id: undefined, epoch: undefined }
    if (!this.#metaByPath.has(path)) return offline
    try {
      const known = this.#metaByPath.get(path)?.directoryId
      const id = known ?? randomUuid(random)
      if (known === undefined) writeMetaProperties(fs, path, { clusterId, nodeId, directoryId: id })
      const epoch = readCleanShutdown(fs, path)
      removeCleanShutdown(fs, path)
      return { id, epoch }
    } catch (error) {
      this.#markOffline(path, error)
      return offline
    }
  }

  #markOffline(path: string, error: unknown): void {
    if (!isDiskFailure(error)) throw error
    this.#metaByPath.delete(path)
    this.#hasOffline = true
    const { message } = (error instanceof StartFailure ? error.cause : error) as Error
    this.#env.log.error(`the log directory ${path} is offline until the next start: ${message}`)
  }
}
