// The client that asks the coordinators of a share group where it stands. What they have written
// down decides whether a record whose acknowledgement was refused is done.
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { ReadShareGroupState } from '../../../protocol/api/84-read-share-group-state.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { coordinatorOf } from '../../client/admin.ts'
import { type SharePlace, sharePlaces } from '../../client/share-offsets.ts'
import type { ShareLedger } from '../checks/share-ledger.ts'

const LOOK_MS = 2000
const SHARE = 2

export interface ShareClerkOptions {
  readonly client: Client
  readonly group: string
  readonly topic: string
  readonly ledger: ShareLedger
}

export class ShareClerk {
  /** By partition; absent where the group has no start. */
  places: ReadonlyMap<number, SharePlace> = new Map()
  /** It reads whole states too. Not while faults last: a read fences former leaders. */
  isThorough = false
  readonly #options: ShareClerkOptions

  constructor(options: ShareClerkOptions) {
    this.#options = options
    void this.#goOn()
  }

  async #goOn(): Promise<void> {
    for (;;) {
      await this.#options.client.sleep(LOOK_MS)
      // A broker that is away: the next look asks again.
      await this.#look().catch(() => undefined)
    }
  }

  async #look(): Promise<void> {
    const { client, group, topic, ledger } = this.#options
    const found = await sharePlaces(client, [group], await coordinatorOf(client, group))
    this.places = found.get(group)?.get(topic) ?? new Map()
    for (const [partition, { start, lag }] of this.places) {
      ledger.written(partition, { startOffset: start, stateBatches: [] })
      if (this.isThorough && lag === 0) await this.#read(partition)
    }
  }

  async #read(partition: number): Promise<void> {
    const { client, group: groupId, topic, ledger } = this.#options
    client.forget(topic)
    const { topicId, partitions } = await client.topic(topic)
    const { leaderEpoch } = partitions.find((one) => one.partitionIndex === partition)!
    const coordinatorKeys = [`${groupId}:${topicId}:${partition}`]
    const { coordinators } = await client.send(FindCoordinator, { keyType: SHARE, coordinatorKeys })
    const draft = { groupId, topics: [{ topicId, partitions: [{ partition, leaderEpoch }] }] }
    const reply = await client.send(ReadShareGroupState, draft, { to: coordinators[0]!.nodeId })
    const state = reply.results[0]?.partitions[0]
    if (state?.errorCode === errors.NONE) ledger.written(partition, state)
  }
}
