// Finds out how old a record's timestamp may be before the topic's retention can delete the record.
import { RESOURCE_BROKER } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../client.ts'
import { describeConfigs, describeTopicConfigs } from './configs.ts'
import { persist, requireWhole } from './retries.ts'

/**
 * Returns the retention.ms of an existing topic. Returns Infinity if the topic does not delete
 * records by the producer's timestamps, or if the client may not describe it or its leader.
 * Rejects with KafkaError, PeerError or ClientError.
 */
export async function timestampRetentionMs(client: Client, topic: string): Promise<number> {
  const broker = String(
    (await persist(client, () => client.topic(topic), { errorOf: () => errors.NONE }))
      .partitions[0]!.leaderId,
  )
  const described = [
    ...(await describeTopicConfigs(client, [topic])),
    ...(await describeConfigs(client, RESOURCE_BROKER, [broker], { keys: ['samsa.record.age'] })),
  ]
  requireWhole(described, `Failed to describe topic ${topic}`)
  if (described.some(({ errorCode }) => errorCode !== errors.NONE)) return Infinity
  const config = new Map(
    described.flatMap(({ configs }) => configs.map((one) => [one.name, one.value])),
  )
  const isByEventTime =
    config.get('message.timestamp.type') === 'CreateTime' &&
    config.get('samsa.record.age') !== 'arrival'
  const ms = Number(config.get('retention.ms'))
  return isByEventTime && config.get('cleanup.policy')?.includes('delete') && ms >= 0
    ? ms
    : Infinity
}
