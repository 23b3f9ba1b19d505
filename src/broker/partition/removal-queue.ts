// Removes partition directories from one log directory in two steps. A directory is first renamed
// with the `-delete` suffix, which frees its name, and its files are then deleted in the background.
// Either step is retried while Windows reports that a file is in use.
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import { inSlices } from '../../../base/slices.ts'
import { removeDirectoryLater, renameForRemoval } from '../../../storage/directory/removal.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { codeOf, isFileInUse } from '../../../storage/fs/fs-error.ts'
import { join } from '../../../storage/fs/path.ts'

export interface RemovalOptions {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  readonly directory: string
  /** Writes a line to the broker's log output. */
  note(level: 'info' | 'warn' | 'error', line: string): void
}

/** Time between attempts while Windows reports that a file is in use. */
export const IN_USE_RETRY_MS = 200

export class RemovalQueue {
  readonly #options: RemovalOptions
  readonly #onNameFreed: (name: string) => void
  #isClosed = false

  /** Names of the directories that wait for their rename. */
  readonly #toRename = new Set<string>()
  #isRenaming = false
  /** The number of renames, and how many of them have been synced and survive a power loss. */
  #renameCount = 0
  #syncedRenameCount = 0
  #isSyncing = false

  /** Paths of the renamed directories whose files wait for their deletion. */
  readonly #toDelete: string[] = []
  #isDeleting = false

  /** Paths whose files were in use. They return to `#toDelete` with the next retry. */
  readonly #toDeleteAgain: string[] = []
  /** Paths that were logged as in use and are still being retried. */
  readonly #loggedAsInUse = new Set<string>()
  #isRetryScheduled = false

  /** `onNameFreed` is called when a directory no longer exists under its old name. */
  constructor(options: RemovalOptions, onNameFreed: (name: string) => void) {
    this.#options = options
    this.#onNameFreed = onNameFreed
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Queues a directory for `startRenaming`. */
  add(name: string): void {
    this.#toRename.add(name)
  }

  /** Queues a directory that already has the `-delete` suffix for `startDeleting`. */
  addRenamed(path: string): void {
    this.#toDelete.push(path)
  }

  awaitsRename(name: string): boolean {
    return this.#toRename.has(name)
  }

  /** Renames the queued directories in time slices, starting immediately, and then deletes them. */
  startRenaming(): void {
    if (this.#isRenaming) return
    this.#isRenaming = true
    inSlices(this.#options.clock, this.#renameSteps(), () => {
      this.#isRenaming = false
      this.startDeleting()
    })
  }

  /** Deletes the renamed directories in the background, one at a time. */
  startDeleting(): void {
    if (this.#isDeleting || this.#toDelete.length === 0) return
    this.#isDeleting = true
    this.#options.clock.endOfTurn(() => this.#deleteNext())
  }

  /** Renames a directory whose name is needed now. Throws if the directory is in use. */
  freeName(name: string): void {
    const inUseError = this.rename(name)
    if (inUseError !== undefined) throw inUseError
  }

  /** Renames a directory for removal. If it is in use, schedules a retry and returns the error. */
  rename(name: string): unknown {
    const { fs, random, directory } = this.#options
    const path = join(directory, name)
    try {
      this.#toDelete.push(renameForRemoval(fs, path, uniqueId(random)))
      this.#renameCount++
    } catch (error) {
      if (isFileInUse(error)) {
        this.#toRename.add(name)
        this.#retryLater(path, error)
        return error
      }
      if (codeOf(error) !== 'ENOENT') {
        this.#toRename.delete(name)
        // The leftover directory is not served, because of the topic id stored in it. The next
        // startup tries to remove it again.
        this.#options.note('error', `${path} could not be removed: ${String(error)}`)
        return undefined
      }
    }
    this.#toRename.delete(name)
    this.#loggedAsInUse.delete(path)
    this.#onNameFreed(name)
    return undefined
  }

  /**
   * Whether all queued directories have been renamed durably. If only the sync is missing, it is
   * started in the background.
   */
  areRenamesDurable(): boolean {
    if (this.#toRename.size > 0) return false
    if (this.#syncedRenameCount === this.#renameCount) return true
    if (!this.#isSyncing) this.#startSync()
    return false
  }

  /** Stops background work, and renames the queued directories now. */
  close(): void {
    this.#isClosed = true
    for (const name of this.#toRename) this.rename(name)
    this.#toRename.clear()
  }

  /** Stops background work without touching the disk. */
  abandon(): void {
    this.#isClosed = true
    this.#toRename.clear()
  }

  *#renameSteps(): Generator<void, void> {
    for (const name of this.#toRename) {
      this.rename(name)
      yield
    }
  }

  #startSync(): void {
    this.#isSyncing = true
    const renameCount = this.#renameCount
    this.#options.fs.syncDirectoryLater(this.#options.directory, (error) => {
      this.#isSyncing = false
      if (error === null) this.#syncedRenameCount = renameCount
    })
  }

  #deleteNext(): void {
    const path = this.#isClosed ? undefined : this.#toDelete.pop()
    if (path === undefined) return
    try {
      removeDirectoryLater(this.#options.fs, path, (error) => this.#finishDeletion(path, error))
    } catch (error) {
      this.#finishDeletion(path, error as Error)
    }
  }

  #finishDeletion(path: string, error: Error | null): void {
    if (isFileInUse(error)) {
      this.#toDeleteAgain.push(path)
      this.#retryLater(path, error)
    } else {
      this.#loggedAsInUse.delete(path)
      // The next startup retries the removal.
      if (error !== null) {
        this.#options.note('warn', `${path} could not be removed: ${String(error)}`)
      }
    }
    this.#isDeleting = false
    this.startDeleting()
  }

  #retryLater(path: string, error: unknown): void {
    const { clock } = this.#options
    if (!this.#loggedAsInUse.has(path)) {
      this.#loggedAsInUse.add(path)
      this.#options.note('warn', `${path} is in use; retrying its removal: ${String(error)}`)
    }
    if (this.#isRetryScheduled || this.#isClosed) return
    this.#isRetryScheduled = true
    clock.at(clock.monotonic() + IN_USE_RETRY_MS, () => {
      this.#isRetryScheduled = false
      for (const waiting of this.#toDeleteAgain.splice(0)) this.#toDelete.push(waiting)
      this.startRenaming()
    })
  }
}

/** Returns the 32 hexadecimal digits that precede the suffix in a directory's name. */
export function uniqueId(random: Random): string {
  return Buffer.from(random.bytes(16)).toString('hex')
}
