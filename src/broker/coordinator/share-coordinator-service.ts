// This broker's share coordinator. It runs one shard for each partition of __share_group_state that
// the broker leads, and routes each request to the shard that owns the share partition.
import type { Uuid } from '../../../base/uuid.ts'
import { defaultMessage } from '../../../protocol/errors.ts'
import { partitionFor } from './partition-for.ts'
import {
  errorResponse,
  type ShareCallKind,
  type ShareExchange,
  type ShareRequest,
} from './share/messages.ts'
import { shareCodec } from './share/record-codec.ts'
import { coordinatorKey, type SharePartition } from './share/share-partition.ts'
import type { Prune, ShareImage } from './share/shard-state.ts'
import { shareMachine, type ShareTypes } from './share/shard.ts'
import type { ShardLog } from './shard-log.ts'
import { type ShardDependencies, CoordinatorShards } from './shards.ts'

export interface ShareCoordinatorOptions extends ShardDependencies {
  /**
   * Called each time a shard handles a request or event, so that configuration changes take effect
   * immediately.
   */
  image(): ShareImage
  /**
   * Returns the partition count of __share_group_state, or the count that it would be created with.
   */
  partitionCount(): number
  /** Advances the log start offset of a partition of __share_group_state. */
  prune(partition: number, to: Prune): void
}

export class ShareCoordinatorService {
  readonly #options: ShareCoordinatorOptions
  readonly #shards: CoordinatorShards<ShareTypes>

  constructor(options: ShareCoordinatorOptions) {
    this.#options = options
    this.#shards = new CoordinatorShards({
      ...options,
      machine: shareMachine,
      codec: shareCodec,
      image: () => options.image(),
      send: (prune, { partition }) => options.prune(partition, prune),
    })
  }

  elect(partition: number, log: ShardLog): void {
    this.#shards.elect(partition, log)
  }

  onNewLeaderEpoch(partition: number): void {
    this.#shards.onNewLeaderEpoch(partition)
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

  /** Returns the partition of __share_group_state that stores the share partition's state. */
  partitionOf(of: SharePartition): number {
    return partitionFor(coordinatorKey(of), this.#options.partitionCount())
  }

  /**
   * Submits a request to the share partition's shard. The callback is called once, possibly before
   * this method returns.
   */
  submit<Kind extends ShareCallKind>(
    kind: Kind,
    of: SharePartition,
    request: ShareExchange[Kind]['request'],
    onResponse: (response: ShareExchange[Kind]['response']) => void,
  ): void {
    const input = (token: number): ShareRequest => ({ kind, token, of, request }) as ShareRequest
    this.#shards.submit(this.partitionOf(of), input, ({ errorCode, response }) => {
      if (response !== null) return onResponse(response)
      const errorMessage = `Unable to ${ACTIONS[kind]}: ${defaultMessage(errorCode)}`
      onResponse(errorResponse(kind, of.partition, { errorCode, errorMessage }))
    })
  }

  /**
   * Rewrites the snapshots of idle share partitions and prunes superseded records immediately,
   * instead of waiting for the timers.
   */
  prune(): void {
    this.#shards.fireTimer('snapshots')
    this.#shards.fireTimer('prune')
  }

  topicsDeleted(topicIds: readonly Uuid[]): void {
    this.#shards.notifyAll({ kind: 'topics-deleted', topicIds }, ({ hard }) => {
      return hard.partitions.size > 0
    })
  }

  /**
   * Resets the share state of topics that were cleared of their records, so that groups start from
   * the beginning.
   */
  topicsCleared(topicIds: readonly Uuid[]): void {
    this.#shards.notifyAll({ kind: 'topics-cleared', topicIds }, ({ hard }) => {
      return hard.partitions.size > 0
    })
  }
}

const ACTIONS: { readonly [Kind in ShareCallKind]: string } = {
  initialize: 'initialize share group state',
  read: 'read share group state',
  write: 'write share group state',
  delete: 'delete share group state',
  summary: 'read share group state summary',
}
