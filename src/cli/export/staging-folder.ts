// Keeps the files of a running export in a hidden folder inside the target, so that a failed export
// leaves no incomplete seed.
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join, parentOf } from '../../../storage/fs/path.ts'
import { MANIFEST } from '../../addons/seed/seed.ts'

export class StagingFolder {
  readonly #fs: FileSystem
  readonly #target: string
  readonly #path: string
  /** The target and its parents, as far as they did not exist before the export. */
  readonly #created: string[] = []
  /** The folders in which `append` has written. */
  readonly #folders = new Set<string>()
  /** The entries that an unfinished `publish` has moved into the target. */
  #moved: string[] = []

  constructor(fs: FileSystem, target: string, pid: number) {
    this.#fs = fs
    this.#target = target
    // A killed export leaves its folder behind, and a container reuses process IDs.
    let id = pid
    do this.#path = join(target, `.samsa-export-${id++}`)
    while (fs.stat(this.#path) !== undefined)
    for (let path = target; !fs.stat(path) && path !== parentOf(path); path = parentOf(path)) {
      this.#created.push(path)
    }
  }

  append(relative: string, text: string): void {
    const path = relative.split('/').reduce((parent, name) => join(parent, name), this.#path)
    const folder = parentOf(path)
    if (!this.#folders.has(folder)) this.#fs.mkdir(folder)
    this.#folders.add(folder)
    const bytes = Buffer.from(text)
    const handle = this.#fs.open(path, 'create')
    try {
      handle.write(bytes, 0, bytes.length, handle.size())
    } finally {
      handle.close()
    }
  }

  /** Moves the files into the target. seed.yaml comes last. */
  publish(): void {
    const folders = this.#fs.readdir(this.#path).filter((name) => name !== MANIFEST)
    for (const name of [...folders, MANIFEST]) {
      this.#fs.rename(join(this.#path, name), join(this.#target, name))
      this.#moved.push(join(this.#target, name))
    }
    this.#moved = []
  }

  /** Removes the hidden folder. If the export is unpublished, also removes all that it created. */
  discard(): void {
    if (this.#fs.stat(this.#path) === undefined) return
    for (const path of [...this.#moved, this.#path]) this.#remove(path)
    for (const path of this.#created) {
      if (this.#fs.readdir(path).length === 0) this.#fs.rmdir(path)
    }
  }

  #remove(path: string): void {
    if (this.#fs.stat(path)?.kind !== 'directory') return this.#fs.unlink(path)
    for (const name of this.#fs.readdir(path)) this.#remove(join(path, name))
    this.#fs.rmdir(path)
  }
}
