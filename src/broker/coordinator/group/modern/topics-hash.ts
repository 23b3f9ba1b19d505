// One number for the topics that a group subscribes to: it changes with their ids, partitions and
// the racks of these (KIP-1101), and then the group assigns anew. It stays below 2^53, where
// numbers are exact; that of another broker is never equal to ours, which costs one assignment.
import type { TopicImage } from '../../../controller/image.ts'
import type { ClusterView } from '../shard-state.ts'

/** 0 when none of the topics exists. */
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

/** An image of a topic never changes. */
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

/** Two halves of 32 bits, each with a multiplier of its own. */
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

/** 53 bits, and never 0, which says that there is no topic. */
function endHash({ left, right }: Hash): number {
  return (left >>> 11) * 2 ** 32 + (right >>> 0) || 1
}
