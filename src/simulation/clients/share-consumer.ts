// A simulated share group member. It gets its assignment from the coordinator and fetches records
// from the partition leaders. It acknowledges each record in a randomly chosen way.
import { randomBelow, type Random } from '../../../base/random.ts'
import { ShareGroupHeartbeat } from '../../../protocol/api/76-share-group-heartbeat.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { Client } from '../../client/client.ts'
import { Membership } from './membership.ts'
import type { ShareLedger, TrackedSession } from '../checks/share-ledger.ts'
import {
  type Delivery,
  type Acknowledgement,
  type AcknowledgeType,
  ShareSession,
} from './share-session.ts'

const HEARTBEAT_MS = 2000
const RETRY_MS = 300
const MAX_RECORDS = 30

export interface ShareConsumerOptions {
  readonly client: Client
  readonly nodes: readonly number[]
  readonly groupId: string
  readonly memberId: string
  readonly topic: string
  readonly random: Random
  readonly ledger: ShareLedger
  /** The maximum processing time for the records of one response. */
  readonly maxWorkMs: number
  /** How long the member waits for a response from a leader. */
  readonly timeoutMs: number
}

type HeartbeatResponse = ResponseOf<typeof ShareGroupHeartbeat>

export class ShareConsumer {
  readonly #options: ShareConsumerOptions
  readonly #membership: Membership<HeartbeatResponse>
  /**
   * Whether the next heartbeat must include the subscription, because the member and the
   * coordinator may be out of sync.
   */
  #needsFullHeartbeat = true
  #assignedPartitions: readonly number[] = []
  #isFast = false
  readonly #sessions = new Set<TrackedSession>()

  constructor(options: ShareConsumerOptions) {
    this.#options = options
    this.#membership = new Membership({
      client: options.client,
      groupId: options.groupId,
      intervalMs: HEARTBEAT_MS,
      send: (memberEpoch, to) => this.#send(memberEpoch, to),
      accepted: ({ assignment }) => this.#applyAssignment(assignment),
      lost: () => {
        this.#needsFullHeartbeat = true
      },
    })
    for (const node of options.nodes) void this.#read(node)
  }

  /** Turns fast mode on or off. In fast mode the member accepts every record immediately. */
  hurry(isFast: boolean): void {
    this.#isFast = isFast
  }

  /** Called after the member's process has been killed. */
  crashed(): void {
    for (const stay of this.#sessions) this.#options.ledger.end(stay)
  }

  leave(): Promise<void> {
    return this.#membership.leave()
  }

  #send(memberEpoch: number, to: number): Promise<HeartbeatResponse> {
    const { client, groupId, memberId, topic } = this.#options
    const subscribedTopicNames = this.#needsFullHeartbeat ? [topic] : null
    const draft = { groupId, memberId, memberEpoch, subscribedTopicNames }
    return client.send(ShareGroupHeartbeat, draft, { to })
  }

  #applyAssignment(assignment: HeartbeatResponse['assignment']): void {
    this.#needsFullHeartbeat = false
    if (assignment === null) return
    this.#assignedPartitions = assignment.topicPartitions.flatMap(({ partitions }) => partitions)
  }

  async #read(node: number): Promise<void> {
    const { client, topic, ledger } = this.#options
    while (!this.#membership.hasLeft) {
      const stay = ledger.begin(node)
      this.#sessions.add(stay)
      // If the broker is unavailable or the session has ended, the next iteration starts a new
      // session.
      await this.#runSession(node, stay).catch(() => client.invalidateTopic(topic))
      ledger.end(stay)
      this.#sessions.delete(stay)
      await client.sleep(RETRY_MS)
    }
  }

  /**
   * Runs one share session with a broker. Returns when the member has left the group, or when the
   * broker leads none of its partitions and no acknowledgements are left to send.
   */
  async #runSession(node: number, stay: TrackedSession): Promise<void> {
    const { client, groupId, memberId, topic, ledger, random, maxWorkMs, timeoutMs } = this.#options
    if ((await this.#partitionsLedBy(node)).length === 0) return
    const link = await client.link(node)
    link.peer.whenClosed(() => ledger.end(stay))
    const { topicId } = await client.topic(topic)
    const session = new ShareSession({ link, groupId, memberId, topicId, timeoutMs })
    let acknowledgements: readonly Acknowledgement[] = []
    while (!this.#membership.hasLeft) {
      const partitions = await this.#partitionsLedBy(node)
      if (partitions.length === 0 && acknowledgements.length === 0) return
      const limits = {
        maxRecords: 1 + randomBelow(random, MAX_RECORDS),
        isStrict: randomBelow(random, 3) === 0,
      }
      ledger.speaks(stay, acknowledgements)
      const query = ledger.trackFetch(stay, partitions)
      const response = await session.fetch(partitions, acknowledgements, limits)
      ledger.settled(acknowledgements, response.settled)
      ledger.delivered(query, response.deliveries)
      if (response.isRejected) client.invalidateTopic(topic)
      if (!this.#isFast) await client.sleep(randomBelow(random, maxWorkMs))
      else if (response.isRejected) await client.sleep(RETRY_MS)
      acknowledgements = response.deliveries.flatMap((one) => this.#chooseAcknowledgement(one))
      if (acknowledgements.length === 0 || randomBelow(random, 2) === 0) continue
      ledger.speaks(stay, acknowledgements)
      ledger.settled(acknowledgements, await session.acknowledge(acknowledgements))
      acknowledgements = []
    }
  }

  async #partitionsLedBy(node: number): Promise<readonly number[]> {
    const { partitions } = await this.#options.client.topic(this.#options.topic)
    return partitions
      .filter(({ leaderId }) => leaderId === node)
      .map(({ partitionIndex }) => partitionIndex)
      .filter((index) => this.#assignedPartitions.includes(index))
  }

  /**
   * Chooses an acknowledgement for a record. An empty result leaves the record unacknowledged, so
   * that its lock expires.
   */
  #chooseAcknowledgement({ partition, offset, isRecord }: Delivery): Acknowledgement[] {
    if (!isRecord) return [{ partition, offset, acknowledgeType: 'gap' }]
    const chance = this.#isFast ? 0 : randomBelow(this.#options.random, 100)
    if (chance >= 95) return []
    const acknowledgeType: AcknowledgeType =
      chance < 65 ? 'accept' : chance < 85 ? 'release' : 'reject'
    return [{ partition, offset, acknowledgeType }]
  }
}
