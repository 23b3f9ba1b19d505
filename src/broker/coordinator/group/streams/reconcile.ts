// Computes a streams member's next step towards its target assignment, as Apache Kafka 4.4 does
// (KIP-1071). The member first revokes tasks, and then receives the tasks that other members have
// revoked. An active task never has two owners. A process never has one task in two roles, except
// that a member keeps its standby or warm-up copy until it can run the task as active.
import {
  isReconciledTo,
  STABLE,
  type StreamsGroup,
  type StreamsMember,
  UNRELEASED_TASKS,
  UNREVOKED_TASKS,
} from './streams-group.ts'
import { isEmpty, overlap, type TaskId, type Tasks } from './tasks.ts'

export interface Target {
  readonly epoch: number
  readonly tasks: Tasks
}

/**
 * Returns the member's next state, which may equal its current state. `owned` holds the tasks that
 * the member reports, or null if the heartbeat omits them.
 */
export function reconcile(
  group: StreamsGroup,
  member: StreamsMember,
  target: Target,
  owned: Tasks | null,
): StreamsMember {
  if (isReconciledTo(member, target.epoch)) return member
  const hasReleased = (tasks: Tasks): boolean =>
    isEmpty(tasks) || (owned !== null && !overlap(owned, tasks))
  if (member.state !== UNREVOKED_TASKS)
    return computeNextAssignment(group, member, target, { hasReleased })
  if (!hasReleased(member.revoking)) return member
  return computeNextAssignment(group, member, target, {
    hasReleased,
    epochMeanwhile: member.epoch + 1,
  })
}

function computeNextAssignment(
  group: StreamsGroup,
  member: StreamsMember,
  target: Target,
  {
    hasReleased,
    epochMeanwhile = member.epoch,
  }: { hasReleased: (tasks: Tasks) => boolean; epochMeanwhile?: number },
): StreamsMember {
  const { assigned } = member
  const owners = ownersOf(group, member)
  const active = compare(assigned.active, target.tasks.active, owners.mayRun)
  const standby = compare(assigned.standby, target.tasks.standby, owners.mayStandBy)
  const warmup = compare(assigned.warmup, target.tasks.warmup, owners.mayWarmUp)
  // Role changes within this member need no handover. An active task can continue as a standby, and
  // standby and warm-up tasks can switch roles.
  convert(assigned.active, standby)
  convert(assigned.standby, warmup, standby)
  convert(assigned.warmup, standby, warmup)
  const copies = [
    { had: assigned.standby, change: standby },
    { had: assigned.warmup, change: warmup },
  ]
  for (const { had, change } of copies) {
    for (const task of had.keys()) if (target.tasks.active.has(task)) change.revoke.delete(task)
  }
  const activeEpochs = (tasks: ReadonlySet<TaskId>): Map<TaskId, number> =>
    new Map(Array.from(tasks, (task) => [task, assigned.active.get(task) ?? target.epoch]))
  const revoking = {
    active: activeEpochs(active.revoke),
    standby: standby.revoke,
    warmup: warmup.revoke,
  }
  const isRevoking = !hasReleased(revoking)
  for (const { had, change } of copies) {
    for (const task of had.keys()) {
      const runsNow = active.add.has(task) && !isRevoking
      if (target.tasks.active.has(task) && !runsNow) change.keep.add(task)
    }
  }
  const next = { ...member, previousEpoch: member.epoch }
  if (isRevoking) {
    const kept = { active: activeEpochs(active.keep), standby: standby.keep, warmup: warmup.keep }
    return { ...next, state: UNREVOKED_TASKS, epoch: epochMeanwhile, assigned: kept, revoking }
  }
  const isWaiting = active.isWaiting || standby.isWaiting || warmup.isWaiting
  return {
    ...next,
    state: isWaiting ? UNRELEASED_TASKS : STABLE,
    epoch: target.epoch,
    assigned: {
      active: activeEpochs(union(active)),
      standby: union(standby),
      warmup: union(warmup),
    },
    revoking: { active: new Map(), standby: new Set(), warmup: new Set() },
  }
}

/** The changes to a member's tasks in one role (active, standby or warm-up). */
interface Change {
  readonly keep: Set<TaskId>
  readonly revoke: Set<TaskId>
  readonly add: Set<TaskId>
  /** Whether another member still holds a task that this member should receive. */
  readonly isWaiting: boolean
}

type Keys = Tasks['active']

function compare(had: Keys, wanted: Keys, isFree: (task: TaskId) => boolean): Change {
  const keep = new Set<TaskId>()
  const revoke = new Set<TaskId>()
  for (const task of had.keys()) (wanted.has(task) ? keep : revoke).add(task)
  const add = new Set<TaskId>()
  let isWaiting = false
  for (const task of wanted.keys()) {
    if (keep.has(task)) continue
    if (isFree(task)) add.add(task)
    else isWaiting = true
  }
  return { keep, revoke, add, isWaiting }
}

/**
 * Moves each task that is in both `had` and `into.add` to `into.keep`, so that it takes its new
 * role immediately. If `from` is given, the task is also removed from `from.revoke`.
 */
function convert(had: Keys, into: Change, from?: Change): void {
  for (const task of had.keys()) {
    if (!into.add.delete(task)) continue
    into.keep.add(task)
    from?.revoke.delete(task)
  }
}

function union({ keep, add }: Change): ReadonlySet<TaskId> {
  return new Set([...keep, ...add])
}

interface Owners {
  readonly mayRun: (task: TaskId) => boolean
  readonly mayStandBy: (task: TaskId) => boolean
  readonly mayWarmUp: (task: TaskId) => boolean
}

/**
 * Determines which tasks the member may take in each role, given the tasks that the group's members
 * hold or have not yet revoked.
 */
function ownersOf(group: StreamsGroup, { metadata, assigned }: StreamsMember): Owners {
  const running = new Map<TaskId, string>()
  const standingBy = new Set<TaskId>()
  const warmingUp = new Set<TaskId>()
  const here = metadata.processId
  for (const other of group.members.values()) {
    const { processId } = other.metadata
    for (const tasks of [other.assigned, other.revoking]) {
      for (const task of tasks.active.keys()) running.set(task, processId)
      if (processId !== here) continue
      for (const task of tasks.standby.keys()) standingBy.add(task)
      for (const task of tasks.warmup.keys()) warmingUp.add(task)
    }
  }
  // These check for standby and warm-up tasks held by other members of the same process.
  const standsByHere = (task: TaskId): boolean =>
    standingBy.has(task) && !assigned.standby.has(task)
  const warmsUpHere = (task: TaskId): boolean => warmingUp.has(task) && !assigned.warmup.has(task)
  return {
    mayRun: (task) => !running.has(task) && !standsByHere(task) && !warmsUpHere(task),
    mayStandBy: (task) =>
      (running.get(task) !== here || assigned.active.has(task)) &&
      !standingBy.has(task) &&
      !warmsUpHere(task),
    mayWarmUp: (task) => running.get(task) !== here && !standsByHere(task) && !warmingUp.has(task),
  }
}
