// DescribeGroups: returns the state and members of classic groups, each from its own coordinator.
import { DescribeGroups } from '../../../protocol/api/15-describe-groups.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import { gather } from '../../../base/gather.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'
import { authorize, operationsOn } from './security/permissions.ts'

type Described = ResponseDraft<typeof DescribeGroups>['groups'][number]

export const describeGroups = handle(DescribeGroups, '0-6', (context, request) => {
  const { node, version } = context
  const caller = callerOf(context)
  const isAllowed = (groupId: string): boolean => authorize(context, 'DESCRIBE', 'GROUP', groupId)
  const rejected = request.groups
    .filter((groupId) => !isAllowed(groupId))
    .map((groupId) => unavailable(groupId, errors.GROUP_AUTHORIZATION_FAILED))
  const withOperations = (group: Described): Described => {
    if (group.errorCode !== errors.NONE) return group
    return { ...group, authorizedOperations: operationsOn(context, 'GROUP', group.groupId) }
  }
  const later = context.defer()
  gather<Described>(
    request.groups.filter(isAllowed).map((groupId) => (found) => {
      const call = { caller, request: { groups: [groupId] } }
      node.groups.submit('describe', groupId, call, ({ errorCode, response }) => {
        found(response?.[0] ?? unavailable(groupId, errorCode))
      })
    }),
    (groups) => {
      const wantsOperations = version >= 3 && request.includeAuthorizedOperations
      const described = wantsOperations ? groups.map(withOperations) : groups
      later.respond({ groups: [...rejected, ...described] })
    },
  )
  return later
})

function unavailable(groupId: string, errorCode: number): Described {
  return {
    errorCode,
    groupId,
    groupState: '',
    protocolType: '',
    protocolData: '',
    members: [],
  }
}
