// Locks a directory with a kernel file lock, for file systems without Unix sockets (`/mnt/c` in
// WSL2, Docker Desktop's Windows mounts, exFAT). The kernel releases the lock however the process
// exits, and no pid is involved, so a restarted container counts as a new owner. Node cannot take
// such a lock itself. On Linux the `flock` command locks a descriptor that it inherits, and the
// lock stays with that descriptor. macOS and the BSDs take the lock when the file is opened.
import { closeSync, constants, existsSync, openSync } from 'node:fs'
import type { DirectoryLock } from './fs.ts'
import { codeOf, FsError } from './fs-error.ts'

/** The file is not deleted on release, because a lock on an unlinked file would exclude nobody. */
const NAME = '.samsa-lock-file'
/** The open(2) flag for an exclusive lock on macOS and the BSDs. */
const O_EXLOCK = 0x20

/** Returns undefined if another process holds the lock. Throws ENOLCK if locking is unavailable. */
export async function lockByKernel(directory: string): Promise<DirectoryLock | undefined> {
  const file = `${directory}/${NAME}`
  const descriptor = process.platform === 'linux' ? await flocked(file) : openLocked(file)
  if (descriptor === undefined) return undefined
  let released = false
  return {
    release() {
      if (released) return
      released = true
      closeSync(descriptor)
    },
  }
}

/** Tests the lock by taking it briefly. Does not create the lock file. */
export async function isHeldByKernelLock(directory: string): Promise<boolean> {
  if (!existsSync(`${directory}/${NAME}`)) return false
  const lock = await lockByKernel(directory)
  lock?.release()
  return lock === undefined
}

async function flocked(file: string): Promise<number | undefined> {
  // Loaded lazily because it is rarely needed. The CLI bundle cannot use a dynamic import.
  const { spawn } = process.getBuiltinModule('node:child_process')
  const descriptor = openSync(file, constants.O_RDWR | constants.O_CREAT)
  const outcome = await new Promise<'locked' | 'held' | 'failed'>((resolve) => {
    const child = spawn('flock', ['-n', '3'], { stdio: ['ignore', 'ignore', 'pipe', descriptor] })
    let complaint = ''
    child.stderr!.setEncoding('utf8').on('data', (text: string) => (complaint += text))
    child.once('error', () => resolve('failed'))
    child.once('close', (code) => {
      if (code === 0) resolve('locked')
      else resolve(code === 1 && complaint === '' ? 'held' : 'failed')
    })
  })
  if (outcome === 'locked') return descriptor
  closeSync(descriptor)
  if (outcome === 'held') return undefined
  throw new FsError('ENOLCK', 'flock', file)
}

function openLocked(file: string): number | undefined {
  try {
    return openSync(file, constants.O_RDWR | constants.O_CREAT | constants.O_NONBLOCK | O_EXLOCK)
  } catch (error) {
    if (codeOf(error) === 'EAGAIN') return undefined
    throw new FsError('ENOLCK', 'open', file)
  }
}
