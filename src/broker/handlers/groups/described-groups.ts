// Logic shared by ConsumerGroupDescribe, ShareGroupDescribe and StreamsGroupDescribe. Each group is
// described by its own coordinator. A group is hidden from a client that is not authorized to
// describe all of its topics.
import { gather } from '../../../../base/gather.ts'
import { errors } from '../../../../protocol/errors.ts'
import type { DeferredResponse, RequestContext } from '../dispatch/handler.ts'
import { isAuthorized, authorize, operationsOn } from '../security/permissions.ts'

interface Description {
  readonly errorCode: number
  readonly errorMessage: string | null
  readonly groupId: string
  readonly authorizedOperations: number
}

interface Described<Group> {
  readonly throttleTimeMs: number
  readonly groups: Group[]
}

/** `group` is null if the coordinator returned no description. */
type DescribeCallback<Group> = (errorCode: number, group: Group | null) => void

interface GroupProtocol<Group> {
  readonly isServed: boolean
  blank(groupId: string): Group
  describe(groupId: string, found: DescribeCallback<Group>): void
  topicsOf(group: Group): readonly string[]
}

export function describeOwnGroups<Group extends Description>(
  context: RequestContext<Described<Group>>,
  request: { readonly groupIds: readonly string[]; readonly includeAuthorizedOperations: boolean },
  { isServed, ...protocol }: GroupProtocol<Group>,
): Described<Group> | DeferredResponse<Described<Group>> {
  const reject = (
    groupId: string,
    errorCode: number,
    errorMessage: string | null = null,
  ): Group => ({
    ...protocol.blank(groupId),
    errorCode,
    errorMessage,
  })
  const { groupIds } = request
  if (!isServed) {
    const groups = groupIds.map((groupId) => reject(groupId, errors.UNSUPPORTED_VERSION))
    return { throttleTimeMs: 0, groups }
  }
  const shown = (group: Group): Group => {
    const { errorCode, groupId } = group
    if (errorCode !== errors.NONE) return group
    const isVisible =
      context.permissions === null ||
      [...new Set(protocol.topicsOf(group))].every((topic) =>
        isAuthorized(context, 'DESCRIBE', 'TOPIC', topic),
      )
    if (!isVisible)
      return reject(groupId, errors.TOPIC_AUTHORIZATION_FAILED, UNAUTHORIZED_TOPICS_MESSAGE)
    if (!request.includeAuthorizedOperations) return group
    return { ...group, authorizedOperations: operationsOn(context, 'GROUP', groupId) }
  }
  const isAllowed = (groupId: string): boolean => authorize(context, 'DESCRIBE', 'GROUP', groupId)
  const rejected = groupIds
    .filter((groupId) => !isAllowed(groupId))
    .map((groupId) => reject(groupId, errors.GROUP_AUTHORIZATION_FAILED))
  const later = context.defer()
  gather<Group>(
    groupIds.filter(isAllowed).map((groupId) => (found) => {
      protocol.describe(groupId, (errorCode, group) => found(group ?? reject(groupId, errorCode)))
    }),
    (groups) => later.respond({ throttleTimeMs: 0, groups: [...rejected, ...groups.map(shown)] }),
  )
  return later
}

const UNAUTHORIZED_TOPICS_MESSAGE =
  'The group has topics that the client is not authorized to describe.'
