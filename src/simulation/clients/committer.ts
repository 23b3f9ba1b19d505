// A simulated client that commits increasing offsets for its group, one at a time, and reads the
// result back at the end.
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
  /**
   * Offsets whose commit outcome is unknown. As in Apache Kafka, a delayed commit may overwrite a
   * newer one in a group without members.
   */
  readonly #unconfirmedOffsets = new Set<number>()
  #isBusy = false
  /** Set when commits have stopped and only the final read remains. */
  #isFinishing = false
  /** The committed offset that the coordinator returned in the final read. */
  found: number | undefined

  constructor(client: SimulatedClient) {
    this.#client = client
    this.group = `group-${client.id}`
  }

  commit(): void {
    if (this.#isBusy || this.#isFinishing) return
    this.#isBusy = true
    this.#find(() => this.#commit())
  }

  /**
   * Stops committing and fetches the committed offset, retrying until the coordinator returns it.
   */
  finish(): void {
    this.#isFinishing = true
    if (!this.#isBusy) this.#find(() => this.#read())
  }

  /**
   * Returns an error message if the final offset is neither the last acknowledged one nor one with
   * an unknown outcome.
   */
  complaint(): string | undefined {
    const { found, acknowledged } = this
    if (found === acknowledged || this.#unconfirmedOffsets.has(found ?? -1)) return undefined
    return (
      `${this.group} has the committed offset ${found}, but the last acknowledged offset is ` +
      `${acknowledged}`
    )
  }

  #find(then: () => void): void {
    if (this.#coordinator >= 0) return then()
    const client = this.#client
    if (client.topicId === '') return client.findLeaders(() => this.#find(then))
    const draft = (version: number) =>
      version >= 4 ? { coordinatorKeys: [this.group] } : { key: this.group }
    client.call(client.anyNode(), { api: FindCoordinator, draft }, (response) => {
      const found = response?.coordinators[0]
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
    this.#client.call(this.#coordinator, { api: OffsetCommit, draft }, (response) => {
      this.#isBusy = false
      const errorCode = response?.topics[0]?.partitions[0]?.errorCode
      if (errorCode === errors.NONE) this.acknowledged = committedOffset
      else {
        // A commit may still take effect after an error, even after NOT_COORDINATOR.
        this.#unconfirmedOffsets.add(committedOffset)
        this.#coordinator = -1
      }
      if (this.#isFinishing) this.finish()
    })
  }

  #read(): void {
    const { topic, topicId } = this.#client
    const draft = (version: number) => {
      const named = version >= 10 ? { topicId } : { name: topic }
      const topics = [{ ...named, partitionIndexes: [0] }]
      return { groups: [{ groupId: this.group, topics }], requireStable: false }
    }
    this.#client.call(this.#coordinator, { api: OffsetFetch, draft }, (response) => {
      const group = response?.groups[0]
      if (group?.errorCode === errors.NONE) {
        this.found = group.topics[0]?.partitions[0]?.committedOffset ?? -1
        return
      }
      this.#coordinator = -1
      this.#client.later(() => this.#find(() => this.#read()))
    })
  }
}
