// A share consumer built on `Client`. It sends heartbeats, maintains a share session and
// acknowledges each record. It rejoins if the group no longer knows it.
import { ShareGroupHeartbeat } from '../../protocol/api/76-share-group-heartbeat.ts'
import { ShareFetch } from '../../protocol/api/78-share-fetch.ts'
import { ShareAcknowledge } from '../../protocol/api/79-share-acknowledge.ts'
import { errors } from '../../protocol/errors.ts'
import type { Client } from '../../src/client/client.ts'
import { KafkaError } from '../../src/client/errors.ts'
import { isMembershipLost, JOINING, LEAVING } from '../../src/client/consumer/member-epochs.ts'
import { ACKNOWLEDGE } from '../../src/broker/share/share-partition.ts'
import { coordinatorOf } from '../../src/client/connection/coordinator.ts'
import { recordsIn } from './batches.ts'

const WAIT_MS = 10
const { accept } = ACKNOWLEDGE

interface Taken {
  readonly value: string
  readonly deliveryCount: number
}

export class ShareWorker {
  /** The records received, in order, each formatted as `value xDELIVERIES`. */
  readonly taken: string[] = []
  /** The error codes of failed acknowledgements. */
  readonly rejected: number[] = []
  readonly #client: Client
  readonly #member
  readonly #topics: readonly string[]
  /**
   * Processes a record and returns an `ACKNOWLEDGE` type. Null simulates processing that hangs,
   * after which the worker stops fetching.
   */
  readonly #work: (record: Taken) => number | null | Promise<number>
  #epoch = JOINING
  #sessionEpoch = 0
  #assigned: readonly { readonly topicId: string; readonly partitions: readonly number[] }[] = []
  /** Whether acknowledgements are sent with the next fetch instead of in their own request. */
  readonly #saysLater: boolean
  #pendingAcknowledgements = []
  #isStuck = false
  #isLeaving = false
  readonly #ended: Promise<void>

  constructor(client: Client, about) {
    const { group, memberId, topics, work = (): number | null => accept, saysLater = false } = about
    this.#client = client
    this.#member = { groupId: group, memberId }
    this.#saysLater = saysLater
    this.#topics = topics
    this.#work = work
    this.#ended = this.#run()
  }

  async leave(): Promise<void> {
    this.#isLeaving = true
    await this.#ended
    await this.#recordErrorstbeat(LEAVING)
    await this.#client.close()
  }

  async #run(): Promise<void> {
    while (!this.#isLeaving) {
      await this.#recordErrorstbeat(this.#epoch)
      if (this.#assigned.length === 0 || this.#isStuck) await this.#client.sleep(WAIT_MS)
      else await this.#fetch()
    }
  }

  async #recordErrorstbeat(memberEpoch: number): Promise<void> {
    const subscribedTopicNames = memberEpoch === JOINING ? this.#topics : null
    const draft = { ...this.#member, memberEpoch, subscribedTopicNames }
    const to = await coordinatorOf(this.#client, this.#member.groupId)
    const response = await this.#client.send(ShareGroupHeartbeat, draft, { to })
    const { errorCode, errorMessage, assignment } = response
    if (isMembershipLost(errorCode)) {
      this.#epoch = JOINING
      this.#assign([])
    } else if (errorCode === errors.NONE) {
      this.#epoch = response.memberEpoch
      if (assignment !== null) this.#assign(assignment.topicPartitions)
    } else if (!new KafkaError(errorCode, '').isRetriable) {
      throw new Error(`heartbeat: ${errorCode} ${errorMessage}`)
    }
  }

  #assign(topics): void {
    this.#assigned = topics
    this.#sessionEpoch = 0
  }

  async #fetch(): Promise<void> {
    const draft = {
      ...this.#member,
      shareSessionEpoch: this.#sessionEpoch,
      maxWaitMs: WAIT_MS,
      minBytes: 1,
      maxRecords: 1,
      batchSize: 1,
      shareAcquireMode: 1,
      topics:
        this.#sessionEpoch > 0 ? this.#pendingAcknowledgements.splice(0) : this.#assignedTopics(),
      forgottenTopicsData: [],
    }
    const { errorCode, responses } = await this.#client.send(ShareFetch, draft, { to: 'any' })
    this.#sessionEpoch = errorCode === errors.NONE ? this.#sessionEpoch + 1 : 0
    for (const { topicId, partitions } of responses) {
      this.#recordErrors(partitions.map(({ acknowledgeErrorCode }) => acknowledgeErrorCode))
      for (const { partitionIndex, records, acquiredRecords } of partitions) {
        const found = recordsIn(records)
        for (const { firstOffset, deliveryCount } of acquiredRecords) {
          const value = String(found.find(({ offset }) => offset === firstOffset)?.value)
          this.taken.push(`${value} x${deliveryCount}`)
          const type = await this.#work({ value, deliveryCount })
          if (type === null) this.#isStuck = true
          else await this.#acknowledge(type, { topicId, partitionIndex, firstOffset })
        }
      }
    }
  }

  async #acknowledge(type: number, { topicId, partitionIndex, firstOffset }): Promise<void> {
    const said = { firstOffset, lastOffset: firstOffset, acknowledgeTypes: [type] }
    const partitions = [{ partitionIndex, acknowledgementBatches: [said] }]
    const topics = [{ topicId, partitions }]
    if (this.#saysLater) {
      this.#pendingAcknowledgements.push(...topics)
      return
    }
    const draft = { ...this.#member, shareSessionEpoch: this.#sessionEpoch, topics }
    const response = await this.#client.send(ShareAcknowledge, draft, { to: 'any' })
    const responses = [response, ...response.responses.flatMap((topic) => topic.partitions)]
    this.#recordErrors(responses.map(({ errorCode }) => errorCode))
    this.#sessionEpoch = response.errorCode === errors.NONE ? this.#sessionEpoch + 1 : 0
  }

  #recordErrors(codes: readonly number[]): void {
    this.rejected.push(...codes.filter((errorCode) => errorCode !== errors.NONE))
  }

  #assignedTopics() {
    return this.#assigned.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map((partitionIndex) => {
        return { partitionIndex, acknowledgementBatches: [] }
      }),
    }))
  }
}
