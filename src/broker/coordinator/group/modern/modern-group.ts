// The hard state that groups of the newer protocols have in common. An epoch is a number that only
// grows: the group's when members, subscriptions or topics change, that of the target assignment
// when it was made for that epoch, a member's when it has what the target gives it.

/** `Target`: what the assignor gives to one member, partitions or tasks. */
export interface ModernGroup<Target = unknown> {
  readonly groupId: string
  epoch: number
  /** Of the subscribed topics as the epoch saw them (topics-hash.ts). */
  metadataHash: number
  /** Of the target assignment; -1 once its record is deleted. */
  assignmentEpoch: number
  /** Wall time at which the target assignment was made; 0 when unknown. */
  assignmentTimestamp: number
  /** By member id. */
  readonly target: Map<string, Target>
}

/** As Apache Kafka starts a group: both epochs at 1, and the first member makes it 2. */
const FIRST_EPOCH = 1

/** Before its first record. */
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

/** Some time has to pass between two assignments of a group, so that members who come together
 * cause one. Without a time of the last one, and with an interval of 0, there is no wait. */
export function mayAssign(
  { assignmentTimestamp }: ModernGroup,
  intervalMs: number,
  now: number,
): boolean {
  return assignmentTimestamp === 0 || intervalMs === 0 || now >= assignmentTimestamp + intervalMs
}
