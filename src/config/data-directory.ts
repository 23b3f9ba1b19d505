// Taking a directory for a broker's data, or saying in one sentence why it cannot be had: another
// process holds it, or it cannot be written. What is in it is the affair of whoever formats it.
import { makeDirectory } from '../../storage/fs/durable-directory.ts'
import type { DirectoryLock, FileSystem } from '../../storage/fs/fs.ts'
import { codeOf } from '../../storage/fs/fs-error.ts'
import { join } from '../../storage/fs/path.ts'
import { removeFile, writeFile } from '../../storage/fs/whole-file.ts'
import { META_PROPERTIES, removeCleanShutdown } from '../../storage/directory/identity.ts'
import { RESERVE_FILE } from '../../storage/directory/reserve.ts'
import { shortageOf } from '../../storage/fs/shortage.ts'
import { StartFailure } from './start-failure.ts'

/** Written to see whether one can; each start removes what a crash left of it. */
export const WRITE_PROBE = '.samsa-lock-probe'

/** Makes the directory if it is missing and takes its lock. The lock is the caller's to
 * release. Throws StartFailure. */
export async function claimDataDirectory(
  fs: FileSystem,
  directory: string,
): Promise<DirectoryLock> {
  try {
    const wasThere = fs.stat(directory) !== undefined
    makeDirectory(fs, directory)
    probeWrite(fs, directory)
    // A data directory inside a checkout is nobody's to commit.
    if (!wasThere) writeFile(fs, join(directory, '.gitignore'), Buffer.from('*\n'))
    // `rm -rf DIR/*` leaves the marker, which would tell the controller that nothing was lost.
    if (fs.stat(join(directory, META_PROPERTIES)) === undefined) removeCleanShutdown(fs, directory)
    const lock = await fs.lock(directory)
    if (lock !== undefined) return lock
  } catch (error) {
    throw directoryFailure(directory, error)
  }
  throw new StartFailure(
    `The data directory ${directory} is in use by another broker: stop that one, or choose ` +
      'another directory with --data-dir.',
  )
}

/** On a full disk what was put by makes room for the start. */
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
  fs.unlink(probe)
}

/** The sentence for a failed operation on the directory; bugs are passed through. */
export function directoryFailure(directory: string, error: unknown): unknown {
  if (error instanceof StartFailure) return error
  const code = codeOf(error)
  // Other calls fail with EINVAL for reasons that have nothing to do with the name.
  const isBadName = code === 'EINVAL' && (error as { syscall?: string }).syscall === 'mkdir'
  const reason = isBadName ? INVALID_NAME : code && REASONS[code]
  if (!reason) return error
  return new StartFailure(
    `The data directory ${directory} ${reason}: choose another one with --data-dir.`,
    undefined,
    error,
  )
}

const INVALID_NAME =
  'has an invalid name (Windows rejects <>:"|?* in a name, and a backslash before a closing quote ' +
  'makes that quote part of the name)'
const NO_PERMISSION = 'is not writable by this user'
const NO_DIRECTORY = 'is not a directory, or a part of its path is a file'

const REASONS: Readonly<Record<string, string>> = {
  EACCES: NO_PERMISSION,
  EPERM: NO_PERMISSION,
  EROFS: 'is not writable, since its file system is mounted read-only',
  ENOSPC: 'is not writable, since its file system is full',
  EDQUOT: "is not writable, since this user's quota is used up",
  ENOTDIR: NO_DIRECTORY,
  EEXIST: NO_DIRECTORY,
  ENOENT: 'cannot be made there',
  ENAMETOOLONG: 'has too long a name',
  ENOLCK:
    'cannot be locked, since its file system has no Unix sockets and the command flock ' +
    '(util-linux) is missing or fails there',
  EIO: 'cannot be used, since the disk reports an error',
  EMFILE: 'cannot be opened, since this process may open no more files (ulimit -n)',
}
