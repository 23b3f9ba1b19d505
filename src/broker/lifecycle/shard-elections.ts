// Tracks which shards of a coordinator run on this broker: one for each partition of its internal
// topic that the broker leads. A shard keeps running when the leader epoch changes, and resigns
// when its topic is deleted. Partitions are compared by identity, because a recreated topic reuses
// the old partition numbers and epochs.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { ShardLog } from '../coordinator/shard-log.ts'
import type { Partition } from '../partition/partition.ts'
import { PartitionShardLog } from '../partition/shard-log.ts'
import type { TickScheduler } from '../partition/tick-scheduler.ts'

interface LedShard {
  readonly partition: Partition
  leaderEpoch: number
  /**
   * The number of times that the shard failed soon after an election. The backoff before the next
   * election doubles each time.
   */
  stops: number
  /** Monotonic time of the last election. */
  electedAt: number
}

const INITIAL_BACKOFF_MS = 100
const MAX_BACKOFF_MS = 60_000

export interface ShardElectionDeps {
  readonly shards: {
    elect(partition: number, log: ShardLog): void
    onNewLeaderEpoch(partition: number): void
    resign(partition: number): void
  }
  readonly scheduler: TickScheduler
  readonly clock: Clock
  readonly deadlines: Deadlines
}

export class ShardElections {
  readonly #deps: ShardElectionDeps
  readonly #ledShards = new Map<number, LedShard>()

  constructor(deps: ShardElectionDeps) {
    this.#deps = deps
  }

  /**
   * Updates the shards so that they match `partitions`, the partitions of the internal topic that
   * this broker now leads.
   */
  updateShards(partitions: readonly Partition[]): void {
    const gone = new Set(this.#ledShards.keys())
    for (const partition of partitions) {
      const { index, leaderEpoch } = partition
      gone.delete(index)
      const led = this.#ledShards.get(index)
      if (led?.partition !== partition) {
        this.#elect({ partition, leaderEpoch, stops: 0, electedAt: 0 })
      } else if (led.leaderEpoch !== leaderEpoch) {
        led.leaderEpoch = leaderEpoch
        this.#deps.shards.onNewLeaderEpoch(index)
      }
    }
    for (const index of gone) {
      this.#ledShards.delete(index)
      this.#deps.shards.resign(index)
    }
  }

  /**
   * Handles a shard that resigned because it violated an invariant or could not read its log. The
   * shard is reloaded from its log after a backoff, so that one bad request does not disable it
   * permanently.
   */
  stopped(index: number): void {
    const led = this.#ledShards.get(index)
    if (led === undefined) return
    const { clock, deadlines } = this.#deps
    const now = clock.monotonic()
    if (now - led.electedAt > MAX_BACKOFF_MS) led.stops = 0
    const wait = Math.min(INITIAL_BACKOFF_MS * 2 ** led.stops++, MAX_BACKOFF_MS)
    deadlines.set(now + wait, () => {
      const isStillOurs = this.#ledShards.get(index) === led && led.partition.state === 'leader'
      if (isStillOurs) this.#elect(led)
    })
  }

  #elect(led: LedShard): void {
    const { shards, scheduler, clock } = this.#deps
    const { partition } = led
    led.electedAt = clock.monotonic()
    this.#ledShards.set(partition.index, led)
    shards.elect(partition.index, new PartitionShardLog(partition, scheduler))
  }

  /**
   * Reloads the shard after its partition has come back online, or after its log was truncated
   * while the shard was running.
   */
  reopened(partition: Partition): void {
    const led = this.#ledShards.get(partition.index)
    const { leaderEpoch, state } = partition
    if (led?.partition === partition) this.#elect(led)
    else if (state === 'leader') this.#elect({ partition, leaderEpoch, stops: 0, electedAt: 0 })
  }

  /**
   * Resigns the shard of a partition whose log has failed, which fails the requests that are
   * waiting for a commit.
   */
  fenced(partition: Partition): void {
    if (this.#ledShards.get(partition.index)?.partition === partition) {
      this.#deps.shards.resign(partition.index)
    }
  }
}
