// The tasks of a streams group. A task processes one partition of all source topics of one
// subtopology. Task ids have the same form as in Kafka Streams, such as 0_3.
import { append } from '../../../../../base/maps.ts'

export type TaskId = string

/**
 * The tasks in one role (active, standby or warm-up). Both a Set of tasks and a Map keyed by task
 * satisfy this interface.
 */
export interface TaskSet {
  readonly size: number
  has(task: TaskId): boolean
  keys(): IterableIterator<TaskId>
}

/** A member's tasks by role, either in its target assignment or as it reports them. */
export interface Tasks {
  readonly active: TaskSet
  readonly standby: TaskSet
  /**
   * Copies that catch up before they become active. Apache Kafka 4.4 does not assign any yet, but
   * its records and messages have fields for them.
   */
  readonly warmup: TaskSet
}

/** The tasks that are currently assigned to a member. */
export interface AssignedTasks extends Tasks {
  /** Maps each active task to the epoch in which the member received it. */
  readonly active: ReadonlyMap<TaskId, number>
}

const NONE: ReadonlyMap<TaskId, number> = new Map()
export const NO_TASKS: AssignedTasks = { active: NONE, standby: NONE, warmup: NONE }

const ROLES = ['active', 'standby', 'warmup'] as const

/** Tasks of one subtopology, as records and messages list them. */
export interface TaskIds {
  readonly subtopologyId: string
  readonly partitions: readonly number[]
}

export function taskId(subtopologyId: string, partition: number): TaskId {
  return `${subtopologyId}_${partition}`
}

export function parseTaskId(task: TaskId): { subtopologyId: string; partition: number } {
  const end = task.lastIndexOf('_')
  return { subtopologyId: task.slice(0, end), partition: Number(task.slice(end + 1)) }
}

export function taskSetOf(
  lists: readonly { readonly subtopologyId: string; readonly partitions: readonly number[] }[],
): Set<TaskId> {
  const tasks = new Set<TaskId>()
  for (const { subtopologyId, partitions } of lists) {
    for (const partition of partitions) tasks.add(taskId(subtopologyId, partition))
  }
  return tasks
}

/** Groups tasks by subtopology, with both the subtopologies and their partitions sorted. */
export function taskIdsOf(tasks: TaskSet): TaskIds[] {
  const bySubtopology = new Map<string, number[]>()
  for (const task of tasks.keys()) {
    const { subtopologyId, partition } = parseTaskId(task)
    append(bySubtopology, subtopologyId, partition)
  }
  return Array.from(bySubtopology, ([subtopologyId, partitions]) => ({
    subtopologyId,
    partitions: partitions.sort((left, right) => left - right),
  })).sort((left, right) => (left.subtopologyId < right.subtopologyId ? -1 : 1))
}

export function isEmpty(tasks: Tasks): boolean {
  return ROLES.every((role) => tasks[role].size === 0)
}

export function isSame(left: Tasks, right: Tasks): boolean {
  return ROLES.every((role) => left[role].size === right[role].size && isWithin(left, right, role))
}

/** Returns whether every task in `part` is also in `whole`, in the same role. */
export function areWithin(part: Tasks, whole: Tasks): boolean {
  return ROLES.every((role) => isWithin(part, whole, role))
}

function isWithin(part: Tasks, whole: Tasks, role: keyof Tasks): boolean {
  for (const task of part[role].keys()) if (!whole[role].has(task)) return false
  return true
}

/** Returns whether the two have any task in common in the same role. */
export function overlap(left: Tasks, right: Tasks): boolean {
  return ROLES.some((role) => {
    for (const task of left[role].keys()) if (right[role].has(task)) return true
    return false
  })
}
