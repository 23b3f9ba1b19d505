// Limits the number of open `.log` files across all logs of a broker. Over the budget, files that
// were not used recently are closed and then reopened on their next use. A file stays open while a
// read, write or fsync runs. Background reads for responses take turns, so that they hold at most
// half of the budget. A response that waits for its client holds no file (file-lease.ts).
//
// Files with unsynced bytes are closed late, and without an fsync. The segment still counts those
// bytes as unsynced, and the next fsync uses a new descriptor for the same file, which POSIX
// allows. A write-back error in between is reported to that fsync (on Linux 4.17 and later, while
// the inode is in memory). PostgreSQL relies on the same behaviour. An fsync before closing would
// make every append over the budget wait for the disk, which no Kafka setting asks for.
import { assert } from '../../base/assert.ts'
import type { FileHandle, FileSystem } from '../fs/fs.ts'
import { DescriptorRetryFileSystem } from '../fs/descriptor-retry-fs.ts'
import { type Evictable, SecondChance } from './second-chance.ts'

/**
 * An eviction tries to close at least 1/SHARE of the open files, because finding files to close
 * costs more than closing them.
 */
const EVICTION_DIVISOR = 16

export class OpenFiles {
  /**
   * Wraps the given file system so that it closes some `.log` files and retries when file
   * descriptors run out.
   */
  readonly fs: FileSystem
  readonly budget: number
  readonly #files = new SecondChance<SharedFile>()
  /** The files of closed segments that still have leases, oldest first. They cannot be reopened. */
  readonly #kept = new Map<SharedFile, KeptFileOwner>()
  #runningReads = 0
  /** A connection reads one piece at a time, so the limit on connections bounds this queue. */
  readonly #queuedReads: (() => void)[] = []

  constructor(fs: FileSystem, budget = Infinity) {
    this.fs = new DescriptorRetryFileSystem(fs, () => this.#evict())
    this.budget = budget
  }

  /** The number of open files, including those of deleted segments that still have leases. */
  get size(): number {
    return this.#files.size + this.#kept.size
  }

  open(path: string, mode: 'create' | 'read-write', owner: FileOwner): SharedFile {
    if (this.size >= this.budget) this.#evict()
    const file = new SharedFile(this.fs.open(path, mode), owner)
    this.#files.add(file)
    return file
  }

  /** Releases the owner's reference. Reads in flight keep the file open. */
  close(file: SharedFile): void {
    this.#files.delete(file)
    this.#kept.delete(file)
    file.release()
  }

  /** Keeps the file of a closed segment open for its leases, while any other file can be closed. */
  keep(file: SharedFile, owner: KeptFileOwner): void {
    this.#files.delete(file)
    this.#kept.set(file, owner)
  }

  /** Reports a truncation to the leases from before the file's log was closed and reopened. */
  cutKeptLeases(path: string, position: number): void {
    for (const owner of this.#kept.values()) if (owner.path === path) owner.cutLeases(position)
  }

  /** Starts a background read now, or when it is its turn. Call `readEnded` once after the read. */
  queueRead(start: () => void): void {
    if (this.#runningReads >= Math.max(1, Math.floor(this.budget / 2))) {
      this.#queuedReads.push(start)
      return
    }
    this.#runningReads++
    start()
  }

  readEnded(): void {
    const next = this.#queuedReads.shift()
    if (next === undefined) this.#runningReads--
    else next()
  }

  /** Closes some files. Returns false if none can be closed. */
  #evict(): boolean {
    const needed = Math.max(1, this.size - this.budget + 1)
    let closed = this.#files.evict(Math.max(needed, Math.ceil(this.size / EVICTION_DIVISOR)))
    for (const file of this.#kept.keys()) {
      if (closed >= needed) break
      if (!file.evict(true)) continue
      this.#kept.delete(file)
      closed++
    }
    return closed > 0
  }
}

export interface KeptFileOwner {
  readonly path: string
  /** Makes the leases fail for the bytes from `position` on. */
  cutLeases(position: number): void
}

/** Holds one of the references to a file. */
export interface FileOwner {
  /** True if a power loss could lose bytes of the file. */
  readonly hasUnsyncedBytes: boolean
  /**
   * Called when the file was closed by an eviction, or when closing it failed. `error` is the error
   * that the close threw, if any. The owner reopens an evicted file on its next use.
   */
  fileClosed(error: unknown): void
}

/** An open file with a count of its users. The last one closes it, so that reads in flight survive
 * the deletion of their segment. */
export class SharedFile implements Evictable {
  readonly handle: FileHandle
  used = true
  readonly #owner: FileOwner
  #references = 1

  constructor(handle: FileHandle, owner: FileOwner) {
    this.handle = handle
    this.#owner = owner
  }

  retain(): void {
    assert(this.#references > 0, 'a closed file cannot be retained')
    this.#references++
  }

  /**
   * Drops a reference, and closes the file if it was the last. A failed close still frees the
   * descriptor, so the error is passed to the owner instead of being thrown.
   */
  release(): void {
    assert(this.#references > 0, 'a file is released once per reference')
    this.#references--
    if (this.#references > 0) return
    const error = this.#close()
    if (error !== undefined) this.#owner.fileClosed(error)
  }

  /**
   * Closes the file and returns true, unless a read, write or fsync is using it. A file with
   * unsynced bytes is closed only if `force` is set.
   */
  evict(force: boolean): boolean {
    if (this.#references > 1 || (this.#owner.hasUnsyncedBytes && !force)) return false
    this.#references = 0
    this.#owner.fileClosed(this.#close())
    return true
  }

  /** Closes the handle and returns the error, if any. */
  #close(): unknown {
    try {
      this.handle.close()
      return undefined
    } catch (error) {
      return error
    }
  }
}
