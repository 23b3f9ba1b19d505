import { array, assert, integer, nat, property, record } from 'fast-check'
import kafkajs from 'kafkajs'
import { expect, test } from 'vitest'
import {
  assignmentBytes,
  subscriberOf,
  subscriptionBytes,
} from '../../../src/client/consumer/assignor.ts'
import {
  assignStandbys,
  assignTasks,
  taskAssignor,
} from '../../../src/addons/streams/runtime/assignor.ts'

test('a new member gets its share of every sub-topology, and the others keep the rest', () => {
  const tasks = ['0_0', '0_1', '1_0', '1_1']
  const alone = assignTasks(tasks, [{ id: 'a', active: [] }])
  expect(alone.get('a')).toEqual(tasks)
  const both = assignTasks(tasks, [
    { id: 'a', active: tasks },
    { id: 'b', active: [] },
  ])
  expect(both).toEqual(
    new Map([
      ['a', ['0_0', '1_0']],
      ['b', ['0_1', '1_1']],
    ]),
  )
  expect(
    assignTasks(
      tasks,
      Array.from(both, ([id, active]) => ({ id, active })),
    ),
  ).toEqual(both)
})

test('each task has one owner, and task counts differ by at most one per sub-topology', async () => {
  const counts = array(integer({ min: 0, max: 9 }), { minLength: 1, maxLength: 4 })
  const shape = record({ counts, members: integer({ min: 1, max: 5 }), seed: nat() })
  await assert(
    property(shape, ({ counts, members, seed }) => {
      const tasks = counts.flatMap((count, part) =>
        Array.from({ length: count }, (_, partition) => `${part}_${partition}`),
      )
      // Several members may claim the same task.
      const all = Array.from({ length: members }, (_, i) => ({
        id: `m${i}`,
        active: tasks.filter((_task, at) => (seed >> ((at + i) % 20)) % 2 === 1),
      }))
      const given = assignTasks(tasks, all)
      expect([...given.values()].flat().sort()).toEqual(tasks.toSorted())
      for (const part of counts.keys()) {
        const sizes = Array.from(
          given.values(),
          (mine) => mine.filter((task) => task.startsWith(`${part}_`)).length,
        )
        expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1)
      }
    }),
    { seed: 1, numRuns: 200 },
  )
})

test('subscriptions and assignments use the same bytes as earlier, kafkajs-based releases', async () => {
  const { MemberAssignment, MemberMetadata } = kafkajs.AssignerProtocol
  const topics = ['left', 'right']
  const tasks = new Map(
    [0, 1].map((partition) => [`0_${partition}`, { topics, partition, part: { stores: [{}] } }]),
  )
  const assignor = taskAssignor(
    async () => ({ tasks }) as never,
    () => ['0_0'],
  )
  const old = (owned) => MemberMetadata.encode({ version: 1, topics, userData: Buffer.from(owned) })
  expect(assignor.name).toBe('samsa-streams')
  expect(subscriptionBytes(assignor, topics)).toEqual(old('["0_0"]'))
  const members = [subscriberOf('a', old('["0_1"]')), subscriberOf('b', old('[]'))]
  const shares = await assignor.assign(members, new Map())
  const assignment = { left: [1], right: [1] }
  expect(assignmentBytes(assignor, shares.get('a')!)).toEqual(
    MemberAssignment.encode({ version: 1, assignment, userData: Buffer.alloc(0) }),
  )
})

test('the task of a departed member moves to its standby, and gets a new standby', () => {
  const tasks = ['0_0', '0_1', '0_2']
  const members = [
    { id: 'b', active: ['0_1'], warm: ['0_2'], standbys: 1 },
    { id: 'c', active: ['0_2'], warm: ['0_0'], standbys: 1 },
  ]
  const active = assignTasks(tasks, members)
  expect(Object.fromEntries(active)).toEqual({ b: ['0_1'], c: ['0_2', '0_0'] })
  const standbys = assignStandbys(tasks, members, active)
  expect(Object.fromEntries(standbys)).toEqual({ b: ['0_0', '0_2'], c: ['0_1'] })
})

test('a member from an earlier release gets no standby assignment', async () => {
  const part = { stores: [{}] }
  const tasks = new Map(
    [0, 1].map((partition) => [`0_${partition}`, { topics: ['in'], partition, part }]),
  )
  const copies = { standbys: 1, warm: () => ['0_1'], assigned: () => {} }
  const assignor = taskAssignor(
    async () => ({ tasks }) as never,
    () => ['0_0'],
    copies,
  )
  const old = { memberId: 'old', topics: ['in'], userData: Buffer.from('["0_1"]') }
  await assignor.assign(
    [old, { ...old, memberId: 'new', userData: assignor.userData() }],
    new Map(),
  )
  expect(['old', 'new'].map((id) => String(assignor.userDataFor!(id)))).toEqual(['', '["0_1"]'])
})
