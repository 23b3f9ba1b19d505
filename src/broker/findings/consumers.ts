// Follows the requests with which consumers fetch records and look up and commit offsets, and
// passes the events to the detectors.
import type { Fetch } from '../../../protocol/api/01-fetch.ts'
import type { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import type { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import type { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { errors } from '../../../protocol/errors.ts'
import { LENGTH_AT, LOG_OVERHEAD } from '../../../protocol/records/batch.ts'
import { int32At } from '../../../protocol/records/int.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import type { Warning } from '../../telemetry/finding.ts'
import { type MetadataImage, topicByNameOrId } from '../controller/image.ts'
import { BeganAtEnd } from './began-at-end.ts'
import { type Commit, CommitBeyondFetched } from './commit-beyond-fetched.ts'
import { CommitMovedBack } from './commit-moved-back.ts'
import { CommitNeverAdvances } from './commit-never-advances.ts'
import { CommitOneBehind, type Software } from './commit-one-behind.ts'
import type { Evidence } from './evidence.ts'
import type { Members } from './members.ts'
import type { MistypedTopic } from './mistyped-topic.ts'
import type { Reader, TrackedPartition, TrackedPartitions } from './partitions.ts'
import { MAX_NAME_LENGTH, type Peer } from './peer.ts'
import { StuckOnRecord } from './stuck-on-record.ts'

type FetchReply = ResponseDraft<typeof Fetch>
type FetchedPartition = FetchReply['responses'][number]['partitions'][number]

/** The fields that OffsetCommit and TxnOffsetCommit share. */
export type CommitRequest = Pick<RequestOf<typeof OffsetCommit>, 'groupId' | 'memberId' | 'topics'>

export interface Shared {
  readonly evidence: Evidence
  readonly partitions: TrackedPartitions
  readonly members: Members
  readonly topics: MistypedTopic
}

const LATEST_TIMESTAMP = -1

export class Consumers {
  readonly #shared: Shared
  readonly #beganAtEnd: BeganAtEnd
  readonly #stuck: StuckOnRecord
  readonly #beyond: CommitBeyondFetched
  readonly #oneBehind: CommitOneBehind
  readonly #movedBack: CommitMovedBack
  readonly #neverAdvances: CommitNeverAdvances

  constructor(shared: Shared) {
    this.#shared = shared
    this.#beganAtEnd = new BeganAtEnd(shared.evidence)
    this.#stuck = new StuckOnRecord(shared.evidence, shared.members)
    this.#beyond = new CommitBeyondFetched(shared.evidence)
    this.#oneBehind = new CommitOneBehind(shared.evidence)
    this.#movedBack = new CommitMovedBack(shared.evidence)
    this.#neverAdvances = new CommitNeverAdvances(shared.evidence)
  }

  clear(): void {
    this.#beganAtEnd.clear()
    this.#oneBehind.clear()
    this.#movedBack.clear()
    this.#neverAdvances.clear()
  }

  warnings(): Warning[] {
    return [
      ...this.#shared.evidence.warned(),
      ...this.#oneBehind.warnings(),
      ...this.#neverAdvances.warnings(),
    ]
  }

  connected(peer: Peer, software: Software): void {
    this.#oneBehind.connected(peer, software)
  }

  fetches(peer: Peer, image: MetadataImage, request: RequestOf<typeof Fetch>): void {
    const now = this.#shared.evidence.clock.monotonic()
    for (const asked of request.topics) {
      const topic = topicByNameOrId(image, asked.topic, asked.topicId)
      if (topic === undefined) continue
      for (const { partition: index, fetchOffset } of asked.partitions) {
        const partition = this.#shared.partitions.get(image, topic, index)
        partition?.reach(fetchOffset)
        const reader = partition?.readerOf(peer) ?? partition?.addReader(peer)
        if (reader === undefined) continue
        if (reader.servedFrom >= 0 && fetchOffset < reader.fetchOffset) reader.hasRewound = true
        if (fetchOffset < reader.servedUpTo) reader.fetchedBehindAt = now
        if (reader.fetchOffset < 0) this.#oneBehind.startsAt(reader, fetchOffset)
        reader.fetchOffset = fetchOffset
        reader.activeAt = now
        this.#stuck.fetches(reader, now)
        this.#movedBack.fetches(reader, now)
      }
    }
  }

  fetched(peer: Peer, image: MetadataImage, reply: FetchReply): void {
    const now = this.#shared.evidence.clock.monotonic()
    let isFirst = true
    for (const answered of reply.responses) {
      const topic = topicByNameOrId(image, answered.topic, answered.topicId)
      if (topic === undefined) continue
      for (const fetched of answered.partitions) {
        if (fetched.errorCode !== errors.NONE) continue
        this.#shared.topics.read(peer, topic.name, fetched.highWatermark > 0)
        if (peer.isTool) continue
        const hasBytes = (fetched.records?.byteLength ?? 0) > 0
        // Only the first batch of a response is certain to be complete.
        const hasRecords = hasBytes && (isFirst || startsWithWholeBatch(fetched.records!))
        if (hasBytes) isFirst = false
        const partition = this.#shared.partitions.get(image, topic, fetched.partitionIndex)
        partition?.reach(fetched.highWatermark)
        const reader = partition?.readerOf(peer)
        if (reader === undefined || reader.fetchOffset < 0) continue
        reader.activeAt = now
        if (reader.servedFrom >= 0 && reader.fetchOffset > reader.servedUpTo) {
          this.#beyond.skipped(reader)
        }
        if (hasRecords) this.#served(reader, fetched, now)
        else if (!peer.hasReceivedRecords) {
          this.#beganAtEnd.fetchedNothing(reader, fetched.logStartOffset ?? -1)
        }
      }
    }
  }

  #served(
    reader: Reader,
    { highWatermark, logStartOffset = 0 }: FetchedPartition,
    now: number,
  ): void {
    if (!reader.peer.hasReceivedRecords) this.#beganAtEnd.firstServed(reader)
    reader.peer.hasReceivedRecords = true
    // Fetch responses before version 5 have no log start offset.
    this.#stuck.served(reader, Math.max(0, logStartOffset), now)
    if (reader.firstServedFrom < 0) reader.firstServedFrom = reader.fetchOffset
    if (reader.fetchOffset <= reader.servedFrom) reader.hasRewound = true
    reader.servedAt = now
    reader.servedFrom = reader.fetchOffset
    reader.servedUpTo = highWatermark
  }

  listedOffsets(
    peer: Peer,
    image: MetadataImage,
    request: RequestOf<typeof ListOffsets>,
    reply: ResponseDraft<typeof ListOffsets>,
  ): void {
    const latest = new Set(
      request.topics.flatMap(({ name, partitions }) =>
        partitions
          .filter(({ timestamp }) => timestamp === LATEST_TIMESTAMP)
          .map(({ partitionIndex }) => `${name}-${partitionIndex}`),
      ),
    )
    this.#eachPartition(image, reply.topics, (partition, { errorCode, offset = -1 }) => {
      if (errorCode !== errors.NONE) return
      // Count a tool's offset lookup as a read, because the test fixture does not fetch from a
      // topic that it finds empty.
      if (peer.isTool) return this.#shared.topics.read(peer, partition.topic, offset > 0)
      this.#lookedUp(peer, partition, offset)
      if (latest.has(`${partition.topic}-${partition.index}`)) {
        this.#beganAtEnd.endOffsetFound(peer, partition, offset)
      }
    })
  }

  fetchedOffsets(
    peer: Peer,
    image: MetadataImage,
    request: RequestOf<typeof OffsetFetch>,
    reply: ResponseDraft<typeof OffsetFetch>,
  ): void {
    const single = { groupId: request.groupId, topics: reply.topics ?? [] }
    for (const { groupId, topics } of [single, ...(reply.groups ?? [])]) {
      if (groupId.length > MAX_NAME_LENGTH) continue
      this.#eachPartition(image, topics, (partition, { errorCode, committedOffset }) => {
        if (errorCode !== errors.NONE) return
        // Pass -1, so that the committed offset does not raise `maxPosition`. That would hide a
        // commit that was too high.
        this.#lookedUp(peer, partition, -1)
        this.#oneBehind.resumes(peer, groupId, partition, committedOffset)
        this.#movedBack.resumes(groupId, partition)
        this.#beganAtEnd.committedOffsetFound(peer, groupId, partition, committedOffset)
      })
    }
  }

  #lookedUp(peer: Peer, partition: TrackedPartition, offset: number): void {
    partition.reach(offset)
    for (const reader of partition.readers) {
      if (reader.peer.clientId === peer.clientId) this.#stuck.repositions(reader)
    }
  }

  /** Called for a commit of a group member. Tools that set offsets are not members. */
  commits(commit: Commit, image: MetadataImage, { topics }: CommitRequest): void {
    this.#eachPartition(image, topics, (partition, { committedOffset }) => {
      this.#beyond.commits(commit, partition, committedOffset)
    })
  }

  /**
   * Called for an accepted commit. `peer` is undefined if it does not come from the consumer
   * itself, but from a tool or a transactional producer. It then counts for all readers.
   */
  committed(peer: Peer | undefined, image: MetadataImage, request: CommitRequest): void {
    const { groupId: group, memberId, topics } = request
    const isAlone = topics.length === 1 && topics[0]!.partitions.length === 1
    this.#eachPartition(image, topics, (partition, { committedOffset }) => {
      for (const reader of partition.readers) {
        if (peer !== undefined && reader.peer.clientId !== peer.clientId) continue
        reader.committedOffset = committedOffset
        this.#stuck.committed(reader)
      }
      if (peer === undefined)
        this.#neverAdvances.committedByOther(group, partition, committedOffset)
      if (peer === undefined || managesOwnCommits(peer) || group.length > MAX_NAME_LENGTH) return
      const readers = partition.readers.filter(
        (one) => one.servedFrom >= 0 && one.peer.clientId === peer.clientId,
      )
      const commit = { peer, group, memberId, partition, offset: committedOffset, isAlone, readers }
      this.#oneBehind.committed(commit)
      if (readers.length === 0) {
        return this.#neverAdvances.committedByOther(group, partition, committedOffset)
      }
      this.#movedBack.committed(commit)
      this.#neverAdvances.committed(commit)
    })
  }

  #eachPartition<Entry extends { readonly partitionIndex: number }>(
    image: MetadataImage,
    topics: readonly {
      readonly name?: string | undefined
      readonly topicId?: string | undefined
      readonly partitions: readonly Entry[]
    }[],
    visit: (partition: TrackedPartition, entry: Entry) => void,
  ): void {
    for (const { name, topicId, partitions } of topics) {
      const topic = topicByNameOrId(image, name, topicId)
      if (topic === undefined) continue
      for (const entry of partitions) {
        const partition = this.#shared.partitions.get(image, topic, entry.partitionIndex)
        if (partition !== undefined) visit(partition, entry)
      }
    }
  }
}

/**
 * Returns whether the records start with a complete batch. Returns false if they are in a file,
 * because reading it would be too expensive.
 */
function startsWithWholeBatch(records: NonNullable<FetchedPartition['records']>): boolean {
  const first = ArrayBuffer.isView(records) ? records : records.parts[0]
  if (!ArrayBuffer.isView(first) || first.length < LOG_OVERHEAD) return false
  return LOG_OVERHEAD + int32At(first, LENGTH_AT) <= records.byteLength
}

/** Samsa's clients and Kafka Streams choose their offsets without the application. */
function managesOwnCommits({ library, clientId }: Peer): boolean {
  return library === 'samsa' || /-StreamThread-\d+-consumer$/.test(clientId)
}
