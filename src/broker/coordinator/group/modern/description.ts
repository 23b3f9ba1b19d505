// What the descriptions of consumer and share groups have in common.
import { errors } from '../../../../../protocol/errors.ts'
import type { ClusterView } from '../shard-state.ts'
import { type Assignment, topicPartitionsOf } from './assignment.ts'

/** In place of a set of bits: nobody has asked what the caller may do. */
export const NO_AUTHORIZED_OPERATIONS = -(2 ** 31)

export function blankDescription(groupId: string) {
  return {
    errorCode: errors.NONE as number,
    errorMessage: null,
    groupId,
    groupState: '',
    groupEpoch: 0,
    assignmentEpoch: 0,
    assignorName: '',
    members: [],
    authorizedOperations: NO_AUTHORIZED_OPERATIONS,
  }
}

/** Deleted topics have no name any more. */
export function namedAssignment({ topicsById }: ClusterView, assignment: Assignment) {
  const topicPartitions = topicPartitionsOf(assignment).flatMap(({ topicId, partitions }) => {
    const topic = topicsById.get(topicId)
    return topic === undefined ? [] : [{ topicId, topicName: topic.name, partitions }]
  })
  return { topicPartitions }
}
