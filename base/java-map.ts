// Reproduces the iteration order of java.util.HashMap. Apache Kafka returns and prints some lists
// in that order, and users compare the output.

export function inHashMapOrder<Entry>(
  entries: readonly Entry[],
  hashOf: (entry: Entry) => number,
  capacity = 16,
): Entry[] {
  while (entries.length > capacity * 0.75) capacity *= 2
  const bucketOf = (entry: Entry): number => {
    const hash = hashOf(entry)
    return (hash ^ (hash >>> 16)) & (capacity - 1)
  }
  return entries.toSorted((one, other) => bucketOf(one) - bucketOf(other))
}

/** Computes Java's String.hashCode. */
export function stringHash(text: string): number {
  let hash = 0
  for (let i = 0; i < text.length; i++) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) | 0
  return hash
}

/** Computes Apache Kafka's TopicPartition.hashCode. */
export function partitionHash(topic: string, partition: number): number {
  return (Math.imul(31, 31 + partition) + stringHash(topic)) | 0
}
