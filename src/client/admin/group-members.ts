// Removes members from groups, so that a group does not wait for their sessions to time out.
import { ShareGroupHeartbeat } from '../../../protocol/api/76-share-group-heartbeat.ts'
import { StreamsGroupHeartbeat } from '../../../protocol/api/88-streams-group-heartbeat.ts'
import { Client } from '../client.ts'
import { leaveGroup } from '../consumer/group-member.ts'
import { LEAVING } from '../consumer/member-epochs.ts'
import type { GroupType } from './describe-groups.ts'
import { sendForGroups } from './retries.ts'

export interface LeavingMember {
  readonly groupId: string
  readonly type: GroupType
  readonly memberId: string
  readonly instanceId?: string | null
}

/** `to` must be the group's coordinator. It is not an error if the member has already left. */
export async function removeMember(
  client: Client,
  to: number,
  { groupId, type, memberId, instanceId = null }: LeavingMember,
): Promise<void> {
  const leave = { groupId, memberId, memberEpoch: LEAVING }
  const send = (node: number): Promise<{ readonly errorCode: number }> => {
    if (type === 'share') return client.send(ShareGroupHeartbeat, leave, { to: node })
    if (type !== 'streams') return leaveGroup(client, node, { groupId, memberId, instanceId })
    const draft = { ...leave, instanceId, endpointInformationEpoch: 0 }
    return client.send(StreamsGroupHeartbeat, draft, { to: node })
  }
  await sendForGroups(client, to, [groupId], async (node) => [{ ...(await send(node)), groupId }])
}
