// The log file of a background broker: its size limit, and reading it while it grows.
import { BROKER_LOG, PREVIOUS_BROKER_LOG } from '../../../storage/directory/background-files.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { join } from '../../../storage/fs/path.ts'
import { exchangeFile, readFile, writeFile } from '../../../storage/fs/whole-file.ts'

/** The size at which the log is rotated. Its content then replaces the previous log file. */
export const MAX_LOG_BYTES = 5 * 1024 * 1024

const NEWLINE = 0x0a
const EMPTY = Buffer.alloc(0)

export function logPath(directory: string): string {
  return join(directory, BROKER_LOG)
}

/**
 * Rotates the log if it has reached MAX_LOG_BYTES, and returns its size afterwards. The file is
 * copied and truncated instead of renamed, because it stays the broker's standard output and
 * standard error, where the runtime reports a crash.
 */
function rotateIfFull(fs: FileSystem, directory: string): number {
  const path = logPath(directory)
  const size = fs.stat(path)?.size ?? 0
  if (size < MAX_LOG_BYTES) return size
  try {
    exchangeFile(fs, join(directory, PREVIOUS_BROKER_LOG), readFile(fs, path) ?? EMPTY)
  } catch (error) {
    // If there is no space for the copy, the limit matters more than the old lines.
    if (codeOf(error) === '') throw error
  }
  writeFile(fs, path, EMPTY)
  return 0
}

/** Wraps `write`, which appends to the log, so that the log is rotated when it is full. */
export function withSizeLimit(
  fs: FileSystem,
  directory: string,
  write: (text: string) => void,
): (text: string) => void {
  let size = fs.stat(logPath(directory))?.size ?? 0
  return (text) => {
    if (size >= MAX_LOG_BYTES) {
      try {
        size = rotateIfFull(fs, directory)
      } catch (error) {
        // If rotation fails, drop this log line and keep the broker running. The next write retries
        // the rotation.
        if (codeOf(error) === '') throw error
        return
      }
    }
    write(text)
    size += Buffer.byteLength(text)
  }
}

/** Reads the complete lines that are appended to a log, including across a rotation. */
export class LogReader {
  readonly #fs: FileSystem
  readonly #directory: string
  #position = 0

  constructor(fs: FileSystem, directory: string) {
    this.#fs = fs
    this.#directory = directory
  }

  /** Returns the whole previous log. */
  readPrevious(): string {
    return this.#readFrom(PREVIOUS_BROKER_LOG, 0).toString()
  }

  /** Returns the lines that were added since the last call. */
  read(): string {
    let rotated = ''
    if ((this.#fs.stat(logPath(this.#directory))?.size ?? 0) < this.#position) {
      rotated = this.#readFrom(PREVIOUS_BROKER_LOG, this.#position).toString()
      this.#position = 0
    }
    const added = this.#readFrom(BROKER_LOG, this.#position)
    const length = added.lastIndexOf(NEWLINE) + 1
    this.#position += length
    return rotated + added.toString('utf8', 0, length)
  }

  #readFrom(name: string, position: number): Buffer {
    const path = join(this.#directory, name)
    const size = this.#fs.stat(path)?.size ?? 0
    if (size <= position) return EMPTY
    const file = this.#fs.open(path, 'read')
    try {
      const bytes = Buffer.allocUnsafe(size - position)
      return bytes.subarray(0, file.read(bytes, 0, bytes.length, position))
    } finally {
      file.close()
    }
  }
}
