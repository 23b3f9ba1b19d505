// Manages the partition directories in one log directory: checks which topic owns each one, and
// renames or removes them. Ownership is decided by the topic id inside, not by the name. After a
// crash between the commit of a deletion and the rename, the name of a recreated topic still leads
// to the records of the old one. The suffixes are Apache Kafka's (`-delete`, `-stray`, `-future`).
import type { Uuid } from '../../../base/uuid.ts'
import { isFileInUse } from '../../../storage/fs/fs-error.ts'
import { join, nameOf } from '../../../storage/fs/path.ts'
import { readFile, removeFile, syncFile, writeFile } from '../../../storage/fs/whole-file.ts'
import {
  ignoresCase,
  readPartitionMetadata,
  writePartitionMetadata,
} from '../../../storage/directory/identity.ts'
import {
  futureName,
  parsePartitionDirectory,
  renameForRemoval,
  renameToStray,
} from '../../../storage/directory/removal.ts'
import { LOG_SUFFIX } from '../../../storage/segment/segment-file.ts'
import { METADATA_DIRECTORY } from '../controller/format.ts'
import { type RemovalOptions, RemovalQueue, uniqueId } from './removal-queue.ts'

export interface DirectoriesOptions extends RemovalOptions {
  /** The topic ids that the previous process checkpointed, by topic name. */
  readonly previousTopicIds: ReadonlyMap<string, Uuid>
  /** The partitions that the previous process checkpointed. */
  readonly previousNames: ReadonlySet<string>
  /**
   * Whether the metadata log records the deletion of this topic. Called with the topic id of a
   * partition directory that was found on disk.
   */
  wasDeleted?(topicId: Uuid): boolean
}

/**
 * Looks a partition up in the metadata. Returns its topic id and where its replica belongs: in this
 * log directory ('here'), in another one of this broker ('beside'), or only on other brokers
 * ('gone').
 */
export type ReplicaLocator = (
  topic: string,
  index: number,
) => { readonly topicId: Uuid; readonly where: 'here' | 'beside' | 'gone' } | undefined

/**
 * The name of the file that marks a future replica as possibly incomplete. It holds the ID of the
 * source log directory.
 */
export const MOVING_FROM = 'samsa.moving.from'

export class PartitionDirectories {
  readonly #options: DirectoriesOptions
  readonly #removals: RemovalQueue
  #isReconciled = false
  /**
   * Directory names that existed at startup or were claimed since. No other name is on disk. The
   * key is the name, in lower case if the file system ignores case.
   */
  #knownNames: Map<string, string> | undefined
  #ignoresCase = false
  /** Paths of future replicas left by an earlier process, by partition name. */
  #futures: Map<string, string[]> | undefined

  constructor(options: DirectoriesOptions) {
    this.#options = options
    this.#removals = new RemovalQueue(options, (name) =>
      this.#knownNames?.delete(this.#keyOf(name)),
    )
  }

  pathOf(topic: string, index: number): string {
    return join(this.#options.directory, `${topic}-${index}`)
  }

  /** Whether a directory exists that belongs, or may belong, to the partition. Changes nothing. */
  hasPartition(topic: string, index: number, topicId: Uuid): boolean {
    const name = `${topic}-${index}`
    if (this.#nameOnDisk(name) !== name || this.#removals.awaitsRename(name)) return false
    const { fs } = this.#options
    const path = this.pathOf(topic, index)
    const owner = readPartitionMetadata(fs, path)
    if (typeof owner === 'string') return owner === topicId
    return fs.stat(path) !== undefined && this.#hasSegments(path)
  }

  /**
   * Reserves the partition's directory name and reports whether the directory exists. A directory
   * of another topic with the same name is renamed first. Throws file system errors. A new name
   * needs no file operation.
   */
  claim(topic: string, index: number, topicId: Uuid): 'found' | 'missing' {
    const { fs } = this.#options
    const name = `${topic}-${index}`
    const path = this.pathOf(topic, index)
    this.#freeIfReleased(name)
    const nameOnDisk = this.#nameOnDisk(name)
    if (nameOnDisk === undefined) {
      this.#reserve(name)
      return 'missing'
    }

    const owner = readPartitionMetadata(fs, path)
    if (nameOnDisk !== name && owner !== topicId && !this.#isDeleted(owner)) {
      throw new Error(
        `The partition directory ${name} conflicts with the existing directory ${nameOnDisk}, ` +
          'because this file system is case-insensitive',
      )
    }
    this.#reserve(name)
    if (owner === topicId) return 'found'
    if (owner === undefined && fs.stat(path) === undefined) return 'missing'
    if (typeof owner !== 'string' && this.#adopt(path, topic, topicId, owner === null))
      return 'found'

    if (this.#isDeleted(owner) && this.#wasHosted(nameOnDisk, owner)) {
      this.#removals.freeName(name)
      this.#logRemoval(path, 'its topic was deleted')
      this.#reserve(name)
      return 'missing'
    }
    const whose = typeof owner === 'string' ? `topic id ${owner}` : 'an unknown topic'
    this.#renameToStray(path, `it belongs to ${whose}, but the id of ${topic} is ${topicId}`)
    return 'missing'
  }

  /**
   * Decides whether a directory whose partition.metadata is missing or corrupt can serve the topic,
   * and repairs that file if necessary.
   */
  #adopt(path: string, topic: string, topicId: Uuid, isCorrupt: boolean): boolean {
    const { fs, previousTopicIds } = this.#options
    const checkpointedId = previousTopicIds.get(topic)
    // Even an empty directory of an earlier topic is not reused, because the checkpoints have that
    // topic's offsets under its name.
    if (checkpointedId !== undefined && checkpointedId !== topicId) return false
    if (!this.#hasSegments(path)) {
      // If the process stopped before it created the first segment, there are no records to lose.
      if (isCorrupt) syncFile(fs, writePartitionMetadata(fs, path, topicId))
      return true
    }
    if (checkpointedId === undefined) return false
    syncFile(fs, writePartitionMetadata(fs, path, topicId))
    const line = `restored the missing or corrupt partition.metadata in ${path} with topic id ${topicId}`
    this.#options.note('warn', line)
    return true
  }

  /** Marks the directory of a deleted partition, if it exists, for removal by `removeReleased`. */
  release(topic: string, index: number): void {
    const name = `${topic}-${index}`
    if (this.#nameOnDisk(name) === name) this.#removals.add(name)
  }

  /**
   * Renames the released directories in time slices, starting immediately, and deletes their files
   * in the background.
   */
  removeReleased(): void {
    this.#removals.startRenaming()
  }

  /** Lists the future replicas left by an earlier process. */
  futures(): { readonly topic: string; readonly index: number; readonly path: string }[] {
    return [...this.#futurePaths().values()].flat().map((path) => {
      const { topic, partition: index } = parsePartitionDirectory(nameOf(path))!
      return { topic, index, path }
    })
  }

  /** Returns the path of this partition's entry in `futures`, if it has one. */
  futureOf(topic: string, index: number, topicId: Uuid): string | undefined {
    const paths = this.#futurePaths().get(`${topic}-${index}`)
    return paths?.find((path) => readPartitionMetadata(this.#options.fs, path) === topicId)
  }

  /**
   * Durably creates the directory of a future replica. Its presence records that a move started.
   */
  createFuture(topic: string, index: number, topicId: Uuid, from: Uuid): string {
    const { fs, random, directory } = this.#options
    const path = join(directory, futureName(topic, index, uniqueId(random)))
    fs.mkdir(path)
    try {
      writeFile(fs, join(path, MOVING_FROM), Buffer.from(from), true)
      syncFile(fs, writePartitionMetadata(fs, path, topicId))
      fs.syncDirectory(path)
      fs.syncDirectory(directory)
    } catch (error) {
      this.removeFuture(path)
      throw error
    }
    return path
  }

  /**
   * Returns the id of the source log directory, which may have more records than this copy. Returns
   * undefined for a complete copy and for a copy made by Apache Kafka.
   */
  sourceOf(future: string): Uuid | undefined {
    const id = readFile(this.#options.fs, join(future, MOVING_FROM))?.toString()
    // A crash may have left the file incomplete, but only before anything was copied or while the
    // copy still had all of the source's records.
    return id !== undefined && /^[\w-]{22}$/.test(id) ? id : undefined
  }

  /** Durably marks the copy as complete, so that the next startup may use it. */
  markComplete(future: string): void {
    const { fs } = this.#options
    if (removeFile(fs, join(future, MOVING_FROM))) fs.syncDirectory(future)
  }

  /** Durably marks the copy as incomplete again. Call this before the source takes new records. */
  markIncomplete(future: string, from: Uuid): void {
    const { fs } = this.#options
    writeFile(fs, join(future, MOVING_FROM), Buffer.from(from), true)
    fs.syncDirectory(future)
  }

  /** Durably renames the future replica so that it becomes the partition's directory. */
  promote(future: string, topic: string, index: number): void {
    const { fs, directory } = this.#options
    const name = `${topic}-${index}`
    this.#freeIfReleased(name)
    const path = this.pathOf(topic, index)
    if (fs.stat(path) !== undefined)
      this.#renameToStray(path, `${name} is being moved to this log directory`)
    this.markComplete(future)
    fs.rename(future, path)
    this.#reserve(name)
    this.#forgetFuture(future)
    fs.syncDirectory(directory)
  }

  removeFuture(path: string): void {
    this.#forgetFuture(path)
    this.#removals.rename(nameOf(path))
    this.#removals.startDeleting()
  }

  /**
   * Renames a partition's directory for removal and schedules the deletion of its files. The rename
   * is durable when this returns. Throws file system errors.
   */
  removeNow(topic: string, index: number): void {
    const { fs, random, directory } = this.#options
    const path = this.pathOf(topic, index)
    if (fs.stat(path) !== undefined) {
      this.#removals.addRenamed(renameForRemoval(fs, path, uniqueId(random)))
    }
    this.#names().delete(this.#keyOf(`${topic}-${index}`))
    fs.syncDirectory(directory)
    this.#removals.startDeleting()
  }

  /**
   * Runs at startup. Resumes unfinished removals, removes replicas that were reassigned to other
   * brokers in the meantime, and renames directories of unknown topics to `-stray`. An entry that
   * fails is reported to `failed`, and does not keep the others from being cleaned up.
   */
  *reconcile(assigned: ReplicaLocator, failed: (error: unknown) => void): Generator<void, void> {
    const { fs, directory } = this.#options
    let leftoverCount = 0
    for (const name of this.#names().values()) {
      if (this.#removals.isClosed) return
      const found = parsePartitionDirectory(name)
      if (found === undefined || name === METADATA_DIRECTORY) continue
      const path = join(directory, name)
      const place = assigned(found.topic, found.partition)
      const isUnassigned = found.state === 'live' && place?.where !== 'here'
      try {
        if (found.state === 'delete') {
          leftoverCount++
          this.#removals.addRenamed(path)
        } else if (isUnassigned && fs.stat(path)?.kind === 'directory') {
          this.#removeOrMarkStray(name, found.topic, place)
        }
      } catch (error) {
        failed(error)
      }
      yield
    }
    if (leftoverCount > 0)
      this.#logRemoval(join(directory, '*-delete'), `${leftoverCount} left by an earlier run`)
    this.#isReconciled = true
    this.#removals.startDeleting()
  }

  #removeOrMarkStray(name: string, topic: string, place: ReturnType<ReplicaLocator>): void {
    const { fs, directory, previousTopicIds } = this.#options
    const path = join(directory, name)
    // If a power loss corrupted partition.metadata, fall back on the checkpointed topic id.
    const owner = readPartitionMetadata(fs, path) ?? previousTopicIds.get(topic)
    const { why, isObsolete } = this.#whyUnassigned(owner, place)
    if (isObsolete && this.#wasHosted(name, owner)) {
      this.#logRemoval(path, why)
      this.#removals.rename(name)
      return
    }
    try {
      this.#renameToStray(path, why)
      this.#names().delete(this.#keyOf(name))
    } catch (error) {
      if (!isFileInUse(error)) throw error
      // The directory is not served. The rename is retried when its name is claimed or at startup.
      this.#options.note('warn', `${path} could not be renamed (${why}): ${String(error)}`)
    }
  }

  /** A directory is obsolete if the metadata shows that this broker no longer needs its records. */
  #whyUnassigned(
    owner: Uuid | undefined,
    place: ReturnType<ReplicaLocator>,
  ): { why: string; isObsolete: boolean } {
    if (this.#isDeleted(owner)) return { why: 'its topic was deleted', isObsolete: true }
    if (place === undefined || place.topicId !== owner)
      return { why: 'it does not belong to any topic of this cluster', isObsolete: false }
    if (place.where === 'gone')
      return { why: 'the partition is now on other brokers', isObsolete: true }
    return { why: 'the partition is now in another log directory', isObsolete: false }
  }

  /**
   * Whether all released directories have been renamed durably, so that no startup can find them
   * under their old names. If only the sync is missing, it is started in the background.
   */
  mayForgetDeleted(): boolean {
    return this.#isReconciled && this.#removals.areRenamesDurable()
  }

  /**
   * Stops background work and renames the directories of deleted partitions now, so that the next
   * startup cannot mistake them for strays.
   */
  close(): void {
    this.#removals.close()
  }

  /** Stops all renames and removals because the disk has failed. */
  abandon(): void {
    this.#removals.abandon()
  }

  #futurePaths(): Map<string, string[]> {
    if (this.#futures !== undefined) return this.#futures
    const futures = new Map<string, string[]>()
    for (const name of this.#names().values()) {
      const found = parsePartitionDirectory(name)
      if (found?.state !== 'future') continue
      const key = `${found.topic}-${found.partition}`
      futures.set(key, [...(futures.get(key) ?? []), join(this.#options.directory, name)])
    }
    this.#futures = futures
    return futures
  }

  #forgetFuture(path: string): void {
    const { topic, partition } = parsePartitionDirectory(nameOf(path))!
    const paths = this.#futures?.get(`${topic}-${partition}`) ?? []
    if (paths.includes(path)) paths.splice(paths.indexOf(path), 1)
  }

  #names(): Map<string, string> {
    if (this.#knownNames !== undefined) return this.#knownNames
    const { fs, directory } = this.#options
    this.#ignoresCase = ignoresCase(fs, directory)
    this.#knownNames = new Map(fs.readdir(directory).map((name) => [this.#keyOf(name), name]))
    return this.#knownNames
  }

  #keyOf(name: string): string {
    return this.#ignoresCase ? name.toLowerCase() : name
  }

  /** Returns the name under which a directory may exist. It can differ from `name` in case. */
  #nameOnDisk(name: string): string | undefined {
    return this.#names().get(this.#keyOf(name))
  }

  #reserve(name: string): void {
    this.#names().set(this.#keyOf(name), name)
  }

  /** Renames a deleted partition's directory that still has this name. Throws if it is in use. */
  #freeIfReleased(name: string): void {
    const nameOnDisk = this.#nameOnDisk(name)
    if (nameOnDisk !== undefined && this.#removals.awaitsRename(nameOnDisk))
      this.#removals.freeName(nameOnDisk)
  }

  #hasSegments(path: string): boolean {
    return this.#options.fs.readdir(path).some((file) => file.endsWith(LOG_SUFFIX))
  }

  /**
   * Whether the directory's topic was deleted. The previous process may have exited before renaming
   * the directory, or a power loss may have undone the rename.
   */
  #isDeleted(owner: Uuid | null | undefined): boolean {
    return typeof owner === 'string' && this.#options.wasDeleted?.(owner) === true
  }

  /**
   * Whether the previous process still had this very partition at its last checkpoint. If it did
   * not, the directory may be a backup, so it is kept as a stray.
   */
  #wasHosted(name: string, owner: Uuid | null | undefined): boolean {
    const { previousNames, previousTopicIds } = this.#options
    const { topic } = parsePartitionDirectory(name)!
    return previousNames.has(name) && previousTopicIds.get(topic) === owner
  }

  #logRemoval(path: string, why: string): void {
    this.#options.note('info', `removing ${path}: ${why}`)
  }

  #renameToStray(path: string, why: string): void {
    const { fs, random } = this.#options
    const target = renameToStray(fs, path, uniqueId(random))
    this.#options.note('warn', `${path} was renamed to ${target}: ${why}`)
  }
}
