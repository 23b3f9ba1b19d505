// Builds the topic metadata that a group shard reads.
import type { Uuid } from '../../../../../base/uuid.ts'
import type {
  BrokerImage,
  PartitionImage,
  TopicImage,
} from '../../../../../src/broker/controller/image.ts'
import type { ClusterView } from '../../../../../src/broker/coordinator/group/cluster-view.ts'
import { NO_TOPICS } from '../shard-harness.ts'

/** Derives a deterministic topic ID from the name. */
export function topicId(name: string): Uuid {
  return Buffer.from(name.padEnd(16, '.')).toString('base64url')
}

/** Builds a cluster view at metadata offset `offset` from partition counts by topic name. */
export function clusterOf(topics: Record<string, number>, offset = 1, rack = 'a'): ClusterView {
  const images = Object.entries(topics).map(([name, count]): TopicImage => {
    const partitions = Array.from({ length: count }, (_, index) => ({ index, replicas: [1] }))
    return { name, id: topicId(name), partitions: partitions as unknown as PartitionImage[] }
  })
  return {
    ...NO_TOPICS,
    offset,
    brokers: new Map([[1, { rack } as BrokerImage]]),
    topicsByName: new Map(images.map((topic) => [topic.name, topic])),
    topicsById: new Map(images.map((topic) => [topic.id, topic])),
  }
}
