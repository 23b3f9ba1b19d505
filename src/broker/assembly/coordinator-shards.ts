// The coordinators of a broker, each with the internal topic whose partitions hold the logs of its
// shards. A shard lives where its partition is led.
import type { Partition } from '../partition/partition.ts'
import type { Partitions } from '../partition/partitions.ts'
import { type ElectionParts, ShardElections } from './shard-elections.ts'
import type { Surroundings } from './surroundings.ts'

export class CoordinatorShards {
  readonly #on: Surroundings
  readonly #partitions: Partitions
  /** By internal topic. */
  readonly #elections = new Map<string, ShardElections>()

  constructor(on: Surroundings, partitions: Partitions) {
    this.#on = on
    this.#partitions = partitions
  }

  add(topic: string, shards: ElectionParts['shards']): void {
    this.#elections.set(topic, new ShardElections({ ...this.#on, shards }))
  }

  /** Elects the shards of all partitions that are led here. */
  start(): void {
    this.follow(this.#elections.keys())
  }

  /** The metadata changed these topics. */
  follow(topics: Iterable<string>): void {
    for (const topic of topics) this.#elections.get(topic)?.follow(this.#partitions.ofTopic(topic))
  }

  /** For the coordinator of `topic`: its shard broke an invariant, or could not read its log. */
  failedIn(topic: string): (partition: number, error: unknown) => void {
    return (partition, error) => {
      this.#on.log.error(`the coordinator of ${topic}-${partition} stopped: ${String(error)}`)
      this.#elections.get(topic)?.stopped(partition)
    }
  }

  fenced(partition: Partition): void {
    this.#elections.get(partition.topic)?.fenced(partition)
  }

  reopened(partition: Partition): void {
    this.#elections.get(partition.topic)?.reopened(partition)
  }
}
