// ShareGroupDescribe: describes share groups and their members (KIP-932).
import { ShareGroupDescribe } from '../../../protocol/api/77-share-group-describe.ts'
import type { DescribedShareGroup } from '../coordinator/group/share/messages.ts'
import { blankDescription } from '../coordinator/group/modern/description.ts'
import { describeOwnGroups } from './groups/described-groups.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'
import { servesShareGroups } from './share/share-groups.ts'

export const shareGroupDescribe = handle(ShareGroupDescribe, '1', (context, request) => {
  const { node } = context
  const caller = callerOf(context)
  return describeOwnGroups<DescribedShareGroup>(context, request, {
    isServed: servesShareGroups(node),
    blank: blankDescription,
    describe: (groupId, found) => {
      const call = { caller, request: { groupId } }
      node.groups.submit('share-describe', groupId, call, ({ errorCode, response }) => {
        found(errorCode, response)
      })
    },
    topicsOf: ({ members }) =>
      members.flatMap(({ assignment }) =>
        assignment.topicPartitions.map(({ topicName }) => topicName),
      ),
  })
})
