// Assignments for the consumer and share protocols: sets of partitions, keyed by topic id.
import type { Uuid } from '../../../../../base/uuid.ts'

/**
 * The partitions of one topic. Both a Set of partitions and a Map keyed by partition satisfy this
 * interface.
 */
interface Partitions {
  readonly size: number
  has(partition: number): boolean
  keys(): Iterable<number>
}

/** A topic without partitions has no entry. */
export type Assignment = ReadonlyMap<Uuid, Partitions>

export const NO_PARTITIONS: Assignment = new Map()

/** The form in which records and messages list an assignment. */
export interface TopicPartitions {
  readonly topicId: Uuid
  readonly partitions: number[]
}

export function assignmentOf(
  topics: readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[],
): Assignment {
  const found = new Map<Uuid, Set<number>>()
  for (const { topicId, partitions } of topics) {
    if (partitions.length > 0) found.set(topicId, new Set(partitions))
  }
  return found
}

export function topicPartitionsOf(assignment: Assignment): TopicPartitions[] {
  return Array.from(assignment, ([topicId, partitions]) => ({
    topicId,
    partitions: [...partitions.keys()].sort((left, right) => left - right),
  }))
}

export function isSameAssignment(left: Assignment, right: Assignment): boolean {
  if (left === right) return true
  if (left.size !== right.size) return false
  for (const [topicId, partitions] of left) {
    const others = right.get(topicId)
    if (others === undefined || others.size !== partitions.size) return false
    for (const partition of partitions.keys()) if (!others.has(partition)) return false
  }
  return true
}

/** Returns whether every partition in `part` is also in `whole`. */
export function isWithin(part: Assignment, whole: Assignment): boolean {
  for (const [topicId, partitions] of part) {
    const others = whole.get(topicId)
    for (const partition of partitions.keys()) if (others?.has(partition) !== true) return false
  }
  return true
}

export function overlaps(left: Assignment, right: Assignment): boolean {
  for (const [topicId, partitions] of left) {
    const others = right.get(topicId)
    if (others === undefined) continue
    for (const partition of partitions.keys()) if (others.has(partition)) return true
  }
  return false
}
