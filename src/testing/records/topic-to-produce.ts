// Looks up the topic to which the fixture produces. A client cannot tell whether a missing topic is
// about to be created, so it would retry until its timeout if automatic creation is off.
import { likelyTypo } from '../../../base/nearest.ts'
import { RESOURCE_BROKER } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { describeConfigs } from '../../client/admin/configs.ts'
import { KafkaError } from '../../client/errors.ts'

const KEY = 'auto.create.topics.enable'

/**
 * Returns the topic's partition count, after letting the broker create the topic if it is missing.
 * `brokerId` is any running broker. Rejects with KafkaError.
 */
export async function partitionCountToProduce(
  client: Client,
  topic: string,
  brokerId: number,
  existing: () => readonly string[],
): Promise<number> {
  try {
    return (await client.topic(topic)).partitions.length
  } catch (error) {
    const { UNKNOWN_TOPIC_OR_PARTITION: missing } = errors
    if (!(error instanceof KafkaError) || error.errorCode !== missing) throw error
    if (await createsTopics(client, brokerId)) {
      return (await client.topic(topic, true)).partitions.length
    }
    throw missingTopic(topic, existing(), `${KEY} is false, so create the topic first`)
  }
}

/** A likely typo comes before the `advice`, because creating that topic would hide it. */
export function missingTopic(topic: string, existing: readonly string[], advice: string) {
  const near = likelyTypo(topic, existing)
  const hint = near === undefined ? advice : `did you mean ${near}? If not: ${advice}`
  return new KafkaError(errors.UNKNOWN_TOPIC_OR_PARTITION, `topic ${topic} (${hint})`)
}

async function createsTopics(client: Client, brokerId: number): Promise<boolean> {
  const results = await describeConfigs(client, RESOURCE_BROKER, [`${brokerId}`], { keys: [KEY] })
  return results[0]?.configs[0]?.value !== 'false'
}
