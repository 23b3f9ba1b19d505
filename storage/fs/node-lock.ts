// Locks a directory for one process with a Unix socket inside it. If a connection succeeds, the
// lock is held. If it is refused, the owner has exited. Node has no flock, and pid files are
// unreliable after kill -9 and for pid 1 in a container. Windows uses a named pipe, which
// disappears with its owner, and file systems without sockets use a kernel lock (kernel-lock.ts).
// On Linux, Samsa detects a running Apache Kafka broker, but Apache Kafka does not detect Samsa.
import {
  type BigIntStats,
  closeSync,
  existsSync,
  lstatSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  unlinkSync,
} from 'node:fs'
import { type Server, connect, createServer } from 'node:net'
import { createHash } from 'node:crypto'
import path from 'node:path'
import type { DirectoryLock } from './fs.ts'
import { codeOf } from './fs-error.ts'
import { isHeldByKernelLock, lockByKernel } from './kernel-lock.ts'
import { shortageOf } from './shortage.ts'

const NAME = '.samsa-lock'
/** Node silently truncates long socket paths. The limit is 107 bytes on Linux and 103 on macOS. */
const MAX_PATH_BYTES = 100
/** An upper bound on the number of bytes that `replaceStaleLock` adds to the name. */
const MAX_SUFFIX_BYTES = 12
const MAX_ATTEMPTS = 5

export async function lockDirectory(
  directory: string,
  platform: NodeJS.Platform = process.platform,
): Promise<DirectoryLock | undefined> {
  if (platform === 'win32') return lockByPipe(directory)
  if (isHeldByKafka(directory)) return undefined
  const lockSocket = locateSocket(directory, platform)
  try {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const inode = inodeOf(lockSocket.file)
      if (inode !== undefined && (await acceptsConnections(lockSocket.socket))) break
      const lock =
        inode === undefined
          ? await acquireFreeLock(lockSocket)
          : await replaceStaleLock(lockSocket, inode, attempt)
      if (lock === undefined) continue
      // On Linux the directory stays open, because closing the socket unlinks its name through that
      // descriptor.
      if (platform !== 'linux') lockSocket.close()
      return lock
    }
  } catch (error) {
    lockSocket.close()
    if (shortageOf(error) !== undefined) throw error
    return lockByKernel(directory)
  }
  lockSocket.close()
  return undefined
}

/** Whether a process holds the directory's lock. Changes nothing. */
export async function isDirectoryHeld(directory: string): Promise<boolean> {
  if (process.platform === 'win32') {
    if (!existsSync(directory)) return false
    return (await acceptsConnections(lockPipeName(directory))) || isHeldByEarlierRelease(directory)
  }
  if (isHeldByKafka(directory)) return true
  const lockSocket = locateSocket(directory, process.platform)
  try {
    if (inodeOf(lockSocket.file) !== undefined && (await acceptsConnections(lockSocket.socket)))
      return true
  } finally {
    lockSocket.close()
  }
  return isHeldByKernelLock(directory)
}

/** The location of the lock socket. `close` releases the resources behind its paths. */
interface LockSocket {
  readonly file: string
  /** A path to the same file that is short enough to bind and connect to. */
  readonly socket: string
  close(): void
}

function locateSocket(directory: string, platform: NodeJS.Platform): LockSocket {
  if (platform === 'linux') {
    const descriptor = openSync(directory, 'r')
    const socket = `/proc/self/fd/${descriptor}/${NAME}`
    return { file: socket, socket, close: () => closeSync(descriptor) }
  }
  const file = `${directory}/${NAME}`
  const isShort = Buffer.byteLength(file) + MAX_SUFFIX_BYTES <= MAX_PATH_BYTES
  if (isShort) return { file, socket: file, close: () => undefined }
  const shortcut = mkdtempSync('/tmp/samsa-')
  symlinkSync(path.resolve(directory), `${shortcut}/d`)
  return {
    file,
    socket: `${shortcut}/d/${NAME}`,
    close: () => rmSync(shortcut, { recursive: true, force: true }),
  }
}

/** Takes a free lock by binding its name, which is atomic. Returns undefined if it loses a race. */
async function acquireFreeLock(lockSocket: LockSocket): Promise<DirectoryLock | undefined> {
  const server = await listen(lockSocket.socket)
  return server === undefined
    ? undefined
    : createLockHandle(lockSocket, server, inodeOf(lockSocket.file))
}

/**
 * Replaces a stale socket: binds a temporary name, renames it over the stale one, and checks that
 * it is still ours. The inode is compared in the same tick as the rename, so that a lock taken in
 * the meantime is not replaced.
 */
async function replaceStaleLock(
  lockSocket: LockSocket,
  stale: bigint,
  attempt: number,
): Promise<DirectoryLock | undefined> {
  const suffix = `.${process.pid % 100_000}${attempt}`
  const sibling = lockSocket.file + suffix
  if (inodeOf(sibling) !== undefined) unlinkSync(sibling)
  const server = await listen(lockSocket.socket + suffix)
  if (server === undefined) return undefined
  const ours = inodeOf(sibling)
  if (inodeOf(lockSocket.file) !== stale) {
    server.close()
    return undefined
  }
  renameSync(sibling, lockSocket.file)
  if ((await acceptsConnections(lockSocket.socket)) && inodeOf(lockSocket.file) === ours) {
    return createLockHandle(lockSocket, server, ours)
  }
  server.close()
  return undefined
}

function createLockHandle(
  lockSocket: LockSocket,
  server: Server,
  inode: bigint | undefined,
): DirectoryLock {
  let released = false
  return {
    release() {
      if (released) return
      released = true
      // close() immediately unlinks the path that the server was bound to. If the socket was
      // renamed, its new name must be unlinked separately.
      server.close(() => lockSocket.close())
      if (inodeOf(lockSocket.file) === inode) unlinkSync(lockSocket.file)
    },
  }
}

/**
 * Starts a server that only proves the process is alive. Returns undefined if the name is taken.
 */
function listen(name: string): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => {
      socket.on('error', () => socket.destroy())
      socket.end()
    })
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(undefined)
      else {
        // A file system without sockets may leave an empty file of that name.
        if (lstatSync(name, { throwIfNoEntry: false })?.isFile() === true) unlinkSync(name)
        reject(error)
      }
    })
    server.listen(name, () => {
      server.unref()
      resolve(server)
    })
  })
}

/** These errors (no permission, full backlog) count as a live owner. */
const LIVE_OWNER_CODES = new Set(['EACCES', 'EPERM', 'EAGAIN'])

function acceptsConnections(name: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const socket = connect(name)
    socket.once('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', (error) => {
      if (shortageOf(error) !== undefined) reject(error)
      else resolve(LIVE_OWNER_CODES.has(codeOf(error)))
    })
  })
}

function inodeOf(name: string): bigint | undefined {
  return lstatSync(name, { bigint: true, throwIfNoEntry: false })?.ino
}

const LOCKS = '/proc/locks'

/**
 * Apache Kafka holds a POSIX record lock on `.lock`. Node cannot take such a lock, but Linux lists
 * the holders in /proc/locks.
 */
function isHeldByKafka(directory: string): boolean {
  if (process.platform !== 'linux' || !existsSync(LOCKS)) return false
  const file = statSync(`${directory}/.lock`, { bigint: true, throwIfNoEntry: false })
  if (file === undefined) return false
  const holders = lockHolders(readFileSync(LOCKS, 'latin1'), file.ino)
  return holders.some((pid) => hasOpen(pid, file))
}

/** Returns the pids that hold a write lock on this inode, according to the text of /proc/locks. */
export function lockHolders(locks: string, inode: bigint): number[] {
  const lines = locks.matchAll(/ POSIX +\w+ +WRITE +(\d+) [0-9a-f]+:[0-9a-f]+:(\d+) /g)
  return [...lines].filter(([, , file]) => BigInt(file!) === inode).map(([, pid]) => Number(pid))
}

/**
 * Whether the process has this file open. The inode number in /proc/locks is not enough, because it
 * is unique only within a file system. Returns true if permission to inspect the process is denied.
 */
function hasOpen(pid: number, { dev, ino }: BigIntStats): boolean {
  const directory = `/proc/${pid}/fd`
  try {
    return readdirSync(directory).some((name) => {
      const found = statSync(`${directory}/${name}`, { bigint: true, throwIfNoEntry: false })
      return found?.dev === dev && found.ino === ino
    })
  } catch (error) {
    return codeOf(error) === 'EACCES'
  }
}

async function lockByPipe(directory: string): Promise<DirectoryLock | undefined> {
  if (await isHeldByEarlierRelease(directory)) return undefined
  const server = await listen(lockPipeName(directory))
  return server === undefined ? undefined : { release: () => void server.close() }
}

/** The named pipe that locks a directory on Windows. Pipe names are global, so the name derives
 * from the real path: it must not depend on the working directory or on the spelling. */
export function lockPipeName(directory: string): string {
  return pipeName(realPathOf(directory))
}

/** Earlier releases named the pipe after the path as it was given. */
function isHeldByEarlierRelease(directory: string): Promise<boolean> {
  return acceptsConnections(pipeName(directory))
}

function pipeName(path: string): string {
  const digest = createHash('sha256').update(path.toLowerCase()).digest('hex').slice(0, 32)
  return `\\\\.\\pipe\\samsa-${digest}`
}

function realPathOf(directory: string): string {
  try {
    // Only the native form also resolves short (8.3) names and substituted drives.
    return realpathSync.native(directory)
  } catch (error) {
    if (shortageOf(error) !== undefined) throw error
    // Some drivers, such as those of RAM disks, do not support the native form.
    return realpathSync(directory)
  }
}
