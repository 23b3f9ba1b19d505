// Holds the partitions whose logs have yet to be opened. A new topic may add thousands in one tick.
import { getOrCreate } from '../../../base/maps.ts'
import type { Uuid } from '../../../base/uuid.ts'

export interface UnopenedPartition<Limits, Role> {
  readonly topic: string
  readonly topicId: Uuid
  readonly index: number
  readonly leaderEpoch: number
  readonly role: Role | undefined
  readonly limits: Limits
}

interface Waiting<Role> {
  readonly leaderEpoch: number
  readonly role: Role | undefined
}

interface Topic<Limits, Role> {
  readonly topicId: Uuid
  readonly partitions: Map<number, Waiting<Role>>
  limits: Limits
}

export class UnopenedPartitions<Limits, Role> {
  readonly #topics = new Map<string, Topic<Limits, Role>>()

  get isEmpty(): boolean {
    return this.#topics.size === 0
  }

  /** Adds a partition. Adding it again updates its leader epoch and role. */
  add(added: UnopenedPartition<Limits, Role>): void {
    const { topic, topicId, index, leaderEpoch, role, limits } = added
    const waiting = getOrCreate(this.#topics, topic, () => ({
      topicId,
      partitions: new Map(),
      limits,
    }))
    waiting.partitions.set(index, { leaderEpoch, role })
  }

  has(topic: string): boolean {
    return this.#topics.has(topic)
  }

  configure(topic: string, limits: Limits): void {
    const waiting = this.#topics.get(topic)
    if (waiting !== undefined) waiting.limits = limits
  }

  /** Removes all partitions of a deleted topic. */
  removeTopic(topic: string): void {
    this.#topics.delete(topic)
  }

  /** Removes and returns a partition, or returns undefined if it was not waiting. */
  take(topic: string, index: number): UnopenedPartition<Limits, Role> | undefined {
    const waiting = this.#topics.get(topic)
    const partition = waiting?.partitions.get(index)
    if (waiting === undefined || partition === undefined) return undefined
    waiting.partitions.delete(index)
    if (waiting.partitions.size === 0) this.#topics.delete(topic)
    return { topic, topicId: waiting.topicId, index, ...partition, limits: waiting.limits }
  }

  /** Removes and yields the partitions one by one, including any that are added meanwhile. */
  *takeAll(): Generator<UnopenedPartition<Limits, Role>, void> {
    for (const [topic, { partitions }] of this.#topics) {
      for (const index of partitions.keys()) {
        const taken = this.take(topic, index)
        if (taken !== undefined) yield taken
      }
    }
  }
}
