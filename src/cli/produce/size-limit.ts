// Finds out how large a record of `samsa produce` can be.
import { errors } from '../../../protocol/errors.ts'
import { brokerConfigOf } from '../../addons/seed/broker-config.ts'
import { type Client, ClientError } from '../../client/index.ts'
import { describeTopicConfigs } from '../../client/configs.ts'
import { PeerError } from '../../net/peer.ts'

/** Returns the max.message.bytes that the topic has or would get, or Infinity if it is unknown. */
export async function sizeLimitOf(client: Client, topic: string): Promise<number> {
  try {
    const [found] = await describeTopicConfigs(client, [topic], ['max.message.bytes'])
    const limit =
      found!.errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION
        ? (await brokerConfigOf(client, ['message.max.bytes'])).get('message.max.bytes')
        : found!.configs.find(({ name }) => name === 'max.message.bytes')?.value
    return Number(limit ?? Infinity)
  } catch (error) {
    // The producer waits for a broker that is unavailable, and reports it.
    if (error instanceof PeerError || error instanceof ClientError) return Infinity
    throw error
  }
}
