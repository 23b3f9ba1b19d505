// Creates, extends and deletes topics.
import { ZERO_UUID } from '../../../base/uuid.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import { Client } from '../client.ts'
import { ClientError } from '../errors.ts'
import { sendToController, type TopicResult } from './requests.ts'

/** The first version of CreateTopics that accepts -1 for the broker's defaults. */
const BROKER_DEFAULTS_VERSION = 4

export interface NewTopic {
  readonly name: string
  /** If this or `replicationFactor` is omitted, the broker's default applies. */
  readonly numPartitions?: number
  readonly replicationFactor?: number
  /**
   * Explicit replicas for each partition, used instead of `numPartitions` and `replicationFactor`.
   */
  readonly assignments?: readonly {
    readonly partitionIndex: number
    readonly brokerIds: readonly number[]
  }[]
  readonly configs?: readonly { readonly name: string; readonly value: string }[]
}

/**
 * Creates topics. Resolves when the controller has responded, which may be shortly before the
 * brokers know about the new topics.
 */
export function createTopics(
  client: Client,
  wanted: readonly NewTopic[],
  { validateOnly = false } = {},
): Promise<readonly (TopicResult & { readonly numPartitions: number })[]> {
  const defaults = { numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] }
  const all = wanted.map((topic) => ({ ...defaults, ...topic }))
  return sendToController(client, all, async (to, topics) => {
    const draft = { topics, timeoutMs: client.requestTimeoutMs, validateOnly }
    const link = await client.link(to)
    const lacking = topics.find(
      (one) =>
        one.assignments.length === 0 && Math.min(one.numPartitions, one.replicationFactor) < 0,
    )
    if (
      lacking !== undefined &&
      (link.version(CreateTopics) ?? Infinity) < BROKER_DEFAULTS_VERSION
    ) {
      const why =
        `Cannot create topic ${lacking.name} with the broker's default partition count or ` +
        'replication factor, because the broker is older than Apache Kafka 2.4. Create the ' +
        'topic with explicit values'
      throw new ClientError('UNSUPPORTED_VERSION', why)
    }
    return (await link.call({ api: CreateTopics, draft })).topics
  })
}

export function deleteTopics(
  client: Client,
  names: readonly string[],
): Promise<readonly TopicResult[]> {
  const all = names.map((name) => ({ name, topicId: ZERO_UUID }))
  return sendToController(client, all, async (to, topics) => {
    const topicNames = topics.map(({ name }) => name)
    const draft = { topics, topicNames, timeoutMs: client.requestTimeoutMs }
    const { responses } = await client.send(DeleteTopics, draft, { to })
    return responses.map((response) => ({ ...response, name: response.name ?? '' }))
  })
}

/** Increases the number of partitions of each topic to `count`. */
export function increasePartitions(
  client: Client,
  names: readonly string[],
  count: number,
  { assignments = null as { brokerIds: number[] }[] | null, validateOnly = false } = {},
): Promise<readonly TopicResult[]> {
  const all = names.map((name) => ({ name, count, assignments }))
  return sendToController(client, all, async (to, topics) => {
    const draft = { topics, timeoutMs: client.requestTimeoutMs, validateOnly }
    return (await client.send(CreatePartitions, draft, { to })).results
  })
}
