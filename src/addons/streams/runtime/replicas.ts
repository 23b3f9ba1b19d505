// Manages the local state of an instance's stores, in memory or in the state directory, together
// with each store's position in its changelog. The state outlives its task, so a reopened task or a
// promoted standby reads only the new changelog records. State with changes that may be missing
// from the changelog is never saved or reused.
//
// With a state directory, an instance uses 32 MB for disk reads and 64 MB for write buffers.
//
// Each store partition can always buffer 4 MB, or 8 MB for windows and sessions.
import { isError } from '../../../../base/built-in-types.ts'
import type { Clock } from '../../../../base/clock.ts'
import type { Codecs } from '../../../../protocol/records/index.ts'
import { codeOf } from '../../../../storage/fs/fs-error.ts'
import { type Client, consume, EARLIEST, LATEST, listOffsets } from '../../../client/index.ts'
import {
  type LogMark,
  type MarkedRecord,
  markOf,
  wasEmptied,
} from '../../../client/connection/topic-tracker.ts'
import { StreamsError } from '../errors.ts'
import { type Disk, DiskEntries, removeEntries } from '../state/disk/disk-entries.ts'
import { PageCache } from '../state/disk/page.ts'
import { type Entries, MemoryEntries } from '../state/entries.ts'
import { isResumable, storeKind, type StateStore, type StoreBuilder } from '../state/state-store.ts'
import type { PlannedTask } from './plan.ts'
import type { StateDirectory } from './state-directory.ts'

/** The ID of a topic, and the start and end offsets of its partitions. */
export interface TopicOffsets {
  readonly topicId: string
  readonly starts: ReadonlyMap<number, number>
  readonly ends: ReadonlyMap<number, number>
}

/** The memory that the write buffers of an instance's on-disk stores share. */
const SHARED_BUFFER_BYTES = 64 * 1024 * 1024
/**
 * A store may always buffer this much, whatever the others use. It is also the limit for buffered
 * objects, because the garbage collector lets the heap grow to a multiple of their size.
 */
const OWN_BUFFER_BYTES = 4 * 1024 * 1024
/** This limit and SAVE_MS determine how much of the changelog is reread after a crash. */
const SAVE_RECORDS = 250_000
const SAVE_MS = 30_000
const CACHE_BYTES = 32 * 1024 * 1024
/**
 * The default of delete.retention.ms. A reader that falls further behind than this can miss
 * tombstones.
 */
const TOMBSTONE_MS = 86_400_000
/**
 * How long the local state of an unassigned store is kept. This is the default of Kafka Streams'
 * state.cleanup.delay.ms.
 */
const UNUSED_MS = 600_000

/**
 * Fetches the ID and the offset range of a topic, for one partition, or for all if `partition` is
 * null.
 */
export async function fetchTopicOffsets(
  client: Client,
  topic: string,
  partition: number | null,
): Promise<TopicOffsets> {
  client.invalidateTopic(topic)
  const { topicId, partitions } = await client.topic(topic)
  const requested = partition === null ? partitions.map((one) => one.partitionIndex) : [partition]
  const starts = await listOffsets(client, topic, requested, EARLIEST)
  return { topicId, starts, ends: await listOffsets(client, topic, requested, LATEST) }
}

export class Replica {
  /** The next changelog offset to read, by partition. Empty for new state. */
  readonly offsets: Map<number, number>
  /** For a global table, the highest applied timestamp of each partition. */
  readonly times: Map<number, number>
  readonly #marks: Map<number, LogMark>
  #wasEmptied = false
  readonly #entries: Entries
  readonly #disk: DiskEntries | null
  readonly #clock: Clock
  readonly #topicId: string
  /** Returns the memory that the write buffers of all stores of the instance take. */
  readonly #allBufferedBytes: () => number
  /**
   * 'ahead' means that there are changes that may be missing from the changelog. 'foreign' means
   * that the store is a custom one, which may keep state outside its entries and is therefore
   * always restored from the beginning.
   */
  #state: 'saved' | 'unsaved' | 'ahead' | 'foreign' = 'saved'
  #savedAt: number
  /** The number of changelog offsets since the last save. */
  #unsavedRecords = 0
  /** The wall-clock time at which the offsets were last known to be current. */
  #readAt: number

  constructor(
    disk: DiskEntries | null,
    topicId: string,
    clock: Clock,
    allBufferedBytes: () => number,
  ) {
    this.#allBufferedBytes = allBufferedBytes
    this.#entries = disk ?? new MemoryEntries()
    this.offsets = new Map(disk?.place?.offsets)
    this.times = new Map(disk?.place?.times)
    this.#marks = new Map(disk?.place?.marks)
    this.#disk = disk
    this.#clock = clock
    this.#topicId = disk?.place?.topicId ?? topicId
    this.#savedAt = clock.monotonic()
    this.#readAt = disk?.place?.savedAt ?? clock.now()
  }

  get isReusable(): boolean {
    return this.#state === 'saved' || this.#state === 'unsaved'
  }

  get bufferedBytes(): number {
    return this.#disk?.bufferedBytes ?? 0
  }

  /** Builds a store on these entries that is updated only from its changelog. */
  build(builder: StoreBuilder): StateStore {
    const timestamp = () => this.#clock.now()
    this.serve(builder)
    return builder.build({ log: () => undefined, timestamp, entries: () => this.entries() })
  }

  /**
   * Marks the state as 'foreign' if `builder` is a custom one. Must be called before the store is
   * built.
   */
  serve(builder: StoreBuilder): void {
    if (isResumable(builder)) return
    this.#state = 'foreign'
    this.offsets.clear()
  }

  entries(): Entries {
    return this.#state === 'foreign' ? new MemoryEntries() : this.#entries
  }

  /** Returns false if the topic has lost the applied records. `take` then discards this state. */
  async verify(
    { client, codecs }: { client: Client; codecs: Codecs },
    topic: string,
  ): Promise<boolean> {
    for (const [partition, mark] of this.#marks) {
      const partitions = [partition]
      const from = new Map([[partition, mark.offset]])
      const ends = await listOffsets(client, topic, partitions, LATEST)
      const options = { codecs, partitions, from, maxBytes: 1, reset: () => 'earliest' as const }
      let found: MarkedRecord | undefined
      for await (const records of consume(client, topic, options))
        if ((found = records.find(({ offset }) => offset >= mark.offset))) break
      this.#wasEmptied ||= wasEmptied(mark, ends.get(partition)!, found)
    }
    return !this.#wasEmptied
  }

  /** Removes all entries and positions, for a store that stays in use. */
  clear(): void {
    for (const key of Array.from(this.#entries.range('', null), ([id]) => id))
      this.#entries.set(key, null)
    this.offsets.clear()
    this.#marks.clear()
    this.#wasEmptied = false
  }

  /** Returns the reason why restoring cannot resume from this state, or null if it can. */
  reasonNotResumable({ topicId, starts, ends }: TopicOffsets): string | null {
    if (topicId !== this.#topicId) return 'its topic was recreated'
    for (const [partition, offset] of this.offsets) {
      const end = ends.get(partition) ?? -Infinity
      // Allow one extra offset, because the marker of the last transaction may not be written yet.
      if (offset > end + 1) return 'its topic was truncated'
      if (offset < starts.get(partition)!)
        return 'records that it had not read yet were deleted from its topic'
      const isOld = this.#clock.now() - this.#readAt > TOMBSTONE_MS
      if (isOld && offset < end) return 'it is more than a day behind'
    }
    return this.#wasEmptied ? 'its topic was emptied or truncated' : null
  }

  /** Marks the state as ahead of the changelog. Called before a task changes it. */
  change(): void {
    if (this.#state !== 'foreign') this.#state = 'ahead'
  }

  /**
   * Marks the entries as reflecting all changelog records before `offset`. Does nothing if the
   * offset is NaN, which means unknown.
   */
  advance(partition: number, offset: number, last?: MarkedRecord): void {
    this.#move(partition, offset, last)
    if (!Number.isNaN(offset)) this.#saveIfDue()
  }

  /** Like `advance`, for the last applied records of several partitions. */
  advancePast(lasts: ReadonlyMap<number, MarkedRecord>): void {
    for (const [partition, last] of lasts) this.#move(partition, last.offset + 1, last)
    this.#saveIfDue()
  }

  #move(partition: number, offset: number, last?: MarkedRecord): void {
    if (last !== undefined && last.offset >= 0) this.#marks.set(partition, markOf(last))
    if (this.#state === 'foreign' || Number.isNaN(offset)) return
    if (this.#state === 'ahead' || offset !== this.offsets.get(partition)) this.#state = 'unsaved'
    this.#unsavedRecords += offset - (this.offsets.get(partition) ?? offset)
    this.offsets.set(partition, offset)
    this.#readAt = this.#clock.now()
  }

  #saveIfDue(): void {
    const isFull = this.#isBufferFull()
    const isOld = this.#clock.monotonic() - this.#savedAt >= SAVE_MS
    if (isFull || isOld || this.#unsavedRecords >= SAVE_RECORDS) this.save()
    if (isFull) this.#disk?.release()
  }

  #isBufferFull(): boolean {
    if (this.#disk === null || this.bufferedBytes < OWN_BUFFER_BYTES) return false
    return (
      this.#disk.heapBytes >= OWN_BUFFER_BYTES || this.#allBufferedBytes() >= SHARED_BUFFER_BYTES
    )
  }

  /** Resolves when the on-disk store can accept more writes. */
  drained(): Promise<void> {
    return this.#disk?.merged() ?? Promise.resolve()
  }

  save(): void {
    if (this.#state !== 'unsaved') return
    const offsets = [...this.offsets]
    const marks = [...this.#marks]
    const times = this.times.size > 0 ? { times: [...this.times] } : {}
    this.#disk?.save({ topicId: this.#topicId, offsets, marks, ...times, savedAt: this.#readAt })
    this.#state = 'saved'
    this.#unsavedRecords = 0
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
  /** The open stores, by directory name. */
  readonly #openStores = new Map<string, Replica>()
  /** The stores of the tasks assigned to this instance. Null before the first assignment. */
  #assignedStores: ReadonlySet<string> | null = null
  readonly #unusedSince = new Map<string, number>()
  #isClosed = false

  constructor(options: ReplicasOptions) {
    const { directory, clock } = options
    this.#options = options
    this.#disk = directory && { fs: directory.fs, clock, cache: new PageCache(CACHE_BYTES) }
  }

  /**
   * Returns the local state of a store partition, which only one task may use at a time.
   * `partition` is null for a global table.
   */
  take(store: string, partition: number | null, extent: TopicOffsets): Replica {
    if (this.#isClosed) throw new StreamsError('CLOSED', 'the application is closed')
    const name = nameOf(store, partition)
    if (this.#openStores.get(name)?.isReusable === false) this.#close(name)
    let problem: string | null
    try {
      const replica = this.#openStores.get(name) ?? this.#load(name, extent)
      problem = replica.reasonNotResumable(extent)
      if (problem === null) return replica
    } catch (error) {
      const cause = (error as Error).cause as Error | undefined
      if (!isError(cause, RangeError) && codeOf(cause) !== 'ENOENT') throw error
      problem = `it is corrupt (${cause!.message})`
    }
    this.#options.warn(
      `Restoring store ${name} from the beginning, because its local state cannot be reused: ` +
        problem,
      null,
    )
    this.#close(name)
    this.#remove(name)
    return this.#load(name, extent)
  }

  /**
   * Throws if a store's changelog was written by another kind of store, because the records and
   * local entries would be misread. The kind is remembered only if there is a state directory.
   */
  requireKind(
    builder: StoreBuilder,
    partition: number,
    { topicId, starts, ends }: TopicOffsets,
  ): void {
    const { directory } = this.#options
    const name = nameOf(builder.name, partition)
    const kind = storeKind(builder)
    if (directory === null || kind === undefined || this.#isClosed) return
    const before = directory.kindOf(name, topicId)
    if (before === kind) return
    if (before !== undefined && ends.get(partition)! > starts.get(partition)!) {
      const what = `store ${builder.name} has changed its kind from ${before} to ${kind}`
      const hint =
        'give it another name, or delete its changelog topic while no instance is running'
      throw new StreamsError('STATE', `${what}; ${hint}`)
    }
    directory.noteKind(name, topicId, kind)
  }

  /** Returns true if the task has stores and this instance has local state for all of them. */
  has({ part, partition }: PlannedTask): boolean {
    const isHere = (name: string) =>
      this.#openStores.has(name) || this.#options.directory?.has(name)
    return (
      part.stores.length > 0 && part.stores.every(({ name }) => isHere(nameOf(name, partition)))
    )
  }

  /**
   * Closes all stores except the global ones and those of `tasks`. The files of a closed store stay
   * on disk for a while, because its task may be assigned to this instance again.
   */
  keepOnly(tasks: readonly PlannedTask[]): void {
    const wanted = new Set(
      tasks.flatMap(({ part, partition }) =>
        part.stores.map(({ name }) => nameOf(name, partition)),
      ),
    )
    this.#assignedStores = wanted
    for (const [name, replica] of this.#openStores) {
      if (wanted.has(name) || name.endsWith(GLOBAL)) continue
      replica.save()
      this.#close(name)
    }
  }

  removeUnused(): void {
    const { directory, clock } = this.#options
    if (this.#assignedStores === null || this.#isClosed) return
    for (const name of directory?.stores() ?? []) {
      const since = this.#unusedSince.get(name) ?? clock.monotonic()
      this.#unusedSince.delete(name)
      if (this.#openStores.has(name) || this.#assignedStores.has(name)) continue
      if (clock.monotonic() - since >= UNUSED_MS) {
        directory!.forgetKind(name)
        this.#remove(name)
      } else this.#unusedSince.set(name, since)
    }
  }

  /** Saves all stores before shutdown. A failure slows down the next start but loses no state. */
  save(): void {
    for (const [name, replica] of this.#openStores) {
      try {
        replica.save()
      } catch (error) {
        this.#options.warn(`Cannot save the local state of store ${name}`, error)
      }
    }
  }

  close(): void {
    this.#isClosed = true
    for (const name of this.#openStores.keys()) this.#close(name)
  }

  #load(name: string, { topicId }: TopicOffsets): Replica {
    const { directory, clock } = this.#options
    const disk = this.#disk && new DiskEntries(this.#disk, directory!.pathOf(name))
    const replica = new Replica(disk, topicId, clock, () => this.#bufferedBytes())
    this.#openStores.set(name, replica)
    return replica
  }

  #bufferedBytes(): number {
    let bytes = 0
    for (const replica of this.#openStores.values()) bytes += replica.bufferedBytes
    return bytes
  }

  #close(name: string): void {
    this.#openStores.get(name)?.close()
    this.#openStores.delete(name)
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
