// Identifies a share partition (one topic partition as consumed by one share group) and builds its
// FindCoordinator key. The Java hash of that key selects the partition of __share_group_state.
import { parseUuid, type Uuid } from '../../../../base/uuid.ts'

export interface SharePartition {
  readonly groupId: string
  readonly topicId: Uuid
  readonly partition: number
}

/** Returns `groupId:topicId:partition`. Only the group id can contain colons. */
export function coordinatorKey({ groupId, topicId, partition }: SharePartition): string {
  return `${groupId}:${topicId}:${partition}`
}

/**
 * Parses a key, or returns undefined if it is invalid. Like Apache Kafka, this accepts some forms
 * that it never writes, such as the partition `+1`.
 */
export function parseCoordinatorKey(key: string): SharePartition | undefined {
  // Java's String.split drops trailing empty strings.
  const parts = key.replace(/:+$/, '').split(':')
  const partition = parts.pop() ?? ''
  const topicId = parseUuid(parts.pop() ?? '')
  const groupId = parts.join(':')
  if (topicId === undefined || !/^[+-]?\d+$/.test(partition) || groupId.trim() === '') {
    return undefined
  }
  const index = Number(partition)
  return index === (index | 0) ? { groupId, topicId, partition: index } : undefined
}
