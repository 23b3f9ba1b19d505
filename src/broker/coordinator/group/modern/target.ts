// Target assignment helpers for consumer groups and share groups, which both assign partitions.
// Each group type has its own assignors and records.
import type { Uuid } from '../../../../../base/uuid.ts'
import type { ClusterView } from '../cluster-view.ts'
import {
  type Assignment,
  isSameAssignment,
  NO_PARTITIONS,
  type TopicPartitions,
  topicPartitionsOf,
} from './assignment.ts'
import type { MemberSpec } from './assignor.ts'
import type { ModernGroup } from './modern-group.ts'

export function targetOf({ target }: ModernGroup<Assignment>, memberId: string): Assignment {
  return target.get(memberId) ?? NO_PARTITIONS
}

/** Returns the ids of the named topics, skipping topics that do not exist. */
export function topicIdsOf(
  { topicsByName }: ClusterView,
  names: readonly string[],
): ReadonlySet<Uuid> {
  const ids = new Set<Uuid>()
  for (const name of names) {
    const topic = topicsByName.get(name)
    if (topic !== undefined) ids.add(topic.id)
  }
  return ids
}

export interface ChangedTarget {
  readonly memberId: string
  readonly topicPartitions: TopicPartitions[]
}

/**
 * Returns the target assignments that changed and must be written. A member's first target is
 * written even if it is empty.
 */
export function changedTargets(
  { target }: ModernGroup<Assignment>,
  members: readonly MemberSpec[],
  assigned: ReadonlyMap<string, Assignment>,
): ChangedTarget[] {
  const changed: ChangedTarget[] = []
  for (const { memberId } of members) {
    const before = target.get(memberId)
    const after = assigned.get(memberId) ?? NO_PARTITIONS
    if (before !== undefined && isSameAssignment(before, after)) continue
    changed.push({ memberId, topicPartitions: topicPartitionsOf(after) })
  }
  return changed
}
