// Manages this broker's share partitions, one for each share group and partition that the broker
// leads. A share partition is created by the first ShareFetch. It ends when the broker loses
// leadership of the partition. After the group's last share session on this broker, it finishes its
// writes, and the next session reads the stored state again.
import { errors } from '../../../protocol/errors.ts'
import type { SliceQueue } from '../../../base/slices.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import type { Partition } from '../partition/partition.ts'
import type { ReadWaiter } from '../partition/purgatory.ts'
import type { PersisterError, ShareState } from './persister.ts'
import { ShareLeader, type ShareLeaderDependencies } from './share-leader.ts'
import { partitionKey } from './share-sessions.ts'
import { startOffsetFor } from './start-offset.ts'

export interface SharePartitionManagerOptions extends ShareLeaderDependencies {
  /** Returns the group's `share.auto.offset.reset` setting. */
  resetOf(groupId: string): string
  /** Returns the offset at which the group starts despite that setting, and never before. */
  fixedStartOf?(groupId: string, partition: Partition): number | undefined
  /** The queue that runs long offset searches in time slices. */
  readonly searches: Pick<SliceQueue, 'add'>
}

interface SharePartitionEntry extends ReadWaiter {
  readonly partition: Partition
  leaderEpoch(): number
  readonly leader: ShareLeader
}

export class SharePartitionManager {
  readonly #options: SharePartitionManagerOptions
  /** The share partitions, by group id and then by topic id and partition index. */
  readonly #groups = new Map<string, Map<string, SharePartitionEntry>>()

  constructor(options: SharePartitionManagerOptions) {
    this.#options = options
  }

  /**
   * Returns the group's share leader for a partition that this broker leads, creating it if
   * necessary.
   */
  open(groupId: string, partition: Partition): ShareLeader {
    const key = partitionKey(partition.topicId, partition.index)
    const led = this.#groups.get(groupId)?.get(key)
    const leader = led?.leaderEpoch() === partition.leaderEpoch ? led.leader : undefined
    if (leader?.resume() === true) return leader
    this.#end(groupId, key)
    return this.#createLeader(groupId, partition, leader?.unwrittenStart)
  }

  find(groupId: string, topicId: Uuid, index: number): ShareLeader | undefined {
    return this.#groups.get(groupId)?.get(partitionKey(topicId, index))?.leader
  }

  /**
   * Releases the records that a departed member had acquired, so that other members can get them.
   */
  release(groupId: string, memberId: string): void {
    for (const { leader } of this.#groups.get(groupId)?.values() ?? []) leader.release(memberId)
  }

  /** Closes the group's share partitions, after its last session on this broker has ended. */
  close(groupId: string): void {
    for (const { leader } of this.#groups.get(groupId)?.values() ?? []) leader.close()
  }

  /** Drops the unwritten start offsets of the group's closed share partitions. */
  forgetStartOffsets(groupId: string): void {
    for (const { leader } of this.#groups.get(groupId)?.values() ?? []) leader.forgetStartOffset()
  }

  #createLeader(groupId: string, partition: Partition, earlierStart?: ShareState): ShareLeader {
    const { topicId, index } = partition
    let epoch = partition.leaderEpoch
    // A reassignment starts a new epoch under the same leader. If an epoch was skipped, another
    // broker may have led the partition and changed the state.
    const leaderEpoch = (): number =>
      partition.leaderEpoch === epoch + 1 && partition.check(-1) === errors.NONE ? ++epoch : epoch
    const key = partitionKey(topicId, index)
    let isLost = false
    const leader = new ShareLeader(
      {
        groupId,
        topicId,
        partition: index,
        get leaderEpoch() {
          return leaderEpoch()
        },
        earlierStart,
        endOffset: () => partition.log.logEndOffset,
        fixedStart: () => this.#options.fixedStartOf?.(groupId, partition),
        findStart: (found) => this.#findStart(groupId, partition, found),
        mayStartAdvance: () => this.#options.resetOf(groupId) !== 'earliest',
        lost: () => {
          isLost = true
          // A write can fail after a new share leader has replaced this one. Do not close the
          // replacement.
          if (this.find(groupId, topicId, index)?.failure !== null) this.#end(groupId, key)
        },
      },
      this.#options,
    )
    const led = {
      partition,
      leaderEpoch,
      leader,
      readable: () => {
        const errorCode = partition.check(leaderEpoch())
        if (errorCode === errors.NONE) leader.logChanged()
        else if (!isOutOfResources(partition, errorCode)) this.#end(groupId, key)
      },
    }
    if (isLost) return leader
    const group = this.#groups.get(groupId) ?? new Map<string, SharePartitionEntry>()
    this.#groups.set(groupId, group.set(key, led))
    partition.awaitRecords(led)
    return leader
  }

  #findStart(
    groupId: string,
    partition: Partition,
    found: (offset: number | PersisterError) => void,
  ): void {
    const fixed = this.#options.fixedStartOf?.(groupId, partition)
    if (fixed !== undefined) return found(Math.max(fixed, partition.log.logStartOffset))
    const steps = startOffsetFor(
      partition,
      this.#options.resetOf(groupId),
      this.#options.clock.now(),
    )
    const next = (): IteratorResult<void, number> => steps.next()
    const search = function* (): Generator<void, void> {
      for (;;) {
        const step = partition.guardRead<ReturnType<typeof next> | number>(next, (code) => code)
        if (typeof step === 'number') return found({ errorCode: step, errorMessage: null })
        if (step.done === true) return found(step.value)
        yield
      }
    }
    const steady = search()
    // Most searches finish in one step and need not be queued.
    if (steady.next().done !== true) this.#options.searches.add(steady)
  }

  #end(groupId: string, key: string): void {
    const group = this.#groups.get(groupId)
    const led = group?.get(key)
    if (group === undefined || led === undefined) return
    group.delete(key)
    if (group.size === 0) this.#groups.delete(groupId)
    led.partition.removeWaiter(led)
    led.leader.stop()
  }
}

/**
 * Returns whether the log failed only because a resource, such as disk space, ran out. It will
 * resume with all its data, so members keep their acquired records.
 */
function isOutOfResources({ log }: Partition, errorCode: number): boolean {
  return errorCode === errors.KAFKA_STORAGE_ERROR && shortageOf(log.failure) !== undefined
}
