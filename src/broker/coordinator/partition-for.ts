// Maps a key, such as a group id, to a partition of an internal topic in the same way as Apache
// Kafka. The partition is the absolute value of Java's String.hashCode (over UTF-16 code units),
// modulo the partition count.

/** Returns the partition (0 <= p < partitionCount) whose leader is the coordinator for `key`. */
export function partitionFor(key: string, partitionCount: number): number {
  const hash = javaHashCode(key)
  // Apache Kafka's Utils.abs maps the smallest 32-bit integer, which has no positive counterpart,
  // to 0.
  const positive = hash === -(2 ** 31) ? 0 : Math.abs(hash)
  return positive % partitionCount
}

/** Computes java.lang.String.hashCode, a signed 32-bit integer. */
export function javaHashCode(text: string): number {
  let hash = 0
  for (let i = 0; i < text.length; i++) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) | 0
  return hash
}
