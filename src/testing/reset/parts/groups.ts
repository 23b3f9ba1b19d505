// Removes the members that have exited without leaving their group, and the groups without members.
import { errors } from '../../../../protocol/errors.ts'
import type { Client } from '../../../client/client.ts'
import { describeGroups, groupTypeOf } from '../../../client/admin/describe-groups.ts'
import { removeMember } from '../../../client/admin/group-members.ts'
import { deleteGroup, type ListedGroup, listGroups } from '../../../client/admin/groups.ts'
import { KafkaError } from '../../../client/errors.ts'
import type { TestInterceptor } from '../../interceptor/interceptor.ts'
import type { Cluster, Part } from '../part.ts'

export function groupsPart({ started, client }: Cluster): Part {
  return { restore: () => removeGroups(client(), started.instruments.traffic) }
}

async function removeGroups(client: Client, traffic: TestInterceptor): Promise<void> {
  const { NONE, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND } = errors
  for (const group of await listGroups(client)) {
    const { groupId, groupState } = group
    const isEmpty = groupState === 'Empty' || groupState === 'Dead'
    if (!isEmpty && (await removeExitedMembers(client, group, traffic)) > 0) continue
    traffic.members.forget([groupId])
    const { errorCode } = await deleteGroup(client, groupId)
    if ([NONE, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND].some((code) => code === errorCode)) continue
    throw new KafkaError(errorCode, `delete group ${groupId}`)
  }
}

/** Returns the number of members that remain. */
async function removeExitedMembers(
  client: Client,
  { groupId, groupType, node: to }: ListedGroup,
  { members, clients }: TestInterceptor,
): Promise<number> {
  const type = groupTypeOf(groupType)
  const all = (await describeGroups(client, type, [groupId], to))[0]!.members
  const exited = all.filter(({ memberId, epoch }) => {
    const peer = members.tracker.members.byId.get(memberId)?.peer
    // A static member that has closed stays in its group with a negative epoch.
    return peer === undefined ? (epoch ?? 0) < 0 : !clients.isLive(peer)
  })
  for (const member of exited) await removeMember(client, to, { ...member, groupId, type })
  return all.length - exited.length
}
