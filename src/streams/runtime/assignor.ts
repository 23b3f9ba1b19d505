// Which member of the group runs which task. All partitions of a task go to one member, every
// member gets nearly as many tasks as the others, and keeps those it has: moving one means reading
// its state anew.
import type { Assignor } from '../../client/index.ts'
import type { Plan } from './plan.ts'

export interface Member {
  readonly id: string
  /** Tasks whose state it has. */
  readonly has: readonly string[]
}

/** Tasks by member. Each sub-topology is shared evenly for itself: some are more work than others.
 * */
export function assignTasks(
  tasks: readonly string[],
  members: readonly Member[],
): Map<string, string[]> {
  const given = new Map(members.map(({ id }) => [id, [] as string[]]))
  const parts = new Map<string, string[]>()
  for (const task of tasks) {
    const part = task.slice(0, task.indexOf('_'))
    parts.set(part, [...(parts.get(part) ?? []), task])
  }
  for (const part of parts.values()) {
    const load = (id: string) => given.get(id)!.length
    const order = members.toSorted((a, b) => load(a.id) - load(b.id) || (a.id < b.id ? -1 : 1))
    for (const [id, mine] of share(part, order)) given.get(id)!.push(...mine)
  }
  return given
}

/** Shares the tasks of one sub-topology. Who comes first gets one more where they do not come out
 * even. */
function share(tasks: readonly string[], order: readonly Member[]): Map<string, string[]> {
  const least = Math.floor(tasks.length / order.length)
  const withMore = tasks.length % order.length
  const left = new Set(tasks)
  const shares = new Map<string, string[]>()
  for (const [index, { id, has }] of order.entries()) {
    const kept = has.filter((task) => left.has(task)).slice(0, least + (index < withMore ? 1 : 0))
    for (const task of kept) left.delete(task)
    shares.set(id, kept)
  }
  const rest = left.values()
  for (const [index, { id }] of order.entries()) {
    const mine = shares.get(id)!
    while (mine.length < least + (index < withMore ? 1 : 0)) mine.push(rest.next().value!)
  }
  return shares
}

/** `plan` is asked by the member that assigns; `owned` names the tasks whose state is here. Name,
 * version and bytes are those of all releases, whose instances share a group during an upgrade. */
export function taskAssignor(plan: () => Promise<Plan>, owned: () => readonly string[]): Assignor {
  return {
    name: 'samsa-streams',
    version: 1,
    userData: () => Buffer.from(JSON.stringify(owned())),
    async assign(members) {
      const { tasks } = await plan()
      const all = members.map(({ memberId, userData }) => ({
        id: memberId,
        has: readOwned(userData),
      }))
      return new Map(
        Array.from(assignTasks([...tasks.keys()], all), ([memberId, mine]) => {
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

function readOwned(data: Uint8Array | null): string[] {
  if (data === null || data.length === 0) return []
  return JSON.parse(Buffer.from(data).toString()) as string[]
}
