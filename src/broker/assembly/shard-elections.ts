// Which shards of a coordinator live here: one for each partition of its internal topic that this
// broker leads. A shard goes on through new leader epochs and is resigned with its topic. A topic
// that was deleted and made again has new partitions with the old numbers and epochs.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { ShardLog } from '../coordinator/shard-log.ts'
import type { Partition } from '../partition/partition.ts'
import { PartitionShardLog } from '../partition/shard-log.ts'
import type { Turn } from '../partition/turn.ts'

interface Led {
  readonly partition: Partition
  leaderEpoch: number
  /** How often it stopped soon after an election: each time it waits longer before the next one. */
  stops: number
  /** Monotonic time of the last election. */
  electedAt: number
}

const FIRST_WAIT_MS = 100
const LONGEST_WAIT_MS = 60_000

export interface ElectionParts {
  readonly shards: {
    elect(partition: number, log: ShardLog): void
    goOn(partition: number): void
    resign(partition: number): void
  }
  readonly turn: Turn
  readonly clock: Clock
  readonly deadlines: Deadlines
}

export class ShardElections {
  readonly #parts: ElectionParts
  readonly #led = new Map<number, Led>()

  constructor(parts: ElectionParts) {
    this.#parts = parts
  }

  /** `partitions` of the internal topic are led here now, and no others. */
  follow(partitions: readonly Partition[]): void {
    const gone = new Set(this.#led.keys())
    for (const partition of partitions) {
      const { index, leaderEpoch } = partition
      gone.delete(index)
      const led = this.#led.get(index)
      if (led?.partition !== partition) {
        this.#elect({ partition, leaderEpoch, stops: 0, electedAt: 0 })
      } else if (led.leaderEpoch !== leaderEpoch) {
        led.leaderEpoch = leaderEpoch
        this.#parts.shards.goOn(index)
      }
    }
    for (const index of gone) {
      this.#led.delete(index)
      this.#parts.shards.resign(index)
    }
  }

  /**
   * The shard broke an invariant or could not read its log, and has resigned. Its log is the truth,
   * so it is loaded again after a while: one request that it cannot take must not end the others.
   */
  stopped(index: number): void {
    const led = this.#led.get(index)
    if (led === undefined) return
    const { clock, deadlines } = this.#parts
    const now = clock.monotonic()
    if (now - led.electedAt > LONGEST_WAIT_MS) led.stops = 0
    const wait = Math.min(FIRST_WAIT_MS * 2 ** led.stops++, LONGEST_WAIT_MS)
    deadlines.set(now + wait, () => {
      const isStillOurs = this.#led.get(index) === led && led.partition.state === 'leader'
      if (isStillOurs) this.#elect(led)
    })
  }

  #elect(led: Led): void {
    const { shards, turn, clock } = this.#parts
    const { partition } = led
    led.electedAt = clock.monotonic()
    this.#led.set(partition.index, led)
    shards.elect(partition.index, new PartitionShardLog(partition, turn))
  }

  /** The partition was fenced, or its log truncated while it was elected, and serves again: its
   * shard loads what the log holds now. */
  reopened(partition: Partition): void {
    const led = this.#led.get(partition.index)
    const { leaderEpoch, state } = partition
    if (led?.partition === partition) this.#elect(led)
    else if (state === 'leader') this.#elect({ partition, leaderEpoch, stops: 0, electedAt: 0 })
  }

  /** Nothing can be committed there any more: whoever waits for that is told. */
  fenced(partition: Partition): void {
    if (this.#led.get(partition.index)?.partition === partition) {
      this.#parts.shards.resign(partition.index)
    }
  }
}
