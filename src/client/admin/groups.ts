// Lists and deletes groups of every type.
import { ListGroups } from '../../../protocol/api/16-list-groups.ts'
import { DeleteGroups } from '../../../protocol/api/42-delete-groups.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { Client } from '../client.ts'
import { sendToGroupCoordinator } from '../connection/coordinator.ts'
import { KafkaError } from '../errors.ts'
import { type AdminResult, type Completeness, sendToAllNodes } from './requests.ts'
import { deleteAtCoordinator } from './retries.ts'

/** A group from a ListGroups response, with the node id of its coordinator. */
export type ListedGroup = ResponseOf<typeof ListGroups>['groups'][number] & {
  readonly node: number
}

/** Lists the groups of all brokers, without duplicates. */
export async function listGroups(
  client: Client,
  completeness: Completeness = 'whole',
): Promise<ListedGroup[]> {
  const responses = await sendToAllNodes(client, completeness, 'Failed to list groups', (to) =>
    client.send(ListGroups, { statesFilter: [], typesFilter: [] }, { to }),
  )
  const listedGroups = responses.flatMap(({ node, response }) =>
    response.groups.map((one) => ({ ...one, node })),
  )
  // While a coordinator is moving, both the old and the new broker may list the same group.
  return [...new Map(listedGroups.map((group) => [group.groupId, group])).values()]
}

export type GroupFinder = (groupId: string) => Promise<ListedGroup | undefined>

/** Returns the group as listed by its coordinator, or undefined if the group does not exist. */
export function findGroup(client: Client, groupId: string): Promise<ListedGroup | undefined> {
  return groupFinder(client)(groupId)
}

/** Like `findGroup`, but for many groups, because it asks each coordinator for its list once. */
export function groupFinder(client: Client): GroupFinder {
  const lists = new Map<number, ReadonlyMap<string, ListedGroup>>()
  const listOf = async (node: number, groupId: string) => {
    const known = lists.get(node)?.get(groupId)
    if (known !== undefined) return { errorCode: errors.NONE, group: known }
    const draft = { statesFilter: [], typesFilter: [] }
    const { errorCode, groups } = await client.send(ListGroups, draft, { to: node })
    const list = new Map(groups.map((group) => [group.groupId, { ...group, node }]))
    lists.set(node, list)
    return { errorCode, group: list.get(groupId) }
  }
  return async (groupId) => {
    const { errorCode, group } = await sendToGroupCoordinator(client, groupId, {
      send: (to) => listOf(to, groupId),
      errorOf: (result) => result.errorCode,
    })
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'Failed to list groups')
    return group
  }
}

export async function deleteGroup(client: Client, groupId: string): Promise<AdminResult> {
  const { results } = await deleteAtCoordinator(client, groupId, errors.GROUP_ID_NOT_FOUND, (to) =>
    client.send(DeleteGroups, { groupsNames: [groupId] }, { to }),
  )
  return results[0]!
}
