// The partition directories of one log directory: whose each is, which are put aside and which go.
// A directory is only as good as the topic id in it: after a crash between the commit of a deletion
// and its rename, the name of a re-created topic still leads to the records of the old one.
// Knows no log; the names are Apache Kafka's (`-delete`, `-stray`, `-future`).
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import { inSlices } from '../../../base/slices.ts'
import type { Uuid } from '../../../base/uuid.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { codeOf, isFileInUse } from '../../../storage/fs/fs-error.ts'
import { join, nameOf } from '../../../storage/fs/path.ts'
import { readFile, removeFile, syncFile, writeFile } from '../../../storage/fs/whole-file.ts'
import {
  ignoresCase,
  readPartitionMetadata,
  writePartitionMetadata,
} from '../../../storage/directory/identity.ts'
import { METADATA_DIRECTORY } from '../controller/format.ts'
import {
  futureName,
  parsePartitionDirectory,
  removeDirectoryLater,
  renameForRemoval,
  renameToStray,
} from '../../../storage/directory/removal.ts'
import { LOG_SUFFIX } from '../../../storage/segment/segment-file.ts'
import { readTopicIds } from '../../../storage/directory/topic-ids.ts'

export interface DirectoriesOptions {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  readonly directory: string
  /** Whether the metadata log says so; asked at the start, of topics that are not there. */
  wasDeleted?(topicId: Uuid): boolean
  /** One line for the log. */
  note(level: 'info' | 'warn' | 'error', line: string): void
}

/** What the metadata says of a partition: its topic, and whether its replica is in this
 * directory, in another one of this broker, or on other brokers only. */
export type AssignedPlace = (
  topic: string,
  index: number,
) => { readonly topicId: Uuid; readonly where: 'here' | 'beside' | 'gone' } | undefined

/** In a copy that may lag: the id of the log directory from which the partition moves. */
export const MOVING_FROM = 'samsa.moving.from'

/** Time between attempts while Windows reports that a file is in use. */
export const IN_USE_RETRY_MS = 200

export class PartitionDirectories {
  readonly #options: DirectoriesOptions
  readonly #toRemove: string[] = []
  /** Of deleted partitions, which still have their names. */
  readonly #leaving = new Set<string>()
  /** Counts renames, and those that a power loss cannot undo. */
  #renamed = 0
  #durable = 0
  #isSyncing = false
  #isSettled = false
  /** Names that were there at the start or were claimed since; any other is not on the disk. By the
   * name itself, or without case where the file system ignores it. */
  #seen: Map<string, string> | undefined
  #ignoresCase = false
  /** Copies that an earlier process began, by the name of their partition. */
  #futures: Map<string, string[]> | undefined
  /** Of the last process, by name. */
  readonly #topicIds: ReadonlyMap<string, Uuid>
  /** Directories whose files could not be removed yet, because they are in use. */
  readonly #toRemoveAgain: string[] = []
  /** Paths that were logged as in use and are still being retried. */
  readonly #inUse = new Set<string>()
  #isRetryScheduled = false
  #isRemoving = false
  #isLeaving = false
  #state: 'open' | 'closed' = 'open'

  constructor(options: DirectoriesOptions) {
    this.#options = options
    this.#topicIds = readTopicIds(options.fs, options.directory)
  }

  pathOf(topic: string, index: number): string {
    return join(this.#options.directory, `${topic}-${index}`)
  }

  /** Whether there is a directory that is the partition's, or may be. Changes nothing. */
  holds(topic: string, index: number, topicId: Uuid): boolean {
    const name = `${topic}-${index}`
    if (this.#names().get(this.#keyOf(name)) !== name || this.#leaving.has(name)) return false
    const { fs } = this.#options
    const path = this.pathOf(topic, index)
    const owner = readPartitionMetadata(fs, path)
    if (typeof owner === 'string') return owner === topicId
    return fs.stat(path) !== undefined && fs.readdir(path).some((file) => file.endsWith(LOG_SUFFIX))
  }

  /** Whether the partition's directory is there; one of another topic of that name is put aside
   * first. Throws what the file system throws. Costs no file operation for a new name. */
  claim(topic: string, index: number, topicId: Uuid): 'found' | 'missing' {
    const { fs } = this.#options
    const name = `${topic}-${index}`
    const path = this.pathOf(topic, index)
    const seen = this.#names()
    const key = this.#keyOf(name)
    const there = seen.get(key)
    if (there !== undefined && this.#leaving.has(there)) this.#freeName(there)
    if (!seen.has(key)) {
      seen.set(key, name)
      return 'missing'
    }
    const owner = readPartitionMetadata(fs, path)
    if (owner !== topicId && there !== name && !this.#isDeleted(owner)) {
      throw new Error(`${there} is the same directory: this file system ignores case`)
    }
    seen.set(key, name)
    if (owner === topicId) return 'found'
    if (owner === undefined && fs.stat(path) === undefined) return 'missing'
    if ((owner ?? undefined) === undefined) {
      // A start that ended between the directory's making and its first file left nothing to lose.
      const isEmpty = !fs.readdir(path).some((file) => file.endsWith(LOG_SUFFIX))
      if (isEmpty && owner === undefined) return 'found'
      if (isEmpty || this.#topicIds.get(topic) === topicId) {
        syncFile(fs, writePartitionMetadata(fs, path, topicId))
        if (!isEmpty) this.#tellNamedAgain(path, topicId)
        return 'found'
      }
    }
    if (this.#isDeleted(owner)) {
      this.#freeName(name)
      seen.set(key, name)
      return 'missing'
    }
    const whose = owner === undefined || owner === null ? 'an unknown topic' : `topic id ${owner}`
    this.#putAside(path, `it holds records of ${whose}, ${topic} is ${topicId}`)
    return 'missing'
  }

  /** The partition is deleted: its directory, if there is one, goes with `removeReleased`. */
  release(topic: string, index: number): void {
    const name = `${topic}-${index}`
    if (this.#names().get(this.#keyOf(name)) === name) this.#leaving.add(name)
  }

  /** Renames the released directories, a first slice of them at once, and removes their files in
   * the background. */
  removeReleased(): void {
    if (this.#isLeaving) return
    this.#isLeaving = true
    inSlices(this.#options.clock, this.#renames(), () => {
      this.#isLeaving = false
      this.#scheduleRemoval()
    })
  }

  /** Copies of partitions that an earlier process began. */
  futures(): { readonly topic: string; readonly index: number; readonly path: string }[] {
    return [...this.#futurePaths().values()].flat().map((path) => {
      const { topic, partition: index } = parsePartitionDirectory(nameOf(path))!
      return { topic, index, path }
    })
  }

  /** The path of one of `futures` that is of this partition. */
  futureOf(topic: string, index: number, topicId: Uuid): string | undefined {
    const paths = this.#futurePaths().get(`${topic}-${index}`)
    return paths?.find((path) => readPartitionMetadata(this.#options.fs, path) === topicId)
  }

  /** A directory for a copy of the partition, which is durable: it says that a move has begun. */
  makeFuture(topic: string, index: number, topicId: Uuid, from: Uuid): string {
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

  /** The id of the log directory that may have more than this copy. undefined for a copy that was
   * whole, and for one that Apache Kafka made. */
  sourceOf(future: string): Uuid | undefined {
    const id = readFile(this.#options.fs, join(future, MOVING_FROM))?.toString()
    // A crash may have torn it, before anything was copied.
    return id !== undefined && /^[\w-]{22}$/.test(id) ? id : undefined
  }

  /** The copy has all records, durably: a start may take it. */
  markWhole(future: string): void {
    const { fs } = this.#options
    if (removeFile(fs, join(future, MOVING_FROM))) fs.syncDirectory(future)
  }

  /** Undoes `markWhole`, durably, before the source takes new records. */
  markIncomplete(future: string, from: Uuid): void {
    const { fs } = this.#options
    writeFile(fs, join(future, MOVING_FROM), Buffer.from(from), true)
    fs.syncDirectory(future)
  }

  /** The copy becomes the partition's directory, durably. */
  promote(future: string, topic: string, index: number): void {
    const { fs, directory } = this.#options
    const name = `${topic}-${index}`
    const there = this.#names().get(this.#keyOf(name))
    if (there !== undefined && this.#leaving.has(there)) this.#freeName(there)
    const path = this.pathOf(topic, index)
    if (fs.stat(path) !== undefined) this.#putAside(path, `${name} is moved here`)
    this.markWhole(future)
    fs.rename(future, path)
    this.#names().set(this.#keyOf(name), name)
    this.#forgetFuture(future)
    fs.syncDirectory(directory)
  }

  removeFuture(path: string): void {
    this.#forgetFuture(path)
    this.#rename(nameOf(path))
    this.#scheduleRemoval()
  }

  /** As `release`, and no start finds the directory under its name when this returns. Throws. */
  removeNow(topic: string, index: number): void {
    const { fs, random, directory } = this.#options
    const path = this.pathOf(topic, index)
    if (fs.stat(path) !== undefined) {
      this.#toRemove.push(renameForRemoval(fs, path, uniqueId(random)))
    }
    this.#names().delete(this.#keyOf(`${topic}-${index}`))
    fs.syncDirectory(directory)
    this.#scheduleRemoval()
  }

  /** At start: continues removals that an earlier process began, removes replicas that a
   * reassignment took from this broker meanwhile, and renames directories of unknown topics. */
  *settle(assigned: AssignedPlace): Generator<void, void> {
    const { directory } = this.#options
    for (const name of this.#names().values()) {
      const found = parsePartitionDirectory(name)
      if (found === undefined || name === METADATA_DIRECTORY) continue
      if (found.state === 'delete') this.#toRemove.push(join(directory, name))
      else if (found.state === 'live') {
        const place = assigned(found.topic, found.partition)
        if (place?.where !== 'here') this.#removeOrPutAside(name, found.topic, place)
      }
      yield
    }
    this.#isSettled = true
    this.#scheduleRemoval()
  }

  #removeOrPutAside(name: string, topic: string, place: ReturnType<AssignedPlace>): void {
    const path = join(this.#options.directory, name)
    // What a power loss tore says nothing; the last process may have noted it.
    const owner = readPartitionMetadata(this.#options.fs, path) ?? this.#topicIds.get(topic)
    const isOfTopic = owner !== undefined && owner === place?.topicId
    if ((isOfTopic && place.where === 'gone') || this.#isDeleted(owner)) {
      this.#rename(name)
      return
    }
    const why = isOfTopic
      ? 'the partition is in another log directory by now'
      : 'it belongs to no topic of this cluster'
    try {
      this.#putAside(path, why)
      this.#names().delete(this.#keyOf(name))
    } catch (error) {
      if (!isFileInUse(error)) throw error
      // The directory is not served. A claim of its name, or the next start, tries again.
      this.#options.note('warn', `${path} could not be renamed (${why}): ${String(error)}`)
    }
  }

  /** Whether no start would find anything that was released under its old name, after a power loss
   * neither. If one would, this is seen to in the background. */
  mayForgetDeleted(): boolean {
    if (this.#leaving.size > 0 || !this.#isSettled) return false
    if (this.#durable === this.#renamed) return true
    if (this.#isSyncing) return false
    this.#isSyncing = true
    const renamed = this.#renamed
    this.#options.fs.syncDirectoryLater(this.#options.directory, (error) => {
      this.#isSyncing = false
      if (error === null) this.#durable = renamed
    })
    return false
  }

  #tellNamedAgain(path: string, topicId: Uuid): void {
    const line = `${path} has lost its partition.metadata, which was written again: ${topicId}`
    this.#options.note('warn', line)
  }

  /** What was released gets its new name, or the next start would take it for a stray. */
  close(): void {
    this.#state = 'closed'
    for (const name of this.#leaving) this.#rename(name)
    this.#leaving.clear()
  }

  /** Its disk has failed: nothing is renamed or removed any more. */
  abandon(): void {
    this.#state = 'closed'
    this.#leaving.clear()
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
    if (this.#seen !== undefined) return this.#seen
    const { fs, directory } = this.#options
    this.#ignoresCase = ignoresCase(fs, directory)
    this.#seen = new Map(fs.readdir(directory).map((name) => [this.#keyOf(name), name]))
    return this.#seen
  }

  #keyOf(name: string): string {
    return this.#ignoresCase ? name.toLowerCase() : name
  }

  *#renames(): Generator<void, void> {
    for (const name of this.#leaving) {
      this.#rename(name)
      yield
    }
  }

  /** Renames a directory whose name is needed now. Throws if the directory is in use. */
  #freeName(name: string): void {
    const inUse = this.#rename(name)
    if (inUse !== undefined) throw inUse
  }

  /** If the directory is in use, it stays in `#leaving` for a retry and the error is returned. */
  #rename(name: string): unknown {
    const { fs, random, directory } = this.#options
    const path = join(directory, name)
    try {
      this.#toRemove.push(renameForRemoval(fs, path, uniqueId(random)))
      this.#renamed++
    } catch (error) {
      if (isFileInUse(error)) {
        this.#leaving.add(name)
        this.#retryLater(path, error)
        return error
      }
      if (codeOf(error) !== 'ENOENT') {
        this.#leaving.delete(name)
        // Its topic id keeps it from being served; the next start tries again.
        this.#options.note('error', `${path} could not be removed: ${String(error)}`)
        return undefined
      }
    }
    this.#leaving.delete(name)
    this.#inUse.delete(path)
    this.#seen?.delete(this.#keyOf(name))
    return undefined
  }

  #retryLater(path: string, error: unknown): void {
    const { clock } = this.#options
    if (!this.#inUse.has(path)) {
      this.#inUse.add(path)
      this.#options.note('warn', `${path} is in use; retrying its removal: ${String(error)}`)
    }
    if (this.#isRetryScheduled || this.#state === 'closed') return
    this.#isRetryScheduled = true
    clock.at(clock.monotonic() + IN_USE_RETRY_MS, () => {
      this.#isRetryScheduled = false
      for (const directory of this.#toRemoveAgain.splice(0)) this.#toRemove.push(directory)
      this.removeReleased()
    })
  }

  /** The last process may have ended before it had renamed the topic's directories, or a power loss
   * brought the old names back. */
  #isDeleted(owner: Uuid | null | undefined): boolean {
    return typeof owner === 'string' && this.#options.wasDeleted?.(owner) === true
  }

  #putAside(path: string, why: string): void {
    const { fs, random } = this.#options
    const target = renameToStray(fs, path, uniqueId(random))
    this.#options.note('warn', `${path} was renamed to ${target}: ${why}`)
  }

  #scheduleRemoval(): void {
    if (this.#isRemoving || this.#toRemove.length === 0) return
    this.#isRemoving = true
    this.#options.clock.endOfTurn(() => this.#removeNext())
  }

  #removeNext(): void {
    const next = this.#state === 'closed' ? undefined : this.#toRemove.pop()
    if (next === undefined) return
    const done = (error: Error | null): void => {
      if (isFileInUse(error)) {
        this.#toRemoveAgain.push(next)
        this.#retryLater(next, error)
      } else {
        this.#inUse.delete(next)
        // The next start tries again.
        if (error !== null) {
          this.#options.note('warn', `${next} could not be removed: ${String(error)}`)
        }
      }
      this.#isRemoving = false
      this.#scheduleRemoval()
    }
    try {
      removeDirectoryLater(this.#options.fs, next, done)
    } catch (error) {
      done(error as Error)
    }
  }
}

function uniqueId(random: Random): string {
  return Buffer.from(random.bytes(16)).toString('hex')
}
