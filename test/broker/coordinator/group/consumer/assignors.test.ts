import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { Assignment } from '../../../../../src/broker/coordinator/group/modern/assignment.ts'
import type { MemberSpec } from '../../../../../src/broker/coordinator/group/modern/assignor.ts'
import { assignRanges } from '../../../../../src/broker/coordinator/group/consumer/range-assignor.ts'
import { assignUniformly } from '../../../../../src/broker/coordinator/group/consumer/uniform-assignor.ts'

function candidate(memberId: string, topics: string, instanceId: string | null = null): MemberSpec {
  return { memberId, instanceId, topicIds: new Set(topics), assignment: new Map() }
}

function shown(assignments: ReadonlyMap<string, Assignment>): Record<string, string> {
  return Object.fromEntries(
    Array.from(assignments, ([memberId, topics]) => [
      memberId,
      Array.from(
        topics,
        ([id, partitions]) => id + [...partitions.keys()].toSorted((a, b) => a - b).join(''),
      ).join(' '),
    ]),
  )
}

describe('range', () => {
  test('splits equal-sized topics identically and gives the remainder to the first members', () => {
    const members = [candidate('b', 'xy'), candidate('a', 'xy')]
    const assigned = assignRanges({ members, partitionCount: () => 3 })
    expect(shown(assigned)).toEqual({ a: 'x01 y01', b: 'x2 y2' })
  })

  test('sorts static members first, by instance ID', () => {
    const members = [candidate('a', 'x'), candidate('z', 'x', 'two'), candidate('y', 'x', 'one')]
    const assigned = assignRanges({ members, partitionCount: () => 3 })
    expect(shown(assigned)).toEqual({ y: 'x0', z: 'x1', a: 'x2' })
  })

  test('leaves some members without a partition if there are too few', () => {
    const members = [candidate('a', 'x'), candidate('b', 'x'), candidate('c', 'xy')]
    const assigned = assignRanges({ members, partitionCount: () => 2 })
    expect(shown(assigned)).toEqual({ a: 'x0', b: 'x1', c: 'y01' })
  })
})

const SOME_TOPICS = fc.uniqueArray(fc.constantFrom('u', 'v', 'w', 'x', 'y'))
const SOME_COUNTS = fc.record({
  u: fc.nat(9),
  v: fc.nat(9),
  w: fc.nat(9),
  x: fc.nat(9),
  y: fc.nat(9),
})

/**
 * Checks that each partition of a subscribed topic has exactly one owner, and that the owner
 * subscribes to the topic.
 */
function check(
  members: readonly MemberSpec[],
  counts: Record<string, number>,
  assigned: ReadonlyMap<string, Assignment>,
): number[] {
  const owners = new Map<string, string>()
  const sizes = members.map(({ memberId, topicIds }) => {
    let size = 0
    for (const [id, partitions] of assigned.get(memberId) ?? []) {
      expect(topicIds.has(id)).toBe(true)
      expect(partitions.size).toBeGreaterThan(0)
      for (const partition of partitions.keys()) {
        expect(owners.has(`${id}${partition}`)).toBe(false)
        owners.set(`${id}${partition}`, memberId)
        size++
      }
    }
    return size
  })
  const subscribed = new Set(members.flatMap(({ topicIds }) => [...topicIds]))
  const count = [...subscribed].reduce((sum, id) => sum + counts[id]!, 0)
  expect(owners.size).toBe(count)
  return sizes
}

function kept(before: Assignment, after: Assignment): number {
  let count = 0
  for (const [id, partitions] of before) {
    for (const partition of partitions.keys()) if (after.get(id)?.has(partition) === true) count++
  }
  return count
}

describe('uniform', () => {
  test('is balanced and sticky with identical subscriptions', async () => {
    await fc.assert(
      fc.property(SOME_TOPICS, SOME_COUNTS, fc.integer({ min: 1, max: 7 }), (topics, counts, n) => {
        const partitionCount = (id: string): number => counts[id as 'u']
        const names = Array.from({ length: n + 1 }, (_, i) => `m${i}`)
        const members = names.slice(1).map((name) => candidate(name, topics.join('')))
        const first = assignUniformly({ members, partitionCount })
        const sizes = check(members, counts, first)
        expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1)
        const again = members.map((one) => ({ ...one, assignment: first.get(one.memberId)! }))
        expect(shown(assignUniformly({ members: again, partitionCount }))).toEqual(shown(first))
        // Add a member. Only the partitions that it receives may move.
        const more = [...again, candidate('m0', topics.join(''))]
        const second = assignUniformly({ members: more, partitionCount })
        check(more, counts, second)
        const stayed = again.reduce(
          (sum, { memberId, assignment }) => sum + kept(assignment, second.get(memberId)!),
          0,
        )
        const total = sizes.reduce((sum, size) => sum + size, 0)
        expect(stayed).toBe(total - Math.floor(total / more.length))
      }),
    )
  })

  test('is as balanced as different subscriptions allow', async () => {
    await fc.assert(
      fc.property(
        fc.array(SOME_TOPICS, { minLength: 1, maxLength: 6 }),
        SOME_COUNTS,
        (all, counts) => {
          const members = all.map((topics, i) => candidate(`m${i}`, topics.join('')))
          const partitionCount = (id: string): number => counts[id as 'u']
          const assigned = assignUniformly({ members, partitionCount })
          const sizes = check(members, counts, assigned)
          for (const [i, { memberId }] of members.entries()) {
            for (const id of assigned.get(memberId)?.keys() ?? []) {
              for (const [j, other] of members.entries()) {
                if (other.topicIds.has(id)) expect(sizes[i]! - sizes[j]!).toBeLessThanOrEqual(1)
              }
            }
          }
        },
      ),
    )
  })

  test('tolerates partitions that no longer exist or that two members claim', () => {
    const claims: Assignment = new Map([['x', new Set([0, 1, 9])]])
    const members = ['a', 'b'].map((name) => ({ ...candidate(name, 'x'), assignment: claims }))
    const assigned = assignUniformly({ members, partitionCount: () => 4 })
    expect(check(members, { x: 4 }, assigned)).toEqual([2, 2])
  })
})
