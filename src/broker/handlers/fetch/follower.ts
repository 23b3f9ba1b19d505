// The part of a Fetch request that only followers have: checking that the sender is a current
// replica, throttling replication, and recording how far the follower has replicated.
import { errors } from '../../../../protocol/errors.ts'
import type { FetchPartition } from '../../partition/fetch-session.ts'
import type { Partition } from '../../partition/partition.ts'
import { hasDeletedRecords } from '../../partition/replica-tracker.ts'
import type { ReplicationQuotaManager } from '../../quotas/replication-throttle.ts'
import type { Node } from '../dispatch/node.ts'
import type { PartitionResponse, PartitionResult } from './response.ts'

/** The broker that sent one Fetch request. */
export class Follower {
  /** True if the request comes from an earlier process of a broker that has since restarted. */
  readonly isStale: boolean
  readonly #node: Node
  readonly #id: number
  /** The broker epoch in the request, or -1 if it has none. */
  readonly #epoch: number
  /** Undefined if no throttle rate is set. */
  readonly #throttle: ReplicationQuotaManager | undefined

  constructor(node: Node, id: number, epoch: number) {
    this.#node = node
    this.#id = id
    this.#epoch = epoch
    const broker = node.metadata.image().brokers.get(id)
    this.isStale = epoch !== -1 && broker?.fenced === false && broker.epoch > epoch
    if (node.leaderThrottle.hasRateLimit()) this.#throttle = node.leaderThrottle
  }

  /** Returns an error code if this broker is not a follower of the partition. */
  checkAssignment(partition: Partition, requested: FetchPartition): number {
    if (partition.replicas?.isFollower(this.#id)) return errors.NONE
    // A follower that sends a leader epoch may have been added a moment ago, so it gets an error
    // that makes it retry.
    const mayBeNew = requested.currentLeaderEpoch >= 0
    return mayBeNew ? errors.UNKNOWN_LEADER_EPOCH : errors.NOT_LEADER_OR_FOLLOWER
  }

  /**
   * True if the partition is throttled, the replication throttle is exceeded and this follower is
   * not in the ISR.
   */
  isThrottled(partition: Partition): boolean {
    const throttle = this.#throttle
    if (throttle?.isThrottled(partition) !== true || !throttle.isExceeded()) return false
    return partition.replicas?.assignment.isr.includes(this.#id) !== true
  }

  /** Records that the follower has replicated everything below its fetch offsets. */
  recordProgress(results: readonly PartitionResult[]): void {
    const { scheduler, clock, partitions } = this.#node
    for (const { requested, response } of results) {
      if (response.errorCode !== errors.NONE || response.divergingEpoch !== undefined) continue
      const partition = partitions.get(requested.topic ?? '', requested.partition)
      if (partition?.replicas?.isFollower(this.#id) !== true) continue
      const { fetchOffset: offset, logStartOffset } = requested
      const fetch = { replicaId: this.#id, brokerEpoch: this.#epoch, offset, logStartOffset }
      partition.recordFollowerFetch(fetch, clock.monotonic())
      scheduler.dirty(partition)
      this.#node.replicaFetched(partition)
    }
  }

  /** Counts the records of throttled partitions against the replication throttle. */
  countThrottledBytes(results: readonly PartitionResult[]): void {
    const throttle = this.#throttle
    if (throttle === undefined) return
    for (const { requested, records } of results) {
      if (records === null || requested.topic === null) continue
      const replica = { topic: requested.topic, index: requested.partition }
      if (throttle.isThrottled(replica)) throttle.record(records.byteLength)
    }
  }
}

/**
 * Whether the response advances a follower's log start offset. DeleteRecords and the follower's
 * return to the ISR wait for that.
 */
export function advancesLogStart(
  requested: FetchPartition,
  { logStartOffset = -1 }: PartitionResponse,
): boolean {
  return (
    requested.fetchOffset >= logStartOffset &&
    hasDeletedRecords(requested.logStartOffset, logStartOffset)
  )
}
