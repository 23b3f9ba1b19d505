// The log directories of a node beside that of its metadata log: read, locked, and formatted where
// they are new. One whose disk fails is offline, and the node starts without it; one of another
// node or cluster ends the start.
import { randomUuid, type Uuid } from '../../../base/uuid.ts'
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
import { StartFailure } from '../../config/start-failure.ts'
import {
  BOOTSTRAP_CHECKPOINT,
  identityOf,
  METADATA_DIRECTORY,
  type OpenedIdentity,
  refuseForeignFiles,
} from '../controller/format.ts'
import { type ConfiguredDirectory, isOfDisk } from '../partition/log-directories.ts'
import type { Parts } from './parts.ts'
import type { Surroundings } from './surroundings.ts'

/** Where the configuration wants the metadata log, unless one of log.dirs has it already: their
 * order may have changed, or metadata.log.dir was set later. Of two new directories of which one
 * lies inside the other, the log directory gets it: each would take the other for foreign files. */
export function metadataDirectoryOf(fs: FileSystem, config: BrokerConfig): string {
  const { metadataDirectory: wanted, logDirectories } = config
  if (logDirectories.every((path) => path === wanted)) return wanted
  const holding = (name: string): string | undefined =>
    [wanted, ...logDirectories].find((path) => {
      try {
        const isThere = fs.stat(join(path, name)) !== undefined
        return isThere && (name === METADATA_DIRECTORY || partitionIn(fs, path) === undefined)
      } catch {
        // A disk that fails is told of when its directory is claimed.
        return false
      }
    })
  const found = holding(METADATA_DIRECTORY) ?? holding(BOOTSTRAP_CHECKPOINT)
  if (found === undefined) {
    if (logDirectories.includes(wanted)) return wanted
    return logDirectories.find((path) => isInside(path, wanted) || isInside(wanted, path)) ?? wanted
  }
  if (logDirectories.includes(found)) return found
  // metadata.log.dir may be one of log.dirs by another path.
  const id = directoryIdOf(fs, found)
  const isFound = (path: string): boolean =>
    directoryIdOf(fs, path) === id && fs.stat(join(path, METADATA_DIRECTORY)) !== undefined
  return (id === undefined ? undefined : logDirectories.find(isFound)) ?? found
}

function directoryIdOf(fs: FileSystem, path: string): Uuid | undefined {
  try {
    return identityOf(fs, path, undefined)?.directoryId
  } catch {
    // What is wrong with it is said when it is claimed.
    return undefined
  }
}

/** The name of any partition that lies there. */
export function partitionIn(fs: FileSystem, directory: string): string | undefined {
  const isLive = (name: string): boolean => parsePartitionDirectory(name)?.state === 'live'
  return fs.readdir(directory).find((name) => name !== METADATA_DIRECTORY && isLive(name))
}

export class OtherDirectories {
  readonly #on: Surroundings
  /** Those that can be used, by path; undefined for one that is not formatted yet. */
  readonly #found = new Map<string, MetaProperties | undefined>()
  #hasOffline = false

  /** Writes nothing. Throws StartFailure. */
  constructor(on: Surroundings) {
    this.#on = on
    for (const path of on.config.logDirectories.filter((each) => each !== on.directory)) {
      try {
        const found = identityOf(on.fs, path, undefined)
        if (found === undefined) refuseForeignFiles(on.fs, path)
        this.#found.set(path, found)
      } catch (error) {
        this.#failed(path, error)
      }
    }
  }

  /** The configuration names more than the directory of the metadata log. */
  get areConfigured(): boolean {
    return this.#hasOffline || this.#found.size > 0
  }

  /** What they say of their owner. */
  get owner(): MetaProperties | undefined {
    return [...this.#found.values()].find((found) => found !== undefined)
  }

  /** Throws StartFailure for a directory that is somebody else's, or a copy of another. */
  check(own: Partial<MetaProperties>): void {
    const { nodeId = this.owner?.nodeId, clusterId = this.owner?.clusterId } = own
    const seen = new Map<Uuid | undefined, string>([[own.directoryId, this.#on.directory]])
    for (const [path, found] of this.#found) {
      if (found === undefined) continue
      if (found.nodeId !== nodeId || found.clusterId !== clusterId) {
        throw new StartFailure(
          `The log directory ${path} belongs to node ${found.nodeId} of cluster ` +
            `${found.clusterId}, not to node ${nodeId} of ${clusterId}: take it out of log.dirs.`,
        )
      }
      const twin = found.directoryId && seen.get(found.directoryId)
      if (twin !== undefined) {
        throw new StartFailure(
          `${twin} and ${path} have the same directory id, ${found.directoryId}: they are one ` +
            'directory, or one is a copy of the other; take one out of log.dirs.',
        )
      }
      seen.set(found.directoryId, path)
    }
  }

  /** For a node without a metadata log and without others to get it from. Throws StartFailure. */
  refuseOrphans(): void {
    const { fs, directory } = this.#on
    for (const [path, found] of this.#found) {
      const partition = found && partitionIn(fs, path)
      if (partition === undefined) continue
      throw new StartFailure(
        `${path} holds partitions (${partition}), but no directory has their metadata log, and ` +
          `${directory} is new: name the one with ${METADATA_DIRECTORY} in log.dirs or ` +
          'metadata.log.dir; nothing was changed.',
      )
    }
  }

  /** Each lock is a part. Throws StartFailure. */
  async lock(parts: Parts): Promise<void> {
    for (const path of this.#found.keys()) {
      try {
        const lock = await claimDataDirectory(this.#on.fs, path)
        await parts.start([{ name: `the lock of ${path}`, stop: () => lock.release() }])
      } catch (error) {
        this.#failed(path, error)
      }
    }
  }

  /** All of log.dirs, and the broker epoch of the last stop if that was clean in each of them. */
  open(identity: OpenedIdentity): {
    readonly logDirectories: readonly ConfiguredDirectory[]
    readonly cleanShutdownEpoch: number | undefined
  } {
    const { config, directory } = this.#on
    const opened = config.logDirectories.map((path) =>
      path === directory
        ? { path, id: identity.directoryId, epoch: identity.cleanShutdownEpoch }
        : { path, ...this.#open(path, identity) },
    )
    if (opened.every(({ id }) => id === undefined)) {
      throw new StartFailure(`None of log.dirs can be used: ${config.logDirectories.join(', ')}.`)
    }
    const epochs = new Set(opened.map(({ epoch }) => epoch))
    return {
      logDirectories: opened.map(({ path, id, epoch }) =>
        id === undefined
          ? { path, offline: true }
          : { path, id, cleanShutdown: epoch !== undefined },
      ),
      cleanShutdownEpoch: epochs.size === 1 ? opened[0]!.epoch : undefined,
    }
  }

  #open(path: string, { clusterId, nodeId }: OpenedIdentity) {
    const { fs, random } = this.#on
    const offline = { id: undefined, epoch: undefined }
    if (!this.#found.has(path)) return offline
    try {
      const known = this.#found.get(path)?.directoryId
      const id = known ?? randomUuid(random)
      if (known === undefined) writeMetaProperties(fs, path, { clusterId, nodeId, directoryId: id })
      const epoch = readCleanShutdown(fs, path)
      removeCleanShutdown(fs, path)
      return { id, epoch }
    } catch (error) {
      this.#failed(path, error)
      return offline
    }
  }

  #failed(path: string, error: unknown): void {
    if (!isOfDisk(error)) throw error
    this.#found.delete(path)
    this.#hasOffline = true
    const { message } = (error instanceof StartFailure ? error.cause : error) as Error
    this.#on.log.error(`the log directory ${path} is offline until the next start: ${message}`)
  }
}
