// Adapts a file system with the rules of Windows to code that was written for POSIX.
//
// - Virus scanners and indexers open files briefly, which makes a rename or a removal fail. The
//   operation is retried in place, so that the order of file operations stays the same.
// - A directory with an open file cannot be renamed. Our own files are closed for the rename and
//   reopened afterwards, so that a slow consumer cannot delay the deletion of a topic.
// - An open file cannot be replaced, and on some volumes it keeps its name after it was unlinked.
//   If we have a file open, it is renamed to a unique name before it is deleted.
//
// An operation that still fails throws a FileInUseError and may be tried again later.
import { assert } from '../../base/assert.ts'
import type { FileHandle, FileSystem, OpenMode } from './fs.ts'
import { codeOf, FileInUseError, FsError } from './fs-error.ts'
import { join, nameOf, parentOf, plainPath } from './path.ts'

export type AdaptedOperations = Pick<
  FileSystem,
  'open' | 'rename' | 'unlink' | 'unlinkLater' | 'rmdir'
>

/** About one second in total, during which the event loop is blocked. */
const RETRY_DELAYS_MS = [1, 2, 4, 8, 16, 32, 64, 125, 250, 500]
const MAX_STUCK_PATHS = 10_000
const IN_USE_CODES = ['EPERM', 'EACCES', 'EBUSY']
/** Files with this suffix are awaiting deletion. A log removes any leftovers when it opens. */
const DELETED_SUFFIX = '.deleted'

/** Returns replacements for some operations of `inner`. `sleep` blocks the thread. */
export function adaptToWindows(
  inner: AdaptedOperations,
  sleep: (ms: number) => void,
): AdaptedOperations {
  const adapter = new WindowsAdapter(inner, sleep)
  return {
    open: (path, mode) => adapter.open(path, mode),
    rename: (from, to) => adapter.rename(from, to),
    unlink: (path) => adapter.unlink(path),
    unlinkLater: (path, done) => adapter.unlinkLater(path, done),
    rmdir: (path) => adapter.rmdir(path),
  }
}

class WindowsAdapter implements AdaptedOperations {
  readonly #inner: AdaptedOperations
  readonly #sleep: (ms: number) => void
  /** Our open files, by the key of their directory. */
  readonly #files = new Map<string, Set<ReopenableFile>>()
  /** Paths for which waiting is pointless: all retries failed, or we hold them open ourselves. */
  readonly #stuck = new Set<string>()
  readonly #unlinked = new WeakSet<ReopenableFile>()
  #uniqueNames = 0

  constructor(inner: AdaptedOperations, sleep: (ms: number) => void) {
    this.#inner = inner
    this.#sleep = sleep
  }

  open(path: string, mode: OpenMode): FileHandle {
    // EPERM and EACCES are not retried here: for `open` they mean missing permissions.
    const open = (at: string, how: OpenMode): FileHandle =>
      this.#retry(at, ['EBUSY'], () => this.#inner.open(at, how))
    const file: ReopenableFile = new ReopenableFile(open(path, mode), {
      reopen: (at) => open(at, mode === 'read' ? 'read' : 'read-write'),
      closed: () => this.#forget(file),
      // Unlinking the empty path removes nothing and serves only to defer `run`.
      defer: (run) => this.#inner.unlinkLater('', run),
    })
    this.#remember(file)
    return file
  }

  rename(from: string, to: string): void {
    const contents = this.#files.get(keyOf(from))
    if (contents !== undefined) return this.#renameDirectory(from, to, [...contents])
    const rename = (): void => this.#inner.rename(from, to)
    if (to.endsWith(DELETED_SUFFIX) && this.#openFilesAt(to).length > 0) {
      // Unlink plus rename is not atomic, which is safe only for files awaiting deletion.
      this.unlink(to)
    }
    this.#retry(from, IN_USE_CODES, rename)
    for (const file of this.#openFilesAt(from)) this.#relocate(file, to)
  }

  unlink(path: string): void {
    if (this.#isUnlinked(path)) return
    const name = this.#freePath(path)
    this.#retry(name, IN_USE_CODES, () => this.#inner.unlink(name))
  }

  unlinkLater(path: string, done: (error: Error | null) => void): void {
    let name = path
    try {
      if (!this.#isUnlinked(path)) name = this.#freePath(path)
    } catch {
      // Fall back to unlinking the original name. If the problem persists, that call reports it.
    }
    this.#inner.unlinkLater(name, (error) => {
      if (!IN_USE_CODES.includes(codeOf(error))) return done(error)
      try {
        this.unlink(name)
      } catch (cause) {
        return done(cause as Error)
      }
      done(null)
    })
  }

  /** A directory is not empty while an unlinked file in it is still open. */
  rmdir(path: string): void {
    if (this.#files.has(keyOf(path))) this.#markStuck(path)
    this.#retry(path, [...IN_USE_CODES, 'ENOTEMPTY'], () => this.#inner.rmdir(path))
  }

  #renameDirectory(from: string, to: string, files: readonly ReopenableFile[]): void {
    // Waiting here would not help: background operations complete on the event loop.
    if (files.some((file) => file.isBusy)) throw new FileInUseError(from)
    // An unlinked file cannot be reopened, so it stays open and may fail the rename.
    const linked = files.filter((file) => !this.#unlinked.has(file))
    if (linked.length < files.length) this.#markStuck(from)
    try {
      for (const file of linked) file.suspend()
      this.#retry(from, IN_USE_CODES, () => this.#inner.rename(from, to))
      for (const file of files) this.#relocate(file, join(to, nameOf(file.location)))
    } finally {
      for (const file of files) file.resume()
    }
  }

  /**
   * Renames an open file to a unique name, so that its path can be reused at once. Returns the path
   * to unlink, which is `path` itself if we do not have the file open.
   */
  #freePath(path: string): string {
    const files = this.#openFilesAt(path)
    if (files.length === 0) return path
    const unique = `${path}.${++this.#uniqueNames}${DELETED_SUFFIX}`
    this.#retry(path, IN_USE_CODES, () => this.#inner.rename(path, unique))
    for (const file of files) {
      this.#relocate(file, unique)
      this.#unlinked.add(file)
    }
    return unique
  }

  /** Whether the file was already unlinked and is listed only because we still have it open. */
  #isUnlinked(path: string): boolean {
    return this.#openFilesAt(path).some((file) => this.#unlinked.has(file))
  }

  #markStuck(path: string): void {
    if (this.#stuck.size >= MAX_STUCK_PATHS) this.#stuck.clear()
    this.#stuck.add(path)
  }

  #retry<T>(path: string, codes: readonly string[], operation: () => T): T {
    for (let attempt = 0; ; attempt++) {
      try {
        const result = operation()
        this.#stuck.delete(path)
        return result
      } catch (error) {
        if (!codes.includes(codeOf(error))) throw error
        const delayMs = this.#stuck.has(path) ? undefined : RETRY_DELAYS_MS[attempt]
        if (delayMs === undefined) {
          this.#markStuck(path)
          throw new FileInUseError(path, error)
        }
        this.#sleep(delayMs)
      }
    }
  }

  #openFilesAt(path: string): ReopenableFile[] {
    const name = nameOf(path).toLowerCase()
    const siblings = this.#files.get(keyOf(parentOf(path))) ?? []
    return [...siblings].filter((file) => nameOf(file.location).toLowerCase() === name)
  }

  #relocate(file: ReopenableFile, location: string): void {
    this.#forget(file)
    file.location = location
    this.#remember(file)
  }

  #remember(file: ReopenableFile): void {
    const key = keyOf(parentOf(file.location))
    this.#files.set(key, (this.#files.get(key) ?? new Set<ReopenableFile>()).add(file))
  }

  #forget(file: ReopenableFile): void {
    const key = keyOf(parentOf(file.location))
    const siblings = this.#files.get(key)
    if (siblings?.delete(file) === true && siblings.size === 0) this.#files.delete(key)
  }
}

function keyOf(path: string): string {
  return plainPath(path, 'win32').replaceAll('\\', '/').toLowerCase()
}

interface ReopenableFileOwner {
  reopen(path: string): FileHandle
  closed(): void
  /** Runs `run` later, like the completion of a background operation. */
  defer(run: () => void): void
}

/** A handle that stays valid while its descriptor is closed and reopened under another path. */
class ReopenableFile implements FileHandle {
  /** The path under which the file was first opened. */
  readonly path: string
  /** The path of the file now. */
  location: string
  readonly #owner: ReopenableFileOwner
  #inner: FileHandle
  #state: 'open' | 'suspended' | 'closed' = 'open'
  /** Why the file could not be closed or reopened. Every later operation throws it. */
  #failure: Error | undefined
  #backgroundOperations = 0

  constructor(inner: FileHandle, owner: ReopenableFileOwner) {
    this.path = this.location = inner.path
    this.#inner = inner
    this.#owner = owner
  }

  get fd(): number {
    return this.#state === 'open' ? this.#inner.fd : -1
  }

  /** A background operation is using the descriptor. */
  get isBusy(): boolean {
    return this.#backgroundOperations > 0
  }

  /** Closes the descriptor until `resume`. */
  suspend(): void {
    assert(!this.isBusy, 'a descriptor is not closed during a background operation')
    if (this.#state !== 'open') return
    this.#state = 'suspended'
    try {
      this.#inner.close()
    } catch (error) {
      // Written bytes may be lost, so a later sync must not succeed.
      this.#failure = error as Error
    }
  }

  resume(): void {
    if (this.#state !== 'suspended' || this.#failure !== undefined) return
    try {
      this.#inner = this.#owner.reopen(this.location)
      this.#state = 'open'
    } catch (error) {
      this.#failure = error as Error
    }
  }

  size(): number {
    return this.#handle().size()
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    return this.#handle().read(into, offset, length, position)
  }

  write(from: Uint8Array, offset: number, length: number, position: number): void {
    this.#handle().write(from, offset, length, position)
  }

  truncate(length: number): void {
    this.#handle().truncate(length)
  }

  sync(): void {
    this.#handle().sync()
  }

  close(): void {
    try {
      this.#handle().close()
    } finally {
      this.#state = 'closed'
      this.#owner.closed()
    }
  }

  readLater(
    into: Uint8Array,
    offset: number,
    length: number,
    position: number,
    done: (error: Error | null, bytesRead: number) => void,
  ): void {
    if (this.#state !== 'open') return this.#owner.defer(() => done(this.#error(), 0))
    this.#inner.readLater(into, offset, length, position, (error, bytesRead) => {
      this.#backgroundOperations--
      done(error, bytesRead)
    })
    this.#backgroundOperations++
  }

  writeLater(
    from: Uint8Array,
    offset: number,
    length: number,
    position: number,
    done: (error: Error | null) => void,
  ): void {
    this.#runAsync((end) => this.#inner.writeLater(from, offset, length, position, end), done)
  }

  syncLater(done: (error: Error | null) => void): void {
    this.#runAsync((end) => this.#inner.syncLater(end), done)
  }

  #runAsync(
    start: (end: (error: Error | null) => void) => void,
    done: (error: Error | null) => void,
  ): void {
    if (this.#state !== 'open') return this.#owner.defer(() => done(this.#error()))
    start((error) => {
      this.#backgroundOperations--
      done(error)
    })
    this.#backgroundOperations++
  }

  /**
   * Throws unless open, because the number of a closed descriptor may belong to another file by
   * now.
   */
  #handle(): FileHandle {
    if (this.#state !== 'open') throw this.#error()
    return this.#inner
  }

  #error(): Error {
    return this.#failure ?? new FsError('EBADF', 'access', this.path)
  }
}
