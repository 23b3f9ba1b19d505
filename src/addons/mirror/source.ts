// The client for the source cluster. All requests to the source start in this file, and all are
// read-only. Metadata never creates a topic, and Fetch opens no session. Committed offsets are
// requested from the broker that lists the group, because FindCoordinator would create
// __consumer_offsets.
//
// The mirror sends only ApiVersions, Metadata, DescribeConfigs, ListOffsets, Fetch, ListGroups and
// OffsetFetch requests to the source.
import type { Uuid } from '../../../base/uuid.ts'
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { errors } from '../../../protocol/errors.ts'
import { peekMetadata } from '../../client/admin/cluster.ts'
import type { Client, ClusterMetadata, TopicMetadata } from '../../client/client.ts'
import { describeTopicConfigs, type DescribedConfigs } from '../../client/admin/configs.ts'
import { fetchOffsets } from '../../client/admin/group-offsets.ts'
import { type ListedGroup, listGroups } from '../../client/admin/groups.ts'
import { flatPartitions } from '../../client/admin/requests.ts'
import { type FetchPosition, sendFetch } from '../../client/fetch/fetch-request.ts'
import { byTopic, formatTopicPartition, type TopicPartition } from '../../client/topic-partition.ts'

export interface SourcePartition extends TopicPartition {
  /** ZERO_UUID before Apache Kafka 2.8. */
  readonly topicId: Uuid
  readonly leaderEpoch: number
}

export type Described = DescribedConfigs

export interface CommittedOffset extends TopicPartition {
  readonly offset: number
  readonly metadata: string
}

export interface GroupOffsetsResult {
  readonly errorCode: number
  readonly offsets: readonly CommittedOffset[]
}

const MIB = 1024 * 1024
const FETCH_LIMITS = { maxWaitMs: 500, maxBytes: 8 * MIB, partitionMaxBytes: MIB, committed: false }
/**
 * The maximum number of topics per DescribeConfigs request and of groups per OffsetFetch request.
 */
const MAX_NAMES_PER_REQUEST = 200

/**
 * Sends read-only requests to the source cluster. Its methods reject with PeerError, ClientError or
 * KafkaError.
 */
export class Source {
  readonly #client: Client

  constructor(client: Client) {
    this.#client = client
  }

  /** Returns a client with its own connections, for requests that may block. */
  fork(): Source {
    return new Source(this.#client.fork())
  }

  /** Closes the client and also aborts the requests of its forks. */
  close(): Promise<void> {
    return this.#client.close()
  }

  /**
   * Switches to another broker for metadata. A broker that is disconnected from its controller
   * keeps reporting stale leaders.
   */
  switchBroker(): void {
    this.#client.rotateBroker()
  }

  /** Returns the metadata of the given topics, or of all topics for null. */
  get metadataFailedAt(): number {
    return this.#client.metadataFailedAt
  }

  metadata(topics: readonly string[] | null): Promise<ClusterMetadata> {
    return this.#client.metadata(topics, false)
  }

  /** Returns the cluster ID reported by the server at the address of the given broker. */
  async clusterId(to: number | 'any'): Promise<string> {
    return (await peekMetadata(this.#client, [], { to })).clusterId ?? ''
  }

  async settings(topics: readonly string[]): Promise<Map<string, Described>> {
    const found = new Map<string, Described>()
    for (const names of chunksOf(topics, MAX_NAMES_PER_REQUEST)) {
      const results = await describeTopicConfigs(this.#client, names)
      for (const result of results) found.set(result.resourceName, result)
    }
    return found
  }

  /** Lists the offsets for a timestamp, EARLIEST or LATEST, by partition name. */
  async offsets(
    leader: number,
    partitions: readonly SourcePartition[],
    timestamp: number,
  ): Promise<Map<string, { readonly errorCode: number; readonly offset: number }>> {
    if (partitions.length === 0) return new Map()
    const topics = Array.from(byTopic(partitions), ([name, ofTopic]) => ({
      name,
      partitions: ofTopic.map(({ partition: partitionIndex, leaderEpoch: currentLeaderEpoch }) => {
        return { partitionIndex, currentLeaderEpoch, timestamp }
      }),
    }))
    const timeoutMs = this.#client.requestTimeoutMs
    const draft = { replicaId: -1, isolationLevel: 0, topics, timeoutMs }
    const response = await this.#client.send(ListOffsets, draft, { to: leader })
    return new Map(
      response.topics.flatMap(({ name: topic, partitions: responses }) =>
        responses.map(
          (one) => [formatTopicPartition({ topic, partition: one.partitionIndex }), one] as const,
        ),
      ),
    )
  }

  /**
   * Fetches up to the high watermark. The leader returns a batch that exceeds the size limits only
   * if it is the first in the response.
   */
  fetch(leader: number, wanted: readonly FetchPosition[]): ReturnType<typeof sendFetch> {
    return sendFetch(this.#client, leader, wanted, FETCH_LIMITS)
  }

  /** Whether ACLs forbid reading the topic. Without a leader, that is not known yet. */
  async isReadDenied({ name, topicId, partitions }: TopicMetadata): Promise<boolean> {
    const led = partitions.find(({ leaderId }) => leaderId >= 0)
    if (led === undefined) return false
    const wanted = [{ topic: name!, topicId, partition: led.partitionIndex, offset: 0 }]
    const limits = { maxWaitMs: 0, maxBytes: 1, partitionMaxBytes: 1, committed: false }
    const response = await sendFetch(this.#client, led.leaderId, wanted, limits)
    return response.partitions[0]?.errorCode === errors.TOPIC_AUTHORIZATION_FAILED
  }

  /** Lists the groups of all brokers. Rejects if any broker does not respond. */
  groups(): Promise<ListedGroup[]> {
    return listGroups(this.#client)
  }

  /** Returns the committed offsets of groups that the given broker coordinates, by group ID. */
  async committed(
    node: number,
    groupIds: readonly string[],
  ): Promise<Map<string, GroupOffsetsResult>> {
    const found = new Map<string, GroupOffsetsResult>()
    for (const ids of chunksOf(groupIds, MAX_NAMES_PER_REQUEST)) {
      for (const group of await fetchOffsets(this.#client, node, ids)) {
        const offsets = flatPartitions(group.topics)
          .filter((one) => one.errorCode === errors.NONE && one.committedOffset >= 0)
          .map(({ topic, partition, committedOffset: offset, metadata }) => {
            return { topic, partition, offset, metadata: metadata ?? '' }
          })
        found.set(group.groupId, { errorCode: group.errorCode, offsets })
      }
    }
    return found
  }
}

function* chunksOf<Item>(items: readonly Item[], size: number): Generator<readonly Item[], void> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size)
}
