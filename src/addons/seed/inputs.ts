// Collects everything on which a loaded seed depends, so that a later load can tell without parsing
// any record whether it would have the same result.
import { createHash } from 'node:crypto'

export interface InputSummary {
  /** The paths that seed.yaml names, in the order in which they were read. */
  readonly files: readonly string[]
  /** The broker's configuration keys that were looked up. */
  readonly settings: readonly string[]
  /** A hash of seed.yaml, of those files and of the values of those keys. */
  readonly digest: string
}

export class SeedInputs {
  readonly #hash = createHash('sha256')
  readonly #files: string[] = []
  readonly #settings = new Map<string, string | undefined>()

  /** The manifest has no `name`. */
  addFile(bytes: Uint8Array, name?: string): void {
    if (name !== undefined) this.#files.push(name)
    this.#hash.update(`${bytes.length} `).update(bytes)
  }

  addSetting(name: string, value: string | undefined): void {
    this.#settings.set(name, value)
  }

  summary(): InputSummary {
    const hash = this.#hash.copy().update(JSON.stringify([...this.#settings]))
    return { files: this.#files, settings: [...this.#settings.keys()], digest: hash.digest('hex') }
  }
}
