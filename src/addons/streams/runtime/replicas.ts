// The entries of the stores that an instance has, each with its place in the changelog: in memory,
// or in the state directory. They outlive a task, so that one that is opened again, or was a
// standby, reads only what is new. Entries with a change that may not be in the changelog are never
// saved or used again.
import { isError } from '../../../../base/built-in-types.ts'
import type { Clock } from '../../../../base/clock.ts'
import { codeOf } from '../../../../storage/fs/fs-error.ts'
import { type Client, EARLIEST, LATEST, listOffsets } from '../../../client/index.ts'
import { StreamsError } from '../errors.ts'
import { type Disk, DiskEntries, removeEntries } from '../state/disk/disk-entries.ts'
import { PageCache } from '../state/disk/page.ts'
import { type Entries, MemoryEntries } from '../state/entries.ts'
import { isResumable, storeKind, type StateStore, type StoreBuilder } from '../state/state-store.ts'
import type { PlannedTask } from './plan.ts'
import type { StateDirectory } from './state-directory.ts'

/** What the cluster has of a topic. */
export interface Extent {
  readonly topicId: string
  readonly starts: ReadonlyMap<number, number>
  readonly ends: ReadonlyMap<number, number>
}

/** So much of a changelog is read again after a crash, at most. */
const SAVE_BYTES = 4 * 1024 * 1024
const SAVE_MS = 30_000
const CACHE_BYTES = 32 * 1024 * 1024
/** The default of delete.retention.ms. A reader that is away for longer can miss deletions. */
const TOMBSTONE_MS = 86_400_000
/** The default of Kafka Streams' state.cleanup.delay.ms. */
const UNUSED_MS = 600_000

/** `partition` null: all of them. */
export async function extentOf(
  client: Client,
  topic: string,
  partition: number | null,
): Promise<Extent> {
  client.forget(topic)
  const { topicId, partitions } = await client.topic(topic)
  const asked = partition === null ? partitions.map((one) => one.partitionIndex) : [partition]
  const starts = await listOffsets(client, topic, asked, EARLIEST)
  return { topicId, starts, ends: await listOffsets(client, topic, asked, LATEST) }
}

export class Replica {
  /** By partition: the next offset to read. Empty for new entries. */
  readonly offsets: Map<number, number>
  readonly #entries: Entries
  readonly #disk: DiskEntries | null
  readonly #clock: Clock
  readonly #topicId: string
  /** 'ahead' has changes that may not be in the changelog. 'foreign' serves a store of the user's,
   * which may keep more than entries: it is always restored from the start. */
  #state: 'saved' | 'unsaved' | 'ahead' | 'foreign' = 'saved'
  #savedAt: number
  /** When the offsets were last known to be current, in wall time. */
  #readAt: number

  constructor(disk: DiskEntries | null, topicId: string, clock: Clock) {
    this.#entries = disk ?? new MemoryEntries()
    this.offsets = new Map(disk?.place?.offsets)
    this.#disk = disk
    this.#clock = clock
    this.#topicId = disk?.place?.topicId ?? topicId
    this.#savedAt = clock.monotonic()
    this.#readAt = disk?.place?.savedAt ?? clock.now()
  }

  get isReusable(): boolean {
    return this.#state === 'saved' || this.#state === 'unsaved'
  }

  /** A store on these entries that only a changelog writes to. */
  build(builder: StoreBuilder): StateStore {
    const timestamp = () => this.#clock.now()
    this.serve(builder)
    return builder.build({ log: () => undefined, timestamp, entries: () => this.entries() })
  }

  /** Called before the store is built. */
  serve(builder: StoreBuilder): void {
    if (isResumable(builder)) return
    this.#state = 'foreign'
    this.offsets.clear()
  }

  entries(): Entries {
    return this.#state === 'foreign' ? new MemoryEntries() : this.#entries
  }

  /** Why the changelog cannot be read on from here, or null. */
  misfit({ topicId, starts, ends }: Extent): string | null {
    if (topicId !== this.#topicId) return 'its topic was made anew'
    for (const [partition, offset] of this.offsets) {
      const end = ends.get(partition) ?? -Infinity
      // The marker of the last transaction may still be on its way.
      if (offset > end + 1) return 'its topic was truncated'
      if (offset < starts.get(partition)!) return 'records that it has not read are deleted'
      const isOld = this.#clock.now() - this.#readAt > TOMBSTONE_MS
      if (isOld && offset < end) return 'it is more than a day behind'
    }
    return null
  }

  /** A task is about to change the entries. */
  change(): void {
    if (this.#state !== 'foreign') this.#state = 'ahead'
  }

  /** The entries are what the records before this offset make. NaN: the offset is not known. */
  advance(partition: number, offset: number): void {
    if (this.#state === 'foreign' || Number.isNaN(offset)) return
    if (this.#state === 'ahead' || offset !== this.offsets.get(partition)) this.#state = 'unsaved'
    this.offsets.set(partition, offset)
    this.#readAt = this.#clock.now()
    const isLarge = (this.#disk?.unsavedBytes ?? 0) >= SAVE_BYTES
    if (isLarge || this.#clock.monotonic() - this.#savedAt >= SAVE_MS) this.save()
  }

  /** Resolves when the disk can take more. */
  drained(): Promise<void> {
    return this.#disk?.merged() ?? Promise.resolve()
  }

  save(): void {
    if (this.#state !== 'unsaved') return
    this.#disk?.save({ topicId: this.#topicId, offsets: [...this.offsets], savedAt: this.#readAt })
    this.#state = 'saved'
    this.#savedAt = this.#clock.monotonic()
  }

  close(): void {
    this.#disk?.close()
  }
}

export interface ReplicasOptions {
  readonly directory: StateDirectory | null
  readonly clock: Clock
  readonly warn: (message: string, error: unknown) => void
}

export class Replicas {
  readonly #options: ReplicasOptions
  readonly #disk: Disk | null
  /** By the name of their directory. */
  readonly #open = new Map<string, Replica>()
  /** Of the tasks that the group has given to this instance; null before it has. */
  #wanted: ReadonlySet<string> | null = null
  readonly #unusedSince = new Map<string, number>()
  #isClosed = false

  constructor(options: ReplicasOptions) {
    const { directory, clock } = options
    this.#options = options
    this.#disk = directory && { fs: directory.fs, clock, cache: new PageCache(CACHE_BYTES) }
  }

  /** The entries of a store, for one user at a time. `partition` null: of a global table. */
  take(store: string, partition: number | null, extent: Extent): Replica {
    if (this.#isClosed) throw new StreamsError('CLOSED', 'the application is closed')
    const name = nameOf(store, partition)
    if (this.#open.get(name)?.isReusable === false) this.#close(name)
    let problem: string | null
    try {
      const replica = this.#open.get(name) ?? this.#load(name, extent)
      problem = replica.misfit(extent)
      if (problem === null) return replica
    } catch (error) {
      const cause = (error as Error).cause as Error | undefined
      if (!isError(cause, RangeError) && codeOf(cause) !== 'ENOENT') throw error
      problem = `it is damaged (${cause!.message})`
    }
    this.#options.warn(`the state of ${name} is read anew: ${problem}`, null)
    this.#close(name)
    this.#remove(name)
    return this.#load(name, extent)
  }

  /** Refuses a store whose changelog was written by one of another kind: it would misread both the
   * records and the entries. Only a state directory remembers the kind. */
  requireKind(builder: StoreBuilder, partition: number, { topicId, starts, ends }: Extent): void {
    const { directory } = this.#options
    const [name, kind] = [nameOf(builder.name, partition), storeKind(builder)]
    if (directory === null || kind === undefined || this.#isClosed) return
    const before = directory.kindOf(name, topicId)
    if (before === kind) return
    if (before !== undefined && ends.get(partition)! > starts.get(partition)!) {
      const what = `${builder.name} was a ${before} store and is a ${kind} store now`
      const hint = 'give it another name, or delete its changelog topic while no instance runs'
      throw new StreamsError('STATE', `${what}; ${hint}`)
    }
    directory.noteKind(name, topicId, kind)
  }

  /** Whether this instance has something of each store of the task. */
  has({ part, partition }: PlannedTask): boolean {
    const isHere = (name: string) => this.#open.has(name) || this.#options.directory?.has(name)
    return (
      part.stores.length > 0 && part.stores.every(({ name }) => isHere(nameOf(name, partition)))
    )
  }

  /** Closes the entries of all other tasks. On disk they stay for a while: they may come back. */
  keepOnly(tasks: readonly PlannedTask[]): void {
    const wanted = new Set(
      tasks.flatMap(({ part, partition }) =>
        part.stores.map(({ name }) => nameOf(name, partition)),
      ),
    )
    this.#wanted = wanted
    for (const [name, replica] of this.#open) {
      if (wanted.has(name) || name.endsWith(GLOBAL)) continue
      replica.save()
      this.#close(name)
    }
  }

  removeUnused(): void {
    const { directory, clock } = this.#options
    if (this.#wanted === null || this.#isClosed) return
    for (const name of directory?.stores() ?? []) {
      const since = this.#unusedSince.get(name) ?? clock.monotonic()
      this.#unusedSince.delete(name)
      if (this.#open.has(name) || this.#wanted.has(name)) continue
      if (clock.monotonic() - since >= UNUSED_MS) {
        directory!.forgetKind(name)
        this.#remove(name)
      } else this.#unusedSince.set(name, since)
    }
  }

  /** Before a stop. A failure costs time at the next start, and no state. */
  save(): void {
    for (const [name, replica] of this.#open) {
      try {
        replica.save()
      } catch (error) {
        this.#options.warn(`the state of ${name} was not saved`, error)
      }
    }
  }

  close(): void {
    this.#isClosed = true
    for (const name of this.#open.keys()) this.#close(name)
  }

  #load(name: string, { topicId }: Extent): Replica {
    const { directory, clock } = this.#options
    const disk = this.#disk && new DiskEntries(this.#disk, directory!.pathOf(name))
    const replica = new Replica(disk, topicId, clock)
    this.#open.set(name, replica)
    return replica
  }

  #close(name: string): void {
    this.#open.get(name)?.close()
    this.#open.delete(name)
  }

  #remove(name: string): void {
    const { directory } = this.#options
    if (directory !== null) removeEntries(directory.fs, directory.pathOf(name))
  }
}

const GLOBAL = '-global'

function nameOf(store: string, partition: number | null): string {
  return encodeURIComponent(store) + (partition === null ? GLOBAL : `-${partition}`)
}
