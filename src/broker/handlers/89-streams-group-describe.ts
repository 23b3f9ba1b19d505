// StreamsGroupDescribe: describes streams groups with their topology, members and tasks (KIP-1071).
import { StreamsGroupDescribe } from '../../../protocol/api/89-streams-group-describe.ts'
import { errors } from '../../../protocol/errors.ts'
import type { DescribedStreamsGroup } from '../coordinator/group/messages.ts'
import { emptyDescription } from '../coordinator/group/streams/describe.ts'
import { describeOwnGroups } from './groups/described-groups.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'
import { servesStreamsGroups } from './groups/streams-topics.ts'

/**
 * The status of a topology description that is not stored. Storing descriptions requires a broker
 * plug-in (KIP-1331), and Samsa has none.
 */
const NOT_STORED = 1

export const streamsGroupDescribe = handle(StreamsGroupDescribe, '0-1', (context, request) => {
  const { node } = context
  const caller = callerOf(context)
  return describeOwnGroups<DescribedStreamsGroup>(context, request, {
    isServed: servesStreamsGroups(node),
    blank: emptyDescription,
    describe: (groupId, found) => {
      if (groupId === '') return found(errors.INVALID_GROUP_ID, null)
      const call = { caller, request: { groups: [groupId] } }
      node.groups.submit('streams-describe', groupId, call, ({ errorCode, response }) => {
        const group = response?.[0] ?? null
        const isRequested = request.includeTopologyDescription && group?.errorCode === errors.NONE
        found(errorCode, isRequested ? { ...group, topologyDescriptionStatus: NOT_STORED } : group)
      })
    },
    topicsOf: ({ topology }) =>
      (topology?.subtopologies ?? []).flatMap((subtopology) => [
        ...subtopology.sourceTopics,
        ...subtopology.repartitionSinkTopics,
        ...subtopology.repartitionSourceTopics.map(({ name }) => name),
        ...subtopology.stateChangelogTopics.map(({ name }) => name),
      ]),
  })
})
