// Validates the fields of a StreamsGroupHeartbeat request, without using group state. The checks
// run in the same order as in Apache Kafka.
import { errors } from '../../../../../protocol/errors.ts'
import type { StreamsHeartbeatRequest } from '../messages.ts'
import { type GroupError, groupError } from '../modern/group-error.ts'
import { STATIC_LEAVE_EPOCH } from '../modern/named-member.ts'
import { invalidTopology } from './topology.ts'

export function checkHeartbeat(request: StreamsHeartbeatRequest): GroupError | undefined {
  const { memberEpoch, topology } = request
  const subtopologies = topology?.subtopologies ?? []
  if (subtopologies.some(({ sourceTopicRegex }) => sourceTopicRegex.length > 0)) {
    return invalid('Regular expressions for source topics are not supported in streams groups.')
  }
  for (const name of ['memberId', 'groupId', 'instanceId', 'rackId'] as const) {
    if (request[name]?.trim() === '') return invalid(`${name} must not be empty.`)
  }
  const problem = memberEpoch === 0 ? checkJoin(request) : undefined
  if (problem !== undefined) return problem
  if (memberEpoch === STATIC_LEAVE_EPOCH && request.instanceId === null) {
    return invalid(`instanceId must not be null when memberEpoch is ${STATIC_LEAVE_EPOCH}.`)
  }
  if (memberEpoch < STATIC_LEAVE_EPOCH) {
    return invalid(`memberEpoch is ${memberEpoch}, but must be at least ${STATIC_LEAVE_EPOCH}.`)
  }
  const named = tasksIn(request).filter((tasks) => tasks !== null)
  if (named.length % 3 !== 0) {
    return invalid(
      'activeTasks, standbyTasks and warmupTasks must be either all null or all non-null.',
    )
  }
  if (memberEpoch !== 0 && topology !== null)
    return invalid('A topology can only be provided when joining the group.')
  return undefined
}

function checkJoin(request: StreamsHeartbeatRequest): GroupError | undefined {
  if (request.rebalanceTimeoutMs === -1)
    return invalid('rebalanceTimeoutMs must be provided when joining the group.')
  if (tasksIn(request).some((tasks) => tasks?.length !== 0)) {
    return invalid(
      'activeTasks, standbyTasks and warmupTasks must be empty lists when joining the group.',
    )
  }
  if (request.topology === null)
    return invalid('A topology must be provided when joining the group.')
  const sized = request.topology.subtopologies
    .flatMap(({ stateChangelogTopics }) => stateChangelogTopics)
    .find(({ partitions }) => partitions !== 0)
  if (sized === undefined) return undefined
  const { name, partitions } = sized
  return invalidTopology(
    `Changelog topic ${name} must not specify a partition count, but it specifies ${partitions}.`,
  )
}

function tasksIn({ activeTasks, standbyTasks, warmupTasks }: StreamsHeartbeatRequest) {
  return [activeTasks, standbyTasks, warmupTasks]
}

export function invalid(message: string): GroupError {
  return groupError(errors.INVALID_REQUEST, message)
}
