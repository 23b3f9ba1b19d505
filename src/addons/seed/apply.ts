// Writes a seed to a cluster. Every step adds only what is missing, so it is safe to repeat.
import { getOrCreate } from '../../../base/maps.ts'
import type { Random } from '../../../base/random.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { hasCode } from '../../client/errors.ts'
import {
  commitOffsetsAndMetadata,
  committedOffsets,
  NO_EPOCH,
} from '../../client/admin/group-offsets.ts'
import type { OffsetAndMetadata } from '../../client/admin/group-offsets.ts'
import type { TopicSize } from '../../client/admin/topic-batches.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import type { RestHandler } from '../../net/rest/exchange.ts'
import { idPrefix } from '../registry/serde/wire.ts'
import { Coordinator } from '../../client/connection/coordinator.ts'
import { createAcls, createMissingUsers } from './access.ts'
import { warnOfDifferences } from './differences.ts'
import { forEachTopic } from './each-topic.ts'
import { Markers } from './markers.ts'
import { fitsPartitions, maxSizeOf, splitByPartition } from './partitioning.ts'
import { registerSchemas } from './registration.ts'
import { withRetries } from './retry.ts'
import type { Seed, SeedOffsets, SeedSchema, SeedTopic } from './seed.ts'
import { endOffsetsOf, writeTopic } from './topic-writer.ts'
import { type CreateOptions, createMissingTopics } from './topics.ts'

export interface ApplyOptions extends CreateOptions {
  readonly random: Random
  /** The broker's current time, from which relative timestamps count. */
  readonly nowMs: number
  /** Required if the seed has schemas. */
  readonly registry?: RestHandler | undefined
  /** Whether the data outlives this process, so that interrupted seeding has to be resumed. */
  readonly isDurable: boolean
  /**
   * Whether the topics that get records are exempt from the broker's default retention time. Test
   * brokers leave this off, because a test may advance the clock to expire records.
   */
  readonly keepsRecords?: boolean
  /** Called after the schemas have been registered, and before any topic is changed. */
  readonly beforeTopics?: () => Promise<void>
  /** Resolves when all brokers know the topics that were just created. */
  readonly syncMetadata?: () => Promise<void> | undefined
}

export interface SeedResult {
  readonly createdTopics: number
  readonly writtenRecords: number
  /** The topics whose seed records were skipped, usually because they already had records. */
  readonly keptTopics: readonly string[]
}

const PROGRESS_INTERVAL_MS = 2000
/**
 * Marks offsets that match a seeded state, because Samsa's streams take empty metadata for a reset.
 * The job may also use Kafka Streams, which warns or fails unless the text has its own format. This
 * is that format's version 1 with an unknown partition time, in Base64.
 */
const SEEDED_METADATA = 'Af//////////'
const NO_MEMBER = { memberId: '', generationId: -1 }

/** Rejects with StartFailure or a Kafka client error. */
export async function applySeed(
  client: Client,
  seed: Seed,
  options: ApplyOptions,
): Promise<SeedResult> {
  const { log, nowMs, keepsRecords = false } = options
  // Schemas come first, because the registry may reject one that has changed.
  if (seed.schemas.length > 0)
    setSchemaIds(seed, await registerSchemas(options.registry!, seed, log))
  await options.beforeTopics?.()
  const created = await createMissingTopics(client, seed.topics, options)
  await options.syncMetadata?.()
  const markers = options.isDurable ? new Markers(client) : undefined
  let writtenRecords = 0
  let reportAt = client.clock.monotonic() + PROGRESS_INTERVAL_MS
  const written = (count: number): void => {
    writtenRecords += count
    if (client.clock.monotonic() < reportAt) return
    reportAt = client.clock.monotonic() + PROGRESS_INTERVAL_MS
    log.info(`Wrote ${writtenRecords} seed ${writtenRecords === 1 ? 'record' : 'records'}`)
  }
  const requests = new TopicRequests(client)
  const kept = await forEachTopic(seed.topics, { log, sizeOf }, async (topic, topicLog) => {
    const { name, data } = topic
    const how = { log: topicLog, nowMs, keepsRecords, markers, written }
    const isKept = data !== undefined && !(await writeTopic(requests, topic, data, how))
    if (!created.has(name)) await warnOfDifferences(requests, topic, { isKept, log: topicLog })
    return isKept ? [name] : []
  })
  const keptTopics = kept.flat()
  await markers?.removeGroup()
  const isSeeded = ({ name, data }: SeedTopic): boolean =>
    data === undefined ? created.has(name) : !keptTopics.includes(name)
  const recordCounts = new Map<SeedTopic, number[]>()
  for (const offsets of seed.offsets) {
    const changelogs = changelogsOf(seed, offsets)
    // A changelog that was already there may be ahead of the seed's offsets.
    const hasSeededState = changelogs.length > 0 && changelogs.every(isSeeded)
    await commitMissing(requests, offsets, hasSeededState ? SEEDED_METADATA : '', {
      log,
      recordCounts,
    })
  }
  await createMissingUsers(client, seed.users, options)
  // ACLs come last, because they may deny the steps above to this client.
  await createAcls(client, seed.acls, options)
  return { createdTopics: created.size, writtenRecords, keptTopics }
}

function sizeOf({ name, partitions, data }: SeedTopic): TopicSize {
  const bytes = data?.records.reduce((sum, record) => sum + maxSizeOf(record), 0) ?? 0
  return { name, partitions, bytes }
}

/** Writes the registry's IDs into the prefixes of the encoded keys and values. */
function setSchemaIds({ topics }: Seed, ids: ReadonlyMap<SeedSchema, number>): void {
  const prefixes = new Map(Array.from(ids, ([schema, id]) => [schema, idPrefix(id)]))
  for (const { data } of topics) {
    for (const { key, value, keySchema, valueSchema } of data?.records ?? []) {
      if (keySchema !== undefined) key!.set(prefixes.get(keySchema)!)
      if (valueSchema !== undefined) value!.set(prefixes.get(valueSchema)!)
    }
  }
}

/** Returns the seed's changelog topics of a streams job whose offsets are given as numbers. */
function changelogsOf({ topics }: Seed, { group, position }: SeedOffsets): SeedTopic[] {
  if (typeof position === 'string') return []
  return topics.filter(({ name }) => name.startsWith(`${group}-`) && name.endsWith('-changelog'))
}

/**
 * Commits the seed's offsets for the partitions in which the group has none. `recordCounts` keeps
 * the results of `countRecords` for the next group.
 */
async function commitMissing(
  requests: TopicRequests,
  { group, topic, position }: SeedOffsets,
  metadata: string,
  { log, recordCounts }: { log: ApplyOptions['log']; recordCounts: Map<SeedTopic, number[]> },
): Promise<void> {
  const { client } = requests
  const { name } = topic
  const committed = (await committedOffsets(client, group)).get(name)
  const { ends } = await endOffsetsOf(requests, name)
  const counts =
    position === 'latest'
      ? getOrCreate(recordCounts, topic, () => countRecords(topic, ends.length))
      : []
  const missing = new Map<number, OffsetAndMetadata>()
  for (const [partition, end] of ends.entries()) {
    const offset = typeof position === 'string' ? (counts[partition] ?? 0) : position.get(partition)
    if (offset === undefined || committed?.has(partition)) continue
    missing.set(partition, { offset: Math.min(offset, end), leaderEpoch: NO_EPOCH, metadata })
  }
  if (missing.size === 0) return
  const target = { groupId: group, coordinator: new Coordinator(client, 'group', group) }
  try {
    await withRetries(client, name, () =>
      commitOffsetsAndMetadata(client, target, new Map([[name, missing]]), NO_MEMBER),
    )
  } catch (error) {
    // The coordinator accepts a commit from a non-member only for a consumer group that is empty.
    if (!hasCode(error, errors.UNKNOWN_MEMBER_ID, errors.GROUP_ID_NOT_FOUND)) throw error
    log.warn(`Not seeding the offsets of group ${group} for topic ${name}: the group is in use`)
  }
}

/** Returns the number of seed records in each partition. */
function countRecords({ data, partitions, partitioner }: SeedTopic, existing: number): number[] {
  const records = data?.records ?? []
  // An existing topic can have another partition count than the seed declares.
  const count = fitsPartitions(records, existing) ? existing : partitions
  return splitByPartition(records, count, partitioner).map((part) => part.length)
}
