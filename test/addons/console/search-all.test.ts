import { expect, test } from 'vitest'
import { insertNewest, MAX_SEARCH_RESULTS } from '../../../src/addons/console/order.ts'
import type { SearchAllLine, TopicRow } from '../../../src/addons/console/contract.ts'
import { traceIdOf } from '../../../src/addons/console/page/records/trace-id.ts'
import { searchAll } from '../../../src/addons/console/search-all.ts'
import { lossWarning } from '../../../src/addons/console/own-topics.ts'
import {
  BRIDGES_TOPIC,
  RETAINED_TOPIC,
  SESSIONS_TOPIC,
} from '../../../src/addons/mqtt/own-topics.ts'
import { ConsoleHarness, record } from './console-harness.ts'

async function shop() {
  const harness = await ConsoleHarness.start()
  for (const topic of ['a', 'b', 'empty']) await harness.create(topic, 1)
  await harness.produce('a', [
    record('x', { key: Buffer.from('7'), timestamp: 1 }),
    record('x', { headers: [{ key: 'id', value: Buffer.from('7') }], timestamp: 3 }),
  ])
  await harness.produce('b', [
    record('x', { key: Buffer.from('77'), timestamp: 2 }),
    record('x', { key: Buffer.of(0, 0, 0, 7), timestamp: 4 }),
  ])
  return harness
}

function placesIn(lines: SearchAllLine[]) {
  const kept: TopicRow[] = []
  for (const { rows } of lines) insertNewest(kept, rows, MAX_SEARCH_RESULTS)
  return kept.toReversed().map(({ topic, offset }) => `${topic}${offset}`)
}

test.each([
  [{ text: '7' }, ['a0', 'b0', 'a1']],
  [{ key: '7' }, ['a0']],
  [{ key: '7', decoders: [['b', { key: { as: 'int' } }]] }, ['a0', 'b1']],
  [{ expression: 'offset == 1' }, ['a1', 'b1']],
] as const)('finds %j in all topics', async (request, places) => {
  const lines = await (await shop()).lines('searchAll', request)
  expect(placesIn(lines)).toEqual(places)
  expect(lines.filter(({ isDone }) => isDone)).toMatchObject([
    { found: places.length, done: 4, total: 4, topics: 3 },
  ])
})

test('finishes if there are no topics', async () => {
  const harness = await ConsoleHarness.start()
  expect(await harness.lines('searchAll', { text: 'x' })).toMatchObject([{ isDone: true }])
})

test('counts the matches that are older than the newest 1,000, without sending them', async () => {
  const harness = await shop()
  await harness.produce(
    'a',
    Array.from({ length: 1000 }, () => record('x', { timestamp: 9 })),
  )
  const lines = await harness.lines('searchAll', { text: 'x' })
  expect(lines.at(-1)).toMatchObject({ found: 1004, rows: [] })
  expect(placesIn(lines)[0]).toBe('a2')
})

test('reports a topic that is deleted during the search, and searches the others', async () => {
  const harness = await shop()
  const search = searchAll(harness.around, { text: '7' }, new AbortController().signal)
  await harness.run(search.next())
  await harness.sendRequest('deleteTopic', { topic: 'a' })
  const lines: SearchAllLine[] = []
  while (lines.at(-1)?.isDone !== true) lines.push((await harness.run(search.next())).value)
  expect(placesIn(lines)).toEqual(['b0'])
  expect(lines.flatMap(({ failures }) => failures)).toMatchObject([{ topic: 'a' }])
})

test('reads the trace ID of a valid traceparent only', () => {
  const id = '4bf92f3577b34da6a3ce929d0e0e4736'
  expect(traceIdOf(`00-${id}-00f067aa0ba902b7-01`)).toBe(id)
  expect(traceIdOf(`00-${'0'.repeat(32)}-00f067aa0ba902b7-01`)).toBeUndefined()
  expect(traceIdOf('order-7')).toBeUndefined()
})

test("hides the add-ons' topics from the list and the search, but not a changelog", async () => {
  const bench = await ConsoleHarness.start()
  const own = ['_schemas', BRIDGES_TOPIC, SESSIONS_TOPIC, RETAINED_TOPIC]
  for (const topic of [...own, 'app-counts-changelog']) {
    await bench.create(topic, 1)
    await bench.produce(topic, [record('found')])
    expect(lossWarning(topic)).toMatch(/will lose/)
  }
  const listed = (await bench.sendRequest('topics', {})).filter(({ isInternal }) => !isInternal)
  expect(listed.map(({ name }) => name)).toEqual(['app-counts-changelog'])
  expect((await bench.lines('searchAll', { text: 'found' })).at(-1)!.found).toBe(1)
  expect(lossWarning('orders')).toBeUndefined()
})
