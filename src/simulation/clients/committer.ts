// A client that commits growing offsets for its group, one after the other, and reads them back.
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { errors } from '../../../protocol/errors.ts'
import type { SimulatedClient } from './client.ts'

export class SimulatedCommitter {
  readonly group: string
  readonly #client: SimulatedClient
  #coordinator = -1
  #sent = 0
  /** The last offset that was acknowledged. */
  acknowledged = -1
  /** Offsets whose requests got no answer: one that was late may replace a newer one, as in Apache
   * Kafka for a group without members. */
  readonly #unknown = new Set<number>()
  #isBusy = false
  /** No more commits: what is stored is read once more. */
  #isLast = false
  /** What the coordinator said in the end. */
  found: number | undefined

  constructor(client: SimulatedClient) {
    this.#client = client
    this.group = `group-${client.id}`
  }

  commit(): void {
    if (this.#isBusy || this.#isLast) return
    this.#isBusy = true
    this.#find(() => this.#commit())
  }

  /** Reads the committed offset until the coordinator says it. */
  finish(): void {
    this.#isLast = true
    if (!this.#isBusy) this.#find(() => this.#read())
  }

  /** What is wrong with what was found. */
  complaint(): string | undefined {
    const { found, acknowledged } = this
    if (found === acknowledged || this.#unknown.has(found ?? -1)) return undefined
    return `${this.group} has the offset ${found}, ${acknowledged} was acknowledged`
  }

  #find(then: () => void): void {
    if (this.#coordinator >= 0) return then()
    const client = this.#client
    if (client.topicId === '') return client.findLeaders(() => this.#find(then))
    const draft = (version: number) =>
      version >= 4 ? { coordinatorKeys: [this.group] } : { key: this.group }
    client.call(client.anyNode(), { api: FindCoordinator, draft }, (reply) => {
      const found = reply?.coordinators[0]
      if (found?.errorCode === errors.NONE) this.#coordinator = found.nodeId
      if (this.#coordinator >= 0) then()
      else client.later(() => this.#find(then))
    })
  }

  #commit(): void {
    const { topic, topicId } = this.#client
    const committedOffset = ++this.#sent
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: null }]
    const draft = (version: number) => ({
      groupId: this.group,
      topics: [{ ...(version >= 10 ? { topicId } : { name: topic }), partitions }],
    })
    this.#client.call(this.#coordinator, { api: OffsetCommit, draft }, (reply) => {
      this.#isBusy = false
      const errorCode = reply?.topics[0]?.partitions[0]?.errorCode
      if (errorCode === errors.NONE) this.acknowledged = committedOffset
      else {
        // NOT_COORDINATOR also comes to those whose records may still be committed.
        this.#unknown.add(committedOffset)
        this.#coordinator = -1
      }
      if (this.#isLast) this.finish()
    })
  }

  #read(): void {
    const { topic, topicId } = this.#client
    const draft = (version: number) => {
      const named = version >= 10 ? { topicId } : { name: topic }
      const topics = [{ ...named, partitionIndexes: [0] }]
      return { groups: [{ groupId: this.group, topics }], requireStable: false }
    }
    this.#client.call(this.#coordinator, { api: OffsetFetch, draft }, (reply) => {
      const group = reply?.groups[0]
      if (group?.errorCode === errors.NONE) {
        this.found = group.topics[0]?.partitions[0]?.committedOffset ?? -1
        return
      }
      this.#coordinator = -1
      this.#client.later(() => this.#find(() => this.#read()))
    })
  }
}
