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
  /** The topic's partition count. By default it is looked up, which creates the topic. */
  readonly partitions?: number | undefined
  readonly onMove?: ((notice: string) => void) | undefined
}

export function topicCopyOf(client: Client, settings: CopySettings): TopicCopy {
  const { topic, encoders, isRaw, partitioner, partitions, onMove } = settings
  return new TopicCopy({
    topic,
    encoder: encoders.topic,
    registry: encoders.registry,
    lookUpTarget: async () =>
      copyTargetOf(client, partitions ?? (await partitionCount(client, topic))),
    isRaw,
    partitioner,
    partitionerOption: '--partitioner',
    registryAdvice: "Pass --schema-registry URL with this cluster's registry.",
    onMove,
  })
}

/** Creates the topic if the broker allows it. Rejects with StartFailure if it does not exist. */
export async function partitionCount(client: Client, topic: string): Promise<number> {
  try {
    return (await client.topic(topic, true)).partitions.length
  } catch (error) {
    throw unknownTopic(client, error, topic, ', or create it first')
  }
}
