// A size limit for the files below a directory, for tests on the in-memory file system. Usage is
// computed by walking the tree, which is exact but slow. Unlinked files do not count, even if they
// are still open.
import type { FileHandle, FileSystem } from './fs.ts'
import { join } from './path.ts'

/** Each directory entry uses space too, so a full disk cannot create files. */
const NAME_BYTES = 64

export class Quota {
  readonly totalBytes: number
  readonly #fs: FileSystem
  readonly #directory: string

  constructor(fs: FileSystem, directory: string, totalBytes: number) {
    this.#fs = fs
    this.#directory = directory
    this.totalBytes = totalBytes
  }

  usableBytes(): number {
    return Math.max(0, this.totalBytes - this.#usedBytes(this.#directory))
  }

  /**
   * Returns how many of `length` bytes at `position` fit. As on a real disk, that may be only some.
   */
  bytesThatFit(handle: FileHandle, position: number, length: number): number {
    const growth = position + length - handle.size()
    if (growth <= 0) return length
    return Math.max(0, length - Math.max(0, growth - this.usableBytes()))
  }

  rejectsName(path: string): boolean {
    return this.#fs.stat(path) === undefined && this.usableBytes() < NAME_BYTES
  }

  #usedBytes(directory: string): number {
    let bytes = 0
    for (const name of this.#fs.readdir(directory)) {
      const path = join(directory, name)
      const { kind, size } = this.#fs.stat(path)!
      bytes += NAME_BYTES + (kind === 'directory' ? this.#usedBytes(path) : size)
    }
    return bytes
  }
}
