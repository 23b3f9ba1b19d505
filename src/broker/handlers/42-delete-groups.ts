// DeleteGroups: deletes empty groups and their offsets, each through its own coordinator.
import { DeleteGroups } from '../../../protocol/api/42-delete-groups.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import { gather } from '../../../base/gather.ts'
import type { Caller } from '../coordinator/group/messages.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'
import type { Node } from './dispatch/node.ts'
import { authorize } from './security/permissions.ts'
import { deleteStates, isSuccess } from './share/share-groups.ts'

type Result = ResponseDraft<typeof DeleteGroups>['results'][number]

export const deleteGroups = handle(DeleteGroups, '0-3', (context, request) => {
  const { node } = context
  const caller = callerOf(context)
  const groups = [...new Set(request.groupsNames)]
  const isAllowed = (groupId: string): boolean => authorize(context, 'DELETE', 'GROUP', groupId)
  const errorCode = errors.GROUP_AUTHORIZATION_FAILED
  const rejected = groups
    .filter((groupId) => !isAllowed(groupId))
    .map((groupId) => ({ groupId, errorCode }))
  const later = context.defer()
  gather<Result>(
    groups.filter(isAllowed).map((groupId) => (found) => {
      deleteShareStates(node, caller, groupId, (errorCode) => {
        if (errorCode !== errors.NONE) return found({ groupId, errorCode })
        const call = { caller, request: { groups: [groupId] } }
        node.groups.submit('delete', groupId, call, (outcome) => {
          found(outcome.response?.[0] ?? { groupId, errorCode: outcome.errorCode })
        })
      })
    }),
    (results) => later.respond({ throttleTimeMs: 0, results: [...results, ...rejected] }),
  )
  return later
})

/**
 * Deletes the state of a share group's partitions, which must happen before the group itself is
 * deleted.
 */
function deleteShareStates(
  node: Node,
  caller: Caller,
  groupId: string,
  done: (errorCode: number) => void,
): void {
  const call = { caller, request: { groupId } }
  node.groups.submit('share-group-delete', groupId, call, ({ errorCode, response }) => {
    if (response === null || response.errorCode !== errors.NONE)
      return done(response?.errorCode ?? errorCode)
    deleteStates(node, { groupId, toDelete: response.toDelete }, (results) => {
      done(results.find((result) => !isSuccess(result))?.errorCode ?? errors.NONE)
    })
  })
}
