// Creates the topics of a seed that do not exist yet.
import { Backoff } from '../../../base/retry.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { Logger } from '../../../base/logger.ts'
import type { Client } from '../../client/client.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { printedCommand } from '../../client/printed-command.ts'
import { forEachTopic } from './each-topic.ts'
import { NO_TIME_LIMIT, type SeedTopic } from './seed.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

/**
 * These keys would reject or replace the seed's timestamps, so they are set after its records.
 * Until then they have these values, which override the broker's defaults.
 */
export const DEFERRED_KEYS: ReadonlyMap<string, string> = new Map([
  ['message.timestamp.type', 'CreateTime'],
  ['message.timestamp.before.max.ms', NO_TIME_LIMIT],
])

export interface CreateOptions {
  readonly log: Logger
  /** Whether other brokers may still be starting, so that a topic should wait for its replicas. */
  readonly expectsBrokers?: boolean
  /** Changes nothing, but returns the same result. */
  readonly isDryRun?: boolean
}

/** Returns the names of the topics that were created. Existing topics are not changed. */
export async function createMissingTopics(
  client: Client,
  topics: readonly SeedTopic[],
  options: CreateOptions,
): Promise<Set<string>> {
  const created = new Set<string>()
  if (topics.length === 0) return created
  // Asking for a missing topic by name would count as an error in the broker's metrics.
  const metadata = await fetchMetadata(client, null)
  const existing = new Map(metadata.topics.map((each) => [each.name, each.partitions.length]))
  const deadline = client.clock.monotonic() + (options.expectsBrokers ? client.requestTimeoutMs : 0)
  const requests = new TopicRequests(client)
  let isWaiting = false
  // All topics of a batch wait for the same brokers.
  const info = (text: string): void => {
    if (!isWaiting) options.log.info(text)
    isWaiting = true
  }
  const how = { log: { ...options.log, info }, sizeOf: (topic: SeedTopic) => topic }
  await forEachTopic(topics, how, async (topic, log) => {
    const count = existing.get(topic.name) ?? 0
    if (count === 0) {
      const isCreated = options.isDryRun || (await createTopic(requests, topic, deadline, log))
      if (isCreated) created.add(topic.name)
    } else if (count !== topic.partitions && topic.folder === undefined) {
      const alter = ['topics', 'alter', topic.name, '--partitions', String(topic.partitions)]
      const advice =
        count > topic.partitions
          ? 'To remove partitions, delete the topic first'
          : `To add partitions, run: ${printedCommand(client.target, ...alter)}`
      log.warn(
        `Topic ${topic.name} already exists with a partition count of ${count}, so the ` +
          `requested count (${topic.partitions}) is ignored. ${advice}`,
      )
    }
  })
  return created
}

/**
 * Returns false if another client created the topic first. Until `deadline`, it waits for enough
 * brokers to hold the replicas.
 */
export async function createTopic(
  requests: TopicRequests,
  topic: SeedTopic,
  deadline: number,
  log: Logger,
): Promise<boolean> {
  const { client } = requests
  const { name, partitions: numPartitions } = topic
  const config = topic.data === undefined ? topic.config : withoutTimestampRules(topic.config)
  const configs = Array.from(config, ([key, value]) => ({ name: key, value }))
  let { replicationFactor = -1 } = topic
  const backoff = new Backoff(client.clock, {
    timeoutMs: deadline - client.clock.monotonic(),
    maxMs: 250,
  })
  const reduceTo = (count: number): void => {
    replicationFactor = Math.max(1, count)
    log.warn(
      `There are too few brokers for topic ${name}, so its replication factor is reduced to ` +
        `${replicationFactor}`,
    )
  }
  // A request that is bound to fail would be logged as a client's error.
  const available =
    replicationFactor > 1 && backoff.isOver ? await requests.brokerCount() : Infinity
  if (available < replicationFactor) reduceTo(available)
  for (;;) {
    const wanted = { name, numPartitions, replicationFactor, configs }
    const { errorCode, errorMessage } = await requests.create(wanted)
    if (errorCode === errors.NONE) return true
    if (errorCode === errors.TOPIC_ALREADY_EXISTS) return false
    if (errorCode !== errors.INVALID_REPLICATION_FACTOR || replicationFactor === 1) {
      throw new StartFailure(`Cannot create topic ${name}: ${errorMessage ?? errorName(errorCode)}`)
    }
    if (backoff.failures === 0 && !backoff.isOver)
      log.info(`Waiting for more brokers to join before creating topic ${name}`)
    if (await backoff.wait()) continue
    const brokers = await requests.brokerCount()
    reduceTo(replicationFactor < 0 ? brokers : Math.min(brokers, replicationFactor - 1))
  }
}

/** Returns the configuration under which a topic keeps the timestamps of earlier records. */
export function withoutTimestampRules(config: ReadonlyMap<string, string>): Map<string, string> {
  return new Map(Array.from(config, ([key, value]) => [key, DEFERRED_KEYS.get(key) ?? value]))
}

/** Returns the settings that are applied only after the topic's records have been written. */
export function deferredConfigOf({ config, data }: SeedTopic): Map<string, string> {
  return new Map([...config].filter(([key]) => data !== undefined && DEFERRED_KEYS.has(key)))
}

export async function applyDeferredConfig(
  requests: TopicRequests,
  topic: SeedTopic,
): Promise<void> {
  const configs = Array.from(deferredConfigOf(topic), ([name, value]) => ({ name, value }))
  if (configs.length === 0) return
  const { errorCode, errorMessage } = await requests.alterConfigs(topic.name, configs)
  if (errorCode === errors.NONE) return
  throw new StartFailure(
    `Cannot configure topic ${topic.name}: ${errorMessage ?? errorName(errorCode)}`,
  )
}
