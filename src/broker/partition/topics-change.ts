// Converts a metadata delta into the topic changes that this broker's partitions must apply.
import {
  type ImageDelta,
  type MetadataImage,
  RESOURCE_BROKER,
  RESOURCE_TOPIC,
} from '../controller/image.ts'
import type { TopicsChange } from './replica-manager.ts'

/**
 * A change to a broker configuration marks all topics as reconfigured, because they may inherit the
 * value.
 */
export function topicsChange(image: MetadataImage, delta: ImageDelta): TopicsChange {
  const topicConfigs = delta.configs.filter(({ type }) => type === RESOURCE_TOPIC)
  const allTopics = delta.configs.some(({ type }) => type === RESOURCE_BROKER)
  return {
    removed: delta.topics.flatMap(({ before, after }) =>
      before !== undefined && after === undefined ? [before] : [],
    ),
    changed: delta.topics.flatMap(({ after }) => after ?? []),
    configured: new Set(
      allTopics ? image.topicsByName.keys() : topicConfigs.map(({ name }) => name),
    ),
  }
}
