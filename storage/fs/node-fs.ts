// The real FileSystem, implemented with node:fs. The directory lock is in node-lock.ts.
import {
  access,
  close,
  closeSync,
  constants,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  fsync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  open,
  openSync,
  read,
  readFileSync,
  readSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmdirSync,
  statSync,
  statfsSync,
  unlink,
  unlinkSync,
  utimesSync,
  write,
  writeSync,
} from 'node:fs'
import type { FileHandle, FileStat, FileSystem, OpenMode, OnDoubt } from './fs.ts'
import { codeOf, FsError } from './fs-error.ts'
import { isDirectoryHeld, lockDirectory } from './node-lock.ts'
import { pinFile } from './node-pin.ts'
import { parentOf, withoutTrailingSeparators } from './path.ts'
import { adaptToWindows } from './windows-fs.ts'

const FLAGS = {
  read: 'r',
  'read-write': 'r+',
  // 'a+' would write at the end only, 'w+' would empty the file.
  create: constants.O_RDWR | constants.O_CREAT,
  'create-exclusive': 'wx+',
} as const
/** The descriptor limit of the Windows C runtime, as configured by Node. */
const WINDOWS_DESCRIPTORS = 8192

/** The file system of this process. */
export function nodeFileSystem(): FileSystem {
  const fs: FileSystem = {
    open: (path, mode) => new NodeFile(path, mode),
    readdir: (path) => readdirSync(path),
    mkdir: (path) => createDirectory(withoutTrailingSeparators(path)),
    rename: (from, to) => renameSync(from, to),
    unlink: (path) => unlinkSync(path),
    rmdir: (path) => rmdirSync(path),
    stat,
    setModifiedTime,
    realPath: (path) => realpathSync(path),
    linksIn: (path) =>
      readdirSync(path, { withFileTypes: true }).flatMap((entry) =>
        entry.isSymbolicLink() ? entry.name : [],
      ),
    syncDirectory,
    // On success Deno calls back without arguments, and callers compare the error with null.
    unlinkLater: (path, done) => unlink(path, (error) => done(error ?? null)),
    syncDirectoryLater,
    space,
    descriptorLimit,
    lock: (directory: string, onDoubt?: OnDoubt) =>
      lockDirectory(directory, typeof onDoubt === 'function' ? onDoubt : undefined),
    isHeld: isDirectoryHeld,
    pin: pinFile,
  }
  return process.platform === 'win32' ? { ...fs, ...adaptToWindows(fs, sleep) } : fs
}

function sleep(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}

/**
 * Creates a directory and its parents. Node's recursive mkdir reports ENOENT on a read-only file
 * system, and never returns if a directory cannot have children (/proc).
 */
function createDirectory(path: string): void {
  try {
    mkdirSync(path)
  } catch (error) {
    const code = codeOf(error)
    const parent = parentOf(path)
    // Windows reports EPERM for the root of a drive.
    if ((code === 'EEXIST' || code === 'EPERM') && stat(path)?.kind === 'directory') return
    if (code !== 'ENOENT' || parent === path || stat(parent) !== undefined) throw error
    createDirectory(parent)
    createDirectory(path)
  }
}

class NodeFile implements FileHandle {
  readonly path: string
  readonly fd: number

  constructor(path: string, mode: OpenMode) {
    this.path = path
    this.fd = openSync(path, FLAGS[mode])
    // Windows opens a directory in any mode, and it would pass for an empty file.
    if (process.platform === 'win32' && fstatSync(this.fd).isDirectory()) {
      closeSync(this.fd)
      throw new FsError('EISDIR', 'open', path)
    }
  }

  size(): number {
    return fstatSync(this.fd).size
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    return readSync(this.fd, into, offset, length, position)
  }

  write(from: Uint8Array, offset: number, length: number, position: number): void {
    let done = 0
    while (done < length) {
      const written = writeSync(this.fd, from, offset + done, length - done, position + done)
      if (written === 0) throw new FsError('EIO', 'write', this.path)
      done += written
    }
  }

  truncate(length: number): void {
    ftruncateSync(this.fd, length)
  }

  sync(): void {
    fdatasyncSync(this.fd)
  }

  close(): void {
    closeSync(this.fd)
  }

  readLater(
    into: Uint8Array,
    offset: number,
    length: number,
    position: number,
    done: (error: Error | null, bytesRead: number) => void,
  ): void {
    read(this.fd, into, offset, length, position, (error, bytesRead) => done(error, bytesRead))
  }

  writeLater(
    from: Uint8Array,
    offset: number,
    length: number,
    position: number,
    done: (error: Error | null) => void,
  ): void {
    write(this.fd, from, offset, length, position, (error, written) => {
      if (error !== null || written === length) done(error)
      else if (written === 0) done(new FsError('EIO', 'write', this.path))
      else this.writeLater(from, offset + written, length - written, position + written, done)
    })
  }

  syncLater(done: (error: Error | null) => void): void {
    fdatasync(this.fd, (error) => done(error))
  }
}

function stat(path: string): FileStat | undefined {
  const found = statSync(path, { throwIfNoEntry: false })
  if (found === undefined) return undefined
  const kind = found.isFile() ? 'file' : found.isDirectory() ? 'directory' : 'other'
  return { kind, size: found.size, mtimeMs: found.mtimeMs }
}

function space(path: string): { totalBytes: number; usableBytes: number } {
  const { bsize, blocks, bavail } = statfsSync(path)
  return { totalBytes: bsize * blocks, usableBytes: bsize * bavail }
}

/** Returns the soft limit, which Node has already raised to the hard limit if it could. */
function descriptorLimit(): number {
  if (process.platform === 'win32') return WINDOWS_DESCRIPTORS
  if (process.platform === 'linux') return descriptorLimitIn(readFileSync(LIMITS, 'latin1'))
  return descriptorLimitOf(reportWithoutNetwork())
}

/** The subset of `process.report` used here. */
interface Report {
  excludeNetwork?: boolean
  getReport(): object
}

/**
 * Returns a diagnostic report without its network section, which does a reverse DNS lookup for each
 * socket in turn and hangs if the resolver does not respond.
 */
export function reportWithoutNetwork(report: Report = process.report): object {
  const before = report.excludeNetwork ?? false
  report.excludeNetwork = true
  try {
    return report.getReport()
  } finally {
    report.excludeNetwork = before
  }
}

const LIMITS = '/proc/self/limits'

/** Parses the limit from /proc/self/limits. Returns Infinity if it is 'unlimited' or absent. */
export function descriptorLimitIn(text: string): number {
  const found = /^Max open files +(\d+) /m.exec(text)
  return found === null ? Infinity : Number(found[1])
}

/**
 * Reads the limit on open files from a Node diagnostic report, for systems other than Linux.
 * Returns Infinity if the report has none.
 */
export function descriptorLimitOf(report: object): number {
  const { userLimits } = report as { userLimits?: { open_files?: { soft?: unknown } } }
  const soft = Number(userLimits?.open_files?.soft)
  return Number.isSafeInteger(soft) && soft > 0 ? soft : Infinity
}

/**
 * Does nothing on Windows, where a directory cannot be opened and the file system journals changes
 * to directory entries automatically.
 */
function syncDirectory(path: string): void {
  if (process.platform === 'win32') return
  const descriptor = openSync(path, 'r')
  try {
    fsyncSync(descriptor)
  } finally {
    // An asynchronous close would start the thread pool, which startup does not otherwise need.
    closeSync(descriptor)
  }
}

function syncDirectoryLater(path: string, done: (error: Error | null) => void): void {
  if (process.platform === 'win32') {
    access(path, done)
    return
  }
  open(path, 'r', (error, descriptor) => {
    if (error !== null) done(error)
    else fsync(descriptor, (failure) => close(descriptor, () => done(failure)))
  })
}

function setModifiedTime(path: string, mtimeMs: number): void {
  try {
    utimesSync(path, mtimeMs / 1000, mtimeMs / 1000)
  } catch {
    // Mounts that map all files to another owner reject this, although the files are writable.
  }
}
