// Lists and deletes groups of every type.
import { ListGroups } from '../../../protocol/api/16-list-groups.ts'
import { DeleteGroups } from '../../../protocol/api/42-delete-groups.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { Client } from '../client.ts'
import { sendToGroupCoordinator } from '../connection/coordinator.ts'
import { KafkaError } from '../errors.ts'
import { type AdminResult, type Completeness, sendToAllNodes } from './requests.ts'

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

/** Returns the group as listed by its coordinator, or undefined if the group does not exist. */
export async function findGroup(client: Client, groupId: string): Promise<ListedGroup | undefined> {
  const { node, response } = await sendToGroupCoordinator(client, groupId, {
    send: async (to) => {
      const draft = { statesFilter: [], typesFilter: [] }
      return { node: to, response: await client.send(ListGroups, draft, { to }) }
    },
    errorOf: (result) => result.response.errorCode,
  })
  if (response.errorCode !== errors.NONE)
    throw new KafkaError(response.errorCode, 'Failed to list groups')
  const found = response.groups.find((group) => group.groupId === groupId)
  return found === undefined ? undefined : { ...found, node }
}

export async function deleteGroup(client: Client, groupId: string): Promise<AdminResult> {
  const { results } = await sendToGroupCoordinator(client, groupId, {
    send: (to) => client.send(DeleteGroups, { groupsNames: [groupId] }, { to }),
    errorOf: (response) => response.results[0]?.errorCode,
  })
  return results[0]!
}
