// Polls the coordinators for a share group's offsets and state. The persisted state determines
// whether a record whose acknowledgement failed is finished.
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { ReadShareGroupState } from '../../../protocol/api/84-read-share-group-state.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import {
  type SharePartitionOffset,
  listShareGroupOffsets,
} from '../../client/admin/share-offsets.ts'
import { coordinatorOf } from '../../client/connection/coordinator.ts'
import type { ShareLedger } from '../checks/share-ledger.ts'

const POLL_MS = 2000
const SHARE = 2

export interface ShareStatePollerOptions {
  readonly client: Client
  readonly group: string
  readonly topic: string
  readonly ledger: ShareLedger
}

export class ShareStatePoller {
  /** The start offset and lag of each partition. Partitions without a start offset are absent. */
  places: ReadonlyMap<number, SharePartitionOffset> = new Map()
  /**
   * Whether to also read the full share state. This is disabled during faults, because a read
   * fences former leaders.
   */
  isThorough = false
  readonly #options: ShareStatePollerOptions

  constructor(options: ShareStatePollerOptions) {
    this.#options = options
    void this.#pollLoop()
  }

  async #pollLoop(): Promise<void> {
    for (;;) {
      await this.#options.client.sleep(POLL_MS)
      // If a broker is unavailable, the next poll tries again.
      await this.#poll().catch(() => undefined)
    }
  }

  async #poll(): Promise<void> {
    const { client, group, topic, ledger } = this.#options
    const found = await listShareGroupOffsets(client, [group], await coordinatorOf(client, group))
    this.places = found.get(group)?.get(topic) ?? new Map()
    for (const [partition, { offset, lag }] of this.places) {
      ledger.written(partition, { startOffset: offset, stateBatches: [] })
      if (this.isThorough && lag === 0) await this.#read(partition)
    }
  }

  async #read(partition: number): Promise<void> {
    const { client, group: groupId, topic, ledger } = this.#options
    client.invalidateTopic(topic)
    const { topicId, partitions } = await client.topic(topic)
    const { leaderEpoch } = partitions.find((one) => one.partitionIndex === partition)!
    const coordinatorKeys = [`${groupId}:${topicId}:${partition}`]
    const { coordinators } = await client.send(FindCoordinator, { keyType: SHARE, coordinatorKeys })
    const draft = { groupId, topics: [{ topicId, partitions: [{ partition, leaderEpoch }] }] }
    const response = await client.send(ReadShareGroupState, draft, { to: coordinators[0]!.nodeId })
    const state = response.results[0]?.partitions[0]
    if (state?.errorCode === errors.NONE) ledger.written(partition, state)
  }
}
