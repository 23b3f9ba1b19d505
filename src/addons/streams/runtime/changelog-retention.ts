// Raises retention.ms of existing changelogs when their windows have become longer. Otherwise the
// broker would delete windows that are still open, and a restore would miss them.
import { errors } from '../../../../protocol/errors.ts'
import { alterTopicConfigs, describeTopicConfigs } from '../../../client/configs.ts'
import { type Client, isRetriableError, KafkaError } from '../../../client/index.ts'
import type { InternalTopic } from './plan.ts'

const KEY = 'retention.ms'
const UNLIMITED = -1

/** Raises retention.ms where it is too low, and never lowers it. Rejects on retriable errors. Other
 * errors, such as a missing permission, are passed to `warn`. Returns the retention of the topics
 * that already had enough, with Infinity for no limit. */
export async function raiseRetention(
  client: Client,
  topics: readonly InternalTopic[],
  warn: (message: string, error: unknown) => void,
): Promise<Map<string, number>> {
  const longer = new Map<string, number>()
  for (const { name, configs } of topics) {
    const neededMs = Number(configs[KEY] ?? UNLIMITED)
    if (neededMs === UNLIMITED) continue
    try {
      const presentMs = await retentionOf(client, name)
      if (presentMs !== UNLIMITED && presentMs < neededMs)
        await setRetention(client, name, neededMs)
      else longer.set(name, presentMs === UNLIMITED ? Infinity : presentMs)
    } catch (error) {
      if (isRetriableError(error)) throw error
      warn(
        `${KEY} of ${name} must be at least ${neededMs}, but the application cannot check or set it`,
        error,
      )
    }
  }
  return longer
}

async function retentionOf(client: Client, topic: string): Promise<number> {
  const { errorCode, configs } = (await describeTopicConfigs(client, [topic], [KEY]))[0]!
  if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'DescribeConfigs')
  return Number(configs.find(({ name }) => name === KEY)?.value ?? UNLIMITED)
}

async function setRetention(client: Client, topic: string, ms: number): Promise<void> {
  const { errorCode } = await alterTopicConfigs(client, topic, [{ name: KEY, value: String(ms) }])
  if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'IncrementalAlterConfigs')
}
