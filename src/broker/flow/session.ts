// Records the writes, fetches and claims of one connection.
import type { Fetch } from '../../../protocol/api/01-fetch.ts'
import type { ShareFetch } from '../../../protocol/api/78-share-fetch.ts'
import { BatchView, nextBatch } from '../../../protocol/records/index.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import type { TopicImage } from '../controller/image.ts'
import type { AppendedBatch, ServedRecords, SharedRecords } from '../handlers/observer.ts'
import type { Cursor, PartitionReaders } from './attribution.ts'
import type { Link } from './link.ts'
import type { Source } from './sources.ts'
import type { PartitionTraffic, Traffic } from './traffic.ts'

type SharedPartition = ResponseDraft<typeof ShareFetch>['responses'][number]['partitions'][number]
type FetchedPartition = ResponseDraft<typeof Fetch>['responses'][number]['partitions'][number]

export class Session {
  readonly link: Link
  readonly #traffic: Traffic
  readonly #cursors = new Map<PartitionReaders, Cursor>()
  #source: Source | undefined
  /** The group of the last partition that this connection certainly fetched for a group. */
  #group: string | undefined
  #memberId = ''

  constructor(link: Link, traffic: Traffic) {
    this.link = link
    this.#traffic = traffic
  }

  wrote(topic: TopicImage, { run }: PartitionTraffic, batch: AppendedBatch, now: number): void {
    const { baseOffset, bytes } = batch
    // The retry of an idempotent producer gets the offset of the original, and writes nothing.
    if (baseOffset < run.to) return
    const { sources, history } = this.#traffic
    const source = (this.#source ??= sources.connect(this.link, topic.id, true))
    const records = new BatchView(bytes).lastOffsetDelta + 1
    history.add(run, source.id, baseOffset, baseOffset + records)
    sources.meterOf(source, topic.id)?.add(records, now)
    // A delayed write may be appended after its connection has closed.
    if (!this.link.isOpen) this.close(now)
  }

  fetches(
    topic: TopicImage,
    readers: PartitionReaders,
    offset: number,
    now: number,
  ): Cursor | undefined {
    const cursor = this.#cursors.get(readers) ?? this.#startFetching(topic, readers, offset, now)
    if (cursor === undefined) return undefined
    if (cursor.isResetting) {
      cursor.isResetting = false
      cursor.startOffset = cursor.lowestStart = offset
    }
    if (offset > cursor.reached) cursor.reached = offset
    cursor.fetchedAt = now
    return cursor
  }

  /** Discards a start offset that does not exist, as after the topic was recreated. */
  outOfRange(readers: PartitionReaders): void {
    const cursor = this.#cursors.get(readers)
    if (cursor === undefined || cursor.startOffset < 0 || cursor.deliveries.end() > 0) return
    cursor.startOffset = cursor.lowestStart = -1
    cursor.isResetting = true
  }

  received(
    topic: TopicImage,
    readers: PartitionReaders,
    { records, highWatermark, abortedTransactions }: FetchedPartition,
    now: number,
  ): void {
    const { slice, fetchOffset = 0 } = records as Partial<ServedRecords>
    const cursor = this.fetches(topic, readers, fetchOffset, now)
    if (cursor === undefined) return
    cursor.isReadCommitted = abortedTransactions !== null
    let end = slice?.endOffsetInFile?.() ?? fetchOffset
    if (slice === undefined || end < 0) {
      // A test's hazard has replaced the records, or their segment was deleted.
      cursor.deliveries.exactFrom = cursor.reached = highWatermark
      return
    }
    // Batches in a file are not read again, so their offsets stand in for their records.
    let count = Math.max(0, end - Math.max(fetchOffset, slice.firstOffset))
    for (const part of slice.parts) {
      if (!ArrayBuffer.isView(part)) continue
      const batch = new BatchView(part)
      for (let at = 0, size; (size = nextBatch(part, at, part.length)) > 0; at += size) {
        end = batch.at(part, at).nextOffset
        if (!batch.isControl) count += Math.min(batch.recordCount, end - fetchOffset)
      }
    }
    cursor.deliveries.add(fetchOffset, end)
    cursor.meter.add(count, now)
    if (end > cursor.reached) cursor.reached = end
  }

  acquired(readers: PartitionReaders, group: string, shared: SharedPartition, now: number): void {
    const cursor = this.#shares(readers, group, now)
    if (cursor === undefined) return
    const { batches = [] } = shared.records as Partial<SharedRecords>
    let next = 0
    // The acquired ranges also cover transaction markers and the gaps that compaction leaves.
    for (const { firstOffset, lastOffset } of shared.acquiredRecords) {
      cursor.deliveries.add(firstOffset, lastOffset + 1)
      for (; next < batches.length; next++) {
        const batch = batches[next]!
        const overlap =
          Math.min(lastOffset, batch.lastOffset) + 1 - Math.max(firstOffset, batch.baseOffset)
        const count = batch.isControl ? 0 : Math.min(batch.recordCount, overlap)
        if (count > 0) cursor.meter.add(count, now)
        if (batch.lastOffset > lastOffset) break
      }
    }
  }

  /** Returns the cursor for a ShareFetch request, which names its group. */
  #shares(readers: PartitionReaders, group: string, now: number): Cursor | undefined {
    const known = this.#cursors.get(readers)
    if (known?.group === group) return known
    if (known !== undefined) this.#traffic.closeCursor(known, now)
    const cursor = this.#open(readers)
    if (cursor === undefined) return undefined
    const by = { group, memberId: '', link: this.link }
    cursor.candidates = [{ by, at: now, isAssigned: true, isRevoked: false, offset: -1 }]
    return cursor
  }

  /** An empty ID ends the membership. */
  heartbeats(memberId: string): void {
    if (memberId === this.#memberId) return
    const { memberLinks } = this.#traffic
    if (memberLinks.get(this.#memberId) === this.link) memberLinks.delete(this.#memberId)
    if (memberId !== '' && this.link.isOpen) memberLinks.set(memberId, this.link)
    this.#memberId = memberId
  }

  close(now: number): void {
    this.heartbeats('')
    this.link.closedAt = now
    for (const cursor of this.#cursors.values()) this.#traffic.closeCursor(cursor, now)
    this.#cursors.clear()
    if (this.#source !== undefined) this.#traffic.sources.disconnect(this.#source)
    this.#source = undefined
  }

  #open(readers: PartitionReaders): Cursor | undefined {
    const cursor = this.link.isOpen ? this.#traffic.openCursor(this.link, readers) : undefined
    if (cursor !== undefined) this.#cursors.set(readers, cursor)
    return cursor
  }

  #startFetching(
    topic: TopicImage,
    readers: PartitionReaders,
    offset: number,
    now: number,
  ): Cursor | undefined {
    const cursor = this.#open(readers)
    if (cursor === undefined) return undefined
    cursor.candidates = readers.candidatesFor(this.link, offset, this.#group, now)
    cursor.startOffset = cursor.lowestStart = offset
    cursor.hadNoOffset =
      cursor.candidates.length > 0 && cursor.candidates.every((one) => one.hasNoOffset === true)
    if (cursor.candidates.length === 0) {
      cursor.source = this.#source ??= this.#traffic.sources.connect(this.link, topic.id, false)
    }
    const { group } = cursor
    if (group === undefined) return cursor
    const settled = group === this.#group ? [cursor] : this.#cursors.values()
    this.#group = group
    for (const one of settled) one.readers.settle(one, group)
    return cursor
  }
}
