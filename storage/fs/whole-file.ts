// Helpers to read, write, sync and remove whole files. Replacing a file is atomic under a crash at
// any point: write a temporary file, fsync it, rename it, and fsync the directory.
import type { FileHandle, FileSystem } from './fs.ts'
import { codeOf } from './fs-error.ts'
import { parentOf } from './path.ts'

/** Returns the file's content, up to `maxBytes`, or undefined if it does not exist. */
export function readFile(fs: FileSystem, path: string, maxBytes = Infinity): Buffer | undefined {
  let handle
  try {
    handle = fs.open(path, 'read')
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
  try {
    const bytes = Buffer.allocUnsafe(Math.min(handle.size(), maxBytes))
    let length = 0
    while (length < bytes.length) {
      const read = handle.read(bytes, length, bytes.length - length, length)
      if (read === 0) break
      length += read
    }
    return bytes.subarray(0, length)
  } finally {
    handle.close()
  }
}

/** Overwrites a file in place, and syncs it only if `sync` is true. A crash can leave it torn. */
export function writeFile(fs: FileSystem, path: string, bytes: Uint8Array, sync = false): void {
  const handle = fs.open(path, 'create')
  try {
    handle.write(bytes, 0, bytes.length, 0)
    handle.truncate(bytes.length)
    if (sync) handle.sync()
  } finally {
    handle.close()
  }
}

/** Replaces `path` so that a crash leaves the old content or the new, never a mixture. */
export function replaceFile(fs: FileSystem, path: string, content: Uint8Array | string): void {
  exchangeFile(fs, path, content)
  fs.syncDirectory(parentOf(path))
}

/**
 * Like replaceFile, but without syncing the directory, so a power loss may restore the old file.
 */
export function exchangeFile(fs: FileSystem, path: string, content: Uint8Array | string): void {
  const bytes = typeof content === 'string' ? Buffer.from(content) : content
  const temporary = `${path}.tmp`
  writeFile(fs, temporary, bytes, true)
  fs.rename(temporary, path)
}

/**
 * Like exchangeFile, but in the background. If `isWanted` returns false just before the rename, the
 * old content stays. Calls `done` once, synchronously if `temporary` cannot be opened.
 */
export function exchangeFileLater(
  fs: FileSystem,
  { path, temporary }: { readonly path: string; readonly temporary: string },
  content: string,
  { isWanted, done }: { isWanted: () => boolean; done: (error: Error | null) => void },
): void {
  const bytes = Buffer.from(content)
  const finish = (handle: FileHandle, failure: Error | null): void => {
    done(
      failureOf(failure, () => {
        handle.close()
        if (failure === null && isWanted()) fs.rename(temporary, path)
      }),
    )
  }
  const failure = failureOf(null, () => {
    const handle = fs.open(temporary, 'create')
    handle.writeLater(bytes, 0, bytes.length, 0, (error) => {
      // A longer temporary file may be left over from a crash.
      const truncateError = error ?? failureOf(null, () => handle.truncate(bytes.length))
      if (truncateError !== null) finish(handle, truncateError)
      else handle.syncLater((unsynced) => finish(handle, unsynced))
    })
  })
  if (failure !== null) done(failure)
}

/** Runs `work`. Returns `failure` if it is set, and otherwise any error that `work` threw. */
function failureOf(failure: Error | null, work: () => void): Error | null {
  try {
    work()
  } catch (error) {
    return failure ?? (error as Error)
  }
  return failure
}

/** Makes a file's content durable. Its name is durable only once its directory is synced. */
export function syncFile(fs: FileSystem, path: string): void {
  const handle = fs.open(path, 'read-write')
  try {
    handle.sync()
  } finally {
    handle.close()
  }
}

/** Like syncFile, but ignores a missing file. */
export function syncFileIfExists(fs: FileSystem, path: string): void {
  try {
    syncFile(fs, path)
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error
  }
}

/**
 * Syncs files one by one in the background, ignoring missing ones. `done` is called synchronously
 * if no file could be opened.
 */
export function syncFilesLater(
  fs: FileSystem,
  paths: readonly string[],
  done: (error: Error | null) => void,
): void {
  const [path, ...rest] = paths
  if (path === undefined) return done(null)
  const next = (error: Error | null): void => {
    if (error === null) syncFilesLater(fs, rest, done)
    else done(error)
  }
  let handle
  try {
    handle = fs.open(path, 'read-write')
  } catch (error) {
    return next(codeOf(error) === 'ENOENT' ? null : (error as Error))
  }
  syncAndCloseLater(handle, next)
}

/** Removes a file. Returns false if it did not exist. */
export function removeFile(fs: FileSystem, path: string): boolean {
  try {
    fs.unlink(path)
    return true
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return false
    throw error
  }
}

/** Like removeFile, but in the background, because unlinking a large file is slow. */
export function removeFileLater(
  fs: FileSystem,
  path: string,
  done: (error: Error | null) => void,
): void {
  fs.unlinkLater(path, (error) => done(codeOf(error) === 'ENOENT' ? null : error))
}

/** Removes files one by one in the background, and stops at the first failure. */
export function removeFilesInOrder(
  fs: FileSystem,
  paths: readonly string[],
  done: (error: Error | null) => void,
): void {
  const next = (index: number): void => {
    const path = paths[index]
    if (path === undefined) done(null)
    else
      removeFileLater(fs, path, (error) => {
        if (error === null) next(index + 1)
        else done(error)
      })
  }
  next(0)
}

/** Renames a file. Returns false if it does not exist. */
export function renameIfExists(fs: FileSystem, from: string, to: string): boolean {
  try {
    fs.rename(from, to)
    return true
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return false
    throw error
  }
}

/** Like syncFile, but in the background. Throws if the file cannot be opened. */
export function syncFileLater(
  fs: FileSystem,
  path: string,
  done: (error: Error | null) => void,
): void {
  syncAndCloseLater(fs.open(path, 'read-write'), done)
}

function syncAndCloseLater(handle: FileHandle, done: (error: Error | null) => void): void {
  handle.syncLater((error) => {
    let failure = error
    try {
      handle.close()
    } catch (cause) {
      failure ??= cause as Error
    }
    done(failure)
  })
}
