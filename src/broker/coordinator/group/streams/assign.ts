// Decides when to recompute the target assignment of a streams group, and returns each member's
// part of it.
import { isRunning, startTimer } from '../modern/member-timers.ts'
import { mayAssign } from '../modern/modern-group.ts'
import type { TimerName, GroupContext } from '../shard-state.ts'
import { softStateOf, NO_OFFSETS } from './soft-state.ts'
import type { ConfiguredTopology } from './internal-topics.ts'
import type { Target } from './reconcile.ts'
import { type GroupStatus, STATUS, status } from './status.ts'
import { assignSticky } from './sticky-assignor.ts'
import type { StreamsGroup, StreamsMember } from './streams-group.ts'
import { streamsGroupOf, writeAssignmentEpoch, writeTarget } from './streams-records.ts'
import { isSame, NO_TASKS, type Tasks } from './tasks.ts'

/** The group configurations that affect the assignor. They are stored with the group epoch. */
const STANDBY_REPLICAS = 'num.standby.replicas'
export const RACK_AWARE_TAGS = 'rack.aware.assignment.tags'

export function assignmentConfigs(
  context: GroupContext,
  groupId: string,
): ReadonlyMap<string, string> {
  const config = context.environment.image.settings.of(groupId)
  const configs = new Map([[STANDBY_REPLICAS, String(config['streams.num.standby.replicas'])]])
  const tags = config['streams.rack.aware.assignment.tags']
  if (tags.length > 0) configs.set(RACK_AWARE_TAGS, tags.join(','))
  return configs
}

/** The group's epoch and configuration after this heartbeat, and the member that sent it. */
export interface AssignmentPlan {
  readonly group: StreamsGroup
  readonly epoch: number
  readonly configs: ReadonlyMap<string, string>
  readonly configured: ConfiguredTopology
  readonly member: StreamsMember
  /** The previous member id of a returning static member, or null. */
  readonly formerId: string | null
}

/** Delays the first assignment of an empty group, so that more members can join. */
export function delayFirstAssignment(context: GroupContext, group: StreamsGroup): void {
  const delayMs = context.environment.image.settings.of(group.groupId)[
    'streams.initial.rebalance.delay.ms'
  ]
  const timer = delayOf(group.groupId)
  if (group.members.size > 0 || delayMs === 0 || isRunning(context, timer)) return
  startTimer(context, timer, delayMs)
}

function delayOf(groupId: string): TimerName {
  return { kind: 'streams-delay', groupId, memberId: '' }
}

/**
 * Recomputes the target assignment if it is due. Returns the member's target, and a status if the
 * assignment is delayed.
 */
export function maybeUpdateTarget(
  context: GroupContext,
  plan: AssignmentPlan,
): Target & { readonly delay: GroupStatus | null } {
  const { group, epoch, member, formerId } = plan
  const { groupId, assignmentEpoch } = group
  if (isRunning(context, delayOf(groupId))) {
    return {
      epoch: assignmentEpoch,
      tasks: NO_TASKS,
      delay: delayedStatus(
        'the group is waiting for more members to join (streams.initial.rebalance.delay.ms)',
      ),
    }
  }
  const before = group.target.get(formerId ?? member.memberId) ?? NO_TASKS
  if (assignmentEpoch >= epoch) return { epoch: assignmentEpoch, tasks: before, delay: null }
  const intervalMs =
    context.environment.image.settings.of(groupId)['streams.assignment.interval.ms']
  if (!mayAssign(group, intervalMs, context.environment.now)) {
    return {
      epoch: assignmentEpoch,
      tasks: before,
      delay: delayedStatus(
        'the previous assignment is too recent (streams.assignment.interval.ms)',
      ),
    }
  }
  const members = new Map(group.members)
  const target = new Map(group.target)
  if (formerId !== null) {
    members.delete(formerId)
    target.delete(formerId)
    target.set(member.memberId, before)
  }
  members.set(member.memberId, member)
  const assignments = assign(context, plan, { members, target })
  return { epoch, tasks: assignments.get(member.memberId) ?? NO_TASKS, delay: null }
}

function delayedStatus(why: string): GroupStatus {
  return status(STATUS.ASSIGNMENT_DELAYED, `The assignment is delayed because ${why}.`)
}

/** Computes the first assignment when the initial rebalance delay has passed. */
export function assignAfterDelay(context: GroupContext, groupId: string): void {
  const group = streamsGroupOf(context.state, groupId)
  const configured = softStateOf(context, groupId).seen?.configured
  if (group === undefined || configured === undefined || group.members.size === 0) return
  if (group.epoch <= group.assignmentEpoch) return
  const { epoch, assignmentConfigs: configs } = group
  assign(context, { group, epoch, configs, configured }, group)
}

function assign(
  context: GroupContext,
  {
    group,
    epoch,
    configs,
    configured,
  }: Pick<AssignmentPlan, 'group' | 'epoch' | 'configs' | 'configured'>,
  { members, target }: Pick<StreamsGroup, 'members' | 'target'>,
): ReadonlyMap<string, Tasks> {
  const { groupId } = group
  const { offsets } = softStateOf(context, groupId)
  const isReady = configured.notReadyStatus === null && configured.subtopologies !== null
  const assignments = assignSticky({
    members: Array.from(members.values(), ({ memberId, metadata, assigned }) => ({
      memberId,
      processId: metadata.processId,
      assigned,
      taskOffsets: (offsets.get(memberId) ?? NO_OFFSETS).offsets,
    })),
    subtopologies: (isReady && configured.subtopologies) || new Map(),
    standbyReplicas: Number(configs.get(STANDBY_REPLICAS) ?? 0),
  })
  for (const [memberId, tasks] of assignments) {
    const before = target.get(memberId)
    if (before === undefined || !isSame(before, tasks))
      writeTarget(context, groupId, memberId, tasks)
  }
  const value = { assignmentEpoch: epoch, assignmentTimestamp: context.environment.now }
  writeAssignmentEpoch(context, groupId, value)
  return assignments
}
