// Assigns tasks to the members of the group. All partitions of a task go to the same member. The
// assignment is balanced, and it is sticky because moving a task means restoring its state. A task
// without an owner goes to a member that has a copy of its state, if possible.
import { maxOf, pushAll } from '../../../../base/arrays.ts'
import type { Assignor } from '../../../client/index.ts'
import type { Plan } from './plan.ts'
import {
  type Application,
  chooseJob,
  conflictError,
  type Job,
  jobOf,
} from '../checks/topology-conflicts.ts'

export interface Member {
  readonly id: string
  /** The tasks that the member currently runs. */
  readonly active: readonly string[]
  /** The tasks for which the member has a copy of the state, as a standby or on disk. */
  readonly warm?: readonly string[]
  /**
   * The number of standby replicas that the member requests for each task. With 0, the member gets
   * no standby tasks itself.
   */
  readonly standbys?: number
  readonly job?: Job | undefined
}

/** Reports an instance's local copies of state to the assignor, and receives its standby tasks. */
export interface LocalState {
  readonly standbys: number
  warm(): readonly string[]
  assigned(standbyTasks: readonly string[]): void
}

const WARM = 'warm '
const STANDBYS = 'standbys '
const JOB = 'job '
/** From the leader: the description of the job that keeps this member out. */
const REJECTED = 'rejected '

/**
 * Returns the active tasks of each member. Each sub-topology is balanced separately, because some
 * are more expensive than others.
 */
export function assignTasks(
  tasks: readonly string[],
  members: readonly Member[],
): Map<string, string[]> {
  const given = new Map(members.map(({ id }) => [id, [] as string[]]))
  const parts = Map.groupBy(tasks, (task) => task.slice(0, task.indexOf('_')))
  for (const part of parts.values()) {
    const load = (id: string) => given.get(id)!.length
    const orphans = part.filter((task) => !members.some(({ active }) => active.includes(task)))
    const claims = ({ active, warm = [] }: Member) =>
      active.filter((task) => part.includes(task)).length +
      warm.filter((task) => orphans.includes(task)).length
    const order = members.toSorted(
      (a, b) => load(a.id) - load(b.id) || claims(b) - claims(a) || (a.id < b.id ? -1 : 1),
    )
    for (const [id, mine] of assignEvenly(part, order)) pushAll(given.get(id)!, mine)
  }
  return given
}

/**
 * Assigns the tasks of one sub-topology. If they do not divide evenly, the first members in `order`
 * get one more.
 */
function assignEvenly(tasks: readonly string[], order: readonly Member[]): Map<string, string[]> {
  const least = Math.floor(tasks.length / order.length)
  const withMore = tasks.length % order.length
  const left = new Set(tasks)
  const shares = new Map(order.map(({ id }) => [id, [] as string[]]))
  const choices = [({ active }: Member) => active, ({ warm = [] }: Member) => warm, () => tasks]
  for (const choice of choices) {
    for (const [index, member] of order.entries()) {
      const mine = shares.get(member.id)!
      for (const task of choice(member)) {
        if (mine.length < least + (index < withMore ? 1 : 0) && left.delete(task)) mine.push(task)
      }
    }
  }
  return shares
}

/** Returns the standby tasks of each member. `tasks` lists the stateful tasks. */
export function assignStandbys(
  tasks: readonly string[],
  members: readonly Member[],
  active: ReadonlyMap<string, readonly string[]>,
): Map<string, string[]> {
  const willing = members.filter(({ standbys = 0 }) => standbys > 0)
  const copies = maxOf(
    willing.map(({ standbys }) => standbys!),
    0,
  )
  const given = new Map(willing.map(({ id }) => [id, [] as string[]]))
  const limit = Math.ceil((tasks.length * copies) / willing.length)
  for (const task of tasks) {
    const load = ({ id }: Member) => given.get(id)!.length
    const keeps = (member: Member) =>
      Number(load(member) < limit && [...member.active, ...(member.warm ?? [])].includes(task))
    const others = willing.filter(({ id }) => !active.get(id)!.includes(task))
    others.sort((a, b) => keeps(b) - keeps(a) || load(a) - load(b) || (a.id < b.id ? -1 : 1))
    for (const { id } of others.slice(0, copies)) given.get(id)!.push(task)
  }
  return given
}

/**
 * Creates the assignor for the classic group protocol. The group leader calls `plan`, and `owned`
 * returns the tasks that run on this instance.
 *
 * The name, version and encoding must stay compatible with the last release, because instances of
 * both share a group during an upgrade. Members and the leader exchange lists of strings, and
 * ignore those that they do not know.
 */
export function taskAssignor(
  plan: () => Promise<Plan>,
  owned: () => readonly string[],
  copies?: LocalState,
  application?: Application,
): Assignor {
  let own = application && jobOf(application)
  let rejections = new Map<string, string>()
  let standbys = new Map<string, string[]>()
  return {
    name: 'samsa-streams',
    version: 1,
    userData() {
      const warm = copies?.warm().map((task) => WARM + task) ?? []
      const instruction = copies?.standbys ? [STANDBYS + String(copies.standbys)] : []
      const job = own ? [JOB + JSON.stringify(own)] : []
      return Buffer.from(JSON.stringify([...owned(), ...warm, ...instruction, ...job]))
    },
    userDataFor(memberId) {
      const other = rejections.get(memberId)
      const words = other === undefined ? standbys.get(memberId) : [REJECTED + other]
      return Buffer.from(words === undefined ? '' : JSON.stringify(words))
    },
    assigned(userData) {
      const words = wordsOf(userData)
      const [other] = suffixesAfter(REJECTED, words)
      if (application && other !== undefined) throw conflictError(application, other)
      own &&= { ...own, isAdmitted: true }
      copies?.assigned(words)
    },
    async assign(subscribers) {
      const members = subscribers.map(({ memberId, userData }) =>
        memberOf(memberId, wordsOf(userData)),
      )
      const chosen =
        own &&
        chooseJob(
          own,
          members.flatMap(({ job }) => job ?? []),
        )
      const isRejected = ({ job }: Member) => job?.checksum !== chosen?.checksum
      rejections = new Map(members.filter(isRejected).map(({ id }) => [id, chosen!.description]))
      const all = members.filter((member) => !isRejected(member))
      // A rejected leader does not know the tasks of the others. It leaves, and they rebalance.
      const isLeaderRejected = chosen?.checksum !== own?.checksum
      const tasks: Plan['tasks'] = isLeaderRejected ? new Map() : (await plan()).tasks
      const active = assignTasks([...tasks.keys()], all)
      const stateful = [...tasks].filter(([, task]) => task.part.stores.length > 0)
      standbys = assignStandbys(
        stateful.map(([id]) => id),
        all,
        active,
      )
      return new Map(
        members.map(({ id: memberId }) => {
          const mine = active.get(memberId) ?? []
          const assignment = new Map<string, number[]>()
          for (const { topics, partition } of mine.map((id) => tasks.get(id)!)) {
            for (const topic of topics) {
              assignment.set(topic, [...(assignment.get(topic) ?? []), partition])
            }
          }
          return [memberId, assignment]
        }),
      )
    },
  }
}

function memberOf(id: string, words: readonly string[]): Member {
  return {
    id,
    active: words,
    warm: suffixesAfter(WARM, words),
    standbys: Number(suffixesAfter(STANDBYS, words)[0] ?? 0),
    job: suffixesAfter(JOB, words).map((text) => JSON.parse(text) as Job)[0],
  }
}

/** Returns the rest of each word that starts with `prefix`. */
function suffixesAfter(prefix: string, words: readonly string[]): string[] {
  return words.filter((word) => word.startsWith(prefix)).map((word) => word.slice(prefix.length))
}

function wordsOf(data: Uint8Array | null): string[] {
  if (data === null || data.length === 0) return []
  return JSON.parse(Buffer.from(data).toString()) as string[]
}
