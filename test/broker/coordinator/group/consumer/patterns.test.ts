import { beforeEach, expect, test } from 'vitest'
import { errors } from '../../../../../protocol/errors.ts'
import {
  InvalidPattern,
  topicPattern,
} from '../../../../../src/broker/coordinator/group/consumer/topic-pattern.ts'
import { ShardHarness } from '../shard-harness.ts'
import { ConsumerClient, settle } from './consumer-client.ts'
import { clusterOf, topicId } from './topics.ts'

let bench: ShardHarness

beforeEach(() => {
  bench = new ShardHarness()
  bench.cluster = clusterOf({ orders: 2, 'orders-eu': 1, payments: 1 })
})

function topicsOf(consumer: ConsumerClient): string[] {
  const names = [...bench.cluster.topicsByName.keys()]
  return names.filter((name) => consumer.owned.has(`${topicId(name)}:0`))
}

test('a pattern must match the whole topic name', () => {
  const alone = new ConsumerClient(bench, 'a', { pattern: 'orders.*' })
  expect(alone.heartbeat()).toMatchObject({ errorCode: errors.NONE, memberEpoch: 1 })
  settle(bench, [alone])
  expect(topicsOf(alone)).toEqual(['orders', 'orders-eu'])
})

test('a new topic is matched once ten seconds have passed since the last refresh', () => {
  const alone = new ConsumerClient(bench, 'a', { pattern: 'orders.*' })
  alone.heartbeat()
  bench.clock.advance(1_000)
  alone.heartbeat()
  bench.cluster = clusterOf({ orders: 2, 'orders-us': 1 }, 2)
  bench.clock.advance(2_000)
  alone.heartbeat()
  expect(topicsOf(alone)).toEqual(['orders'])
  settle(bench, [alone])
  expect(topicsOf(alone)).toEqual(['orders', 'orders-us'])
})

test('a topic that is deleted and created again is matched again', () => {
  const alone = new ConsumerClient(bench, 'a', { pattern: 'orders.*' })
  settle(bench, [alone])
  settle(bench, [alone])
  // A second pattern causes a refresh while the topic does not exist.
  bench.cluster = clusterOf({ payments: 1 }, 2)
  const other = new ConsumerClient(bench, 'b', { pattern: 'pay.*' })
  other.heartbeat()
  bench.clock.advance(1)
  const recreated = clusterOf({ orders: 1, payments: 1 }, 3)
  const topics = [...recreated.topicsByName.values()].map((topic) =>
    topic.name === 'orders' ? { ...topic, id: topicId('again') } : topic,
  )
  bench.cluster = {
    ...recreated,
    topicsByName: new Map(topics.map((topic) => [topic.name, topic])),
    topicsById: new Map(topics.map((topic) => [topic.id, topic])),
  }
  settle(bench, [alone, other])
  expect([...alone.owned]).toEqual([`${topicId('again')}:0`])
})

test('an unused pattern is deleted', () => {
  const [first, second] = [
    new ConsumerClient(bench, 'a', { pattern: 'orders.*' }),
    new ConsumerClient(bench, 'b', { topics: ['payments'] }),
  ]
  settle(bench, [first, second])
  first.leave()
  settle(bench, [second])
  const [described] = bench.now('consumer-describe', { groups: ['g'] })
  expect(described!.members.map(({ memberId }) => memberId)).toEqual(['b'])
  const records = bench.records.filter(
    (record) => record.kind === 'protocol' && record.name === 'ConsumerGroupRegularExpression',
  )
  expect(records.at(-1)).toMatchObject({ value: null })
})

test('rejects a malformed pattern with an error message', () => {
  const alone = new ConsumerClient(bench, 'a', { pattern: 'orders(' })
  expect(alone.heartbeat()).toMatchObject({
    errorCode: errors.INVALID_REGULAR_EXPRESSION,
    errorMessage: expect.stringContaining('orders('),
  })
  expect(bench.records).toEqual([])
})

test('bounds the cost of matching and rejects oversized patterns', () => {
  expect(topicPattern('(x+x+)+y').matches('x'.repeat(249))).toBe(false)
  expect(topicPattern('a{1000}').matches('a')).toBe(false)
  const large = [
    'a{1000}'.repeat(20),
    '(abc){1000}'.repeat(1000),
    'a?'.repeat(2040),
    '\\pL'.repeat(99),
  ]
  for (const text of [...large, '(a{100}){100}', 'a(?=b)']) {
    expect(() => topicPattern(text)).toThrow(InvalidPattern)
  }
})
