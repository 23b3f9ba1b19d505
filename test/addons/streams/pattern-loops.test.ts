// Tests patterns that match a topic which their own job writes.
import { expect, test } from 'vitest'
import { Serdes, StreamsBuilder, TopologyTestDriver } from '../../../src/addons/streams/index.ts'
import { text } from './stage.ts'
import { virtualStage } from './virtual-stage.ts'

function driverOf(job, options = {}) {
  const builder = new StreamsBuilder()
  job(builder)
  return new TopologyTestDriver(builder.build(), options)
}

test.each<[string, (stream, builder) => unknown]>([
  ['directly', (s) => s.to('e-all')],
  ['after a repartition', (s) => s.repartition().to('e-all')],
  ['through a topic', (s, b) => [s.to('mid'), b.stream('mid', text).to('e-all')]],
])(
  'a pattern whose records reach a matching topic %s is rejected until it is narrowed',
  async (_, rest) => {
    const { send, run, create, snapshot, values, messages } = await virtualStage({
      'e-a': 1,
      mid: 1,
    })
    const job = (topics) => (b) => rest(b.stream(topics, text), b)
    await send('e-a', ['x'])
    const before = await snapshot()
    await run(job(/e-.*/))
    expect(await snapshot()).toEqual(before)
    const [message] = messages.splice(0)
    expect(message).toContain("stream([/e-.*/, 'e-all'])")
    expect(message).toContain('stream(/(?!e-all$)e-.*/)')
    expect(() => driverOf(job(/e-.*/))).toThrow(message)
    await create('e-all', 1)
    await run(job(/(?!e-all$)e-.*/))
    expect([await values('e-all'), messages]).toEqual([['x'], []])
  },
)

test('the advice keeps the flags, alternatives and names, and covers each output', () => {
  const job = (topics) => (b) => {
    const stream = b.stream(topics, text)
    for (const topic of ['a.1', 'B2']) stream.to(topic)
  }
  const narrower = /(?!a\.1$|B2$)(?:a.*|b.*)/i
  expect(() => driverOf(job([/a.*|b.*/i, 'c']))).toThrow(
    `stream([/a.*|b.*/i, 'c', 'a.1', 'B2']). To leave it out, narrow the pattern: stream([${narrower}, 'c'])`,
  )
  const driver = driverOf(job([narrower, 'c']))
  for (const topic of ['ax1', 'b22', 'c'])
    driver.createInputTopic(topic, text.key, text.value).pipeInput('k', topic)
  const output = driver.createOutputTopic('B2', text.key, text.value)
  expect(output.readValuesToList()).toEqual(['ax1', 'b22', 'c'])
})

test.each<[string, (builder) => unknown, object?]>([
  ['another stream names', (b) => b.stream('e-all', text).to('out')],
  ['a table names', (b) => b.table('e-all', text)],
  ['a global table names', (b) => b.globalTable('e-all', text)],
  ['is the dead letter topic', () => null, { failedRecords: { deadLetterTopic: 'e-all' } }],
])('a pattern leaves out an output that %s', async (_, more, options = {}) => {
  const { send, run, values, messages } = await virtualStage({ 'e-a': 1, 'e-all': 1, out: 1 })
  const job = (b) => [b.stream(/e-.*/, text).to('e-all'), more(b)]
  await send('e-a', ['x'])
  await run(job, options)
  expect([await values('e-all'), messages]).toEqual([['x'], []])
  const driver = driverOf(job, options)
  driver.createInputTopic('e-a', text.key, text.value).pipeInput('k', 'x')
  expect(driver.createOutputTopic('e-all', text.key, text.value).readValuesToList()).toEqual(['x'])
})

test.each<[string, (RegExp | string)[], string | (() => string)]>([
  ['is named beside it', [/e-.*/, 'e-retry'], 'e-retry'],
  ['a function computes', [/e-.*/], () => 'e-retry'],
])('the test driver reads a matching output once if it %s', (_, topics, target) => {
  const driver = driverOf((b) => {
    const stream = b.stream(topics, text)
    stream.to('out')
    stream
      .filter((_key, value) => value === 'first')
      .mapValues(() => 'second')
      .to(target, text)
  })
  driver.createInputTopic('e-a', text.key, text.value).pipeInput('k', 'first')
  const output = driver.createOutputTopic('out', text.key, text.value)
  expect(output.readValuesToList()).toEqual(['first', 'second'])
})

test('a pattern reads a topic that only another source of the job writes', async () => {
  const { send, run, values } = await virtualStage({ in: 1, 'e-a': 1, out: 1 })
  await send('in', ['x'])
  await run((b) => [b.stream('in', text).to('e-a'), b.stream(/e-.*/, text).to('out')])
  expect(await values('out')).toEqual(['x'])
})

test('a pattern leaves out the dead letter topic, which another source may name', async () => {
  const { send, run, values, messages } = await virtualStage({ 'e-a': 1, 'e-dead': 1, out: 1 })
  await send('e-a', ['not JSON'])
  const job = (b) => [
    b.stream(/e-.*/, { ...text, value: Serdes.json() }).foreach(() => undefined),
    b.stream('e-dead', text).to('out'),
  ]
  await run(job, { unreadableRecords: { deadLetterTopic: 'e-dead' } })
  expect([await values('e-dead'), await values('out')]).toEqual([['not JSON'], ['not JSON']])
  expect(messages.filter((one) => one.startsWith('Sending a record'))).toHaveLength(1)
})
