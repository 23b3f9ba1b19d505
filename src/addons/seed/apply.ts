// Applies a seed to a cluster like a migration. Every step adds only what is missing and deletes
// nothing, so it is safe to repeat.
import { pushAll } from '../../../base/arrays.ts'
import { getOrCreate } from '../../../base/maps.ts'
import type { Random } from '../../../base/random.ts'
import { errors } from '../../../protocol/errors.ts'
import { isChangelogTopic } from '../../../protocol/streams-topics.ts'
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
import { printedCommand } from '../../client/printed-command.ts'
import type { RestHandler } from '../../net/rest/exchange.ts'
import { idPrefix } from '../registry/serde/wire.ts'
import { Coordinator } from '../../client/connection/coordinator.ts'
import { createMissingUsers, createSeedAcls } from './access.ts'
import { placeCopies, placeCopiesIn } from './copied-partitions.ts'
import { forEachTopic } from './each-topic.ts'
import { Markers } from './markers.ts'
import { fillTopic, migrateTopic, type TopicOutcome } from './migration.ts'
import { maxSizeOf, outlineOf } from './partitioning.ts'
import { registerSchemas } from './registration.ts'
import { differencesWarning, type SeedChange, type SeedResult } from './report.ts'
import { withRetries } from './retry.ts'
import {
  reloadAdvice,
  type Seed,
  type SeedOffsets,
  type SeedSchema,
  type SeedTopic,
} from './seed.ts'
import { endOffsetsOf, type Provenance } from './topic-writer.ts'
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
  /**
   * The command that returns the whole cluster to the seed, which the warning about differences
   * names. Default: a reload of the seed's topics.
   */
  readonly resetCommand?: string | undefined
  /** Whether the topics were just recreated, so that another deletion is no remedy. */
  readonly isReload?: boolean
  /** The URL of `registry`, for the advice to reload. */
  readonly registryUrl?: string | undefined
}

type CountedOffsets = SeedOffsets & Pick<Provenance, 'counts'>

const PROGRESS_INTERVAL_MS = 2000
/**
 * Marks offsets that match a seeded state, because Samsa's streams take empty metadata for a reset.
 * The job may also use Kafka Streams, which warns or fails unless the text has its own format. This
 * is that format's version 1 with an unknown partition time, in Base64.
 */
const SEEDED_METADATA = 'Af//////////'
const NO_MEMBER = { memberId: '', generationId: -1 }
const UNCHANGED: TopicOutcome = {
  changes: [],
  differences: [],
  writtenRecords: 0,
  isKept: false,
  origin: 'unknown',
}

/** Rejects with StartFailure or a Kafka client error. */
export async function applySeed(
  client: Client,
  seed: Seed,
  options: ApplyOptions,
): Promise<SeedResult> {
  // Schemas come first, because the registry may reject one that has changed.
  const schemas = await registerSchemas(options.registry!, seed, options)
  if (seed.schemas.length > 0) setSchemaIds(seed, schemas.ids)
  // A reload must not delete topics for a seed whose copies are then rejected.
  if (options.beforeTopics) placeCopies(seed)
  await options.beforeTopics?.()
  seed = await placeCopiesIn(client, seed)
  const created = await createMissingTopics(client, seed.topics, options)
  if (!options.isDryRun) await options.syncMetadata?.()
  const requests = new TopicRequests(client)
  const outcomes = await applyTopics(requests, seed, created, options)
  const changes = [...schemas.changes, ...outcomes.flatMap((outcome) => outcome.changes)]
  const keptTopics = seed.topics.filter((_, i) => outcomes[i]!.isKept).map(({ name }) => name)
  pushAll(changes, await applyOffsets(requests, seed, outcomes, options))
  pushAll(changes, await createMissingUsers(client, seed.users, options))
  // ACLs come last, because they may deny the steps above to this client.
  pushAll(changes, await createSeedAcls(client, seed.acls, options))
  const differences = warnOfDifferences(
    client,
    seed,
    { outcomes, ofSchemas: schemas.differences },
    options,
  )
  const writtenRecords = outcomes.reduce((sum, outcome) => sum + outcome.writtenRecords, 0)
  return { createdTopics: created.size, writtenRecords, keptTopics, changes, differences }
}

/** Returns the differences. The warning advises a deletion only if nothing else removes them. */
function warnOfDifferences(
  { target }: Client,
  seed: Seed,
  { outcomes, ofSchemas }: { outcomes: readonly TopicOutcome[]; ofSchemas: readonly string[] },
  { log, resetCommand, registryUrl, isReload }: ApplyOptions,
): string[] {
  const topics = outcomes
    .map((outcome, i) => ({ alterations: [], ...outcome, name: seed.topics[i]!.name }))
    .filter(({ differences }) => differences.length > 0)
  const differences = [
    ...topics.map(
      ({ name, differences: clauses }) =>
        `Topic ${name} differs from the seed: ${clauses.join('; ')}.`,
    ),
    ...ofSchemas,
  ]
  if (differences.length === 0) return differences
  const alterCommands = topics
    .filter(({ alterations }) => alterations.length > 0)
    .map(({ name, alterations }) =>
      printedCommand(target, 'topics', 'alter', name, ...alterations.flat()),
    )
  const needsReload = topics.some((topic) => topic.differences.length > topic.alterations.length)
  const deletions = [
    ...(ofSchemas.length > 0 ? ['Delete the later versions from the registry.'] : []),
    ...(needsReload && !isReload ? [reloadAdvice(target, seed, registryUrl)] : []),
  ]
  const reset = `To delete all data and load the seed again, run: ${resetCommand}`
  const deletion = deletions.length > 0 && resetCommand ? reset : deletions.join(' ')
  log.warn(differencesWarning(differences, alterCommands, deletion))
  return differences
}

async function applyTopics(
  requests: TopicRequests,
  { topics }: Seed,
  created: ReadonlySet<string>,
  { log, nowMs, isDurable, keepsRecords = false, isDryRun = false }: ApplyOptions,
): Promise<TopicOutcome[]> {
  const { clock } = requests.client
  const markers = isDurable ? new Markers(requests.client) : undefined
  let total = 0
  let reportAt = clock.monotonic() + PROGRESS_INTERVAL_MS
  const written = (count: number): void => {
    total += count
    if (clock.monotonic() < reportAt) return
    reportAt = clock.monotonic() + PROGRESS_INTERVAL_MS
    log.info(`Wrote ${total} seed ${total === 1 ? 'record' : 'records'}`)
  }
  const outcomes = await forEachTopic(topics, { log, sizeOf }, async (topic, topicLog) => {
    const how = { log: topicLog, nowMs, keepsRecords, markers, written, isDryRun }
    if (created.has(topic.name)) return fillTopic(requests, topic, how)
    // A topic from the command line is only created.
    if (topic.folder === undefined) return UNCHANGED
    return migrateTopic(requests, topic, how)
  })
  if (!isDryRun) await markers?.removeGroup()
  return outcomes
}

async function applyOffsets(
  requests: TopicRequests,
  seed: Seed,
  outcomes: readonly TopicOutcome[],
  options: ApplyOptions,
): Promise<SeedChange[]> {
  const byName = new Map(seed.topics.map(({ name }, i) => [name, outcomes[i]!]))
  const has = ({ name }: SeedTopic, kind: SeedChange['kind']): boolean =>
    byName.get(name)!.changes.some((change) => change.kind === kind)
  const isSeeded = (topic: SeedTopic): boolean =>
    outlineOf(topic) === undefined ? has(topic, 'topic') : !byName.get(topic.name)!.isKept
  const how = { ...options, recordCounts: new Map<SeedTopic, readonly number[]>() }
  const changes: SeedChange[] = []
  for (const declared of seed.offsets) {
    const { group, topic } = declared
    const offsets = offsetsFor(declared, byName.get(topic.name)!)
    if (offsets === undefined) continue
    const changelogs = changelogsOf(seed, declared)
    // A changelog that was already there may be ahead of the seed's offsets.
    const metadata = changelogs.length > 0 && changelogs.every(isSeeded) ? SEEDED_METADATA : ''
    // A dry run has not created the partitions.
    const isPlanned = options.isDryRun && (has(topic, 'topic') || has(topic, 'partitions'))
    if (!isPlanned && !(await commitMissing(requests, offsets, metadata, how))) continue
    const message = `Set the offsets of group ${group} for topic ${topic.name}`
    changes.push({ kind: 'offsets', message })
  }
  return changes
}

/** The offsets count the seed's records, so in a topic with other records they would skip those. */
function offsetsFor(
  offsets: SeedOffsets,
  { origin, counts }: Provenance,
): CountedOffsets | undefined {
  const { position, topic } = offsets
  const countsRecords = position !== 'earliest' && outlineOf(topic) !== undefined
  if (!countsRecords || origin === 'this seed') return { ...offsets, counts }
  return origin === 'a client' ? { ...offsets, position: 'earliest' } : undefined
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
  return topics.filter(({ name }) => isChangelogTopic(name, group))
}

/**
 * Commits the seed's offsets for the partitions in which the group has none, and returns whether
 * there were any. `recordCounts` keeps the results of `countRecords` for the next group.
 */
async function commitMissing(
  requests: TopicRequests,
  { group, topic, position, counts: written }: CountedOffsets,
  metadata: string,
  {
    log,
    isDryRun,
    recordCounts,
  }: ApplyOptions & { recordCounts: Map<SeedTopic, readonly number[]> },
): Promise<boolean> {
  const { client } = requests
  const { name } = topic
  const committed = (await committedOffsets(client, group)).get(name)
  const { ends } = await endOffsetsOf(requests, name)
  const counts =
    position === 'latest'
      ? (written ?? getOrCreate(recordCounts, topic, () => countRecords(topic, ends.length)))
      : []
  const missing = new Map<number, OffsetAndMetadata>()
  for (const [partition, end] of ends.entries()) {
    const offset = typeof position === 'string' ? (counts[partition] ?? 0) : position.get(partition)
    if (offset === undefined || committed?.has(partition)) continue
    const limit = written === undefined ? end : Math.min(written[partition] ?? 0, end)
    missing.set(partition, { offset: Math.min(offset, limit), leaderEpoch: NO_EPOCH, metadata })
  }
  if (missing.size === 0 || isDryRun) return missing.size > 0
  const target = { groupId: group, coordinator: new Coordinator(client, 'group', group) }
  try {
    await withRetries(client, name, () =>
      commitOffsetsAndMetadata(client, target, new Map([[name, missing]]), NO_MEMBER),
    )
    return true
  } catch (error) {
    // The coordinator accepts a commit from a non-member only for a consumer group that is empty.
    if (!hasCode(error, errors.UNKNOWN_MEMBER_ID, errors.GROUP_ID_NOT_FOUND)) throw error
    log.warn(`Not seeding the offsets of group ${group} for topic ${name}: the group is in use`)
    return false
  }
}

/** Returns the number of records that were just written to each partition. */
function countRecords(topic: SeedTopic, existing: number): readonly number[] {
  // An existing topic can have another partition count than the seed declares.
  return outlineOf(topic)?.countsIn(existing) ?? []
}
