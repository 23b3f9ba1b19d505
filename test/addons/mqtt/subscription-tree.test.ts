import { expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { SubscriptionTree } from '../../../src/addons/mqtt/port/subscription-tree.ts'
import { matchTopic } from '../../../src/addons/mqtt/protocol/topic-filter.ts'

test('the tree finds the same subscribers as matching every filter', () => {
  const random = seededRandom(11)
  const tree = new SubscriptionTree<number>()
  const held = new Map<string, { filter: string; subscriber: number; qos: 0 | 1 }>()
  const levels = (choice: readonly string[]): string =>
    Array.from(
      { length: 1 + randomBelow(random, 4) },
      () => choice[randomBelow(random, choice.length)],
    ).join('/')
  for (let step = 0; step < 600; step++) {
    const rest = randomBelow(random, 4) === 0 ? '/#' : ''
    const filter = randomBelow(random, 30) === 0 ? '#' : levels(['a', 'b', '+', '', '$x']) + rest
    const subscriber = randomBelow(random, 5)
    const qos = randomBelow(random, 2) as 0 | 1
    const name = `${filter} ${subscriber}`
    if (randomBelow(random, 3) === 0) {
      tree.remove(filter, subscriber)
      held.delete(name)
    } else {
      tree.add(filter, subscriber, qos)
      held.set(name, { filter, subscriber, qos })
    }
    const topic = levels(['a', 'b', '', '$x'])
    const expected = new Map<number, number>()
    for (const { filter, subscriber, qos } of held.values()) {
      if (matchTopic(filter.split('/'), topic.split('/')) === undefined) continue
      expected.set(subscriber, Math.max(qos, expected.get(subscriber) ?? 0))
    }
    expect(tree.match(topic), `${step} ${topic}`).toEqual(expected)
  }
  expect([...tree.filters()].toSorted()).toEqual(
    [...new Set([...held.values()].map(({ filter }) => filter))].toSorted(),
  )
})
