// Produces a list of records and waits for the result.
import type { NewRecord } from '../../../protocol/records/index.ts'
import { PeerError } from '../../net/peer.ts'
import type { Client } from '../client.ts'
import { noPartitionError } from '../errors.ts'
import { type Partitioner, partitionOfKey } from '../partitioner.ts'
import { Producer, type ProducerOptions, type ProducerRecord } from './producer.ts'

export interface OutgoingRecord extends Omit<NewRecord, 'timestamp' | 'offsetDelta'> {
  /** The timestamp in milliseconds since the epoch. Default: the current time. */
  readonly timestamp?: number
  /** The target partition. Default: chosen by the key's hash, or round-robin if there is no key. */
  readonly partition?: number | null
  /** The hash that maps the key to a partition. Default: 'murmur2'. */
  readonly partitioner?: Partitioner | undefined
}

export interface ProduceOptions extends Pick<
  ProducerOptions,
  'acks' | 'compression' | 'codecs' | 'failsWholeBatch' | 'isIdempotent'
> {
  /** Receives the results as they arrive, for a caller that needs them after a failure too. */
  readonly results?: ProduceResult[]
}

export interface ProduceResult {
  readonly partition: number
  /** The offset of the batch's first record, or -1 with acks=0. */
  readonly baseOffset: number
  readonly count: number
}

/**
 * Appends `records` to a topic with a temporary producer, which retries transient errors for the
 * request timeout. Unless `isIdempotent` is set, it does not repeat a request whose response was
 * lost. Rejects with KafkaError, PeerError or ClientError.
 */
export async function produce(
  client: Client,
  topic: string,
  records: readonly OutgoingRecord[],
  options: ProduceOptions = {},
): Promise<ProduceResult[]> {
  const { length } = (await client.topic(topic, true)).partitions
  const now = client.clock.now()
  const placed = records.map((record) => {
    const { key, value, headers = [], timestamp = now } = record
    const partition = record.partition ?? (key && partitionOfKey(key, length, record.partitioner))
    if (partition !== null && !(partition >= 0 && partition < length))
      throw noPartitionError(topic, partition)
    return { key, value, headers, timestamp, partition }
  })
  const isFatal = (error: Error, failingMs: number): boolean =>
    failingMs >= client.requestTimeoutMs ||
    !client.isTransient(error) ||
    (options.isIdempotent !== true && error instanceof PeerError && error.code !== 'CONNECT_FAILED')
  const own = { isIdempotent: false, maxPendingBytes: Infinity, roundRobinStart: now % length }
  return deliver(
    new Producer({ client, isFatal, failsWholeBatch: true, ...own, ...options }),
    topic,
    placed,
    options.results,
  )
}

/**
 * Sends records and resolves when all are acknowledged. The first failure closes the producer, so
 * that no later record of that partition is written.
 */
export function deliver(
  producer: Producer,
  topic: string,
  records: readonly ProducerRecord[],
  results: ProduceResult[] = [],
): Promise<ProduceResult[]> {
  return new Promise((resolve, reject) => {
    let left = records.length
    const delivered = (error: Error | null): void => {
      if (left < 0) return
      left = -1
      reject(error!)
      producer.close()
    }
    delivered.accepted = (count: number, lastOffset: number, partition: number): void => {
      results.push({ partition, baseOffset: lastOffset < 0 ? -1 : lastOffset + 1 - count, count })
      if ((left -= count) === 0) resolve(results)
    }
    if (left === 0) resolve(results)
    for (const record of records) if (left > 0) producer.send(topic, record, delivered)
  })
}
