// Writes the records of one topic at most once, whatever happened before.
//
// 1. Seeding starts only on a topic whose end offsets are all 0. Retention and compaction never
//    lower an end offset, so a topic that once had records is never seeded again.
// 2. A marker (markers.ts) is set before the first record and cleared after the last. Interrupted
//    seeding is resumed only if the marker has the fingerprint of the same records.
// 3. The producer ID is derived from the topic ID and the fingerprint, and a record's sequence
//    number is its index in the partition. The broker therefore drops a batch that is retried or
//    that two nodes both send, and the seed's records can be distinguished from all others.
//
// Interrupted seeding may be unable to resume if the seed has changed, or if other clients wrote
// records that were then deleted. The remaining records are then skipped.
import { createHash } from 'node:crypto'
import type { Logger } from '../../../base/logger.ts'
import { EARLIEST, LATEST } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { buildBatch, type NewRecord } from '../../../protocol/records/index.ts'
import { hasCode, KafkaError } from '../../client/errors.ts'
import type { OffsetRange } from '../../client/readers/range-reader.ts'
import { finishAll } from '../../client/admin/topic-batches.ts'
import type { TopicRequests } from '../../client/admin/topic-requests.ts'
import type { Markers } from './markers.ts'
import { batchBoundaries, fitsPartitions, outlineOf, splitByPartition } from './partitioning.ts'
import { disableDefaultRetention } from './retention.ts'
import { withRetries } from './retry.ts'
import { MIN_SEED_PRODUCER_ID, type SeedRecord, type SeedTopic, type TopicData } from './seed.ts'
import { applyDeferredConfig } from './topics.ts'

export interface WriteOptions {
  readonly log: Logger
  readonly nowMs: number
  readonly keepsRecords: boolean
  /**
   * Undefined if the broker's data is not durable, because an interrupted seeding is then never
   * resumed.
   */
  readonly markers: Markers | undefined
  /** Called with the number of records in each acknowledged batch. */
  readonly written: (count: number) => void
  /** Only counts the records that would be written. */
  readonly isDryRun: boolean
}

export interface WriteOutcome {
  readonly count: number
  /** Whether all records were skipped, because the topic has others or too few partitions. */
  readonly isKept: boolean
  /** A clause that says why records are missing, unless the topic simply had others. */
  readonly problem?: string | undefined
}

export type Origin = 'this seed' | 'another seed' | 'a client' | 'unknown'

export interface Provenance {
  readonly origin: Origin
  /** If this seed wrote the records earlier, their number in each partition of that time. */
  readonly counts?: readonly number[] | undefined
}

interface OldestRecord {
  readonly partition: number
  readonly offset: number
  readonly producerId: number
}

interface Plan {
  readonly name: string
  readonly parts: readonly (readonly SeedRecord[])[]
  readonly maxBatchBytes: number
  readonly producerId: number
  readonly startMs: number
}

const INTERRUPTED = 'it may be missing seed records, because seeding was interrupted and'
export const SIZE_KEY = 'max.message.bytes'

/** Writes the seed's records to a topic, or resumes an interrupted write. */
export async function writeTopic(
  requests: TopicRequests,
  topic: SeedTopic,
  data: TopicData,
  options: WriteOptions,
): Promise<WriteOutcome> {
  const { name } = topic
  const { markers, log, isDryRun } = options
  const { topicId, ends } = await endOffsetsOf(requests, name)
  const isEmpty = ends.every((end) => end === 0)
  const found = await markers?.get(name)
  if (!isEmpty && found === undefined) return { count: 0, isKept: true }
  // Continue with the records that the interrupted run, or another node, has generated.
  if (found?.generatedMs !== undefined) data.generation?.moveTo(found.generatedMs)
  if (!fitsPartitions(data.records, ends.length))
    return { count: 0, isKept: true, problem: "it has too few partitions for the seed's records" }
  const parts = splitByPartition(data.records, ends.length, topic.partitioner)
  const fingerprint = fingerprintOf(
    topic,
    parts.map((part) => part.length),
    data.maxBatchBytes,
  )
  const finish = async (outcome: WriteOutcome): Promise<WriteOutcome> => {
    if (isDryRun) return outcome
    await applyDeferredConfig(requests, topic)
    await markers?.set(name, undefined)
    return outcome
  }
  if (!isEmpty && found!.fingerprint !== fingerprint)
    return finish({ count: 0, isKept: true, problem: `${INTERRUPTED} the seed files then changed` })
  const startMs = isEmpty ? options.nowMs : found!.startMs
  const producerId = producerIdOf(topicId, fingerprint)
  const plan = { name, parts, maxBatchBytes: data.maxBatchBytes, producerId, startMs }
  const starts = isEmpty ? ends : await resumePoints(requests, plan, ends)
  if (isEmpty && options.keepsRecords) await disableDefaultRetention(requests, topic, log)
  if (!isDryRun)
    await markers?.set(name, { fingerprint, startMs, generatedMs: data.generation?.timeMs })
  let count = 0
  const written = (more: number): void => {
    count += more
    options.written(more)
  }
  const results = await Promise.all(
    starts.map((start, partition) =>
      writePartition(requests, plan, { partition, start }, { ...options, written }),
    ),
  )
  const problem = results.includes(false) ? `${INTERRUPTED} clients then wrote to it` : undefined
  return finish({ count, isKept: false, problem })
}

/**
 * Tells from its producer ID who wrote the oldest record of a topic that has had records. The
 * origin is unknown if retention or compaction may have removed the seed's records.
 */
export async function originOfRecords(
  requests: TopicRequests,
  topic: SeedTopic,
): Promise<Provenance> {
  const { name } = topic
  const outline = outlineOf(topic)
  const { topicId, ends } = await endOffsetsOf(requests, name)
  const used = [...ends.keys()].filter((index) => ends[index]! > 0)
  const ranges = await rangesOf(requests, name, ends)
  const oldestIn = (partition: number) => oldestRecord(requests, ranges[partition]!)
  const lastSeeded = async () => (await finishAll(used.map(oldestIn))).findLast(isFromSeed)
  if (outline === undefined) return { origin: (await lastSeeded()) ? 'another seed' : 'unknown' }

  const present = outline.countsIn(ends.length)
  const partition = used.find((index) => present?.[index]) ?? used[0]
  const oldest = partition === undefined ? undefined : await oldestIn(partition)
  const producerOf = (counts: readonly number[], limit: number): number =>
    producerIdOf(topicId, fingerprintOf(topic, counts, limit))
  if (present && oldest?.producerId === producerOf(present, outline.maxBatchBytes))
    return { origin: 'this seed', counts: present }

  const seeded = await lastSeeded()
  if (seeded === undefined) return { origin: oldest?.offset === 0 ? 'a client' : 'unknown' }
  const { configs } = await requests.describeConfigs(name, [SIZE_KEY])
  const limits = [outline.maxBatchBytes, Number(configs[0]?.value)]
  // Partitions may have been added since the records were written, but never removed.
  for (let partitions = seeded.partition + 1; partitions <= ends.length; partitions++) {
    const counts = partitions === ends.length ? present : outline.countsIn(partitions)
    if (counts && limits.some((limit) => producerOf(counts, limit) === seeded.producerId))
      return { origin: 'this seed', counts }
  }
  return { origin: 'another seed' }
}

function isFromSeed(record: OldestRecord | undefined): boolean {
  return record !== undefined && record.producerId >= MIN_SEED_PRODUCER_ID
}

async function oldestRecord(requests: TopicRequests, range: OffsetRange) {
  let oldest: OldestRecord | undefined
  await requests.scan(range, ([first]) => {
    oldest = { partition: range.partition, producerId: first!.producerId, offset: first!.offset }
    return false
  })
  return oldest
}

/** Markers and producer IDs store the fingerprint, so it must not change for an existing seed. */
function fingerprintOf(topic: SeedTopic, counts: readonly number[], maxBatchBytes: number): string {
  const { partitioner = 'murmur2' } = topic
  const { hash, generated } = outlineOf(topic)!
  // A generated key can contain a time, so the counts can differ between two loads of one seed.
  const layout = generated === 'none' ? counts.join() : counts.length
  const suffix = partitioner === 'murmur2' ? '' : ` ${partitioner}`
  return sha256(`${hash} ${maxBatchBytes} ${layout}${suffix}`).toString('hex', 0, 16)
}

function producerIdOf(topicId: string, fingerprint: string): number {
  return MIN_SEED_PRODUCER_ID + sha256(`${topicId} ${fingerprint}`).readUIntBE(0, 6)
}

/** Returns the end offset of each partition, once the topic has `minPartitions`. */
export function endOffsetsOf(
  requests: TopicRequests,
  topic: string,
  minPartitions = 1,
): Promise<{ readonly topicId: string; readonly ends: number[] }> {
  return withRetries(requests.client, topic, async () => {
    const { topicId, partitions } = await requests.topic(topic)
    if (partitions.length < minPartitions)
      throw new KafkaError(errors.UNKNOWN_TOPIC_OR_PARTITION, `${topic}-${minPartitions - 1}`)
    return { topicId, ends: await requests.offsets(topic, LATEST) }
  })
}

/** Returns the offsets that each partition still has before `ends`. */
async function rangesOf(
  requests: TopicRequests,
  topic: string,
  ends: readonly number[],
): Promise<OffsetRange[]> {
  const metadata = await requests.topic(topic)
  const starts = await requests.offsets(topic, EARLIEST)
  return ends.map((end, partition) => ({
    topic,
    partition,
    metadata,
    start: starts[partition]!,
    end,
  }))
}

/**
 * Returns an upper bound on the number of seed records in each partition. Records that retention or
 * compaction has removed count as the seed's, so that a miscount can only skip records and never
 * repeat them.
 */
async function resumePoints(
  requests: TopicRequests,
  plan: Plan,
  ends: readonly number[],
): Promise<number[]> {
  const points = [...ends]
  const scans = (await rangesOf(requests, plan.name, ends)).map((range) =>
    requests.scan(range, (records) => {
      for (const { producerId } of records)
        if (producerId !== plan.producerId) points[range.partition]!--
      return true
    }),
  )
  await finishAll(scans)
  return points
}

/** Returns false if the partition cannot be completed, because `start` is an overestimate. */
async function writePartition(
  requests: TopicRequests,
  { name, parts, maxBatchBytes, producerId, startMs }: Plan,
  { partition, start }: { readonly partition: number; readonly start: number },
  { written, isDryRun }: WriteOptions,
): Promise<boolean> {
  const records = parts[partition]!
  if (records.length === 0) return true
  const boundaries = batchBoundaries(records, maxBatchBytes)
  // `start` is the number of seed records already in the partition. A batch is appended atomically,
  // so `start` is a batch boundary unless it is an overestimate.
  const first = boundaries.indexOf(start)
  if (first === -1) return false
  let isComplete = true
  for (let i = first; i < boundaries.length - 1; i++) {
    const baseSequence = boundaries[i]!
    const batch = records
      .slice(baseSequence, boundaries[i + 1])
      .map((each) => withAbsoluteTime(each, startMs))
    const bytes = buildBatch(batch, { producerId, producerEpoch: 0, baseSequence })
    try {
      if (!isDryRun) await requests.produce({ topic: name, partition }, bytes)
      written(batch.length)
      isComplete = true
    } catch (error) {
      // Another node is further ahead with the same seed. A later batch will be accepted.
      if (!hasCode(error, errors.OUT_OF_ORDER_SEQUENCE_NUMBER)) throw error
      isComplete = false
    }
  }
  return isComplete
}

function withAbsoluteTime(record: SeedRecord, startMs: number): NewRecord {
  if (!record.isRelative) return record
  const { key, value, headers, timestamp } = record
  return { key, value, headers, timestamp: startMs + timestamp }
}

function sha256(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}
