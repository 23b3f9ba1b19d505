// The state that a mirror keeps between runs, in samsa.mirror.json in the data directory. It
// records which topics and offsets the mirror wrote. The progress of each partition is not stored
// here, because the log end offset provides it.
import type { Uuid } from '../../../base/uuid.ts'
import { MIRROR_STATE } from '../../../storage/directory/identity.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile, replaceFile } from '../../../storage/fs/whole-file.ts'
import { StartFailure } from '../../../base/start-failure.ts'

export interface TopicState {
  readonly sourceId: Uuid
  readonly localId: Uuid
  /**
   * For each partition, the last local leader epoch in which the mirror may have appended. Records
   * with a later epoch came from local producers.
   */
  readonly epochs: number[]
  /**
   * The partitions in which the mirror aborted open transactions, each with the first offset of
   * those transactions. The next run copies again from that offset.
   */
  aborted: (readonly [partition: number, offset: number])[]
  /**
   * For each partition, the last wall-clock time at which the copy was empty or, for a compacted
   * topic, had all records of the source. Earlier releases do not write this field.
   */
  currentAt?: (number | null)[]
  /**
   * For each partition, the offsets that the log had when the mirror stopped. An entry is outdated
   * if `epochs` has another epoch, as after a crash or a run of an earlier release. The mirror then
   * warns of missing records only after local use, and does not move groups back over deleted local
   * ones. With --max-size, it then notices only an emptied log.
   */
  ranges?: ({ epoch: number; start: number | undefined; end: number } | null)[]
  /**
   * The lowest size and age limits that may have left records out of the copy. Null means no limit.
   * Earlier releases do not write this field.
   */
  limits?: { maxBytes: number | null; maxAgeMs: number | null }
}

/**
 * For each partition name, the committed offsets that count as written by the mirror: the one that
 * it found locally and the one that it commits next. Either may be absent.
 */
export type GroupState = Map<string, readonly number[]>

interface StoredState {
  readonly version: number
  readonly clusterId: string
  readonly topics: readonly (readonly [string, TopicState])[]
  readonly groups: readonly (readonly [string, readonly (readonly [string, number[]])[]])[]
}

const VERSION = 1

export class MirrorState {
  readonly topics = new Map<string, TopicState>()
  readonly groups = new Map<string, GroupState>()
  /** The ID of the source cluster, or undefined before the first run. */
  clusterId: string | undefined
  readonly #fs: FileSystem
  readonly #path: string | undefined
  #written = ''

  /**
   * Loads the state from `directory`. Without a directory, nothing is persisted. Throws
   * StartFailure.
   */
  constructor(fs: FileSystem, directory: string | undefined) {
    this.#fs = fs
    this.#path = directory === undefined ? undefined : join(directory, MIRROR_STATE)
    try {
      const bytes = this.#path === undefined ? undefined : readFile(fs, this.#path)
      if (bytes !== undefined) this.#load(JSON.parse(bytes.toString()) as StoredState)
    } catch (error) {
      throw new StartFailure(`Cannot read ${this.#path}: ${String(error)}.`)
    }
  }

  #load({ version, clusterId, topics, groups }: StoredState): void {
    if (version !== VERSION)
      throw new Error('the file was written by an incompatible version of Samsa')
    this.clusterId = clusterId
    for (const [name, topic] of topics) this.topics.set(name, topic)
    for (const [groupId, offsets] of groups) this.groups.set(groupId, new Map(offsets))
  }

  /** Writes the state to disk synchronously. Throws StartFailure. */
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
