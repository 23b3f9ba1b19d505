// Moves the seed records that name their source to the partitions that fit their keys, and the
// groups' offsets with them. This needs the registry's schema IDs, which are part of a key's hash.
import { pushAll } from '../../../base/arrays.ts'
import { append, getOrCreate } from '../../../base/maps.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { errors } from '../../../protocol/errors.ts'
import { finishAll } from '../../client/admin/topic-batches.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import type { Client } from '../../client/client.ts'
import { type Partitioner, partitionOfKey } from '../../client/partitioner.ts'
import { TimeMerge } from '../../client/readers/time-merge.ts'
import { keyInSource, type Move, partitionOfCopy } from '../record-files/copies.ts'
import { KeyPlacement, NO_HASH_FITS } from '../record-files/key-placement.ts'
import { schemaKeyOf } from '../registry/serde/wire.ts'
import { splitByPartition } from './partitioning.ts'
import type { Seed, SeedOffsets, SeedRecord, SeedTopic } from './seed.ts'
import { endOffsetsOf } from './topic-writer.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

type Offsets = ReadonlyMap<number, number>

/** A record with its place in the source. */
interface Original {
  readonly record: SeedRecord
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
}

interface ExistingTopic {
  readonly partitions: number
  readonly isUsed: boolean
}

export function hasCopies({ data }: SeedTopic): boolean {
  return data?.records.some(({ origin }) => origin !== undefined) ?? false
}

/** Calls `placeCopies` with the topics that the cluster has. */
export async function placeCopiesIn(client: Client, seed: Seed): Promise<Seed> {
  const names = seed.topics.filter(hasCopies).map(({ name }) => name)
  if (names.length === 0) return seed
  const requests = new TopicRequests(client)
  const found = (await fetchMetadata(client, names)).topics.filter(
    (one) => one.errorCode === errors.NONE,
  )
  const describe = async (name: string): Promise<[string, ExistingTopic]> => {
    const { ends } = await endOffsetsOf(requests, name)
    return [name, { partitions: ends.length, isUsed: ends.some((end) => end > 0) }]
  }
  return placeCopies(seed, new Map(await finishAll(found.map(({ name }) => describe(name!)))))
}

/**
 * Returns the seed with the records and offsets that fit the partition counts after seeding. Throws
 * StartFailure if no hash fits the keys, or if another partition count would make a group repeat
 * records. A new schema ID may do that, because the user cannot avoid it. The export warns of it.
 */
export function placeCopies(seed: Seed, existing?: ReadonlyMap<string, ExistingTopic>): Seed {
  const byTopic = Map.groupBy(seed.offsets, ({ topic }) => topic.name)
  const placed = new Map<SeedOffsets, SeedOffsets>()
  const topics = seed.topics.map((topic) => {
    const { partitions = 0, isUsed = false } = existing?.get(topic.name) ?? {}
    const count = Math.max(partitions, topic.partitions)
    const moves = (record: SeedRecord): boolean =>
      record.origin !== undefined && partitionOf(record, count) !== record.partition
    const isResized = (topic.sourcePartitions ?? count) !== count
    if (topic.data === undefined || !(isResized || topic.data.records.some(moves))) return topic
    const offsets = byTopic.get(topic.name) ?? []
    const partitioner = topic.partitioner ?? provenHash(topic.data.records, count)
    if (partitioner === undefined && !isUsed) {
      throw new StartFailure(
        `Cannot seed topic ${topic.name}, whose records must move to other partitions. ${NO_HASH_FITS}. ` +
          "In seed.yaml, set the topic's partitioner to the hash that your producers use.",
      )
    }
    const result = movedTopic({ ...topic, partitioner }, count, offsets)
    for (const each of offsets) {
      const followed = result.positions.get(each.group)
      const isRefused = isResized && followed?.repeats === true
      // A topic that keeps its own records must not fail the seed.
      if (isRefused && !isUsed) throw conflict(topic.name, each.group)
      const position = isRefused ? new Map<number, number>() : (followed?.offsets ?? each.position)
      placed.set(each, { group: each.group, topic: result.topic, position })
    }
    return result.topic
  })
  return { ...seed, topics, offsets: seed.offsets.map((each) => placed.get(each) ?? each) }
}

/** Returns the hash that explains where the keys that move were in their source, if any does. */
function provenHash(records: readonly SeedRecord[], count: number): Partitioner | undefined {
  const placement = new KeyPlacement()
  for (const record of records) {
    const { key, keySchema, origin, partition } = record
    if (partition === null || partitionOf(record, count) !== null) continue
    const { keyId, partitions } = origin!
    if (keySchema === undefined) placement.add(key!, partition, partitions)
    // Without its ID, the bytes that an encoded key had in the source are unknown.
    else if (typeof keyId === 'number')
      placement.add(keyInSource(key!, keyId), partition, partitions)
  }
  return placement.hashFor(count)
}

/** Returns null if the record's key decides. */
function partitionOf(record: SeedRecord, partitions: number): number | null {
  const { origin, partition } = record
  if (origin === undefined || partition === null) return partition
  const move = { sourcePartitions: origin.partitions, partitions, key: changeOf(record) }
  return partitionOfCopy(partition, move)
}

function changeOf({ key, keySchema, origin }: SeedRecord): Move['key'] {
  if (key === null) return 'none'
  return keySchema === undefined || schemaKeyOf(key) === origin!.keyId ? 'same' : 'changed'
}

function movedTopic(topic: SeedTopic, count: number, offsets: readonly SeedOffsets[]) {
  const { partitioner, sourcePartitions } = topic
  const data = topic.data!
  // Only an exported topic has the offsets of its source. Others are meant for the seeded topic.
  const groups = new Map<string, Offsets>()
  for (const { group, position } of sourcePartitions === undefined ? [] : offsets)
    if (typeof position !== 'string') groups.set(group, position)
  const width = data.records.reduce(
    (max, { partition }) => Math.max(max, (partition ?? 0) + 1),
    sourcePartitions ?? count,
  )
  const sources = splitByPartition(data.records, width, partitioner)
  const parts = new Map<number, Original[]>()
  const records: SeedRecord[] = []
  for (const original of inOrder(sources, [...groups.values()])) {
    const { record } = original
    const partition =
      partitionOf(record, count) ??
      (record.key ? partitionOfKey(record.key, count, partitioner) : original.partition % count)
    append(parts, partition, original)
    records.push({ ...record, partition, origin: undefined })
  }
  const positions = new Map(
    Array.from(groups, ([group, old]) => [group, followedOffsets(old, parts, count)]),
  )
  // The order of the records depends on the groups, and a resumed run must have the same order.
  const hash = `${data.hash} ${JSON.stringify(Array.from(groups.values(), (each) => [...each]))}`
  return { topic: { ...topic, data: { ...data, records, hash } }, positions }
}

/**
 * Merges the source's partitions by time. A record that more groups have read comes earlier, so
 * that one offset can separate the records that a group has read from the others.
 */
function inOrder(sources: readonly SeedRecord[][], groups: readonly Offsets[]): Original[] {
  const byReaders = new Map<number, Map<number, Original[]>>()
  for (const [partition, records] of sources.entries()) {
    for (const [offset, record] of records.entries()) {
      const timestamp = record.isRelative ? Number.MAX_SAFE_INTEGER : record.timestamp
      const original = { record, partition, offset, timestamp }
      const readers = groups.filter((offsets) => hasRead(offsets, original)).length
      append(
        getOrCreate(byReaders, readers, () => new Map<number, Original[]>()),
        partition,
        original,
      )
    }
  }
  const ordered: Original[] = []
  for (const [, partitions] of [...byReaders].toSorted(([one], [other]) => other - one)) {
    const merge = new TimeMerge<Original>(partitions.keys())
    for (const [partition, originals] of partitions) merge.add(partition, originals, true)
    pushAll(ordered, merge.take())
  }
  return ordered
}

function hasRead(offsets: Offsets, { partition, offset }: Original): boolean {
  return offset < (offsets.get(partition) ?? 0)
}

/** A group resumes at its first unread record, and `repeats` those after it that it has read. */
function followedOffsets(
  old: Offsets,
  parts: ReadonlyMap<number, readonly Original[]>,
  count: number,
): { readonly offsets: Offsets; readonly repeats: boolean } {
  const offsets = new Map<number, number>()
  let repeats = false
  for (let partition = 0; partition < count; partition++) {
    const originals = parts.get(partition) ?? []
    const unread = originals.findIndex((each) => !hasRead(old, each))
    const offset = unread < 0 ? originals.length : unread
    repeats ||= originals.findLastIndex((each) => hasRead(old, each)) > offset
    offsets.set(partition, offset)
  }
  return { offsets, repeats }
}

function conflict(topic: string, group: string): StartFailure {
  return new StartFailure(
    `Cannot seed the offsets of group ${group} for topic ${topic}. The records move to other ` +
      'partitions, because the partition count differs from the source. ' +
      'This group and another have each read records that the other has not, so one of them would ' +
      `skip or repeat records. In seed.yaml, set the offsets of ${group} to earliest or latest.`,
  )
}
