// Tasks of a streams group. A task is one partition of all source topics of one subtopology; its id
// is written as Kafka Streams does, such as 0_3.

export type TaskId = string

/** Tasks of one role. A map from tasks to what is known of each is one as well. */
export interface TaskSet {
  readonly size: number
  has(task: TaskId): boolean
  keys(): IterableIterator<TaskId>
}

/** What a member is to have, or says that it has. */
export interface Tasks {
  readonly active: TaskSet
  readonly standby: TaskSet
  /** Copies that catch up before they become active. Apache Kafka 4.4 hands out none so far, but
   * its records and messages have them. */
  readonly warmup: TaskSet
}

/** What a member has been given. */
export interface AssignedTasks extends Tasks {
  /** With the epoch of the assignment that gave the task to the member. */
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

export function placeOf(task: TaskId): { subtopologyId: string; partition: number } {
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

/** Both subtopologies and partitions in order. */
export function taskIdsOf(tasks: TaskSet): TaskIds[] {
  const bySubtopology = new Map<string, number[]>()
  for (const task of tasks.keys()) {
    const { subtopologyId, partition } = placeOf(task)
    const partitions = bySubtopology.get(subtopologyId)
    if (partitions === undefined) bySubtopology.set(subtopologyId, [partition])
    else partitions.push(partition)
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

/** Whether `part` names no task that `whole` has not in the same role. */
export function areWithin(part: Tasks, whole: Tasks): boolean {
  return ROLES.every((role) => isWithin(part, whole, role))
}

function isWithin(part: Tasks, whole: Tasks, role: keyof Tasks): boolean {
  for (const task of part[role].keys()) if (!whole[role].has(task)) return false
  return true
}

/** Whether both have one task in the same role. */
export function overlap(left: Tasks, right: Tasks): boolean {
  return ROLES.some((role) => {
    for (const task of left[role].keys()) if (right[role].has(task)) return true
    return false
  })
}
