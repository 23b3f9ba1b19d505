import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  assignSticky,
  type MemberSpec,
} from '../../../../../src/broker/coordinator/group/streams/sticky-assignor.ts'
import {
  NO_TASKS,
  type TaskId,
  type Tasks,
} from '../../../../../src/broker/coordinator/group/streams/tasks.ts'
import { sampleSize } from '../../../../support/sample.ts'

function candidate(memberId: string, processId = memberId, assigned: Tasks = NO_TASKS): MemberSpec {
  return { memberId, processId, assigned, taskOffsets: new Map() }
}

/**
 * Runs the assignor on task counts by subtopology ID. The subtopologies in `stateful` have state.
 */
function assign(
  members: MemberSpec[],
  tasks: Record<string, number>,
  { stateful = '', standbyReplicas = 0 } = {},
) {
  const subtopologies = new Map(
    Object.entries(tasks).map(([id, count]) => [
      id,
      { tasks: count, isStateful: stateful.includes(id), sourceTopics: [] },
    ]),
  )
  return assignSticky({ members, subtopologies, standbyReplicas })
}

function shown(assignment: ReadonlyMap<string, Tasks>): Record<string, string> {
  const text = (tasks: Tasks['active']): string => [...tasks.keys()].sort().join(' ')
  return Object.fromEntries(
    Array.from(assignment, ([memberId, { active, standby }]) => [
      memberId,
      standby.size === 0 ? text(active) : `${text(active)} | ${text(standby)}`,
    ]),
  )
}

test('tasks are spread over processes first, then over their threads', () => {
  const members = [candidate('a1', 'a'), candidate('a2', 'a'), candidate('b1', 'b')]
  expect(shown(assign(members, { 0: 6 }))).toEqual({ a1: '0_0 0_3', a2: '0_2 0_5', b1: '0_1 0_4' })
})

test('keeps existing tasks where possible when a member joins', () => {
  const before = assign([candidate('a')], { 0: 4 })
  const after = assign([candidate('a', 'a', before.get('a')), candidate('b')], { 0: 4 })
  expect(shown(after)).toEqual({ a: '0_0 0_1', b: '0_2 0_3' })
})

test('a standby task runs in another process and takes over', () => {
  const members = [candidate('a'), candidate('b')]
  const options = { stateful: '0', standbyReplicas: 1 }
  const both = assign(members, { 0: 2 }, options)
  expect(shown(both)).toEqual({ a: '0_0 | 0_1', b: '0_1 | 0_0' })
  expect(shown(assign([candidate('b', 'b', both.get('b'))], { 0: 2 }, options))).toEqual({
    b: '0_0 0_1',
  })
})

test('assigns a task to the member with the most up-to-date state', () => {
  const some = { ...candidate('some'), taskOffsets: new Map([['0_0', 10]]) }
  const most = { ...candidate('most'), taskOffsets: new Map([['0_0', 99]]) }
  expect(shown(assign([candidate('none'), some, most], { 0: 1 }))).toMatchObject({ most: '0_0' })
})

const WORLD = fc.record({
  tasks: fc.record({ x: fc.nat(9), y: fc.nat(9), z: fc.nat(9) }),
  processes: fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 5 }),
  left: fc.nat(12),
  standbyReplicas: fc.nat(2),
})

test('assigns each task once, places standbys in other processes and balances load', async () => {
  await fc.assert(
    fc.property(WORLD, ({ tasks, processes, left, standbyReplicas }) => {
      const options = { stateful: 'xy', standbyReplicas }
      const all = processes.flatMap((threads, process) =>
        Array.from({ length: threads }, (_, i) => candidate(`${process}.${i}`, `p${process}`)),
      )
      const first = assign(all, tasks, options)
      const staying = all
        .filter((_, at) => all.length === 1 || at !== left % all.length)
        .map((one) => ({ ...one, assigned: first.get(one.memberId)! }))
      for (const members of [all, staying]) {
        const given = members === all ? first : assign(staying, tasks, options)
        const sizes = members.map(({ memberId }) => given.get(memberId)!.active.size)
        if (members === all && processes.every((threads) => threads === processes[0])) {
          expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1)
        }
        checkCopies(members, given, { tasks, standbyReplicas })
      }
    }),
    { seed: 1071, numRuns: sampleSize(300) },
  )
})

function checkCopies(
  members: readonly MemberSpec[],
  given: ReadonlyMap<string, Tasks>,
  { tasks, standbyReplicas }: { tasks: Record<string, number>; standbyReplicas: number },
): void {
  const places = new Map<TaskId, string[]>()
  const running = new Set<TaskId>()
  for (const { memberId, processId } of members) {
    const { active, standby } = given.get(memberId)!
    for (const task of active.keys()) {
      expect(running.has(task)).toBe(false)
      running.add(task)
    }
    for (const task of [...active.keys(), ...standby.keys()]) {
      places.set(task, [...(places.get(task) ?? []), processId])
    }
  }
  expect(running.size).toBe(Object.values(tasks).reduce((sum, count) => sum + count, 0))
  const processes = new Set(members.map(({ processId }) => processId)).size
  for (const [task, found] of places) {
    const copies = task.startsWith('z') ? 1 : Math.min(1 + standbyReplicas, processes)
    expect(new Set(found).size).toBe(found.length)
    expect(found).toHaveLength(copies)
  }
}
