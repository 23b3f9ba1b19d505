// Tracks how many tasks the sticky assignor has given to each process and member, and which members
// can take more.
import { assert } from '../../../../../base/assert.ts'
import type { TaskId, Tasks } from './tasks.ts'

export interface MemberRef {
  readonly memberId: string
  readonly processId: string
}

interface Process {
  readonly tasks: Set<TaskId>
  readonly members: Map<string, Member>
}

interface Member {
  readonly active: Set<TaskId>
  readonly standby: Set<TaskId>
}

export class TaskLoads {
  readonly #processes = new Map<string, Process>()
  /** The per-member quotas for active tasks, and for active and standby tasks together. */
  readonly #active: Quota
  readonly #all: Quota

  constructor(
    members: readonly MemberRef[],
    tasks: { readonly active: number; readonly all: number },
  ) {
    this.#active = new Quota(tasks.active, members.length)
    this.#all = new Quota(tasks.all, members.length)
    for (const { memberId, processId } of members) {
      const process = this.#processes.get(processId) ?? { tasks: new Set(), members: new Map() }
      process.members.set(memberId, { active: new Set(), standby: new Set() })
      this.#processes.set(processId, process)
    }
  }

  result(): ReadonlyMap<string, Tasks> {
    const all = [...this.#processes.values()].flatMap(({ members }) => [...members])
    return new Map(all.map(([memberId, tasks]) => [memberId, { ...tasks, warmup: new Set() }]))
  }

  mayTakeActive(candidate: MemberRef): boolean {
    return countOf(this.#member(candidate)) < this.#active.perMember
  }

  mayTake(candidate: MemberRef): boolean {
    return countOf(this.#member(candidate)) < this.#all.perMember
  }

  /** Returns whether the process has the task in any role. */
  has({ processId }: MemberRef, task: TaskId): boolean {
    return this.#process(processId).tasks.has(task)
  }

  /**
   * Returns the first candidate, unless a later one has both a lower process load and a lower
   * member load. Processes that already have `task` are skipped.
   */
  leastLoaded(candidates: readonly MemberRef[], task?: TaskId): MemberRef | undefined {
    let best: { candidate: MemberRef; process: number; member: number } | undefined
    for (const candidate of candidates) {
      if (task !== undefined && this.has(candidate, task)) continue
      const process = loadOf(this.#process(candidate.processId))
      const member = countOf(this.#member(candidate))
      if (best === undefined || (process < best.process && member < best.member)) {
        best = { candidate, process, member }
      }
    }
    return best?.candidate
  }

  assign(role: 'active' | 'standby', task: TaskId, candidate: MemberRef): void {
    const member = this.#member(candidate)
    member[role].add(task)
    this.#process(candidate.processId).tasks.add(task)
    const count = countOf(member)
    if (role === 'active') this.#active.updateIfReached(count)
    this.#all.updateIfReached(count)
  }

  /**
   * Gives the task to the least loaded member of the least loaded process that does not have it
   * yet. Returns false if every process has it.
   */
  assignToLeastLoaded(role: 'active' | 'standby', task: TaskId): boolean {
    let best: { processId: string; load: number } | undefined
    for (const [processId, process] of this.#processes) {
      if (process.tasks.has(task)) continue
      const load = loadOf(process)
      if (best === undefined || load < best.load) best = { processId, load }
    }
    if (best === undefined) return false
    const { processId } = best
    let least: { memberId: string; count: number } | undefined
    for (const [memberId, member] of this.#process(processId).members) {
      const count = countOf(member)
      if (least === undefined || count < least.count) least = { memberId, count }
    }
    assert(least !== undefined, `process ${processId} has no members`)
    this.assign(role, task, { processId, memberId: least.memberId })
    return true
  }

  #process(processId: string): Process {
    const process = this.#processes.get(processId)
    assert(process !== undefined, `process ${processId} is unknown`)
    return process
  }

  #member({ processId, memberId }: MemberRef): Member {
    const member = this.#process(processId).members.get(memberId)
    assert(member !== undefined, `member ${memberId} is unknown`)
    return member
  }
}

/**
 * The number of tasks per member, rounded up. When a member reaches the quota, it is recomputed for
 * the remaining tasks and members. For example, 7 tasks on 3 members give quotas of 3, 2 and 2.
 */
class Quota {
  perMember: number
  #tasks: number
  #members: number

  constructor(tasks: number, members: number) {
    this.#tasks = tasks
    this.#members = members
    this.perMember = perMember(tasks, members)
  }

  updateIfReached(count: number): void {
    if (count !== this.perMember) return
    this.#tasks -= count
    this.#members--
    this.perMember = perMember(this.#tasks, this.#members)
  }
}

function perMember(tasks: number, members: number): number {
  return members === 0 ? 0 : Math.ceil(tasks / members)
}

function countOf({ active, standby }: Member): number {
  return active.size + standby.size
}

/** Returns the process's number of tasks per stream thread. */
function loadOf({ tasks, members }: Process): number {
  return tasks.size / members.size
}
