// Creates and locks a broker's data directory, and turns failures (locked by another process, not
// writable) into clear error messages. Formatting the directory is done elsewhere.
import { createDirectory } from '../../storage/fs/durable-directory.ts'
import type { DirectoryLock, FileSystem } from '../../storage/fs/fs.ts'
import { codeOf } from '../../storage/fs/fs-error.ts'
import { join } from '../../storage/fs/path.ts'
import { removeFile, writeFile } from '../../storage/fs/whole-file.ts'
import { META_PROPERTIES, removeCleanShutdown } from '../../storage/directory/identity.ts'
import { RESERVE_FILE } from '../../storage/directory/reserve.ts'
import { shortageOf } from '../../storage/fs/shortage.ts'
import { withKind } from '../../base/failure-kind.ts'
import { StartFailure } from '../../base/start-failure.ts'

/**
 * A file written to test that the directory is writable. If a crash leaves it behind, the next
 * start removes it.
 */
export const WRITE_PROBE = '.samsa-lock-probe'
export const GIT_IGNORE = '.gitignore'

/**
 * Creates the directory if it is missing and locks it. The caller must release the lock. Throws
 * StartFailure.
 */
export async function claimDataDirectory(
  fs: FileSystem,
  directory: string,
  warn?: (message: string) => void,
): Promise<DirectoryLock> {
  try {
    createDataDirectory(fs, directory)
    probeWrite(fs, directory)
    // A first start on a full disk leaves the file empty.
    if (fs.stat(join(directory, GIT_IGNORE))?.size === 0) ignoreInGit(fs, directory)
    // `rm -rf DIR/*` leaves the hidden clean-shutdown marker behind, which would wrongly tell the
    // controller that no data was lost.
    if (fs.stat(join(directory, META_PROPERTIES)) === undefined) removeCleanShutdown(fs, directory)
    return await lockOrFail(fs, directory, inUseFailure(directory).message, warn)
  } catch (error) {
    throw directoryFailure(directory, error)
  }
}

export function inUseFailure(directory: string): StartFailure {
  const message =
    `The data directory ${directory} is in use by another broker. Stop that broker, or ` +
    'choose another directory with --data-dir. A second broker also needs its own port.'
  return withKind({ name: 'directory-in-use' }, new StartFailure(message))
}

/** Creates the directory unless it exists, and returns whether it is new. */
export function createDataDirectory(fs: FileSystem, directory: string): boolean {
  const isNew = fs.stat(directory) === undefined
  createDirectory(fs, directory)
  if (isNew) ignoreInGit(fs, directory)
  return isNew
}

/** Keeps a directory in a Git checkout from being committed, unless it has rules of its own. */
export function ignoreInGit(fs: FileSystem, directory: string): void {
  const path = join(directory, GIT_IGNORE)
  if (!fs.stat(path)?.size) writeFile(fs, path, Buffer.from('*\n'))
}

/**
 * Locks an existing directory. Throws StartFailure, with the message `inUse` if it has an owner.
 */
export async function lockOrFail(
  fs: FileSystem,
  directory: string,
  inUse: string,
  warn?: (message: string) => void,
): Promise<DirectoryLock> {
  let doubt: string | undefined
  const lock = await fs.lock(directory, (message) => (doubt = message))
  if (lock === undefined) {
    const failure = new StartFailure(doubt ?? inUse)
    throw doubt === undefined ? withKind({ name: 'directory-in-use' }, failure) : failure
  }
  if (doubt !== undefined) warn?.(doubt)
  return lock
}

/**
 * Checks that the directory is writable. If the disk is full, deletes the reserve file to free
 * space and retries.
 */
function probeWrite(fs: FileSystem, directory: string): void {
  try {
    writeProbe(fs, directory)
  } catch (error) {
    const isFull = shortageOf(error) === 'space'
    if (!isFull || !removeFile(fs, join(directory, RESERVE_FILE))) throw error
    writeProbe(fs, directory)
  }
}

function writeProbe(fs: FileSystem, directory: string): void {
  const probe = join(directory, WRITE_PROBE)
  writeFile(fs, probe, Buffer.from('1'))
  // A process that starts at the same moment may have removed it.
  removeFile(fs, probe)
}

/**
 * Converts a known file system error on the directory to a StartFailure. Returns any other error
 * unchanged.
 */
export function directoryFailure(directory: string, error: unknown): unknown {
  if (error instanceof StartFailure) return error
  const code = codeOf(error)
  // Other calls fail with EINVAL for reasons that have nothing to do with the name.
  const isBadName = code === 'EINVAL' && (error as { syscall?: string }).syscall === 'mkdir'
  const reason = isBadName ? INVALID_NAME : code && REASONS[code]
  if (!reason) return error
  const isFull = code === 'ENOSPC' || code === 'EDQUOT'
  const advice = isFull
    ? 'Free some space, or choose'
    : reason === NO_PERMISSION
      ? 'Change its owner, run as its owner, or choose'
      : 'Choose'
  return new StartFailure(
    `The data directory ${directory} ${reason}. ${advice} another directory with --data-dir.`,
    undefined,
    error,
  )
}

const INVALID_NAME =
  'has an invalid name (Windows rejects <>:"|?* in a name, and a backslash before a closing quote ' +
  'makes that quote part of the name)'
const NO_PERMISSION = 'is not writable by this user'
const NO_DIRECTORY = 'is not a directory, or part of its path is a file'

const REASONS: Readonly<Record<string, string>> = {
  EACCES: NO_PERMISSION,
  EPERM: NO_PERMISSION,
  EROFS: 'is not writable because its file system is mounted read-only',
  ENOSPC: 'is not writable because its file system is full',
  EDQUOT: "is not writable because this user's disk quota is exhausted",
  ENOTDIR: NO_DIRECTORY,
  EEXIST: NO_DIRECTORY,
  ENOENT: 'cannot be created at that path',
  ENAMETOOLONG: 'has a name that is too long',
  ENOLCK:
    'cannot be locked because its file system or a sandbox does not allow Unix sockets, and the ' +
    'flock command (util-linux) is missing or failed',
  EIO: 'cannot be used because the disk reported an I/O error',
  EMFILE: 'cannot be opened because this process has reached its limit of open files (ulimit -n)',
}
