// Handles ConsumerGroupDescribe (API 69, versions 0-1), which lists the members of consumer groups
// with their current and target assignments. See KIP-848 and KIP-1099 (member type, v1).
import { errors } from '../../../../../protocol/errors.ts'
import { blankDescription, namedAssignment } from '../modern/description.ts'
import { targetOf } from '../modern/target.ts'
import type { DescribedConsumerGroup } from '../messages.ts'
import { hasGroup, type GroupContext } from '../shard-state.ts'
import {
  type ConsumerGroup,
  partitionsHeldBy,
  stateOf,
  usesClassicProtocol,
} from './consumer-group.ts'
import { consumerGroupOf } from './consumer-records.ts'
import { assignorOf } from './epoch.ts'

export function describeConsumerGroups(
  context: GroupContext,
  groupIds: readonly string[],
): DescribedConsumerGroup[] {
  return groupIds.map((groupId) => {
    const group = consumerGroupOf(context.state, groupId)
    return group === undefined ? groupNotFound(context, groupId) : describe(context, group)
  })
}

function groupNotFound(context: GroupContext, groupId: string): DescribedConsumerGroup {
  return {
    ...blankDescription(groupId),
    errorCode: errors.GROUP_ID_NOT_FOUND,
    errorMessage: hasGroup(context, groupId)
      ? `Group ${groupId} is not a consumer group.`
      : `Group ${groupId} not found.`,
  }
}

function describe(context: GroupContext, group: ConsumerGroup): DescribedConsumerGroup {
  const { settings, cluster } = context.environment.image
  return {
    ...blankDescription(group.groupId),
    groupState: stateOf(group),
    groupEpoch: group.epoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: assignorOf(group, settings.consumerAssignors),
    members: Array.from(group.members.values(), (member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      rackId: member.rackId,
      memberEpoch: member.epoch,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopicNames: member.subscribedTopicNames,
      subscribedTopicRegex: member.subscribedTopicRegex,
      assignment: namedAssignment(cluster, partitionsHeldBy(member)),
      targetAssignment: namedAssignment(cluster, targetOf(group, member.memberId)),
      memberType: usesClassicProtocol(member) ? CLASSIC_MEMBER : CONSUMER_MEMBER,
    })),
  }
}

const CLASSIC_MEMBER = 0
const CONSUMER_MEMBER = 1
