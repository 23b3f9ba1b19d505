// The `sticky` task assignor. Tasks stay with the members that run them or have their state, as
// long as the load stays balanced across processes and across the members (threads) of each
// process. The copies of a task are placed in different processes. The steps and quotas match
// Apache Kafka 4.4.
import { compareTexts } from '../../../../../base/arrays.ts'
import { append } from '../../../../../base/maps.ts'
import type { ConfiguredSubtopology } from './internal-topics.ts'
import { type MemberRef, TaskLoads } from './loads.ts'
import { parseTaskId, taskId, type TaskId, type Tasks } from './tasks.ts'

/** A member as the assignor sees it. */
export interface MemberSpec {
  readonly memberId: string
  readonly processId: string
  /** The member's current tasks. */
  readonly assigned: Tasks
  /** The tasks whose state the member has on disk, each with the sum of its changelog offsets. */
  readonly taskOffsets: ReadonlyMap<TaskId, number>
}

export interface AssignorInput {
  readonly members: readonly MemberSpec[]
  readonly subtopologies: ReadonlyMap<string, ConfiguredSubtopology>
  readonly standbyReplicas: number
}

/** Computes the tasks of each member, keyed by member id. */
export function assignSticky(input: AssignorInput): ReadonlyMap<string, Tasks> {
  const { members, subtopologies, standbyReplicas } = input
  const active = tasksOf([...subtopologies])
  const stateful = tasksOf([...subtopologies].filter(([, { isStateful }]) => isStateful))
  const loads = new TaskLoads(members, {
    active: active.length,
    all: active.length + stateful.length * standbyReplicas,
  })
  const before = previousOwners(members)
  assignActive(loads, before, active)
  if (standbyReplicas > 0) assignStandby(loads, before, stateful, standbyReplicas)
  return loads.result()
}

function tasksOf(subtopologies: readonly (readonly [string, ConfiguredSubtopology])[]): TaskId[] {
  return subtopologies.flatMap(([subtopologyId, { tasks }]) =>
    Array.from({ length: tasks }, (_, partition) => taskId(subtopologyId, partition)),
  )
}

interface PreviousOwners {
  readonly active: ReadonlyMap<TaskId, MemberRef>
  /**
   * The members that have state for each task. Those with a standby task come first, and then those
   * with the highest changelog offsets.
   */
  readonly withState: ReadonlyMap<TaskId, readonly MemberRef[]>
}

function previousOwners(members: readonly MemberSpec[]): PreviousOwners {
  const active = new Map<TaskId, MemberRef>()
  const copies = new Map<TaskId, { place: MemberRef; isStandby: boolean; offsets: number }[]>()
  for (const { memberId, processId, assigned, taskOffsets } of members) {
    const place = { memberId, processId }
    for (const task of assigned.active.keys()) active.set(task, place)
    for (const task of new Set([...assigned.standby.keys(), ...taskOffsets.keys()])) {
      const isStandby = assigned.standby.has(task)
      const copy = { place, isStandby, offsets: taskOffsets.get(task) ?? 0 }
      append(copies, task, copy)
    }
  }
  const withState = new Map<TaskId, MemberRef[]>()
  for (const [task, found] of copies) {
    found.sort(
      (left, right) =>
        Number(right.isStandby) - Number(left.isStandby) || right.offsets - left.offsets,
    )
    withState.set(
      task,
      found.map(({ place }) => place),
    )
  }
  return { active, withState }
}

/**
 * Sorts tasks by partition first, so that a member tends to get the same partition of every
 * subtopology.
 */
function byPartition(tasks: readonly TaskId[]): TaskId[] {
  return sorted(tasks, ({ partition }, other) => partition - other.partition)
}

function bySubtopology(tasks: readonly TaskId[]): TaskId[] {
  return sorted(tasks, () => 0)
}

type ParsedTaskId = ReturnType<typeof parseTaskId>

function sorted(
  tasks: readonly TaskId[],
  first: (left: ParsedTaskId, right: ParsedTaskId) => number,
): TaskId[] {
  return tasks
    .map((task) => ({ task, place: parseTaskId(task) }))
    .sort(
      ({ place: left }, { place: right }) =>
        first(left, right) ||
        compareTexts(left.subtopologyId, right.subtopologyId) ||
        left.partition - right.partition,
    )
    .map(({ task }) => task)
}

function assignActive(loads: TaskLoads, before: PreviousOwners, tasks: readonly TaskId[]): void {
  const offered = (task: TaskId, place: MemberRef | undefined): boolean => {
    if (place === undefined || !loads.mayTakeActive(place)) return false
    loads.assign('active', task, place)
    return true
  }
  const moved = byPartition(tasks).filter((task) => !offered(task, before.active.get(task)))
  const left = moved.filter(
    (task) => !offered(task, loads.leastLoaded(before.withState.get(task) ?? [])),
  )
  for (const task of bySubtopology(left)) loads.assignToLeastLoaded('active', task)
}

function assignStandby(
  loads: TaskLoads,
  before: PreviousOwners,
  tasks: readonly TaskId[],
  replicas: number,
): void {
  const missing = new Map<TaskId, number>()
  for (const task of byPartition(tasks).reverse()) {
    for (let i = replicas; i > 0; i--) {
      const place = [
        before.active.get(task),
        loads.leastLoaded(before.withState.get(task) ?? [], task),
      ].find((one) => one !== undefined && !loads.has(one, task) && loads.mayTake(one))
      if (place !== undefined) {
        loads.assign('standby', task, place)
        continue
      }
      missing.set(task, i)
      break
    }
  }
  for (const task of bySubtopology([...missing.keys()]).reverse()) {
    // If there are fewer processes than copies, the remaining standby tasks are not assigned.
    for (let i = missing.get(task)!; i > 0; i--) {
      if (!loads.assignToLeastLoaded('standby', task)) break
    }
  }
}
