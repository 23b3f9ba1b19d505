// Validates the member id and group instance id of a request. JoinGroup, SyncGroup, Heartbeat,
// LeaveGroup and OffsetCommit share these checks, which run in the same order as in Apache Kafka.
import { errors } from '../../../../../protocol/errors.ts'
import type { ClassicGroup } from './classic-group.ts'

/** Returns NONE, UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID. */
export function validateMember(
  group: ClassicGroup,
  memberId: string,
  groupInstanceId: string | null,
): number {
  if (groupInstanceId !== null) {
    const known = group.staticMembers.get(groupInstanceId)
    if (known === undefined) return errors.UNKNOWN_MEMBER_ID
    if (known !== memberId) return errors.FENCED_INSTANCE_ID
  }
  return group.members.has(memberId) ? errors.NONE : errors.UNKNOWN_MEMBER_ID
}
