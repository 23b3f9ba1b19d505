// Handles StreamsGroupHeartbeat (API 88, versions 0-1). A member uses it to join with its topology,
// to report its tasks and to receive its assignment. The steps run in the same order as in Apache
// Kafka 4.4. See KIP-1071 and KIP-1331.
//
// If a member reports other tasks than it was assigned, Samsa sends its current tasks again, even
// while a new assignment is pending, as after a change of streams.num.standby.replicas. Apache
// Kafka sends only the new assignment.
import { errors } from '../../../../../protocol/errors.ts'
import type { Caller, StreamsHeartbeatResult, StreamsHeartbeatRequest } from '../messages.ts'
import { runOrRollBack } from '../modern/attempt.ts'
import { isGroupError, type GroupError, groupError } from '../modern/group-error.ts'
import type { GroupContext } from '../shard-state.ts'
import { type StreamsSoftState, softStateOf, checkTopics, NO_OFFSETS } from './soft-state.ts'
import { admit, type Admitted } from './admission.ts'
import {
  assignmentConfigs,
  delayFirstAssignment,
  type AssignmentPlan,
  RACK_AWARE_TAGS,
  maybeUpdateTarget,
} from './assign.ts'
import { invalid } from './check-heartbeat.ts'
import { partitionsByEndpoint } from './endpoints.ts'
import type { ConfiguredTopology } from './internal-topics.ts'
import { leaveGroup } from './leave.ts'
import { isSameEndpoint, metadataOf, affectsAssignment } from './member-metadata.ts'
import { reconcile } from './reconcile.ts'
import { renewSession, updateRebalanceTimer } from './sessions.ts'
import { type GroupStatus, STATUS, status } from './status.ts'
import type { StreamsGroup, StreamsMember } from './streams-group.ts'
import { tasksOf, write, writeCurrent, writeEpoch, writeMetadata } from './streams-records.ts'
import { isSame, parseTaskId, taskId, taskIdsOf, type TaskId, type Tasks } from './tasks.ts'
import { isSameTopology, type Topology } from './topology.ts'
import { heartbeatInterval } from '../modern/heartbeat-interval.ts'
import { trackNewMemberConnection } from '../classic/ghosts.ts'
import { reportJoin } from '../group-events.ts'

export function streamsHeartbeat(
  context: GroupContext,
  caller: Caller,
  request: StreamsHeartbeatRequest,
): StreamsHeartbeatResult {
  const response = runOrRollBack(context, () =>
    request.memberEpoch < 0
      ? leaveGroup(context, request)
      : handleHeartbeat(context, caller, request),
  )
  return isGroupError(response) ? { response, missingTopics: [] } : response
}

function handleHeartbeat(
  context: GroupContext,
  caller: Caller,
  request: StreamsHeartbeatRequest,
): StreamsHeartbeatResult | GroupError {
  const owned = ownedTasks(request)
  const admitted = admit(context, request, owned)
  if (isGroupError(admitted)) return admitted
  const { group, member: before } = admitted
  const topology = topologyOf(context, group, request)
  if (isGroupError(topology)) return topology
  const softState = softStateOf(context, group.groupId)
  const seen = checkTopics(softState, topology, context.environment.image.cluster)
  if (isGroupError(seen)) return seen
  const problem = checkTasks(seen.configured, owned) ?? recordTaskOffsets(softState, request)
  if (problem !== undefined) return problem
  const member = { ...before, metadata: metadataOf(before.metadata, caller, request) }
  const plan = updateGroupEpoch(context, admitted, { member, topology, ...seen })
  delayFirstAssignment(context, group)
  const target = maybeUpdateTarget(context, plan)
  const next = writeIfChanged(context, group, reconcile(group, member, target, owned), member)
  renewSession(context, group.groupId, next.memberId)
  if (request.shutdownApplication) softState.shutdownBy ??= next.memberId
  trackNewMemberConnection(context, caller, group.groupId, { ...next, ...next.metadata })
  const lacksSource = seen.configured.notReadyStatus?.statusCode === STATUS.MISSING_SOURCE_TOPICS
  const isStale = next.metadata.topologyEpoch < topology.epoch
  return {
    response: {
      memberId: next.memberId,
      memberEpoch: next.epoch,
      heartbeatIntervalMs: heartbeatInterval(context, group, lacksSource),
      ...intervals(context, group.groupId),
      ...tasksForResponse(before, next, request, owned),
      ...endpoints(context, plan, before, next, request),
      status: [
        ...(isStale ? [staleTopologyStatus(next, topology)] : []),
        ...[target.delay, seen.configured.notReadyStatus, shutdownStatus(softState)].filter(
          (one) => one !== null,
        ),
        ...missingTags(plan, next, caller),
      ],
    },
    missingTopics: seen.configured.missingTopics,
  }
}

function ownedTasks(request: StreamsHeartbeatRequest): Tasks | null {
  const { activeTasks, standbyTasks, warmupTasks } = request
  if (activeTasks === null || standbyTasks === null || warmupTasks === null) return null
  return tasksOf({ activeTasks, standbyTasks, warmupTasks })
}

/**
 * Returns the group's topology, which the first member provides. A different topology is rejected,
 * unless its epoch is older than the group's, in which case it is ignored.
 */
function topologyOf(
  context: GroupContext,
  { groupId, topology: known }: StreamsGroup,
  { topology: given }: StreamsHeartbeatRequest,
): Topology | GroupError {
  if (known !== null) {
    const isOther = given !== null && given.epoch >= known.epoch && !isSameTopology(given, known)
    return isOther
      ? invalid(
          `Group ${groupId} already has a different topology. Topology updates are not supported.`,
        )
      : known
  }
  if (given === null) {
    return groupError(
      errors.UNKNOWN_SERVER_ERROR,
      `The coordinator has no topology for group ${groupId}, and the request does not provide ` +
        'one.',
    )
  }
  write(context, 'StreamsGroupTopology', { groupId }, given)
  return given
}

function checkTasks(
  { notReadyStatus, subtopologies }: ConfiguredTopology,
  owned: Tasks | null,
): GroupError | undefined {
  if (notReadyStatus !== null || subtopologies === null || owned === null) return undefined
  for (const tasks of [owned.active, owned.standby, owned.warmup]) {
    for (const task of tasks.keys()) {
      const { subtopologyId, partition } = parseTaskId(task)
      const count = subtopologies.get(subtopologyId)?.tasks ?? 0
      if (!(partition >= 0 && partition < count))
        return invalid(`Task ${task} does not exist in the group's topology.`)
    }
  }
  return undefined
}

/**
 * Stores the task offsets that the member reports. Heartbeats only include them occasionally, so
 * omitted offsets keep their previous values.
 */
function recordTaskOffsets(
  softState: StreamsSoftState,
  request: StreamsHeartbeatRequest,
): GroupError | undefined {
  const { memberId, taskOffsets, taskEndOffsets } = request
  if (taskOffsets === null && taskEndOffsets === null) return undefined
  const known = softState.offsets.get(memberId) ?? NO_OFFSETS
  const offsets = taskOffsets === null ? known.offsets : offsetsOf(taskOffsets)
  const endOffsets = taskEndOffsets === null ? known.endOffsets : offsetsOf(taskEndOffsets)
  if (isGroupError(offsets)) return offsets
  if (isGroupError(endOffsets)) return endOffsets
  softState.offsets.set(memberId, { offsets, endOffsets })
  return undefined
}

function offsetsOf(
  list: NonNullable<StreamsHeartbeatRequest['taskOffsets']>,
): ReadonlyMap<TaskId, number> | GroupError {
  const offsets = new Map<TaskId, number>()
  for (const { subtopologyId, partition, offset } of list) {
    const task = taskId(subtopologyId, partition)
    if (offsets.has(task))
      return invalid(`The request lists more than one offset for task ${task}.`)
    offsets.set(task, offset)
  }
  return offsets
}

/**
 * Writes the member's changed metadata, and bumps the group epoch if the assignment must be
 * recomputed.
 */
function updateGroupEpoch(
  context: GroupContext,
  { group, member: before, formerId }: Admitted,
  now: {
    readonly member: StreamsMember
    readonly topology: Topology
    readonly configured: ConfiguredTopology
    readonly hash: number
  },
): AssignmentPlan {
  const { member, configured, hash } = now
  const { groupId } = group
  const isChanged = member.metadata !== before.metadata
  if (!group.members.has(member.memberId))
    reportJoin(context, groupId, { ...member, ...member.metadata }, 'joined')
  if (isChanged) writeMetadata(context, groupId, member)
  const validatedTopologyEpoch = configured.notReadyStatus === null ? now.topology.epoch : -1
  const configs = assignmentConfigs(context, groupId)
  const plan = { group, epoch: group.epoch, configs, configured, member, formerId }
  const isDue =
    (isChanged && !isUnchangedStaticMember(before, member)) ||
    hash !== group.metadataHash ||
    validatedTopologyEpoch !== group.validatedTopologyEpoch ||
    !isSameConfig(configs, group.assignmentConfigs)
  if (!isDue) return plan
  const epoch = group.epoch + 1
  const changes = { epoch, metadataHash: hash, validatedTopologyEpoch, assignmentConfigs: configs }
  writeEpoch(context, group, changes)
  return { ...plan, epoch }
}

/** Returns whether this is a static member whose changes do not affect the assignment. */
function isUnchangedStaticMember(
  { metadata: before }: StreamsMember,
  { metadata }: StreamsMember,
): boolean {
  return metadata.instanceId !== null && !affectsAssignment(before, metadata)
}

function isSameConfig(
  left: ReadonlyMap<string, string>,
  right: ReadonlyMap<string, string>,
): boolean {
  return left.size === right.size && [...left].every(([name, value]) => right.get(name) === value)
}

function writeIfChanged(
  context: GroupContext,
  { groupId }: StreamsGroup,
  next: StreamsMember,
  member: StreamsMember,
): StreamsMember {
  const isSettled =
    next.epoch === member.epoch &&
    next.previousEpoch === member.previousEpoch &&
    next.state === member.state &&
    isSame(next.assigned, member.assigned) &&
    isSame(next.revoking, member.revoking)
  if (isSettled) return member
  writeCurrent(context, groupId, next)
  updateRebalanceTimer(context, groupId, next)
  return next
}

type Response = StreamsHeartbeatResult['response']

function intervals(context: GroupContext, groupId: string): Partial<Response> {
  const config = context.environment.image.settings.of(groupId)
  return {
    taskOffsetIntervalMs: config['streams.task.offset.interval.ms'],
    acceptableRecoveryLag: config['streams.acceptable.recovery.lag'],
  }
}

/**
 * Returns the member's tasks for the response, or nothing if it already has them. A member that
 * reports different tasks has missed a response, so they are sent again. Apache Kafka instead lets
 * such a member continue until it is fenced, and two members then run the same task for a while.
 */
function tasksForResponse(
  before: StreamsMember,
  ...[{ assigned }, { memberEpoch }, owned]: [StreamsMember, StreamsHeartbeatRequest, Tasks | null]
): Partial<Response> {
  const hasMissedResponse = owned !== null && !isSame(owned, assigned)
  if (memberEpoch !== 0 && isSame(before.assigned, assigned) && !hasMissedResponse) return {}
  return {
    activeTasks: taskIdsOf(assigned.active),
    standbyTasks: taskIdsOf(assigned.standby),
    warmupTasks: taskIdsOf(assigned.warmup),
  }
}

function endpoints(
  context: GroupContext,
  { group, configured, formerId }: AssignmentPlan,
  ...[before, next, request]: [StreamsMember, StreamsMember, StreamsHeartbeatRequest]
): Partial<Response> {
  const softState = softStateOf(context, group.groupId)
  const { userEndpoint } = next.metadata
  const hasMoved = userEndpoint !== null && !isSame(before.assigned, next.assigned)
  if (hasMoved || !isSameEndpoint(before.metadata.userEndpoint, userEndpoint)) {
    softState.endpointEpoch++
  }
  const endpointInformationEpoch = softState.endpointEpoch
  if (endpointInformationEpoch === request.endpointInformationEpoch)
    return { endpointInformationEpoch }
  const others = [...group.members.values()].filter(
    ({ memberId }) => memberId !== next.memberId && memberId !== formerId,
  )
  const { cluster } = context.environment.image
  const partitionsByUserEndpoint = partitionsByEndpoint([...others, next], configured, cluster)
  return { endpointInformationEpoch, partitionsByUserEndpoint }
}

function staleTopologyStatus({ metadata }: StreamsMember, { epoch }: Topology): GroupStatus {
  const detail =
    `The member's topology epoch ${metadata.topologyEpoch} is behind the group's topology ` +
    `epoch ${epoch}.`
  return status(STATUS.STALE_TOPOLOGY, detail)
}

function shutdownStatus({ shutdownBy }: StreamsSoftState): GroupStatus | null {
  if (shutdownBy === null) return null
  return status(
    STATUS.SHUTDOWN_APPLICATION,
    `Member ${shutdownBy} requested a shutdown of the entire application.`,
  )
}

/**
 * Returns a status if the member lacks any of the client tags that are configured for rack-aware
 * standby assignment.
 */
function missingTags(
  { configs }: AssignmentPlan,
  { metadata }: StreamsMember,
  { apiVersion }: Caller,
): GroupStatus[] {
  const known = new Set(metadata.clientTags.map(({ key }) => key))
  const wanted = configs.get(RACK_AWARE_TAGS)?.split(',') ?? []
  const missing = wanted.filter((tag) => !known.has(tag))
  if (apiVersion < 1 || missing.length === 0) return []
  const detail =
    'The member is missing these client tags, which streams.rack.aware.assignment.tags ' +
    `requires: ${missing.join(', ')}.`
  return [status(STATUS.MISSING_CLIENT_TAGS, detail)]
}
