// Hashes the metadata of a group's subscribed topics (KIP-1101). The hash changes with the topic
// ids, the partitions and the racks of their replicas, and a change triggers a new assignment. It
// stays below 2^53, so that it is an exact JavaScript number. A hash that Apache Kafka wrote never
// equals ours, which costs one extra assignment.
import type { TopicImage } from '../../../controller/image.ts'
import type { ClusterView } from '../cluster-view.ts'

/** Returns the combined hash of the topics, or 0 if none of them exists. */
export function topicsHash(cluster: ClusterView, names: Iterable<string>): number {
  const hash = startHash()
  let count = 0
  for (const name of [...new Set(names)].sort()) {
    const topic = cluster.topicsByName.get(name)
    if (topic === undefined) continue
    mixText(hash, String(hashOf(topic, cluster)))
    count++
  }
  return count === 0 ? 0 : endHash(hash)
}

/**
 * Caches the hash of each topic image, which is immutable. A change of a broker's rack therefore
 * affects the hash only once the topic changes.
 */
const hashes = new WeakMap<TopicImage, number>()

function hashOf(topic: TopicImage, { brokers }: ClusterView): number {
  const known = hashes.get(topic)
  if (known !== undefined) return known
  const racks = topic.partitions.map(({ replicas }) =>
    replicas.flatMap((broker) => brokers.get(broker)?.rack ?? []).sort(),
  )
  const hash = startHash()
  mixText(hash, JSON.stringify([topic.id, topic.name, racks]))
  hashes.set(topic, endHash(hash))
  return endHash(hash)
}

/** Two 32-bit halves, each mixed with its own multiplier. */
interface Hash {
  left: number
  right: number
}

function startHash(): Hash {
  return { left: 0x9e3779b9, right: 0x243f6a88 }
}

function mixText(hash: Hash, text: string): void {
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    hash.left = Math.imul(hash.left ^ unit, 0x85ebca6b)
    hash.left ^= hash.left >>> 15
    hash.right = Math.imul(hash.right ^ unit, 0xc2b2ae35)
    hash.right ^= hash.right >>> 13
  }
}

/** Returns a 53-bit hash. It is never 0, because 0 means that there are no topics. */
function endHash({ left, right }: Hash): number {
  return (left >>> 11) * 2 ** 32 + (right >>> 0) || 1
}
