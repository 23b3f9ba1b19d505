// Manages the shards of a broker's coordinators. Each coordinator has an internal topic with one
// shard per partition, and a shard runs on the leader of its partition.
import type { Partition } from '../partition/partition.ts'
import type { ReplicaManager } from '../partition/replica-manager.ts'
import { type ShardElectionDeps, ShardElections } from './shard-elections.ts'
import type { BrokerEnvironment } from './environment.ts'

export class CoordinatorShards {
  readonly #env: BrokerEnvironment
  readonly #partitions: ReplicaManager
  /** The shard elections of each coordinator, keyed by the name of its internal topic. */
  readonly #elections = new Map<string, ShardElections>()

  constructor(env: BrokerEnvironment, partitions: ReplicaManager) {
    this.#env = env
    this.#partitions = partitions
  }

  add(topic: string, shards: ShardElectionDeps['shards']): void {
    this.#elections.set(topic, new ShardElections({ ...this.#env, shards }))
  }

  /** Starts a shard for each partition of the coordinators' topics that this broker leads. */
  start(): void {
    this.updateShards(this.#elections.keys())
  }

  /** Updates the shards after the metadata of these topics has changed. */
  updateShards(topics: Iterable<string>): void {
    for (const topic of topics)
      this.#elections.get(topic)?.updateShards(this.#partitions.ofTopic(topic))
  }

  /**
   * Returns the callback that the coordinator of `topic` calls when a shard violates an invariant
   * or cannot read its log.
   */
  failureHandlerFor(topic: string): (partition: number, error: unknown) => void {
    return (partition, error) => {
      this.#env.log.error(`the coordinator of ${topic}-${partition} stopped: ${String(error)}`)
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
