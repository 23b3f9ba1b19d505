// The lab's admin client for topics, partitions, configuration and offsets. It retries while the
// cluster is unavailable, and returns an error message if a request is rejected.
import { retry } from '../../../base/retry.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import { UpdateFeatures } from '../../../protocol/api/57-update-features.ts'
import { RESOURCE_BROKER, RESOURCE_TOPIC } from '../../../protocol/codes.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { alterConfigs } from '../../client/admin/configs.ts'
import { EARLIEST, listOffsets } from '../../client/readers/consume.ts'
import { KafkaError } from '../../client/errors.ts'
import { commitOffsets, type GroupOffsets } from '../../client/admin/group-offsets.ts'
import { GROUP_VERSION } from '../../broker/controller/features.ts'
import type { AdminResult } from '../../client/admin/requests.ts'
import type { TopicSetup } from './events.ts'
import { phrase } from './language.ts'

const TIMEOUT_MS = 4000

export interface Setting {
  /** The topic to configure, or null for all brokers. */
  readonly topic: string | null
  readonly name: string
  readonly value: string
}

export class TopicAdmin {
  readonly #client: Client
  readonly #nodes: readonly number[]

  constructor(client: Client, nodes: readonly number[]) {
    this.#client = client
    this.#nodes = nodes
  }

  /** Creates a topic. Resolves with null on success, or with an error message. */
  create({ name, partitions, replicas, settings = {} }: TopicSetup): Promise<string | null> {
    const configs = Object.entries(settings).map(([key, value]) => ({ name: key, value }))
    // Assign the replicas explicitly, so that node 1 is the initial leader of the first partition.
    // Lessons can then rely on that with any seed.
    const assignments = Array.from({ length: partitions }, (_, partitionIndex) => ({
      partitionIndex,
      brokerIds: this.#nodes
        .map((_node, i) => this.#nodes[(partitionIndex + i) % this.#nodes.length]!)
        .slice(0, replicas),
    }))
    const topic = { name, numPartitions: -1, replicationFactor: -1, assignments, configs }
    const draft = { topics: [topic], timeoutMs: TIMEOUT_MS, validateOnly: false }
    return this.#retry(errors.TOPIC_ALREADY_EXISTS, async () => {
      const response = await this.#client.send(CreateTopics, draft)
      return response.topics[0]!
    })
  }

  /** Sets a configuration value. Resolves with null on success, or with an error message. */
  set({ topic, name, value }: Setting): Promise<string | null> {
    const resource = [topic === null ? RESOURCE_BROKER : RESOURCE_TOPIC, topic ?? ''] as const
    return this.#retry(errors.NONE, () => alterConfigs(this.#client, resource, [{ name, value }]))
  }

  /** Changes the partition count. Resolves with null on success, or with an error message. */
  grow(name: string, count: number): Promise<string | null> {
    const topics = [{ name, count, assignments: null }]
    const draft = { topics, timeoutMs: TIMEOUT_MS, validateOnly: false }
    return this.#retry(errors.NONE, async () => {
      const response = await this.#client.send(CreatePartitions, draft)
      return response.results[0]!
    })
  }

  /** Resets a group's offsets to the earliest. Resolves with null, or with an error message. */
  rewind(group: string, topics: readonly string[]): Promise<string | null> {
    return this.#retry(errors.NONE, async () => {
      const offsets: GroupOffsets = new Map()
      for (const topic of topics) {
        this.#client.invalidateTopic(topic)
        const { partitions } = await this.#client.topic(topic)
        const indexes = partitions.map(({ partitionIndex }) => partitionIndex)
        offsets.set(topic, await listOffsets(this.#client, topic, indexes, EARLIEST))
      }
      try {
        await commitOffsets(this.#client, group, offsets)
        return { errorCode: errors.NONE, errorMessage: null }
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
        const hasMembers = error.errorCode === errors.UNKNOWN_MEMBER_ID
        const errorMessage = hasMembers ? phrase('the group still has members') : null
        return { errorCode: error.errorCode, errorMessage }
      }
    })
  }

  /** Enables the consumer protocol in the cluster. */
  serveConsumerProtocol(): Promise<string | null> {
    const featureUpdates = [{ feature: GROUP_VERSION, maxVersionLevel: 1 }]
    return this.#retry(errors.NONE, () =>
      this.#client.send(UpdateFeatures, { featureUpdates, timeoutMs: TIMEOUT_MS }),
    )
  }

  /**
   * Sends a request, and retries it after a retriable error. Returns null on success, or an error
   * message. On a retry, the error code `done` counts as success, because it means that an earlier
   * attempt succeeded.
   */
  #retry(done: number, send: () => Promise<AdminResult>): Promise<string | null> {
    const attempt = async (failures: number): Promise<string | null> => {
      const { errorCode, errorMessage } = await send()
      if (errorCode === errors.NONE || (failures > 0 && errorCode === done)) return null
      const error = new KafkaError(errorCode, '')
      if (error.isRetriable && errorCode !== errors.UNKNOWN_TOPIC_OR_PARTITION) throw error
      return errorMessage ?? errorName(errorCode)
    }
    return retry(this.#client.clock, attempt, { maxMs: 200 })
  }
}
