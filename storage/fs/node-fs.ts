// The FileSystem of the process: the only owner of node:fs. The directory lock needs a socket and
// stands in node-lock.ts.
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
  renameSync,
  rmdirSync,
  statSync,
  statfsSync,
  unlink,
  unlinkSync,
  write,
  writeSync,
} from 'node:fs'
import type { FileHandle, FileStat, FileSystem, OpenMode } from './fs.ts'
import { codeOf, FsError } from './fs-error.ts'
import { isDirectoryHeld, lockDirectory } from './node-lock.ts'
import { parentOf, withoutTrailingSeparators } from './path.ts'
import { adaptToWindows } from './windows-fs.ts'

const FLAGS = {
  read: 'r',
  'read-write': 'r+',
  // 'a+' would write at the end only, 'w+' would empty the file.
  create: constants.O_RDWR | constants.O_CREAT,
  'create-exclusive': 'wx+',
} as const
/** What the C library of Windows lets a process have, and Node asks for. */
const WINDOWS_DESCRIPTORS = 8192

/** The file system of this process. */
export function nodeFileSystem(): FileSystem {
  const fs: FileSystem = {
    open: (path, mode) => new NodeFile(path, mode),
    readdir: (path) => readdirSync(path),
    mkdir: (path) => makeDirectory(withoutTrailingSeparators(path)),
    rename: (from, to) => renameSync(from, to),
    unlink: (path) => unlinkSync(path),
    rmdir: (path) => rmdirSync(path),
    stat,
    syncDirectory,
    // On success Deno calls back without arguments, and callers compare the error with null.
    unlinkLater: (path, done) => unlink(path, (error) => done(error ?? null)),
    syncDirectoryLater,
    space,
    descriptorLimit,
    lock: lockDirectory,
    isHeld: isDirectoryHeld,
  }
  return process.platform === 'win32' ? { ...fs, ...adaptToWindows(fs, sleep) } : fs
}

function sleep(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}

/** With its parents. Node's own recursive form answers ENOENT on a read-only file system, and does
 * not return where a directory takes no children (/proc). */
function makeDirectory(path: string): void {
  try {
    mkdirSync(path)
  } catch (error) {
    const code = codeOf(error)
    const parent = parentOf(path)
    // Windows reports EPERM for the root of a drive.
    if ((code === 'EEXIST' || code === 'EPERM') && stat(path)?.kind === 'directory') return
    if (code !== 'ENOENT' || parent === path || stat(parent) !== undefined) throw error
    makeDirectory(parent)
    makeDirectory(path)
  }
}

class NodeFile implements FileHandle {
  readonly path: string
  readonly fd: number

  constructor(path: string, mode: OpenMode) {
    this.path = path
    this.fd = openSync(path, FLAGS[mode])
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

/** The soft limit, which Node has raised to the hard one where it may. */
function descriptorLimit(): number {
  if (process.platform === 'win32') return WINDOWS_DESCRIPTORS
  if (process.platform === 'linux') return descriptorLimitIn(readFileSync(LIMITS, 'latin1'))
  return descriptorLimitOf(reportWithoutNetwork())
}

/** `excludeNetwork` came with Node 20.13. */
interface Report {
  excludeNetwork?: boolean
  getReport(): object
}

/** With its network section a report asks the resolver for the name of each socket's peer, one
 * after the other, and stands still where that does not answer. */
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

/** In the text of /proc/self/limits; Infinity for 'unlimited', or where it has no such line. */
export function descriptorLimitIn(text: string): number {
  const found = /^Max open files +(\d+) /m.exec(text)
  return found === null ? Infinity : Number(found[1])
}

/** In a report of Node's, which other systems than Linux need. */
export function descriptorLimitOf(report: object): number {
  const { userLimits } = report as { userLimits?: { open_files?: { soft?: unknown } } }
  const soft = Number(userLimits?.open_files?.soft)
  return Number.isSafeInteger(soft) && soft > 0 ? soft : Infinity
}

/** Windows cannot open a directory; its file system journals names by itself. */
function syncDirectory(path: string): void {
  if (process.platform === 'win32') return
  const descriptor = openSync(path, 'r')
  try {
    fsyncSync(descriptor)
  } finally {
    // The other form would start the thread pool, for which a start has no other use.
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
