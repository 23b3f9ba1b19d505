// What `samsa mirror` does to the broker of its process that no request can: it keeps clients from
// writing to topics, appends batches at the offsets that they have, and cuts logs. For a broker
// that is alone. Does not know where the batches come from.
import { assert } from '../../../base/assert.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { BatchView } from '../../../protocol/records/batch.ts'
import type { Truncated } from '../../../storage/log/log.ts'
import { txnMarkerBatch } from '../../../storage/producers/txn-marker.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { RESOURCE_TOPIC } from '../controller/image.ts'
import { isInternalTopic } from '../handlers/internal-topics.ts'
import type { Node } from '../handlers/node.ts'
import type { Partition } from '../partition/partition.ts'

type TargetNode = Pick<Node, 'clock' | 'id' | 'metadata' | 'partitions' | 'retention' | 'turn'>

export interface LocalTopic {
  readonly id: Uuid
  readonly partitions: number
  /** Those that are set on the topic itself. */
  readonly settings: ReadonlyMap<string, string>
}

/** Local producers get ids from one of so many ranges of this length, but for the first: there the
 * source has its own. The range is drawn, because the source may be a mirror too. */
const PRODUCER_ID_RANGES = 4000
const PRODUCER_ID_RANGE = 1e12

/** An active segment with so many deleted bytes is ended, so that its file can go later. */
const ROLLED_FROM_BYTES = 1024 * 1024

export class MirrorTarget {
  /** Names of the topics to which clients cannot write. */
  readonly guarded: Set<string>
  readonly #node: TargetNode

  /** May be made before the broker starts. */
  constructor(node: TargetNode) {
    this.#node = node
    this.guarded = node.partitions.mirrored
  }

  /** Without the internal ones. */
  topicNames(): string[] {
    const names = [...this.#node.metadata.image().topicsByName.keys()]
    return names.filter((name) => !isInternalTopic(name))
  }

  topic(name: string): LocalTopic | undefined {
    const image = this.#node.metadata.image()
    const topic = image.topicsByName.get(name)
    if (topic === undefined) return undefined
    const settings = image.config(RESOURCE_TOPIC, name)
    return { id: topic.id, partitions: topic.partitions.length, settings }
  }

  /** undefined for a partition that is gone, or whose log has failed. */
  log(topic: string, index: number, topicId: Uuid): MirroredLog | undefined {
    const partition = this.#node.partitions.get(topic, index, topicId)
    return partition?.check(-1) === errors.NONE ? new MirroredLog(this.#node, partition) : undefined
  }

  /** A local producer with the id of one of the source would have its records taken for repeated
   * ones, and dropped. `draw` is uniform in [0, 1). */
  async separateProducerIds(draw: number): Promise<void> {
    const { id: brokerId, metadata } = this.#node
    if ((metadata.image().producerIds?.nextProducerId ?? 0) >= PRODUCER_ID_RANGE) return
    const firstAtLeast = (1 + Math.floor(draw * PRODUCER_ID_RANGES)) * PRODUCER_ID_RANGE
    const brokerEpoch = metadata.image().brokers.get(brokerId)?.epoch ?? -1
    const request = { brokerId, brokerEpoch, firstAtLeast }
    await new Promise<void>((resolve, reject) => {
      metadata.call('allocateProducerIds', request, (reply) => {
        if (!('refused' in reply) && reply.producerIdStart >= firstAtLeast) return resolve()
        const code = 'refused' in reply ? reply.refused : reply.errorCode
        reject(new Error(`no producer ids were set aside: ${errorName(code)}`))
      })
    })
  }
}

/** The log of a mirrored partition. Its changes throw or reject with LogFailure. */
export class MirroredLog {
  readonly #node: TargetNode
  readonly #partition: Partition

  constructor(node: TargetNode, partition: Partition) {
    this.#node = node
    this.#partition = partition
  }

  get start(): number {
    return this.#partition.log.logStartOffset
  }
  get end(): number {
    return this.#partition.log.logEndOffset
  }
  get isEmpty(): boolean {
    return this.start === this.end
  }
  /** Rises with each start of the broker. */
  get leaderEpoch(): number {
    return this.#partition.leaderEpoch
  }

  /** The leader epoch in which the last record was appended; undefined without records. */
  lastEpoch(): number | undefined {
    return this.isEmpty ? undefined : this.#partition.log.leaderEpochs.epochFor(this.end - 1)
  }

  /** The first offset of the oldest open transaction. */
  firstOpenOffset(): number | undefined {
    return this.#partition.log.producers.firstUnstableOffset()
  }

  /** A copy of the first batch that has a record at `offset` or behind it. */
  batchFrom(offset: number): BatchView | undefined {
    let found: BatchView | undefined
    this.#partition.log.forEachBatch(offset, ({ buffer, start, end }) => {
      found = new BatchView(Buffer.from(buffer.subarray(start, end)))
      return false
    })
    return found
  }

  /** The lowest start with which the log has at most so many bytes, or only its last batch. */
  startWithin(maxBytes: number): number {
    const { log } = this.#partition
    if (log.sizeInBytes() <= maxBytes) return this.start
    const segments = log.segments()
    const first = segments.floor(this.start)
    let surplus = log.sizeInBytes() - segments.at(first)!.positionOf(this.start) - maxBytes
    for (let index = 0; index < first; index++) surplus -= segments.at(index)!.size
    let start = this.start
    log.forEachBatch(start, (batch) => {
      if (surplus <= 0 || batch.nextOffset === this.end) return false
      surplus -= batch.sizeInBytes
      start = batch.nextOffset
      return true
    })
    return start
  }

  /** The batches get the local leader epoch, in place. Resolves when they are written. */
  async append(batches: readonly BatchView[]): Promise<void> {
    const { log, leaderEpoch, topic } = this.#partition
    assert(this.#node.partitions.mirrored.has(topic), 'clients do not write to a mirrored topic')
    try {
      for (const batch of batches) {
        batch.setPartitionLeaderEpoch(leaderEpoch)
        log.append(batch.buffer, batch.start, batch.end, leaderEpoch)
      }
    } finally {
      this.#node.turn.dirty(this.#partition)
    }
    await new Promise<void>((resolve) => this.#node.turn.afterWrites(resolve))
    if (log.failure !== undefined) throw log.failure
  }

  /** Appends an abort marker for each open transaction, and resolves with their number. */
  async abortOpenTransactions(): Promise<number> {
    const open = [...this.#partition.log.producers.entries()].filter(
      ({ currentTxnFirstOffset }) => currentTxnFirstOffset !== undefined,
    )
    const markers = open.map(({ producerId, epoch, coordinatorEpoch }, index) => {
      const marker = { producerId, producerEpoch: epoch, coordinatorEpoch, isCommit: false }
      const batch = new BatchView(txnMarkerBatch(marker, this.#node.clock.now()))
      batch.setBaseOffset(this.end + index)
      return batch
    })
    await this.append(markers)
    return markers.length
  }

  /** Removes the records from `offset` on, or all; the log goes on at `offset`. */
  async cut(offset: number, removed: Truncated): Promise<void> {
    const partition = this.#partition
    const failure = partition.cut(offset, removed)
    this.#node.turn.dirty(partition)
    if (failure !== undefined) throw failure
    // Before the log grows again, or a recovery would take new records for synced ones.
    const isWritten = await new Promise((resolve) => {
      this.#node.partitions.directories.writeLater([partition], resolve)
    })
    if (isWritten === true) return
    throw new LogFailure(partition.log.directory, 'truncate', 'its checkpoints were not written')
  }

  /** Deletes the records before `offset`, as far as there are any. */
  moveStartTo(offset: number): void {
    const partition = this.#partition
    const { log } = partition
    const start = Math.min(offset, partition.highWatermark)
    if (start <= this.start || partition.check(-1) !== errors.NONE) return
    partition.deleteRecordsBefore(start)
    if (log.segments().active().positionOf(start) >= ROLLED_FROM_BYTES) log.roll()
    this.#node.turn.dirty(partition)
    // A start that was not written down is moved again by the next run.
    this.#node.retention.startsMoved([partition], () => undefined)
  }
}
