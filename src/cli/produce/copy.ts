// Connects `samsa produce` to the rules for records that name their source.
import { copyTargetOf, TopicCopy } from '../../addons/record-files/topic-copy.ts'
import type { Client, Partitioner } from '../../client/index.ts'
import { unknownTopic } from '../shared/connection.ts'
import type { Encoders } from './encoders.ts'

export interface CopySettings {
  readonly topic: string
  readonly encoders: Encoders
  readonly isRaw: boolean
  readonly partitioner: Partitioner | undefined
  /** Default: the topic's partition count. Unlike this function, that lookup creates the topic. */
  readonly lookUpPartitions?: () => Promise<number>
  readonly onMove?: ((notice: string) => void) | undefined
}

export function topicCopyOf(client: Client, settings: CopySettings): TopicCopy {
  const { topic, encoders, isRaw, partitioner, onMove } = settings
  const ownPartitions = async (): Promise<number> => {
    try {
      return (await client.topic(topic, true)).partitions.length
    } catch (error) {
      throw unknownTopic(client, error, topic, ', or create it first')
    }
  }
  const { lookUpPartitions = ownPartitions } = settings
  return new TopicCopy({
    topic,
    encoder: encoders.topic,
    registry: encoders.registry,
    lookUpTarget: async () => copyTargetOf(client, await lookUpPartitions()),
    isRaw,
    partitioner,
    partitionerOption: '--partitioner',
    registryAdvice: "Pass --schema-registry URL with this cluster's registry.",
    onMove,
  })
}
