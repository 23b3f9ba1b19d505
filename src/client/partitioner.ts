// Chooses a record's partition from the hash of its key. By default it uses the same hash as
// Apache Kafka's Java client, so a key maps to the same partition with either client.
import { type Binary, bytesOf, putBinary } from '../../protocol/records/binary.ts'
import type { BinaryRecord } from '../../protocol/records/builder.ts'
import { crc32 } from '../../protocol/records/crc32.ts'
import type { TopicMetadata } from './client.ts'
import type { Partitioner } from './partitioner-names.ts'
import type { Routing } from './producer/producer-batch.ts'

export { type Partitioner, PARTITIONERS } from './partitioner-names.ts'

/** The usual size of a record's lengths, deltas and attributes. */
const RECORD_OVERHEAD = 8
const SEED = 0x9747b28c
const MIX = 0x5bd1e995
/** Holds the bytes of a key that is a binary string while it is hashed. */
const scratch = Buffer.alloc(256)

/** Returns the 32-bit murmur2 hash of the first `length` bytes as a signed integer. */
export function murmur2(bytes: Uint8Array, length = bytes.length): number {
  let hash = SEED ^ length
  let at = 0
  for (; at + 4 <= length; at += 4) {
    let word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)
    word = Math.imul(word, MIX)
    word ^= word >>> 24
    hash = Math.imul(hash, MIX) ^ Math.imul(word, MIX)
  }
  const rest = length - at
  if (rest >= 3) hash ^= bytes[at + 2]! << 16
  if (rest >= 2) hash ^= bytes[at + 1]! << 8
  if (rest >= 1) hash = Math.imul(hash ^ bytes[at]!, MIX)
  hash ^= hash >>> 13
  hash = Math.imul(hash, MIX)
  return hash ^ (hash >>> 15)
}

/** Returns the 32-bit FNV-1a hash as a signed integer. */
function fnv1a(bytes: Uint8Array): number {
  let hash = 0x811c9dc5 | 0
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193)
  return hash
}

export function partitionOfKey(
  key: Binary,
  partitionCount: number,
  partitioner: Partitioner = 'murmur2',
): number {
  if (partitioner === 'crc32') return crc32(bytesOf(key), 0, key.length) % partitionCount
  if (partitioner === 'fnv1a') return Math.abs(fnv1a(bytesOf(key)) % partitionCount)
  const hash =
    typeof key === 'string' && key.length <= scratch.length
      ? murmur2(scratch, putBinary(scratch, 0, key))
      : murmur2(bytesOf(key))
  return (hash & 0x7fffffff) % partitionCount
}

/** How a producer partitions the records of a topic. */
export interface Partitioning {
  readonly partitioner?: Partitioner | undefined
  /** Whether records with a key are distributed like those without. */
  readonly ignoresKeys?: boolean | undefined
  /** Records without a key stay in one partition for this many bytes. Default: 0. */
  readonly stickyBytes?: number | undefined
  /** The bytes that the current partition has received. */
  filledBytes?: number
  /** The counter for records without a key. */
  roundRobin: number
}

/**
 * Returns the partition that a record asks for, or else that of its key. Records without a key get
 * the partitions in round-robin order. Partitions without a leader are then skipped, unless none
 * has a leader.
 */
export function partitionFor(
  { key, value, partition, keySuffixBytes = 0 }: Routing & Pick<BinaryRecord, 'key' | 'value'>,
  { partitions }: TopicMetadata,
  partitioning: Partitioning,
): number {
  if (typeof partition === 'number') return partition
  if (key !== null && partitioning.ignoresKeys !== true) {
    const hashed = keySuffixBytes === 0 ? key : key.slice(0, -keySuffixBytes)
    return partitionOfKey(hashed, partitions.length, partitioning.partitioner)
  }
  for (let left = partitions.length; ; left--) {
    const { partitionIndex, leaderId } = partitions[partitioning.roundRobin++ % partitions.length]!
    if (leaderId < 0 && left > 1) continue
    if (partitioning.stickyBytes === undefined) return partitionIndex
    const bytes = (partitioning.filledBytes ?? 0) + (value?.length ?? 0) + RECORD_OVERHEAD
    partitioning.filledBytes = bytes < partitioning.stickyBytes ? bytes : 0
    if (partitioning.filledBytes > 0) partitioning.roundRobin--
    return partitionIndex
  }
}
