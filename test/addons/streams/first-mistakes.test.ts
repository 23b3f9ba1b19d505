// Tests that the first message after a common mistake names its cause.
import { describe, expect, test, vi } from 'vitest'
import { Serdes, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { sampledTest } from '../../support/full-test.ts'
import { text } from './stage.ts'
import { virtualStage } from './virtual-stage.ts'

function rejectWithSentence(): never {
  throw new Error('Not Avro.')
}

const copying = (topics) => (builder) => builder.stream(topics, text).to('out')

describe('a second topology with the same applicationId', () => {
  const writing = (to) => (builder) => builder.stream('a', text).to(to)

  sampledTest(2).each([
    ['another input', 2, copying('b')],
    ['another input and no assignment', 1, copying('b')],
    ['more inputs', 2, copying(['a', 'b'])],
    ['another output', 2, writing('b')],
  ])('with %s is rejected, and the first one gets all input', async (_, count, other) => {
    const stage = await virtualStage({ a: count, b: count, out: 1 })
    await stage.run(copying('a'))
    const failed = vi.fn()
    const second = await stage.run(other, { failed })
    expect([second.state, failed.mock.calls]).toEqual(['NOT_RUNNING', []])
    expect(stage.failures).toMatchObject([{ code: 'APPLICATION_ID_IN_USE' }])
    expect(stage.messages).toEqual([
      expect.stringMatching(/a running instance reads a and writes out.*applicationId 'app'/),
    ])
    for (let partition = 0; partition < count; partition++)
      await stage.send('a', ['x'], { partition })
    await stage.cluster.pass(1000)
    expect(await stage.values('out')).toHaveLength(count)
  })

  test('starts after the first one was killed', async () => {
    const stage = await virtualStage({ a: 2, b: 1, out: 1 })
    const { crash } = stage.startMortal(copying('a'), { warn: () => undefined })
    await stage.cluster.pass(5000)
    crash()
    const edited = stage.start(writing('b'), { warn: () => undefined })
    await stage.cluster.until(() => edited.state !== 'REBALANCING', 60_000)
    expect([edited.tasks().active.length, stage.messages]).toEqual([2, []])
  })

  test('of which both start at once leaves one running', async () => {
    const stage = await virtualStage({ a: 2, b: 1, out: 1 }, [
      'group.initial.rebalance.delay.ms=1000',
    ])
    const both = [stage.start(copying('a')), stage.start(writing('b'))]
    await stage.cluster.pass(10_000)
    expect(both.map((one) => one.tasks().active.length).sort((a, b) => a - b)).toEqual([0, 2])
    expect(stage.failures).toMatchObject([{ code: 'APPLICATION_ID_IN_USE' }])
  })

  test('is reported with the streams protocol', async () => {
    const { run, messages } = await virtualStage({ a: 2, b: 2, out: 1 })
    for (const topic of ['a', 'b']) await run(copying(topic), { groupProtocol: 'streams' })
    expect(messages).toEqual([expect.stringMatching(/reads b.*applicationId 'app'/)])
  })

  sampledTest(2).each(['a', /a|b/])('is not reported if both read %s', async (topics) => {
    const { run, messages } = await virtualStage({ a: 2, b: 2, out: 1 })
    const counting = (builder) => builder.stream(topics, text).groupBy(String, text).count()
    await run(counting)
    await run(counting)
    expect(messages).toEqual([])
  })
})

sampledTest(3).each([
  ['groupBy', (stream) => stream.groupBy((_key, value) => value.typo, text)],
  ['selectKey', (stream) => stream.selectKey(() => null).groupByKey(text)],
  ['map', (stream) => stream.map((_key, value) => [value.typo, value]).groupByKey(text)],
])('names the %s callback if it returns no key', async (_, group) => {
  const { send, run, messages } = await virtualStage({ in: 1 })
  await send('in', ['a'])
  await run((builder) => group(builder.stream('in', text)).count())
  expect(messages).toEqual([
    expect.stringMatching(/in-0, because the groupBy, selectKey or map callback returned no key/),
  ])
})

test.each([
  [/timestamp extractor.*'2001\/03\/08'.*Date.parse/, { timestamp: () => '2001/03/08' }],
  [/timestamp extractor.*Invalid timestamp -5/, { timestamp: () => -5 }],
  [/timestamp extractor.*undefined/, { timestamp: (_key, value) => value.typo.time }],
  [/the key serde failed: expected 8 bytes.*unreadableRecords/, { key: Serdes.long }],
  [/the value serde failed: .*JSON.*unreadableRecords/, { value: Serdes.json() }],
  [
    /failed: Not Avro\. Check/,
    { value: { serialize: Buffer.from, deserialize: rejectWithSentence } },
  ],
])('an unreadable record fails with %s', async (expected, options) => {
  const { send, run, messages } = await virtualStage({ in: 1 })
  await send('in', ['a'])
  await run((builder) => builder.stream('in', { ...text, ...options }).foreach(() => {}))
  expect(messages).toEqual([expect.stringMatching(expected)])
})

test.each([
  ["to('out')", (stream) => stream.to('out')],
  ['repartition', (stream) => stream.repartition()],
  ['reduce', (stream) => stream.groupByKey().reduce(String)],
  ["the table 'rows'", (stream) => stream.toTable({ as: 'rows' })],
  ['the grouping', (stream) => stream.groupBy(String, { key: text.key }).count()],
  ["the grouping 'by'", (stream) => stream.groupBy(String, { key: text.key, name: 'by' }).count()],
])('a missing serde names %s', (operator, use) => {
  const stream = new StreamsBuilder().stream('in', text).mapValues(String)
  expect(() => use(stream)).toThrow(`no serde is known for the values that ${operator} needs`)
})

sampledTest(2).each([
  [
    /value is undefined.*returned nothing/,
    (stream) => stream.mapValues(() => {}).groupBy((_key, value) => value, text),
  ],
  [/no key at the operator that uses store 'visits'/, (stream) => stream.groupByKey()],
])('a record without a key warns with %s', async (expected, group) => {
  const { send, run, messages } = await virtualStage({ in: 1 })
  await send('in', ['a'], { key: null })
  await run((builder) => group(builder.stream('in', text)).count({ as: 'visits' }))
  expect(messages).toEqual([expect.stringMatching(expected)])
})

sampledTest(2).each([
  [1.6e9, 1e12, 1],
  [1.6e9, 1.6e9, 0],
  [1e12, 1e12, 0],
  [0, 1e12, 0],
])('extracting %d from records of time %d warns %d times', async (time, timestamp, count) => {
  const { send, run, messages } = await virtualStage({ in: 2 })
  for (const partition of [0, 1]) await send('in', ['a', 'b'], { partition, timestamp })
  let seen = 0
  await run((builder) =>
    builder.stream('in', { ...text, timestamp: () => time }).foreach(() => {
      seen++
    }),
  )
  expect(seen).toBe(4)
  expect(messages).toEqual(Array(count).fill(expect.stringMatching(/in-\d.*looks like seconds/)))
})
