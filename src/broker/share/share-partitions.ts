// The share partitions of this broker: one for each group that reads a partition led here, from its
// first ShareFetch on. They end with the leadership of their partition, and with the last session
// of their group.
import { errors } from '../../../protocol/errors.ts'
import type { SliceQueue } from '../../../base/slices.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import type { Partition } from '../partition/partition.ts'
import type { ReadWaiter } from '../partition/waiters.ts'
import type { PersisterError } from './persister.ts'
import { ShareLeader, type ShareSurroundings } from './share-leader.ts'
import { partitionKey } from './share-sessions.ts'
import { startOffsetFor } from './start-offset.ts'

export interface SharePartitionsOptions extends ShareSurroundings {
  /** `share.auto.offset.reset` of the group. */
  resetOf(groupId: string): string
  /** Where long searches take their steps. */
  readonly searches: Pick<SliceQueue, 'add'>
}

interface Led extends ReadWaiter {
  readonly partition: Partition
  readonly leaderEpoch: number
  readonly leader: ShareLeader
}

export class SharePartitions {
  readonly #options: SharePartitionsOptions
  /** By group, then by topic id and index. */
  readonly #groups = new Map<string, Map<string, Led>>()

  constructor(options: SharePartitionsOptions) {
    this.#options = options
  }

  /** `partition` is led by this broker. */
  open(groupId: string, partition: Partition): ShareLeader {
    const key = partitionKey(partition.topicId, partition.index)
    const led = this.#groups.get(groupId)?.get(key)
    if (led?.leaderEpoch === partition.leaderEpoch) return led.leader
    this.#end(groupId, key)
    return this.#lead(groupId, partition)
  }

  find(groupId: string, topicId: Uuid, index: number): ShareLeader | undefined {
    return this.#groups.get(groupId)?.get(partitionKey(topicId, index))?.leader
  }

  /** The member is gone: others get what it had acquired. */
  release(groupId: string, memberId: string): void {
    for (const { leader } of this.#groups.get(groupId)?.values() ?? []) leader.release(memberId)
  }

  /** Nobody of the group is left here. */
  close(groupId: string): void {
    for (const [key] of this.#groups.get(groupId) ?? []) this.#end(groupId, key)
  }

  #lead(groupId: string, partition: Partition): ShareLeader {
    const { topicId, index, leaderEpoch } = partition
    const key = partitionKey(topicId, index)
    let isLost = false
    const leader = new ShareLeader(
      {
        groupId,
        topicId,
        partition: index,
        leaderEpoch,
        endOffset: () => partition.log.logEndOffset,
        findStart: (found) => this.#findStart(groupId, partition, found),
        startMoves: () => this.#options.resetOf(groupId) !== 'earliest',
        lost: () => {
          isLost = true
          // The answer to a write may come when a successor has its place.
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
        const errorCode = partition.check(leaderEpoch)
        if (errorCode === errors.NONE) leader.logChanged()
        else if (!isStarved(partition, errorCode)) this.#end(groupId, key)
      },
    }
    if (isLost) return leader
    const group = this.#groups.get(groupId) ?? new Map<string, Led>()
    this.#groups.set(groupId, group.set(key, led))
    partition.awaitRecords(led)
    return leader
  }

  #findStart(
    groupId: string,
    partition: Partition,
    found: (offset: number | PersisterError) => void,
  ): void {
    const steps = startOffsetFor(
      partition,
      this.#options.resetOf(groupId),
      this.#options.clock.now(),
    )
    const next = (): IteratorResult<void, number> => steps.next()
    const search = function* (): Generator<void, void> {
      for (;;) {
        const step = partition.reading<ReturnType<typeof next> | number>(next, (code) => code)
        if (typeof step === 'number') return found({ errorCode: step, errorMessage: null })
        if (step.done === true) return found(step.value)
        yield
      }
    }
    const steady = search()
    // Most need one step.
    if (steady.next().done !== true) this.#options.searches.add(steady)
  }

  #end(groupId: string, key: string): void {
    const group = this.#groups.get(groupId)
    const led = group?.get(key)
    if (group === undefined || led === undefined) return
    group.delete(key)
    if (group.size === 0) this.#groups.delete(groupId)
    led.partition.forget(led)
    led.leader.stop()
  }
}

/** For want of room: its log will go on with all that it has, and members keep their records. */
function isStarved({ log }: Partition, errorCode: number): boolean {
  return errorCode === errors.KAFKA_STORAGE_ERROR && shortageOf(log.failure) !== undefined
}
