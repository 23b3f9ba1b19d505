// Sends the Fetch requests of all readers, and hides the differences between broker versions.
import { ZERO_UUID } from '../../../base/uuid.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { errors } from '../../../protocol/errors.ts'
import { MAGIC_AT, MAGIC_V2 } from '../../../protocol/records/batch.ts'
import { buildBatch, Codecs, nextBatch, readMessageSet } from '../../../protocol/records/index.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { AbortedTransaction } from './aborted.ts'
import type { Client } from '../client.ts'
import { MAX_DECOMPRESSED_BYTES } from './completed-fetch.ts'
import { KafkaError } from '../errors.ts'
import { runsByTopic, type TopicPartition } from '../topic-partition.ts'

export interface FetchLimits {
  readonly maxWaitMs: number
  readonly minBytes?: number
  readonly maxBytes: number
  readonly partitionMaxBytes: number
  /** Read only up to the last stable offset, and list the aborted transactions (read_committed). */
  readonly committed: boolean
}

export interface FetchPosition extends TopicPartition {
  readonly topicId: string
  readonly offset: number
  /** Prevents a former leader from reporting the offset as out of range. */
  readonly leaderEpoch?: number
  readonly lastFetchedEpoch?: number
}

type PartitionResponse = ResponseOf<typeof Fetch>['responses'][number]['partitions'][number]

export interface FetchedBatches extends TopicPartition, Omit<PartitionResponse, 'records'> {
  /** The record batches. The last batch may be truncated. */
  readonly bytes: Uint8Array
  readonly aborted: readonly AbortedTransaction[]
}

/** The first version with `lastFetchedEpoch`, and the last that identifies topics by name. */
const LAST_VERSION_BY_NAME = 12
const NO_BYTES = new Uint8Array(0)

/**
 * Fetches once. The leader fills its response in the order of `wanted`, and returns no partitions
 * while it throttles the client. Rejects with KafkaError, PeerError or ClientError.
 */
export async function sendFetch(
  client: Client,
  to: number,
  wanted: readonly FetchPosition[],
  { maxWaitMs, minBytes = 1, maxBytes, partitionMaxBytes, committed }: FetchLimits,
): Promise<{ readonly partitions: FetchedBatches[]; readonly throttleTimeMs: number }> {
  const link = await client.link(to)
  const takesEpoch = (link.version(Fetch) ?? 0) >= LAST_VERSION_BY_NAME
  const topics = runsByTopic(wanted).map(([topic, group]) => ({
    topic,
    topicId: group[0]!.topicId,
    partitions: group.map(({ partition, offset, leaderEpoch = -1, lastFetchedEpoch = -1 }) => ({
      partition,
      currentLeaderEpoch: leaderEpoch,
      fetchOffset: offset,
      lastFetchedEpoch: takesEpoch ? lastFetchedEpoch : -1,
      partitionMaxBytes,
    })),
  }))
  const names = new Map(topics.map(({ topic, topicId }) => [topicId, topic]))
  const isolationLevel = committed ? 1 : 0
  const { errorCode, responses, throttleTimeMs } = await link.call({
    api: Fetch,
    draft: { maxWaitMs, minBytes, maxBytes, isolationLevel, topics, forgottenTopicsData: [] },
    timeoutMs: client.requestTimeoutMs + maxWaitMs,
    // With an old inter.broker.protocol.version, even a new broker has no topic IDs.
    maxVersion: names.has(ZERO_UUID) ? LAST_VERSION_BY_NAME : Infinity,
  })
  if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'Failed to fetch')
  const partitions = responses.flatMap((response) =>
    response.partitions.map((partition) => ({
      ...partition,
      topic: response.topic || (names.get(response.topicId) ?? ''),
      partition: partition.partitionIndex,
      bytes: upConvert(partition.records ?? NO_BYTES),
      aborted: partition.abortedTransactions ?? [],
    })),
  )
  return { partitions, throttleTimeMs }
}

/**
 * Converts messages in the formats before Apache Kafka 0.11 to uncompressed batches with the same
 * offsets. A corrupt message stays unchanged, so that the reader fails when it gets there.
 */
export function upConvert(bytes: Uint8Array): Uint8Array {
  const parts: Uint8Array[] = []
  let codecs: Codecs | undefined
  let copied = 0
  for (let at = 0, size; (size = nextBatch(bytes, at, bytes.length)) > 0; at += size) {
    if (bytes[at + MAGIC_AT]! >= MAGIC_V2) continue
    codecs ??= new Codecs()
    const messages = readMessageSet(bytes.subarray(at, at + size), codecs, MAX_DECOMPRESSED_BYTES)
    if (!Array.isArray(messages) || messages.length === 0) break
    const baseOffset = messages[0]!.offset
    const records = messages.map((one) => ({ ...one, offsetDelta: one.offset - baseOffset }))
    parts.push(bytes.subarray(copied, at), buildBatch(records, { baseOffset }))
    copied = at + size
  }
  return copied === 0 ? bytes : Buffer.concat([...parts, bytes.subarray(copied)])
}
