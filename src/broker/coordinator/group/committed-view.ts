// Decides which group requests are reads, and builds the state that they see while records wait for
// replication. The reads are those that Apache Kafka schedules as read operations.
import type { StateViews } from '../../machine/machine.ts'
import { type ClassicGroup, EMPTY_ASSIGNMENT } from './classic/classic-group.ts'
import type { GroupRequest } from './messages.ts'
import { createShardState, type ShardState } from './shard-state.ts'
import { storedGroup } from './stored-groups.ts'

/**
 * Returns the committed records' state, together with the unreplicated state of the groups that the
 * request reads. Returns undefined if the request is not a read.
 */
export function committedView(
  views: StateViews<ShardState>,
  input: GroupRequest,
): ShardState | undefined {
  const groupIds = groupsReadBy(input, views.committed)
  if (groupIds === undefined) return undefined
  const { soft } = createShardState()
  for (const groupId of groupIds) {
    const classic = visibleClassicGroup(views, groupId)
    if (classic !== undefined) soft.groups.set(groupId, classic)
    const streams = views.latest.soft.streams.get(groupId)
    if (streams !== undefined) soft.streams.set(groupId, streams)
  }
  return { hard: views.committed.hard, soft }
}

function groupsReadBy(
  { kind, request }: GroupRequest,
  { hard }: ShardState,
): Iterable<string> | undefined {
  switch (kind) {
    case 'list':
      return hard.groups.keys()
    case 'describe':
    case 'consumer-describe':
    case 'streams-describe':
      return request.groups
    case 'share-describe':
    case 'share-partitions':
      return [request.groupId]
    case 'offset-fetch':
      // A consumer that asks for stable offsets must see every commit that came before.
      return request.requireStable ? undefined : [request.groupId]
    default:
      return undefined
  }
}

/**
 * A classic group's rebalance is not in the log, so reads see it as it happens. Only its outcome is
 * hidden until it is committed. Returns undefined if reads must see the group's committed record.
 */
function visibleClassicGroup(
  { committed, latest }: StateViews<ShardState>,
  groupId: string,
): ClassicGroup | undefined {
  const group = latest.soft.groups.get(groupId)
  const stored = storedGroup(committed.hard, 'classic', groupId)?.metadata
  if (group === undefined || stored === undefined) return undefined
  if (storedGroup(latest.hard, 'classic', groupId)?.metadata === stored) return group
  const isStable = group.state === 'Stable'
  // A static member is replaced without a rebalance.
  if (group.state === 'Empty' || (isStable && group.generationId === stored.generation))
    return undefined
  const members = new Map(group.members)
  for (const [id, member] of members) members.set(id, { ...member, assignment: EMPTY_ASSIGNMENT })
  return { ...group, members, state: isStable ? 'CompletingRebalance' : group.state }
}
