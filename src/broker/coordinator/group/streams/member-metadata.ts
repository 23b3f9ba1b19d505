// Updates the metadata of a streams member, and detects changes that affect the task assignment.
import type { Caller, StreamsHeartbeatRequest } from '../messages.ts'
import type { MemberMetadata } from './streams-group.ts'

/**
 * Returns the member's updated metadata, or the same object if nothing changed. Fields that the
 * heartbeat omits keep their previous values, except for the endpoint when the member joins.
 */
export function metadataOf(
  before: MemberMetadata,
  { clientId, clientHost }: Caller,
  request: StreamsHeartbeatRequest,
): MemberMetadata {
  const isJoining = request.memberEpoch === 0
  const { rebalanceTimeoutMs, topology } = request
  const after: MemberMetadata = {
    instanceId: request.instanceId ?? before.instanceId,
    rackId: request.rackId ?? before.rackId,
    clientId,
    clientHost,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? before.rebalanceTimeoutMs : rebalanceTimeoutMs,
    topologyEpoch: topology?.epoch ?? before.topologyEpoch,
    processId: request.processId ?? before.processId,
    // Joining without an endpoint clears the previous endpoint.
    userEndpoint: request.userEndpoint ?? (isJoining ? null : before.userEndpoint),
    clientTags: request.clientTags ?? before.clientTags,
  }
  return isSameMetadata(before, after) ? before : after
}

function isSameMetadata(left: MemberMetadata, right: MemberMetadata): boolean {
  return (
    left.instanceId === right.instanceId &&
    left.clientId === right.clientId &&
    left.clientHost === right.clientHost &&
    left.rebalanceTimeoutMs === right.rebalanceTimeoutMs &&
    isSameEndpoint(left.userEndpoint, right.userEndpoint) &&
    !affectsAssignment(left, right)
  )
}

/** Returns whether the metadata differs in a field that can affect the task assignment. */
export function affectsAssignment(left: MemberMetadata, right: MemberMetadata): boolean {
  return (
    left.topologyEpoch !== right.topologyEpoch ||
    left.rackId !== right.rackId ||
    left.processId !== right.processId ||
    !hasSameTags(left.clientTags, right.clientTags)
  )
}

type Tags = MemberMetadata['clientTags']

function hasSameTags(left: Tags, right: Tags): boolean {
  if (left === right) return true
  const values = new Map(right.map(({ key, value }) => [key, value]))
  return left.length === right.length && left.every(({ key, value }) => values.get(key) === value)
}

type Endpoint = MemberMetadata['userEndpoint']

export function isSameEndpoint(left: Endpoint, right: Endpoint): boolean {
  return left?.host === right?.host && left?.port === right?.port
}
