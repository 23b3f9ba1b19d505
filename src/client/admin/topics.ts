// Creates, extends and deletes topics.
import { ZERO_UUID } from '../../../base/uuid.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { Client } from '../client.ts'
import { ClientError, KafkaError } from '../errors.ts'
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
  readonly configs?: readonly { readonly name: string; readonly value: string | null }[]
}

/**
 * Creates topics. Resolves when the controller has responded, which may be shortly before the
 * brokers know about the new topics. With `mayExist`, the caller accepts TOPIC_ALREADY_EXISTS, so a
 * request with an unknown outcome is repeated.
 */
export function createTopics(
  client: Client,
  wanted: readonly NewTopic[],
  { validateOnly = false, mayExist = false } = {},
): Promise<readonly ResponseOf<typeof CreateTopics>['topics'][number][]> {
  const defaults = { numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] }
  const all = wanted.map((topic) => ({ ...defaults, ...topic }))
  return sendToController(
    client,
    all,
    async (to, topics) => {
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
    },
    validateOnly || mayExist,
  )
}

/**
 * Creates the topics that do not exist yet, and returns their names. Rejects with KafkaError if
 * one cannot be created, or if it exists and `mayExist` is false.
 */
export async function ensureTopics(
  client: Client,
  topics: readonly NewTopic[],
  { mayExist = true } = {},
): Promise<string[]> {
  if (topics.length === 0) return []
  return (await createTopics(client, topics, { mayExist })).flatMap(
    ({ name, errorCode, errorMessage }) => {
      if (errorCode === errors.NONE) return name
      if (mayExist && errorCode === errors.TOPIC_ALREADY_EXISTS) return []
      throw new KafkaError(
        errorCode,
        `create topic ${name}${errorMessage ? ` (${errorMessage})` : ''}`,
      )
    },
  )
}

/** Converts settings to the `configs` of a new topic. */
export function configsOf(
  settings: Readonly<Record<string, string>>,
): NonNullable<NewTopic['configs']> {
  return Object.entries(settings).map(([name, value]) => ({ name, value }))
}

/** Deletes those of the topics that exist. Rejects with KafkaError if one cannot be deleted. */
export async function removeTopics(client: Client, names: readonly string[]): Promise<void> {
  if (names.length === 0) return
  for (const { name, errorCode, errorMessage } of await deleteTopics(client, names)) {
    if (errorCode !== errors.NONE && errorCode !== errors.UNKNOWN_TOPIC_OR_PARTITION)
      throw new KafkaError(
        errorCode,
        `Failed to delete topic ${name}${errorMessage ? ` (${errorMessage})` : ''}`,
      )
  }
}

export function deleteTopics(
  client: Client,
  names: readonly string[],
): Promise<readonly TopicResult[]> {
  const all = names.map((name) => ({ name, topicId: ZERO_UUID }))
  return sendToController(
    client,
    all,
    async (to, topics) => {
      const topicNames = topics.map(({ name }) => name)
      const draft = { topics, topicNames, timeoutMs: client.requestTimeoutMs }
      const { responses } = await client.send(DeleteTopics, draft, { to })
      return responses.map((response) => ({ ...response, name: response.name ?? '' }))
    },
    false,
  )
}

/** Increases the number of partitions of each topic to `count`. */
export function increasePartitions(
  client: Client,
  names: readonly string[],
  count: number,
  { assignments = null as { brokerIds: number[] }[] | null, validateOnly = false } = {},
): Promise<readonly TopicResult[]> {
  const all = names.map((name) => ({ name, count, assignments }))
  return sendToController(
    client,
    all,
    async (to, topics) => {
      const draft = { topics, timeoutMs: client.requestTimeoutMs, validateOnly }
      return (await client.send(CreatePartitions, draft, { to })).results
    },
    validateOnly,
  )
}
