// The state directory of one instance: '<stateDir>/<application id>/<number>', with the lowest
// number that no running instance has locked. It contains a directory for each store partition, and
// the file `member`. In a store's directory, the file `kind` records which kind of store wrote the
// changelog.
//
// A task that moves to another instance loses its local state after ten minutes.
import type { DirectoryLock, FileSystem } from '../../../../storage/fs/fs.ts'
import { join } from '../../../../storage/fs/path.ts'
import { readFile, removeFile, writeFile } from '../../../../storage/fs/whole-file.ts'
import { StreamsError } from '../errors.ts'
import { CHECKPOINT, removeEntries } from '../state/disk/disk-entries.ts'

/** The identity of an instance in its group. */
export interface Membership {
  readonly protocol: string
  readonly memberId: string
}

const MEMBER = 'member'
const KIND = 'kind'
const MAX_INSTANCES = 256

export class StateDirectory {
  readonly fs: FileSystem
  readonly #path: string
  #lock: DirectoryLock | null
  #member = ''

  private constructor(fs: FileSystem, path: string, lock: DirectoryLock) {
    this.fs = fs
    this.#path = path
    this.#lock = lock
  }

  /** Locks and opens the first free instance directory. Rejects with StreamsError. */
  static async open(fs: FileSystem, root: string, applicationId: string): Promise<StateDirectory> {
    try {
      for (let number = 0; number < MAX_INSTANCES; number++) {
        const path = join(join(root, encodeURIComponent(applicationId)), `${number}`)
        fs.mkdir(path)
        const lock = await fs.lock(path)
        if (lock !== undefined) return new StateDirectory(fs, path, lock)
      }
      throw new Error(`it is already in use by ${MAX_INSTANCES} instances`)
    } catch (error) {
      throw unusableDirectoryError(root, error)
    }
  }

  pathOf(store: string): string {
    return join(this.#path, store)
  }

  has(store: string): boolean {
    return this.fs.stat(join(this.pathOf(store), CHECKPOINT)) !== undefined
  }

  stores(): string[] {
    const isStore = (name: string) => this.fs.stat(this.pathOf(name))?.kind === 'directory'
    return this.fs
      .readdir(this.#path)
      .filter((name) => /-(\d+|global)$/.test(name) && isStore(name))
  }

  /** Returns the kind of the store that last used the changelog with this topic ID. */
  kindOf(store: string, topicId: string): string | undefined {
    const bytes = this.#wrapErrors(() => readFile(this.fs, join(this.pathOf(store), KIND)))
    const found = /^(\S+) (\S+)\n$/.exec(bytes?.toString() ?? '')
    return found?.[1] === topicId ? found[2] : undefined
  }

  noteKind(store: string, topicId: string, kind: string): void {
    this.#wrapErrors(() => {
      this.fs.mkdir(this.pathOf(store))
      writeFile(this.fs, join(this.pathOf(store), KIND), Buffer.from(`${topicId} ${kind}\n`))
    })
  }

  forgetKind(store: string): void {
    this.#wrapErrors(() => removeFile(this.fs, join(this.pathOf(store), KIND)))
  }

  removeStores(): void {
    for (const store of this.#wrapErrors(() => this.stores())) {
      this.forgetKind(store)
      this.#wrapErrors(() => removeEntries(this.fs, this.pathOf(store)))
    }
  }

  /**
   * Returns the group membership of the previous instance in this directory. That instance has
   * stopped, because it no longer holds the lock.
   */
  lastMember(): Membership | null {
    const text =
      this.#wrapErrors(() => readFile(this.fs, join(this.#path, MEMBER)))?.toString() ?? ''
    const found = /^(\w+) (.+)\n$/.exec(text)
    return found && { protocol: found[1]!, memberId: found[2]! }
  }

  noteMember({ protocol, memberId }: Membership): void {
    const text = `${protocol} ${memberId}\n`
    if (text === this.#member || this.#lock === null) return
    this.#wrapErrors(() => writeFile(this.fs, join(this.#path, MEMBER), Buffer.from(text)))
    this.#member = text
  }

  close(): void {
    this.#lock?.release()
    this.#lock = null
  }

  #wrapErrors<T>(work: () => T): T {
    try {
      return work()
    } catch (error) {
      throw unusableDirectoryError(this.#path, error)
    }
  }
}

function unusableDirectoryError(path: string, error: unknown): StreamsError {
  const what = `stateDir ${path} cannot be used: ${(error as Error).message}`
  return new StreamsError('STATE', what, error)
}
