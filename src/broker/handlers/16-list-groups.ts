// ListGroups: lists the groups that this broker coordinates and the client is authorized to
// describe.
import { ListGroups } from '../../../protocol/api/16-list-groups.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'
import { capOn } from './dispatch/release-cap.ts'
import { isAuthorized, isAuthorizedOnCluster } from './security/permissions.ts'

export const listGroups = handle(ListGroups, '0-5', (context, request) => {
  const later = context.defer()
  const call = { caller: callerOf(context), request }
  context.node.groups.list(call, ({ errorCode, response }) => {
    // Groups from a run without samsa.like may have a type that clients can no longer describe.
    const cap = capOn(context.node, context.connection)
    const all = response ?? []
    const groups =
      cap === null ? all : all.filter(({ groupType }) => cap.hasGroupType(groupType ?? ''))
    const isVisible = ({ groupId }: { readonly groupId: string }): boolean =>
      isAuthorized(context, 'DESCRIBE', 'GROUP', groupId)
    const seesAll = isAuthorizedOnCluster(context, 'DESCRIBE')
    later.respond({ errorCode, groups: seesAll ? groups : groups.filter(isVisible) })
  })
  return later
})
