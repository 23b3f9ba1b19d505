// Holds a directory for one process by a Unix socket inside it: connecting works = held, refused =
// its owner is gone. Node has no flock, and files with a pid lie after kill -9 and for pid 1 of a
// container. On Windows: a named pipe, which dies with its owner.
// Where the file system has no sockets: a lock of the kernel (kernel-lock.ts).
// A running Apache Kafka is seen on Linux; it does not see us.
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
/** Node cuts longer socket paths off without a word; 107 bytes is Linux' limit, 103 macOS'. */
const MAX_PATH_BYTES = 100
/** What `replace` adds to the name. */
const LONGEST_SUFFIX = 12
const MAX_ATTEMPTS = 5

export async function lockDirectory(
  directory: string,
  platform: NodeJS.Platform = process.platform,
): Promise<DirectoryLock | undefined> {
  if (platform === 'win32') return lockByPipe(directory)
  if (isHeldByKafka(directory)) return undefined
  const place = openPlace(directory, platform)
  try {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const inode = inodeOf(place.file)
      if (inode !== undefined && (await answers(place.socket))) break
      const lock = inode === undefined ? await take(place) : await replace(place, inode, attempt)
      if (lock === undefined) continue
      // Closing the socket unlinks its name once more, by the descriptor of the directory.
      if (platform !== 'linux') place.close()
      return lock
    }
  } catch (error) {
    place.close()
    if (shortageOf(error) !== undefined) throw error
    return lockByKernel(directory)
  }
  place.close()
  return undefined
}

/** Whether a process holds it; asks only, and leaves no trace. */
export async function isDirectoryHeld(directory: string): Promise<boolean> {
  if (process.platform === 'win32') {
    if (!existsSync(directory)) return false
    return (await answers(lockPipeName(directory))) || isHeldByEarlierRelease(directory)
  }
  if (isHeldByKafka(directory)) return true
  const place = openPlace(directory, process.platform)
  try {
    if (inodeOf(place.file) !== undefined && (await answers(place.socket))) return true
  } finally {
    place.close()
  }
  return isHeldByKernelLock(directory)
}

/** Where the socket is. `close` ends its use. */
interface Place {
  readonly file: string
  /** The same by a path that is short enough to bind and to connect to. */
  readonly socket: string
  close(): void
}

function openPlace(directory: string, platform: NodeJS.Platform): Place {
  if (platform === 'linux') {
    const descriptor = openSync(directory, 'r')
    const socket = `/proc/self/fd/${descriptor}/${NAME}`
    return { file: socket, socket, close: () => closeSync(descriptor) }
  }
  const file = `${directory}/${NAME}`
  const isShort = Buffer.byteLength(file) + LONGEST_SUFFIX <= MAX_PATH_BYTES
  if (isShort) return { file, socket: file, close: () => undefined }
  const shortcut = mkdtempSync('/tmp/samsa-')
  symlinkSync(path.resolve(directory), `${shortcut}/d`)
  return {
    file,
    socket: `${shortcut}/d/${NAME}`,
    close: () => rmSync(shortcut, { recursive: true, force: true }),
  }
}

/** The name is free: binding it is atomic. undefined when another process was faster. */
async function take(place: Place): Promise<DirectoryLock | undefined> {
  const server = await listen(place.socket)
  return server === undefined ? undefined : held(place, server, inodeOf(place.file))
}

/** A stale socket is there: bind beside it, rename over it, see that ours stayed. The inode is
 * compared in the same turn as the rename, so that a lock taken meanwhile is not replaced. */
async function replace(
  place: Place,
  stale: bigint,
  attempt: number,
): Promise<DirectoryLock | undefined> {
  const suffix = `.${process.pid % 100_000}${attempt}`
  const beside = place.file + suffix
  if (inodeOf(beside) !== undefined) unlinkSync(beside)
  const server = await listen(place.socket + suffix)
  if (server === undefined) return undefined
  const ours = inodeOf(beside)
  if (inodeOf(place.file) !== stale) {
    server.close()
    return undefined
  }
  renameSync(beside, place.file)
  if ((await answers(place.socket)) && inodeOf(place.file) === ours) {
    return held(place, server, ours)
  }
  server.close()
  return undefined
}

function held(place: Place, server: Server, inode: bigint | undefined): DirectoryLock {
  let released = false
  return {
    release() {
      if (released) return
      released = true
      // Closing unlinks the path that was bound, synchronously; after a rename the name is left.
      server.close(() => place.close())
      if (inodeOf(place.file) === inode) unlinkSync(place.file)
    },
  }
}

/** A server that only shows that its process lives; undefined when the name is taken. */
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

/** Who may not connect, or finds a long queue, has found a process nevertheless. */
const ALIVE = new Set(['EACCES', 'EPERM', 'EAGAIN'])

function answers(name: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const socket = connect(name)
    socket.once('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', (error) => {
      if (shortageOf(error) !== undefined) reject(error)
      else resolve(ALIVE.has(codeOf(error)))
    })
  })
}

function inodeOf(name: string): bigint | undefined {
  return lstatSync(name, { bigint: true, throwIfNoEntry: false })?.ino
}

const LOCKS = '/proc/locks'

/** Apache Kafka's lock is a record lock on `.lock`, which Node cannot take but Linux shows. */
function isHeldByKafka(directory: string): boolean {
  if (process.platform !== 'linux' || !existsSync(LOCKS)) return false
  const file = statSync(`${directory}/.lock`, { bigint: true, throwIfNoEntry: false })
  if (file === undefined) return false
  const holders = lockHolders(readFileSync(LOCKS, 'latin1'), file.ino)
  return holders.some((pid) => hasOpen(pid, file))
}

/** The processes with a record lock on a file of that number, in the text of /proc/locks. */
export function lockHolders(locks: string, inode: bigint): number[] {
  const lines = locks.matchAll(/ POSIX +\w+ +WRITE +(\d+) [0-9a-f]+:[0-9a-f]+:(\d+) /g)
  return [...lines].filter(([, , file]) => BigInt(file!) === inode).map(([, pid]) => Number(pid))
}

/** Numbers are unique in one file system only. A process that nobody may look into counts. */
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
  return answers(pipeName(directory))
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
