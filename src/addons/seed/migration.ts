// Brings one topic as close to its seed as possible without deleting a record. A topic that never
// had a record gets the seed's partitions, settings and records. Any other topic stays as it is.
import { plural } from '../../../base/number-text.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { TopicRequests } from '../../client/admin/topic-requests.ts'
import { increasePartitions } from '../../client/admin/topics.ts'
import { differingSettings, recordDifferences, type Setting } from './differences.ts'
import type { SeedChange } from './report.ts'
import type { SeedTopic } from './seed.ts'
import {
  endOffsetsOf,
  originOfRecords,
  type Provenance,
  SIZE_KEY,
  type WriteOptions,
  type WriteOutcome,
  writeTopic,
} from './topic-writer.ts'
import { DEFERRED_KEYS } from './topics.ts'

/** Its origin is 'this seed' if the topic has no other records. */
export interface TopicOutcome extends Provenance {
  readonly changes: readonly SeedChange[]
  /** Clauses such as `it has 1 partition instead of 3`. */
  readonly differences: readonly string[]
  readonly writtenRecords: number
  /** Whether the seed has records for the topic, and they were skipped. */
  readonly isKept: boolean
  /** The options of `samsa topics alter`, with one item for each difference that they remove. */
  readonly alterations?: readonly (readonly string[])[]
}

const KEPT: WriteOutcome = { count: 0, isKept: true }

/** Writes the records of a topic that was just created. */
export async function fillTopic(
  requests: TopicRequests,
  topic: SeedTopic,
  options: WriteOptions,
): Promise<TopicOutcome> {
  const { name, partitions } = topic
  const message = `Created topic ${name} with ${plural(partitions, 'partition')}`
  const written = await writeRecords(requests, topic, options)
  return outcomeOf(topic, written, [{ kind: 'topic', message }], [])
}

/** Applies the seed to a topic that already existed. */
export async function migrateTopic(
  requests: TopicRequests,
  topic: SeedTopic,
  options: WriteOptions,
): Promise<TopicOutcome> {
  const { ends } = await endOffsetsOf(requests, topic.name)
  if (ends.every((end) => end === 0)) return migrateUnused(requests, topic, ends.length, options)
  const written = topic.data
    ? await writeTopic(requests, topic, topic.data, options)
    : topic.outline && KEPT
  const isSkipped = written === undefined || (written.isKept && written.problem === undefined)
  // An interrupted seeding gets its deferred settings when it is resumed.
  const settings = (await differingSettings(requests, topic)).filter(
    ({ key }) => isSkipped || !DEFERRED_KEYS.has(key),
  )
  const found = isSkipped ? await originOfRecords(requests, topic) : undefined
  const differences = [
    ...(ends.length === topic.partitions ? [] : [partitionsDifference(topic, ends.length)]),
    ...settings.map(settingDifference),
    ...(found ? await recordDifferences(requests, topic, found, ends.length) : []),
  ]
  const alterations = alterationsOf(topic, ends.length, settings)
  return { ...outcomeOf(topic, written, [], differences), ...found, alterations }
}

/** The seed's records depend on the partition count and the size limit, so those need a reload. */
function alterationsOf(topic: SeedTopic, partitions: number, settings: readonly Setting[]) {
  const hasRecords = (topic.data ?? topic.outline) !== undefined
  const canGrow = partitions < topic.partitions && !hasRecords
  return [
    ...(canGrow ? [['--partitions', String(topic.partitions)]] : []),
    ...settings
      .filter(({ key }) => key !== SIZE_KEY || !hasRecords)
      .map(({ key, wanted }) => ['--config', `${key}=${wanted}`]),
  ]
}

async function migrateUnused(
  requests: TopicRequests,
  topic: SeedTopic,
  partitions: number,
  options: WriteOptions,
): Promise<TopicOutcome> {
  const { name } = topic
  const changes: SeedChange[] = []
  const differences: string[] = []
  if (partitions > topic.partitions) differences.push(partitionsDifference(topic, partitions))
  if (partitions < topic.partitions) {
    const rejection = options.isDryRun ? undefined : await addPartitions(requests, topic)
    const message = `Added ${plural(topic.partitions - partitions, 'partition')} to topic ${name}`
    if (rejection === undefined) changes.push({ kind: 'partitions', message })
    else differences.push(`${partitionsDifference(topic, partitions)} (${rejection})`)
  }
  const settings = await differingSettings(requests, topic)
  if (settings.length > 0) {
    const rejection = options.isDryRun ? undefined : await configure(requests, topic, settings)
    const assignments = settings.map(({ key, wanted }) => `${key}=${wanted}`).join(', ')
    const message = `Set ${assignments} for topic ${name}`
    if (rejection === undefined) changes.push({ kind: 'config', message })
    else differences.push(`${settings.map(settingDifference).join('; ')} (${rejection})`)
  }
  return outcomeOf(topic, await writeRecords(requests, topic, options), changes, differences)
}

/** In a dry run, the topic or its new partitions do not exist, and would get all records. */
async function writeRecords(
  requests: TopicRequests,
  topic: SeedTopic,
  options: WriteOptions,
): Promise<WriteOutcome | undefined> {
  const { data } = topic
  if (data === undefined) return undefined
  if (options.isDryRun) return { count: data.records.length, isKept: false }
  return writeTopic(requests, topic, data, options)
}

/** Returns the reason if the cluster rejects the request. */
async function addPartitions(
  requests: TopicRequests,
  { name, partitions }: SeedTopic,
): Promise<string | undefined> {
  const [result] = await increasePartitions(requests.client, [name], partitions)
  const { errorCode } = result!
  // With INVALID_PARTITIONS, another node has just added them for the same seed.
  if (errorCode !== errors.NONE && errorCode !== errors.INVALID_PARTITIONS)
    return errorName(errorCode)
  await endOffsetsOf(requests, name, partitions)
  return undefined
}

/** Returns the reason if the cluster rejects the request. */
async function configure(
  requests: TopicRequests,
  topic: SeedTopic,
  settings: readonly Setting[],
): Promise<string | undefined> {
  // `writeTopic` sets the deferred keys after the records.
  const changes = settings.map(({ key, wanted }) => ({
    name: key,
    value: (topic.data && DEFERRED_KEYS.get(key)) ?? wanted,
  }))
  const { errorCode } = await requests.alterConfigs(topic.name, changes)
  return errorCode === errors.NONE ? undefined : errorName(errorCode)
}

function outcomeOf(
  { name }: SeedTopic,
  written: WriteOutcome | undefined,
  changes: readonly SeedChange[],
  differences: readonly string[],
): TopicOutcome {
  const { count = 0, isKept = false, problem } = written ?? {}
  const message = `Wrote ${plural(count, 'record')} to topic ${name}`
  return {
    changes: count === 0 ? changes : [...changes, { kind: 'records', message }],
    differences: problem === undefined ? differences : [...differences, problem],
    writtenRecords: count,
    isKept,
    origin: isKept || problem !== undefined ? 'unknown' : 'this seed',
  }
}

function partitionsDifference({ partitions }: SeedTopic, actual: number): string {
  return `it has ${plural(actual, 'partition')} instead of ${partitions}`
}

function settingDifference({ key, actual, wanted }: Setting): string {
  return `${key} is ${actual} instead of ${wanted}`
}
