// Reads the topics from the subscription that a member of a classic consumer group sends.
import { reader } from '../schema/codec.ts'
import { MalformedFrame, Reader } from '../wire/reader.ts'
import { ConsumerProtocolSubscription } from './blobs.ts'

/**
 * Reads version 0, because some assignors (kafkajs) declare a later version but omit its fields.
 * Returns an empty list for malformed bytes, since the broker accepts any bytes as a subscription.
 */
export function subscribedTopics(metadata: Uint8Array): readonly string[] {
  try {
    return reader(ConsumerProtocolSubscription, 0)(new Reader(metadata, 2)).topics
  } catch (error) {
    if (error instanceof MalformedFrame) return []
    throw error
  }
}
