// An outline has all that applying a seed needs to know about its records once they are written:
// their hashes and counts, but no key or value. With the outline of an unchanged seed, its records
// are not parsed, generated or encoded again.
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { finishAll } from '../../client/admin/topic-batches.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import type { Client } from '../../client/client.ts'
import { placeCopies } from './copied-partitions.ts'
import { SeedFolder } from './folder.ts'
import { type InputSummary, SeedInputs } from './inputs.ts'
import { type LoadOptions, loadSeed } from './load.ts'
import { Markers } from './markers.ts'
import { outlineOf } from './partitioning.ts'
import type { RecordOutline, Seed, SeedTopic } from './seed.ts'
import { endOffsetsOf, originOfRecords } from './topic-writer.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

/** It is plain JSON. */
export interface SeedOutline {
  readonly inputs: InputSummary
  /** The topics that have records. */
  readonly topics: readonly TopicOutline[]
  readonly offsets: readonly {
    readonly group: string
    readonly topic: string
    readonly position: 'earliest' | 'latest' | readonly (readonly [number, number])[]
  }[]
}

interface TopicOutline
  extends Omit<RecordOutline, 'countsIn'>, Pick<SeedTopic, 'name' | 'partitioner'> {
  /** The topic's partition count in the cluster. The outline holds only for that count. */
  readonly partitions: number
  /** The records per partition, for that count, the seed's and the one they were written with. */
  readonly layouts: readonly (readonly number[])[]
}

/** With this limit, records that were valid become invalid as time passes. */
const AGE_LIMIT = 'log.message.timestamp.before.max.ms'

/** Describes a seed that has just been applied to the cluster. */
export async function outlineIn(
  client: Client,
  loaded: Seed,
  inputs: InputSummary,
): Promise<SeedOutline> {
  const counts = await partitionCounts(client)
  const used = Array.from(
    counts,
    ([name, partitions]) => [name, { partitions, isUsed: true }] as const,
  )
  // Without the topics that a client has deleted meanwhile, nothing can fail.
  const present = { ...loaded, topics: loaded.topics.filter(({ name }) => counts.has(name)) }
  const seed = placeCopies(present, new Map(used))
  const placed = new Map(seed.topics.map((topic) => [topic.name, topic]))
  const requests = new TopicRequests(client)
  const withRecords = seed.topics.filter((topic) => outlineOf(topic) !== undefined)
  const origins = await finishAll(withRecords.map((topic) => originOfRecords(requests, topic)))
  const written = new Map(withRecords.map(({ name }, i) => [name, origins[i]!.counts?.length]))
  const topics = loaded.topics.flatMap((declared): TopicOutline[] => {
    const topic = placed.get(declared.name) ?? declared
    const outline = outlineOf(topic)
    if (outline === undefined) return []
    const { name, partitioner } = topic
    const { hash, maxBatchBytes, generated } = outline
    const partitions = counts.get(name) ?? 0
    const layouts = [...new Set([partitions, topic.partitions, written.get(name) ?? 0])]
      .filter((count) => count > 0)
      .map((count) => outline.countsIn(count))
      .filter((layout) => layout !== undefined)
    return [{ name, partitioner, hash, maxBatchBytes, generated, partitions, layouts }]
  })
  const offsets = seed.offsets.map(({ group, topic, position }) => ({
    group,
    topic: topic.name,
    position: typeof position === 'string' ? position : [...position],
  }))
  return { inputs, topics, offsets }
}

/**
 * Loads the seed with outlines instead of records, except for the `needed` topics. Resolves with
 * undefined if one of its inputs has changed. Rejects with StartFailure.
 */
export async function loadOutlined(
  options: LoadOptions,
  outline: SeedOutline,
  needed: readonly string[] = [],
): Promise<Seed | undefined> {
  if (options.brokerSetting?.(AGE_LIMIT) !== undefined) return undefined
  if (!isUnchanged(options, outline.inputs)) return undefined
  const outlines = new Map(outline.topics.map((topic) => [topic.name, topic]))
  const skippedTopics = new Set(outlines.keys())
  for (const name of needed) skippedTopics.delete(name)
  const seed = await loadSeed({ ...options, skippedTopics })
  const topics = new Map(
    seed.topics.map((topic) => [topic.name, withOutline(topic, outlines.get(topic.name))]),
  )
  const ofOutlined = outline.offsets
    .map(({ group, topic, position }) => ({
      group,
      topic: topics.get(topic)!,
      position: typeof position === 'string' ? position : new Map(position),
    }))
    .filter(({ topic }) => topic.outline !== undefined)
  return { ...seed, topics: [...topics.values()], offsets: [...ofOutlined, ...seed.offsets] }
}

/**
 * Returns the topics whose records have to be written. Returns undefined if the outline no longer
 * holds, because a topic has another partition count.
 */
export async function unwrittenTopics(
  client: Client,
  { topics }: SeedOutline,
): Promise<string[] | undefined> {
  const counts = await partitionCounts(client)
  if (topics.some(({ name, partitions }) => (counts.get(name) ?? partitions) !== partitions))
    return undefined
  const requests = new TopicRequests(client)
  const markers = new Markers(client)
  const isUnwritten = async ({ name }: TopicOutline): Promise<boolean> => {
    if (!counts.has(name)) return true
    const { ends } = await endOffsetsOf(requests, name)
    return ends.every((end) => end === 0) || (await markers.get(name)) !== undefined
  }
  const unwritten = await finishAll(topics.map(isUnwritten))
  await markers.removeGroup()
  return topics.filter((_, i) => unwritten[i]).map(({ name }) => name)
}

function isUnchanged(options: LoadOptions, { files, settings, digest }: InputSummary): boolean {
  const inputs = new SeedInputs()
  const folder = new SeedFolder(options.fs, options.directory, { inputs })
  const fail = (message: string): never => {
    throw usageFailure(message)
  }
  try {
    folder.manifest()
    for (const name of files) folder.file({ text: () => name, fail })
  } catch (error) {
    // The complete load reports the problem, with its line in seed.yaml.
    if (error instanceof StartFailure) return false
    throw error
  }
  for (const name of settings) inputs.addSetting(name, options.brokerSetting?.(name))
  return inputs.summary().digest === digest
}

function withOutline(topic: SeedTopic, stored: TopicOutline | undefined): SeedTopic {
  if (stored === undefined || topic.data !== undefined) return topic
  const { partitioner, hash, maxBatchBytes, generated, layouts } = stored
  const countsIn = (partitions: number) => layouts.find(({ length }) => length === partitions)
  return { ...topic, partitioner, outline: { hash, maxBatchBytes, generated, countsIn } }
}

async function partitionCounts(client: Client): Promise<Map<string, number>> {
  const { topics } = await fetchMetadata(client, null)
  return new Map(topics.map(({ name, partitions }) => [name!, partitions.length]))
}
