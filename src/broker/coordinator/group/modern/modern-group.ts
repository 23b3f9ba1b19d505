// The persistent state that consumer, share and streams groups have in common, like Apache Kafka's
// ModernGroup. It has three kinds of epoch. The group epoch is bumped when members, subscriptions
// or topics change. The assignment epoch is the group epoch for which the target assignment was
// computed. A member's epoch catches up with the assignment epoch as the member reconciles.

/** `Target` is the type of one member's target assignment: partitions or tasks. */
export interface ModernGroup<Target = unknown> {
  readonly groupId: string
  epoch: number
  /** The hash of the subscribed topics at the current epoch (see topics-hash.ts). */
  metadataHash: number
  /** The epoch of the target assignment, or -1 once its record has been deleted. */
  assignmentEpoch: number
  /** The wall-clock time at which the target assignment was computed, or 0 if unknown. */
  assignmentTimestamp: number
  /** The target assignment, by member id. */
  readonly target: Map<string, Target>
}

/**
 * As in Apache Kafka, the group epoch and the assignment epoch start at 1. The first member bumps
 * them to 2.
 */
const FIRST_EPOCH = 1

/** Returns the initial state of a group that has no records yet. */
export function blankGroup<Target>(groupId: string): ModernGroup<Target> {
  return {
    groupId,
    epoch: FIRST_EPOCH,
    metadataHash: 0,
    assignmentEpoch: FIRST_EPOCH,
    assignmentTimestamp: 0,
    target: new Map(),
  }
}

export interface ModernMember {
  readonly memberId: string
  readonly epoch: number
  readonly previousEpoch: number
}

/**
 * Returns whether the assignment interval has passed. The interval lets members that join at about
 * the same time share one assignment. There is no wait if the interval is 0 or the time of the last
 * assignment is unknown.
 */
export function mayAssign(
  { assignmentTimestamp }: ModernGroup,
  intervalMs: number,
  now: number,
): boolean {
  return assignmentTimestamp === 0 || intervalMs === 0 || now >= assignmentTimestamp + intervalMs
}
