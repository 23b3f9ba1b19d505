// Tests that an operator with keepNames renames no store and no repartition topic.
import { describe, expect, test } from 'vitest'
import { JoinWindows, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { text } from './stage.ts'

const KEEP = { keepNames: true }
const WINDOWS = JoinWindows.ofTimeDifferenceAndGrace(1000, 0)

const OPERATORS = {
  'a stream join': (stream, builder) => stream.join(builder.stream('b', text), String, WINDOWS),
  'a table join': (stream, builder) => stream.join(builder.table('b', text), String),
  'a count': (stream) => stream.groupByKey().count(),
  toTable: (stream) => stream.toTable(),
}

function namesOf(operator, isRekeyed: boolean, step): string[] {
  const builder = new StreamsBuilder()
  const input = builder.stream('a', text)
  operator(step(isRekeyed ? input.selectKey(String, text.key) : input), builder)
  builder.stream('later', text).groupByKey().count()
  const topology = builder.build()
  return [...topology.stores().map(({ name }) => name), ...topology.repartitionTopics.keys()]
}

describe.each([false, true])('after a new key: %s', (isRekeyed) => {
  describe.each<[string, (stream) => unknown]>([
    ['a filter', (stream) => stream.filter(() => true, KEEP)],
    ['two filters', (stream) => stream.filter(() => true, KEEP).filter(() => true, KEEP)],
    ['a repartition', (stream) => stream.repartition(KEEP)],
  ])('adding %s keeps all names', (_, step) => {
    test.each(Object.entries(OPERATORS))('before %s', (_name, operator) => {
      const before = namesOf(operator, isRekeyed, (stream) => stream)
      expect(namesOf(operator, isRekeyed, step)).toEqual(expect.arrayContaining(before))
    })
  })

  test('adding a filter keeps the topic of a repartition with keepNames', () => {
    const operator = (stream) => stream.repartition(KEEP).groupByKey().count()
    const before = namesOf(operator, isRekeyed, (stream) => stream)
    expect(namesOf(operator, isRekeyed, (one) => one.filter(() => true, KEEP))).toEqual(before)
  })
})

test('two repartitions of a stream with different partition counts need two names', () => {
  const builder = new StreamsBuilder()
  const stream = builder.stream('a', text)
  stream.repartition({ ...KEEP, partitions: 2 })
  expect(() => stream.repartition({ ...KEEP, partitions: 4 })).toThrow('another name')
  stream.repartition({ ...KEEP, partitions: 4, name: 'wide' })
  expect([...builder.build().repartitionTopics.values()]).toEqual([2, 4])
})
