// ConsumerGroupDescribe: describes consumer-protocol groups, with their epochs and assignments
// (KIP-848).
import { ConsumerGroupDescribe } from '../../../protocol/api/69-consumer-group-describe.ts'
import type { DescribedConsumerGroup } from '../coordinator/group/messages.ts'
import { blankDescription } from '../coordinator/group/modern/description.ts'
import { servesConsumerGroups } from './groups/consumer-groups.ts'
import { describeOwnGroups } from './groups/described-groups.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'

export const consumerGroupDescribe = handle(ConsumerGroupDescribe, '0-1', (context, request) => {
  const { node } = context
  const caller = callerOf(context)
  return describeOwnGroups<DescribedConsumerGroup>(context, request, {
    isServed: servesConsumerGroups(node),
    blank: blankDescription,
    describe: (groupId, found) => {
      const call = { caller, request: { groups: [groupId] } }
      node.groups.submit('consumer-describe', groupId, call, ({ errorCode, response }) => {
        found(errorCode, response?.[0] ?? null)
      })
    },
    topicsOf: ({ members }) =>
      members.flatMap(({ assignment, targetAssignment }) =>
        [...assignment.topicPartitions, ...targetAssignment.topicPartitions].map(
          ({ topicName }) => topicName,
        ),
      ),
  })
})
