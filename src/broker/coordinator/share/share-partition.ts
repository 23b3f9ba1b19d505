// One partition as a share group sees it, and the text that names it to FindCoordinator. Its Java
// hash chooses the partition of __share_group_state.
import { parseUuid, type Uuid } from '../../../../base/uuid.ts'

export interface SharePartition {
  readonly groupId: string
  readonly topicId: Uuid
  readonly partition: number
}

/** `groupId:topicId:partition`. A group's id may have colons, the rest has none. */
export function coordinatorKey({ groupId, topicId, partition }: SharePartition): string {
  return `${groupId}:${topicId}:${partition}`
}

/** undefined where Apache Kafka refuses the key. It takes some texts that it does not write itself,
 * such as a partition `+1`. */
export function parseCoordinatorKey(key: string): SharePartition | undefined {
  // Java drops what is empty at the end.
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
