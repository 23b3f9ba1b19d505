// Helpers shared by the describe responses of consumer, share and streams groups.
import { errors } from '../../../../../protocol/errors.ts'
import type { ClusterView } from '../cluster-view.ts'
import { type Assignment, topicPartitionsOf } from './assignment.ts'

/** The value of the authorized operations bit field when the client did not request it. */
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

/** Adds topic names to an assignment. Deleted topics are left out. */
export function namedAssignment({ topicsById }: ClusterView, assignment: Assignment) {
  const topicPartitions = topicPartitionsOf(assignment).flatMap(({ topicId, partitions }) => {
    const topic = topicsById.get(topicId)
    return topic === undefined ? [] : [{ topicId, topicName: topic.name, partitions }]
  })
  return { topicPartitions }
}
