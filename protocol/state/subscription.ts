// Reads the topics from the subscription and the assignment of a member of a classic group.
import { reader } from '../schema/codec.ts'
import { MalformedFrame, Reader } from '../wire/reader.ts'
import { ConsumerProtocolAssignment, ConsumerProtocolSubscription } from './blobs.ts'

/**
 * Reads version 0, because some assignors (kafkajs) declare a later version but omit its fields.
 * Returns an empty list for malformed bytes, since the broker accepts any bytes as a subscription.
 */
export function subscribedTopics(metadata: Uint8Array): readonly string[] {
  return listIn(metadata, (from) => reader(ConsumerProtocolSubscription, 0)(from).topics)
}

/** Like `subscribedTopics`, for an assignment. */
export function assignedTopics(
  assignment: Uint8Array,
): readonly { readonly topic: string; readonly partitions: readonly number[] }[] {
  const read = reader(ConsumerProtocolAssignment, 0)
  return listIn(assignment, (from) => read(from).assignedPartitions)
}

function listIn<Item>(bytes: Uint8Array, read: (from: Reader) => readonly Item[]): readonly Item[] {
  if (bytes.length === 0) return []
  try {
    return read(new Reader(bytes, 2))
  } catch (error) {
    if (error instanceof MalformedFrame) return []
    throw error
  }
}
