// This broker's group coordinator. It runs one shard for each partition of __consumer_offsets that
// the broker leads, and routes each request to the shard that owns the group.
import type { Caller, Exchange, GroupRequest } from './group/messages.ts'
import { groupCodec } from './group/record-codec.ts'
import type { GroupSettings } from './group/settings.ts'
import { type ClusterView, type DeletedTopic, timerKey } from './group/shard-state.ts'
import { type GroupInput, groupMachine, type GroupTypes } from './group/shard.ts'
import { partitionFor } from './partition-for.ts'
import type { ShardLog } from './shard-log.ts'
import { type Outcome, type ShardSurroundings, Shards } from './shards.ts'

export type { Outcome } from './shards.ts'

export interface GroupCoordinatorOptions extends ShardSurroundings {
  /** Called for every decision, so that configuration changes take effect immediately. */
  settings(): GroupSettings
  /** Called for every decision, so that metadata changes take effect immediately. */
  cluster(): ClusterView
  /**
   * Returns the partition count of __consumer_offsets, or the count that it would be created with.
   */
  partitionCount(): number
}

interface Question<Kind extends keyof Exchange> {
  readonly caller: Caller
  readonly request: Exchange[Kind]['request']
}

type Answered<Kind extends keyof Exchange> = (outcome: Outcome<Exchange[Kind]['reply']>) => void

export class GroupCoordinator {
  readonly #options: GroupCoordinatorOptions
  readonly #shards: Shards<GroupTypes>

  constructor(options: GroupCoordinatorOptions) {
    this.#options = options
    this.#shards = new Shards({
      ...options,
      machine: groupMachine,
      codec: groupCodec,
      image: () => ({ settings: options.settings(), cluster: options.cluster() }),
    })
  }

  settings(): GroupSettings {
    return this.#options.settings()
  }

  elect(partition: number, log: ShardLog): void {
    this.#shards.elect(partition, log)
  }

  goOn(partition: number): void {
    this.#shards.goOn(partition)
  }

  resign(partition: number): void {
    this.#shards.resign(partition)
  }

  stop(): void {
    this.#shards.stop()
  }

  committed(): void {
    this.#shards.committed()
  }

  /**
   * Submits a request to the group's shard. The callback is called once, possibly before this
   * method returns.
   */
  ask<Kind extends keyof Exchange>(
    kind: Kind,
    groupId: string,
    question: Question<Kind>,
    answered: Answered<Kind>,
  ): void {
    this.askShard(kind, this.partitionOf(groupId), question, answered)
  }

  /**
   * Submits a request to the shard for the given partition of __consumer_offsets. The callback is
   * called once, possibly before this method returns.
   */
  askShard<Kind extends keyof Exchange>(
    kind: Kind,
    partition: number,
    question: Question<Kind>,
    answered: Answered<Kind>,
  ): void {
    const input = (token: number): GroupInput => ({ kind, token, ...question }) as GroupRequest
    this.#shards.ask(partition, input, answered)
  }

  /**
   * Lists the groups of all shards. Fails with COORDINATOR_LOAD_IN_PROGRESS while any shard is
   * loading.
   */
  list(question: Question<'list'>, answered: Answered<'list'>): void {
    this.#shards.list((token) => ({ kind: 'list', token, ...question }), answered)
  }

  /** Returns the partition of __consumer_offsets that stores the group. */
  partitionOf(groupId: string): number {
    return partitionFor(groupId, this.#options.partitionCount())
  }

  /**
   * Notifies the shards that a client connection has closed, so that they can evict ghost members.
   */
  connectionClosed(connection: number): void {
    this.#shards.tellAll({ kind: 'connection-closed', connection }, ({ soft }) =>
      soft.presence.byConnection.has(connection),
    )
  }

  /** Removes expired offsets, and empty groups that have no offsets left. */
  expire(): void {
    this.#shards.fire(timerKey('expiry'))
  }

  /** Writes tombstones for the committed offsets of deleted topics. */
  topicsDeleted(topics: readonly DeletedTopic[]): void {
    this.#shards.tellAll({ kind: 'topics-deleted', topics })
  }

  /**
   * Writes tombstones for the committed offsets of topics that still exist but were cleared of
   * their records.
   */
  topicsCleared(topics: readonly DeletedTopic[]): void {
    this.#shards.tellAll({ kind: 'topics-cleared', topics })
  }
}
