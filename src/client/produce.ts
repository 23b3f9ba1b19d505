// Produces a list of records in one call. Records are partitioned by key, each request holds one
// batch per partition, and requests go to all leaders in parallel. Retriable error codes, as after
// a leader change, are retried, but a lost connection is not. The writes are not idempotent, so a
// retry can create duplicates.
import { pushAll } from '../../base/arrays.ts'
import { Backoff } from '../../base/retry.ts'
import { Produce } from '../../protocol/api/00-produce.ts'
import { errors } from '../../protocol/errors.ts'
import { buildBatch, COMPRESSION_TYPES } from '../../protocol/records/index.ts'
import type { Codecs, CompressionType, NewRecord } from '../../protocol/records/index.ts'
import type { Client, TopicMetadata } from './client.ts'
import { KafkaError } from './errors.ts'
import { type Partitioner, partitionOfKey } from './partitioner.ts'
import { splitIntoRequests } from './request-size.ts'

export interface OutgoingRecord extends Omit<NewRecord, 'timestamp' | 'offsetDelta'> {
  /** The timestamp in milliseconds since the epoch. Default: the current time. */
  readonly timestamp?: number
  /** The target partition. Default: chosen by the key's hash, or round-robin if there is no key. */
  readonly partition?: number | null
  /** The hash that maps the key to a partition. Default: 'murmur2'. */
  readonly partitioner?: Partitioner | undefined
}

export interface ProduceOptions {
  /**
   * Which replicas must acknowledge a write: -1 for all in-sync replicas, 1 for the leader only, or
   * 0 for no acknowledgement. Default: -1.
   */
  readonly acks?: -1 | 0 | 1
  readonly compression?: CompressionType
  /** The compression codecs. Required unless `compression` is 'none'. */
  readonly codecs?: Codecs
}

export interface ProduceResult {
  readonly partition: number
  /** The offset of the batch's first record, or -1 with acks=0. */
  readonly baseOffset: number
  readonly count: number
}

/** The approximate maximum size of a batch before compression. */
const BATCH_BYTES = 512 * 1024

interface Batch {
  readonly partition: number
  readonly bytes: Buffer
  readonly count: number
}

/**
 * Appends `records` to a topic, preserving their order within each partition. Rejects with
 * KafkaError, PeerError or ClientError.
 */
export async function produce(
  client: Client,
  topic: string,
  records: readonly OutgoingRecord[],
  options: ProduceOptions = {},
): Promise<ProduceResult[]> {
  const { partitions } = await client.topic(topic, true)
  const queues = split(records, partitions.length, client.clock.now())
  const done: ProduceResult[] = []
  while (queues.size > 0) {
    const batches: Batch[] = []
    for (const [partition, queue] of queues) {
      const head = takeBatch(queue)
      if (queue.length === 0) queues.delete(partition)
      const codec = COMPRESSION_TYPES.indexOf(options.compression ?? 'none')
      const bytes = buildBatch(head, { codec }, options.codecs)
      batches.push({ partition, bytes, count: head.length })
    }
    pushAll(done, await produceBatches(client, topic, batches, options))
  }
  return done
}

function split(
  records: readonly OutgoingRecord[],
  partitionCount: number,
  now: number,
): Map<number, NewRecord[]> {
  const queues = new Map<number, NewRecord[]>()
  let roundRobin = now % partitionCount
  for (const { partition: wanted, partitioner, timestamp = now, ...rest } of records) {
    let partition = wanted ?? undefined
    if (partition === undefined && rest.key !== null) {
      partition = partitionOfKey(rest.key, partitionCount, partitioner)
    }
    partition ??= roundRobin++ % partitionCount
    let queue = queues.get(partition)
    if (queue === undefined) queues.set(partition, (queue = []))
    queue.push({ ...rest, timestamp })
  }
  return queues
}

/**
 * Removes and returns as many records from the front of the queue as fit in one batch. The first
 * record is taken even if it is too large.
 */
function takeBatch(queue: NewRecord[]): NewRecord[] {
  let bytes = 0
  let count = 0
  for (const record of queue) {
    bytes += estimatedSize(record)
    if (count > 0 && bytes > BATCH_BYTES) break
    count++
  }
  return queue.splice(0, count)
}

/** Estimates the bytes that a record takes in an uncompressed batch. */
export function estimatedSize({ key, value, headers }: OutgoingRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0) + 20
  for (const header of headers ?? []) bytes += header.key.length + (header.value?.length ?? 0) + 8
  return bytes
}

/** Sends built batches, at most one per partition, and retries on retriable error codes. */
export async function produceBatches(
  client: Client,
  topic: string,
  batches: readonly Batch[],
  options: ProduceOptions,
): Promise<ProduceResult[]> {
  const backoff = new Backoff(client.clock, { timeoutMs: client.requestTimeoutMs })
  const done: ProduceResult[] = []
  let left = batches
  for (;;) {
    const found = await client.topic(topic, true)
    const sizeOf = ({ bytes }: Batch): number => bytes.length + topic.length
    const requests = [...byLeader(found, left)].flatMap(([leader, all]) =>
      splitIntoRequests(all, sizeOf).map((group) => ({ leader, topic: found, group })),
    )
    const rounds = await Promise.all(requests.map((request) => sendTo(client, request, options)))
    const results = rounds.flat()
    pushAll(done, results.filter((result) => !(result instanceof Retry)) as ProduceResult[])
    const again = results.filter((result) => result instanceof Retry)
    if (again.length === 0) return done
    client.invalidateTopic(topic)
    if (!(await backoff.wait())) throw again[0]!.error
    left = again.map(({ batch }) => batch)
  }
}

function byLeader(topic: TopicMetadata, batches: readonly Batch[]): Map<number, Batch[]> {
  const groups = new Map<number, Batch[]>()
  for (const batch of batches) {
    const found = topic.partitions.find((each) => each.partitionIndex === batch.partition)
    if (found === undefined) {
      const what = `Topic ${topic.name} has no partition ${batch.partition}`
      throw new KafkaError(errors.UNKNOWN_TOPIC_OR_PARTITION, what)
    }
    const group = groups.get(found.leaderId)
    if (group === undefined) groups.set(found.leaderId, [batch])
    else group.push(batch)
  }
  return groups
}

class Retry {
  readonly batch: Batch
  readonly error: KafkaError

  constructor(batch: Batch, error: KafkaError) {
    this.batch = batch
    this.error = error
  }
}

async function sendTo(
  client: Client,
  to: { leader: number; topic: TopicMetadata; group: readonly Batch[] },
  options: ProduceOptions,
): Promise<(ProduceResult | Retry)[]> {
  const { topic, group } = to
  const acks = options.acks ?? -1
  const draft = {
    acks,
    timeoutMs: client.requestTimeoutMs,
    topicData: [
      {
        name: topic.name!,
        topicId: topic.topicId,
        partitionData: group.map(({ partition, bytes }) => ({ index: partition, records: bytes })),
      },
    ],
  }
  if (acks === 0) {
    const link = await client.link(to.leader)
    await link.send(Produce, draft)
    return group.map(({ partition, count }) => ({ partition, baseOffset: -1, count }))
  }
  const response = await client.send(Produce, draft, { to: to.leader })
  const responses = response.responses.flatMap(({ partitionResponses }) => partitionResponses)
  return group.map((batch) => {
    const result = responses.find(({ index }) => index === batch.partition)
    const errorCode = result?.errorCode ?? errors.UNKNOWN_SERVER_ERROR
    if (errorCode === errors.NONE) {
      return { partition: batch.partition, baseOffset: result!.baseOffset, count: batch.count }
    }
    const why = result?.errorMessage ?? ''
    const what = `Failed to produce to ${topic.name}-${batch.partition}${why === '' ? '' : ` (${why})`}`
    const error = new KafkaError(errorCode, what.trimEnd())
    if (!error.isRetriable) throw error
    return new Retry(batch, error)
  })
}
