// The traffic that the broker remembers: the writers and readers of each partition, within limits.
// It has offsets and counts, but no keys or values.
import type { MetadataImage, TopicImage } from '../controller/image.ts'
import { Cursor, PartitionReaders } from './attribution.ts'
import { Deliveries } from './deliveries.ts'
import type { Link } from './link.ts'
import { Meter } from './meter.ts'
import { Sources } from './sources.ts'
import { WriteHistory, type WriteRun } from './write-history.ts'

export const MAX_PARTITIONS = 10_000
/** The limits on pairs of a connection and a partition that it reads. */
export const MAX_OPEN_CURSORS = 20_000
export const MAX_CLOSED_CURSORS = 1000
export const MAX_CLOSED_CURSORS_PER_PARTITION = 32
const MAX_TRANSACTIONAL_CLIENTS = 1000

export interface PartitionTraffic {
  run: WriteRun
  readonly readers: PartitionReaders
}

export class Traffic {
  since: number
  readonly sources = new Sources()
  readonly history = new WriteHistory()
  /** The group whose offsets a producer commits, by its client ID. */
  readonly transactionalGroups = new Map<string, string>()
  /** The open connection on which each member sends heartbeats, by member ID. */
  readonly memberLinks = new Map<string, Link>()
  /** Whether a partition or a reader was ignored because of a limit. */
  isFull = false
  hasForgottenReaders = false
  /** By topic ID and partition. */
  readonly #topics = new Map<string, Map<number, PartitionTraffic>>()
  /** The oldest first. */
  readonly #closed = new Set<Cursor>()
  #partitions = 0
  #open = 0
  #sweptAt = -1

  constructor(now: number) {
    this.since = now
  }

  ofTopic({ id }: TopicImage): ReadonlyMap<number, PartitionTraffic> {
    return this.#topics.get(id) ?? new Map()
  }

  /** Returns undefined if the partition does not exist, or if too many partitions are tracked. */
  partition(image: MetadataImage, topic: TopicImage, index: number): PartitionTraffic | undefined {
    const known = this.#topics.get(topic.id)?.get(index)
    if (known !== undefined || topic.partitions[index] === undefined) return known
    this.#dropDeleted(image)
    if (this.#partitions >= MAX_PARTITIONS) return this.#ignore()
    const added = { run: this.history.newRun(), readers: new PartitionReaders() }
    const partitions = this.#topics.get(topic.id) ?? new Map<number, PartitionTraffic>()
    this.#topics.set(topic.id, partitions.set(index, added))
    this.#partitions++
    return added
  }

  commitsInTransaction(clientId: string, group: string): void {
    const groups = this.transactionalGroups
    groups.set(clientId, group)
    if (groups.size > MAX_TRANSACTIONAL_CLIENTS) groups.delete(groups.keys().next().value!)
  }

  openCursor(link: Link, readers: PartitionReaders): Cursor | undefined {
    if (this.#open >= MAX_OPEN_CURSORS) return this.#ignore()
    const cursor = new Cursor(link, readers)
    readers.cursors = readers.cursors.concat(cursor)
    this.#open++
    return cursor
  }

  /** Merges the cursor with the consumer's earlier one, so that restarts need no more memory. */
  closeCursor(cursor: Cursor, now: number): void {
    const { readers } = cursor
    this.#open--
    readers.settleSurvivors()
    const closed = readers.cursors.filter((one) => this.#closed.has(one))
    const earlier = closed.find((one) => isSameReader(one, cursor))
    cursor.finish(earlier, now)
    if (earlier !== undefined) this.#remove(earlier)
    else if (closed.length >= MAX_CLOSED_CURSORS_PER_PARTITION) this.#forget(closed[0]!)
    this.#closed.add(cursor)
    if (this.#closed.size > MAX_CLOSED_CURSORS) this.#forget(this.#closed.values().next().value!)
  }

  /** Forgets all records, because the topics were emptied. Consumers keep their groups. */
  clear(now: number): void {
    this.since = now
    this.hasForgottenReaders = false
    this.sources.forgotten = 0
    this.sources.dropWrites(() => true)
    for (const cursor of this.#closed) this.#remove(cursor)
    for (const partition of [...this.#topics.values()].flatMap((one) => [...one.values()])) {
      partition.run = this.history.newRun()
      partition.readers.forgottenBelow = 0
      for (const cursor of partition.readers.cursors) {
        cursor.deliveries = new Deliveries()
        cursor.meter = new Meter()
        cursor.startOffset = cursor.lowestStart = -1
      }
    }
  }

  #ignore(): undefined {
    this.isFull = true
    return undefined
  }

  #forget(cursor: Cursor): void {
    const { readers, deliveries } = cursor
    readers.forgottenBelow = Math.max(readers.forgottenBelow, deliveries.end())
    this.hasForgottenReaders = true
    this.#remove(cursor)
  }

  #remove(cursor: Cursor): void {
    this.#closed.delete(cursor)
    cursor.readers.cursors = cursor.readers.cursors.filter((one) => one !== cursor)
  }

  #dropDeleted({ offset, topicsById }: MetadataImage): void {
    if (this.#sweptAt === offset) return
    this.#sweptAt = offset
    const before = this.#partitions
    for (const [id, partitions] of this.#topics) {
      if (!topicsById.has(id) && this.#topics.delete(id)) this.#partitions -= partitions.size
    }
    if (this.#partitions < before) this.sources.dropWrites((id) => !topicsById.has(id))
  }
}

function isSameReader(one: Cursor, other: Cursor): boolean {
  if (one.isReadCommitted !== other.isReadCommitted) return false
  if (one.group !== undefined) return one.group === other.group
  return one.candidates.length + other.candidates.length === 0 && one.source === other.source
}
