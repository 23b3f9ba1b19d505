// Computes the address of a local socket that belongs to a directory: a Unix domain socket in the
// directory, or a named pipe on Windows.
import { createHash } from 'node:crypto'
import { realpathSync } from 'node:fs'
import path from 'node:path'
import { StartFailure } from '../../base/start-failure.ts'

export interface LocalSocket {
  /** The path for `listen` and `connect`. */
  readonly address: string
  /** A socket file outlives a killed server, and must be removed before the next one listens. */
  readonly isFile: boolean
}

/** The maximum length of a socket path on macOS. Linux allows a few more bytes. */
export const MAX_PATH_BYTES = 103

/**
 * Returns the socket called `name` that belongs to `directory`. On Windows, `resolve` supplies the
 * canonical path of the directory. Throws StartFailure if the path is too long for a Unix domain
 * socket.
 */
export function localSocket(
  platform: NodeJS.Platform,
  directory: string,
  name: string,
  resolve = realDirectory,
): LocalSocket {
  if (platform === 'win32') {
    // All named pipes on a machine share one namespace, so the name is a hash of the full path. The
    // path is lowercased because Windows paths are case-insensitive.
    const file = path.win32.join(resolve(directory), name).toLowerCase()
    const digest = createHash('sha256').update(file).digest('hex').slice(0, 32)
    return { address: `\\\\.\\pipe\\samsa-${digest}`, isFile: false }
  }
  // The limit applies to the path as it is passed, so a relative path may fit.
  const absolute = path.posix.resolve(directory, name)
  const relative = path.posix.relative('', absolute)
  const address = relative.length < absolute.length ? relative : absolute
  if (Buffer.byteLength(address) <= MAX_PATH_BYTES) return { address, isFile: true }
  throw new StartFailure(
    `The path of ${directory} is too long for a Unix domain socket. Run the command from ` +
      'inside that directory, or choose a shorter --data-dir.',
  )
}

/** Resolves junctions, substituted drives and 8.3 short names. */
function realDirectory(directory: string): string {
  try {
    return realpathSync.native(directory)
  } catch {
    // The directory does not exist yet, or its file system cannot report real paths.
    return path.resolve(directory)
  }
}
