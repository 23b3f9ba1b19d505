// Maps a key, such as a group id, to a partition of an internal topic in the same way as Apache
// Kafka. The partition is the absolute value of Java's String.hashCode (over UTF-16 code units),
// modulo the partition count.
import { stringHash } from '../../../base/java-map.ts'

/** Returns the partition (0 <= p < partitionCount) whose leader is the coordinator for `key`. */
export function partitionFor(key: string, partitionCount: number): number {
  const hash = stringHash(key)
  // Apache Kafka's Utils.abs maps the smallest 32-bit integer, which has no positive counterpart,
  // to 0.
  const positive = hash === -(2 ** 31) ? 0 : Math.abs(hash)
  return positive % partitionCount
}
