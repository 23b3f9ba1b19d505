import { expect, test } from 'vitest'
import { randomBelow, type Random, seededRandom } from '../../../../../base/random.ts'
import type { Assignment } from '../../../../../src/broker/coordinator/group/modern/assignment.ts'
import { assignSimple } from '../../../../../src/broker/coordinator/group/share/simple-assignor.ts'
import { seedsOf } from '../../../../support/seeds.ts'

const TOPICS = ['t', 'u', 'v']

function member(
  memberId: string,
  topics: readonly string[],
  assignment: Assignment = new Map(),
): Parameters<typeof assignSimple>[0][number] {
  return { memberId, instanceId: null, topicIds: new Set(topics), assignment }
}

function placesOf(assignment: Assignment | undefined): string[] {
  return [...(assignment ?? [])].flatMap(([topic, partitions]) =>
    Array.from(partitions.keys(), (partition) => `${topic}-${partition}`),
  )
}

test('members share partitions if there are more members than partitions', () => {
  const members = ['a', 'b', 'c', 'd', 'e'].map((id) => member(id, ['t']))
  const assigned = assignSimple(members, () => [0, 1])
  const places = members.map(({ memberId }) => placesOf(assigned.get(memberId)))
  expect(places.flat().filter((place) => place === 't-0')).toHaveLength(3)
  expect(places.flat().filter((place) => place === 't-1')).toHaveLength(3)
  expect(places.every(({ length }) => length >= 1)).toBe(true)
})

test('keeps existing assignments where possible when a member joins', () => {
  const first = assignSimple([member('a', ['t'])], () => [0, 1, 2, 3])
  expect(placesOf(first.get('a'))).toHaveLength(4)
  const members = [member('a', ['t'], first.get('a')), member('b', ['t'])]
  const second = assignSimple(members, () => [0, 1, 2, 3])
  expect(placesOf(second.get('a'))).toEqual(['t-0', 't-1'])
  expect(placesOf(second.get('b'))).toEqual(['t-2', 't-3'])
  const again = assignSimple(
    members.map((one) => ({ ...one, assignment: second.get(one.memberId)! })),
    () => [0, 1, 2, 3],
  )
  expect(again).toEqual(second)
})

test.each(seedsOf(1, 60))('assigns every partition, and only to subscribers (seed %i)', (seed) => {
  const random = seededRandom(seed)
  const isSame = randomBelow(random, 2) === 0
  const count = 1 + randomBelow(random, 8)
  const common = someTopics(random)
  let members = Array.from({ length: count }, (_, i) =>
    member(`m${i}`, isSame ? common : someTopics(random)),
  )
  const partitions = new Map(TOPICS.map((topic) => [topic, randomBelow(random, 6)]))
  const partitionsOf = (topic: string): number[] => [...Array(partitions.get(topic)!).keys()]
  for (let round = 0; round < 4; round++) {
    const assigned = assignSimple(members, partitionsOf)
    const given = new Set<string>()
    for (const { memberId, topicIds } of members) {
      for (const [topic, theirs] of assigned.get(memberId)!) {
        expect(topicIds.has(topic)).toBe(true)
        for (const partition of theirs.keys()) given.add(`${topic}-${partition}`)
      }
    }
    const wanted = TOPICS.filter((topic) => members.some(({ topicIds }) => topicIds.has(topic)))
    const all = wanted.flatMap((topic) => partitionsOf(topic).map((one) => `${topic}-${one}`))
    expect([...given].sort()).toEqual(all.sort())
    if (isSame) {
      const sizes = members.map(({ memberId }) => placesOf(assigned.get(memberId)).length)
      expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1 + count)
    }
    members = members.map((one) => ({ ...one, assignment: assigned.get(one.memberId)! }))
    if (members.length > 1 && randomBelow(random, 2) === 0) members.pop()
    else members.push(member(`n${round}`, isSame ? common : someTopics(random)))
    const grown = TOPICS[randomBelow(random, 3)]!
    partitions.set(grown, partitions.get(grown)! + randomBelow(random, 3))
  }
})

function someTopics(random: Random): string[] {
  const chosen = TOPICS.filter(() => randomBelow(random, 2) === 0)
  return chosen.length === 0 ? ['t'] : chosen
}
