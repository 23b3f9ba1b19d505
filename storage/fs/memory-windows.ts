// Simulates the restrictions of NTFS for the in-memory file system. It tracks open files, and fails
// the renames and removals that an open handle or a virus scanner would block.
import type { Random } from '../../base/random.ts'
import { FsError } from './fs-error.ts'

export interface WindowsMode {
  readonly random: Random
  /** Probability that a virus scanner makes a rename fail, up to three times in a row. */
  readonly scanProbability: number
}

/** A file, or a directory with its entries. */
export type WindowsNode =
  | { readonly kind: 'file' }
  | { readonly kind: 'directory'; readonly entries: ReadonlyMap<string, WindowsNode> }

const MAX_SCAN_FAILURES = 3

export class WindowsRules {
  readonly #mode: WindowsMode
  readonly #handleCounts = new Map<WindowsNode, number>()
  /** Unlinked files that are still open, each with the function that removes its name. */
  readonly #pendingDeletes = new Map<WindowsNode, () => void>()
  /** How many more renames fail for a node that is being scanned. */
  readonly #scans = new Map<WindowsNode, number>()

  constructor(mode: WindowsMode) {
    this.#mode = mode
  }

  /** Registers a handle. Returns the function to call when it is closed. */
  open(file: WindowsNode, path: string): () => void {
    if (this.#pendingDeletes.has(file)) throw new FsError('EPERM', 'open', path)
    this.#handleCounts.set(file, (this.#handleCounts.get(file) ?? 0) + 1)
    return () => {
      const left = this.#handleCounts.get(file)! - 1
      if (left > 0) return void this.#handleCounts.set(file, left)
      this.#handleCounts.delete(file)
      this.#pendingDeletes.get(file)?.()
      this.#pendingDeletes.delete(file)
    }
  }

  /** An open file may itself be renamed, because Node opens files with FILE_SHARE_DELETE. */
  checkRename(node: WindowsNode, replaced: WindowsNode | undefined, path: string): void {
    const isBlocked =
      (node.kind === 'directory' ? this.#isOpen(node) : this.#pendingDeletes.has(node)) ||
      (replaced !== undefined && (replaced.kind === 'directory' || this.#isOpen(replaced)))
    if (isBlocked) throw new FsError('EPERM', 'rename', path)
    if (this.#isScanned(node)) {
      throw new FsError(node.kind === 'file' ? 'EBUSY' : 'EPERM', 'rename', path)
    }
  }

  /** As on a volume without POSIX deletion, an open file keeps its name until it is closed. */
  unlink(file: WindowsNode, path: string, removeName: () => void): void {
    if (this.#pendingDeletes.has(file)) throw new FsError('EPERM', 'unlink', path)
    if (this.#isOpen(file)) this.#pendingDeletes.set(file, removeName)
    else removeName()
  }

  /** Closes all handles, as when the process exits. */
  closeAll(): void {
    for (const removeName of this.#pendingDeletes.values()) removeName()
    this.#pendingDeletes.clear()
    this.#handleCounts.clear()
  }

  #isOpen(node: WindowsNode): boolean {
    if (node.kind === 'file') return this.#handleCounts.has(node)
    return [...node.entries.values()].some((entry) => this.#isOpen(entry))
  }

  #isScanned(node: WindowsNode): boolean {
    const { random, scanProbability } = this.#mode
    const failures =
      this.#scans.get(node) ??
      (random.float() < scanProbability ? 1 + (random.uint32() % MAX_SCAN_FAILURES) : 0)
    if (failures === 0) this.#scans.delete(node)
    else this.#scans.set(node, failures - 1)
    return failures > 0
  }
}
