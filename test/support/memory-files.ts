// The in-memory file system of the storage tests. vitest.config.ts runs some test files a second
// time with SAMSA_TEST_FILES=windows.
import { seededRandom } from '../../base/random.ts'
import type { FileHandle, OpenMode } from '../../storage/fs/fs.ts'
import { MemoryFileSystem, type MemoryFileSystemOptions } from '../../storage/fs/memory-fs.ts'
import { type AdaptedOperations, adaptToWindows } from '../../storage/fs/windows-fs.ts'

export const IS_WINDOWS_RUN = process.env['SAMSA_TEST_FILES'] === 'windows'

export function memoryFiles(
  options: MemoryFileSystemOptions,
  isWindows = IS_WINDOWS_RUN,
): MemoryFileSystem {
  return isWindows ? new WindowsFiles(options) : new MemoryFileSystem(options)
}

/** The Windows mode, behind the adapter that the real file system has on Windows. */
export class WindowsFiles extends MemoryFileSystem {
  /** How long the adapter would have blocked the event loop. */
  sleptMs = 0
  #adapted = this.#adapt()

  constructor(options: MemoryFileSystemOptions) {
    super({ windows: { random: seededRandom(1), scanProbability: 0.3 }, ...options })
  }

  /** Opens a file as another program would: the adapter does not know of the handle. */
  openInOtherProgram(path: string): FileHandle {
    return super.open(path, 'read')
  }

  override open(path: string, mode: OpenMode): FileHandle {
    return this.#adapted.open(path, mode)
  }

  override rename(from: string, to: string): void {
    this.#adapted.rename(from, to)
  }

  override unlink(path: string): void {
    this.#adapted.unlink(path)
  }

  override rmdir(path: string): void {
    this.#adapted.rmdir(path)
  }

  override unlinkLater(path: string, done: (error: Error | null) => void): void {
    this.#adapted.unlinkLater(path, done)
  }

  override kill(): void {
    super.kill()
    this.#adapted = this.#adapt()
  }

  #adapt(): AdaptedOperations {
    const inner: AdaptedOperations = {
      open: (path, mode) => super.open(path, mode),
      rename: (from, to) => super.rename(from, to),
      unlink: (path) => super.unlink(path),
      unlinkLater: (path, done) => super.unlinkLater(path, done),
      rmdir: (path) => super.rmdir(path),
    }
    return adaptToWindows(inner, (ms) => (this.sleptMs += ms))
  }
}
