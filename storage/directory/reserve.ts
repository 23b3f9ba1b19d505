// A placeholder file that reserves disk space. It is deleted when the disk is full, so that an
// essential write can succeed, and recreated when there is space again. A missing file is harmless.
import type { FileSystem } from '../fs/fs.ts'
import { parentOf } from '../fs/path.ts'
import { removeFile, writeFile } from '../fs/whole-file.ts'

/** The name of the file in the log directory. */
export const RESERVE_FILE = '.samsa-reserve'
/**
 * The file is created only if this much space is free. Otherwise it would take back the space that
 * deleting it had freed on a nearly full disk.
 */
const MIN_FREE_BYTES = 1024 * 1024

export class DiskReserve {
  readonly #fs: FileSystem
  readonly #path: string
  readonly #bytes: number

  constructor(fs: FileSystem, path: string, bytes: number) {
    this.#fs = fs
    this.#path = path
    this.#bytes = bytes
  }

  /**
   * Creates the file unless it exists with the right size. Returns false if there is not enough
   * space or an I/O error occurs.
   */
  ensure(): boolean {
    try {
      if (this.#fs.stat(this.#path)?.size === this.#bytes) return true
      if (this.#fs.space(parentOf(this.#path)).usableBytes < MIN_FREE_BYTES) return false
      // Not zeros, because some file systems store those without using space.
      writeFile(this.#fs, this.#path, Buffer.alloc(this.#bytes, 'samsa '))
      return true
    } catch {
      // A partial file would only take space from other writers.
      this.release()
      return false
    }
  }

  /** Deletes the file. Returns true if that freed space. */
  release(): boolean {
    try {
      return removeFile(this.#fs, this.#path)
    } catch {
      // If the file cannot be removed, no space is freed.
      return false
    }
  }
}
