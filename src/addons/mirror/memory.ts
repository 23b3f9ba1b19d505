// What a mirror remembers between its runs, in samsa.mirror.json of the data directory: which
// topics and offsets are its own work. How far each partition is copied is told by its log alone.
import type { Uuid } from '../../../base/uuid.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile, replaceFile } from '../../../storage/fs/whole-file.ts'
import { StartFailure } from '../../config/start-failure.ts'

export interface RememberedTopic {
  readonly sourceId: Uuid
  readonly localId: Uuid
  /** By partition: the last local leader epoch in which the mirror may have appended. Records of a
   * later one are those of local producers. */
  readonly epochs: number[]
  /** Partitions whose open transactions the mirror has aborted, each with the first offset of
   * those: from there on the next run copies again. */
  aborted: (readonly [partition: number, offset: number])[]
  /** By partition: the last wall-clock time at which the copy was empty or, for a compacted topic,
   * had all records of the source. Earlier releases do not write it. */
  currentAt?: (number | null)[]
}

/** By partition name: the offset that the mirror found there, and the one that it wrote. */
export type RememberedGroup = ReadonlyMap<string, readonly number[]>

interface Stored {
  readonly version: number
  readonly clusterId: string
  readonly topics: readonly (readonly [string, RememberedTopic])[]
  readonly groups: readonly (readonly [string, readonly (readonly [string, number[]])[]])[]
}

const FILE = 'samsa.mirror.json'
const VERSION = 1

export class MirrorMemory {
  readonly topics = new Map<string, RememberedTopic>()
  readonly groups = new Map<string, RememberedGroup>()
  /** Of the source; undefined before the first run. */
  clusterId: string | undefined
  readonly #fs: FileSystem
  readonly #path: string | undefined
  #written = ''

  /** Without a directory nothing is kept. Throws StartFailure. */
  constructor(fs: FileSystem, directory: string | undefined) {
    this.#fs = fs
    this.#path = directory === undefined ? undefined : join(directory, FILE)
    try {
      const bytes = this.#path === undefined ? undefined : readFile(fs, this.#path)
      if (bytes !== undefined) this.#load(JSON.parse(bytes.toString()) as Stored)
    } catch (error) {
      throw new StartFailure(`Cannot read ${this.#path}: ${String(error)}.`)
    }
  }

  #load({ version, clusterId, topics, groups }: Stored): void {
    if (version !== VERSION) throw new Error('it is of another release of Samsa')
    this.clusterId = clusterId
    for (const [name, topic] of topics) this.topics.set(name, topic)
    for (const [groupId, offsets] of groups) this.groups.set(groupId, new Map(offsets))
  }

  /** It is on disk when this returns. Throws StartFailure. */
  save(): void {
    if (this.#path === undefined) return
    const groups = Array.from(this.groups, ([groupId, offsets]) => [groupId, [...offsets]])
    const stored = { version: VERSION, clusterId: this.clusterId, topics: [...this.topics], groups }
    const text = `${JSON.stringify(stored)}\n`
    if (text === this.#written) return
    try {
      replaceFile(this.#fs, this.#path, text)
    } catch (error) {
      throw new StartFailure(`Cannot write ${this.#path}: ${String(error)}.`)
    }
    this.#written = text
  }
}
