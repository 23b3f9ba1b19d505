// The group coordinator of this broker: the shards that it leads, one per partition of
// __consumer_offsets, and which of them a group belongs to.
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
  /** Read at every decision, so that a changed setting counts at once. */
  settings(): GroupSettings
  /** As `settings`. */
  cluster(): ClusterView
  /** Partitions of __consumer_offsets, or how many it would be created with. */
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

  /** Asks the shard of the group; `answered` is called once, possibly before this returns. */
  ask<Kind extends keyof Exchange>(
    kind: Kind,
    groupId: string,
    question: Question<Kind>,
    answered: Answered<Kind>,
  ): void {
    this.askShard(kind, this.partitionOf(groupId), question, answered)
  }

  /** As `ask`, of one partition of __consumer_offsets. */
  askShard<Kind extends keyof Exchange>(
    kind: Kind,
    partition: number,
    question: Question<Kind>,
    answered: Answered<Kind>,
  ): void {
    const input = (token: number): GroupInput => ({ kind, token, ...question }) as GroupRequest
    this.#shards.ask(partition, input, answered)
  }

  /** Groups of all shards; COORDINATOR_LOAD_IN_PROGRESS while any of them is loading. */
  list(question: Question<'list'>, answered: Answered<'list'>): void {
    this.#shards.list((token) => ({ kind: 'list', token, ...question }), answered)
  }

  /** The partition of __consumer_offsets that holds the group. */
  partitionOf(groupId: string): number {
    return partitionFor(groupId, this.#options.partitionCount())
  }

  /** A client connection is gone: its members may be ghosts now. */
  connectionClosed(connection: number): void {
    this.#shards.tellAll({ kind: 'connection-closed', connection }, ({ soft }) =>
      soft.presence.byConnection.has(connection),
    )
  }

  /** Removes committed offsets that are too old, and groups that have none left. */
  expire(): void {
    this.#shards.fire(timerKey('expiry'))
  }

  /** Committed offsets of deleted topics become tombstones. */
  topicsDeleted(topics: readonly DeletedTopic[]): void {
    this.#shards.tellAll({ kind: 'topics-deleted', topics })
  }

  /** The same for topics that stay, without their records. */
  topicsCleared(topics: readonly DeletedTopic[]): void {
    this.#shards.tellAll({ kind: 'topics-cleared', topics })
  }
}
