// Makes sure that retention does not delete the changelogs of window and session stores. Their
// records carry event times, so a broker would delete the open windows of old events. Kafka Streams
// and Samsa up to 0.10.0 create these topics with cleanup.policy=compact,delete.
import { errors } from '../../../../protocol/errors.ts'
import { alterTopicConfigs, describeTopicConfigs } from '../../../client/admin/configs.ts'
import { type Client, isRetriableError, KafkaError } from '../../../client/index.ts'
import { StreamsError } from '../errors.ts'
import { describeTime } from '../failure-policy.ts'

const POLICY = 'cleanup.policy'
const RETENTION = 'retention.ms'
/** How much longer than its store such a changelog keeps windows by default. */
export const ADDITIONAL_RETENTION_MS = 86_400_000

/**
 * Sets cleanup.policy=compact if retention applies to a changelog. Returns the retention that still
 * applies, which is Infinity unless the cluster rejects the change. Rejects with StreamsError if
 * that is less than `storeRetentionMs`, and with retriable errors.
 */
export async function keepOnlyCompaction(
  client: Client,
  topic: string,
  storeRetentionMs: number,
): Promise<number> {
  const retentionMs =
    (await retentionOf(client, topic)) ?? storeRetentionMs + ADDITIONAL_RETENTION_MS
  if (retentionMs === Infinity) return Infinity
  const { errorCode } = await alterTopicConfigs(client, topic, [{ name: POLICY, value: 'compact' }])
  if (errorCode === errors.NONE) return Infinity
  const error = new KafkaError(errorCode, `Failed to set ${POLICY} of ${topic}`)
  if (isRetriableError(error)) throw error
  if (retentionMs >= storeRetentionMs) return retentionMs
  throw retentionError(topic, `its store needs records for ${storeRetentionMs} ms`, error)
}

/** Returns undefined if the application may not describe the topic's configuration. */
async function retentionOf(client: Client, topic: string): Promise<number | undefined> {
  const keys = [POLICY, RETENTION]
  const { errorCode, configs } = (await describeTopicConfigs(client, [topic], keys))[0]!
  if (errorCode === errors.TOPIC_AUTHORIZATION_FAILED) return undefined
  if (errorCode !== errors.NONE) throw new KafkaError(errorCode, `Failed to describe ${topic}`)
  const [policy, ms] = keys.map((key) => configs.find(({ name }) => name === key)?.value)
  return policy?.includes('delete') && Number(ms) >= 0 ? Number(ms) : Infinity
}

export function tooOldError(topic: string, timestamp: number): StreamsError {
  return retentionError(topic, `an event has the timestamp ${describeTime(timestamp)}`)
}

function retentionError(topic: string, reason: string, cause?: unknown): StreamsError {
  return new StreamsError(
    'CHANGELOG',
    `The ${RETENTION} of ${topic} would delete open windows, because ${reason}. The application ` +
      `could not set ${POLICY}=compact on that topic. Add ACLs for DescribeConfigs and ` +
      'AlterConfigs on it, or change the setting yourself',
    cause,
  )
}
