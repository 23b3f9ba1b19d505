// Tests the record counts of steps, and that the test driver agrees with an application.
import { expect, test } from 'vitest'
import {
  JoinWindows,
  Serdes,
  StreamsBuilder,
  TopologyTestDriver,
} from '../../../src/addons/streams/index.ts'
import { text } from './stage.ts'
import { virtualStage } from './virtual-stage.ts'

function drive(define: (builder: StreamsBuilder) => unknown, options = {}) {
  const builder = new StreamsBuilder()
  define(builder)
  const driver = new TopologyTestDriver(builder.build(), options)
  const pipe = (topic: string, key: string, value: string) =>
    driver.createInputTopic(topic, text.key, text.value).pipeInput(key, value)
  const read = () => driver.createOutputTopic('out', text.key, text.value).readValuesToList()
  return { driver, pipe, read }
}

const second = (_one, other) => `${other}`
const near = JoinWindows.ofTimeDifferenceAndGrace(1000, 0)
const JOINS = {
  table: (b) => b.stream('in', text).join(b.table('rows', text), second),
  left: (b) => b.stream('in', text).leftJoin(b.table('rows', text), second),
  global: (b) => b.stream('in', text).join(b.globalTable('rows', text), String, second),
  stream: (b) => b.stream('in', text).join(b.stream('rows', text), second, near),
  tables: (b) => b.table('in', text).join(b.table('rows', text), second),
  foreign: (b) => b.table('in', text).join(b.table('rows', text), String, second),
}

test.each(Object.keys(JOINS))('a join (%s) shows a key of each side until it matches', (kind) => {
  const { driver, pipe } = drive(JOINS[kind])
  const unmatched = () => driver.recordCounts().flatMap((step) => step.unmatched ?? [])
  pipe('in', 'cars/v1', 'cars/v1')
  expect(unmatched()).toEqual([{ key: 'cars/v1', otherKey: undefined }])
  pipe('rows', 'v1', '100')
  expect(unmatched()[0]).toEqual({ key: 'cars/v1', otherKey: 'v1' })
  pipe('in', 'v1', 'v1')
  expect(unmatched()).toEqual([])
})

test('an application warns of a join that never matches, and keeps its counts when closed', async () => {
  const { send, run, close, messages } = await virtualStage({ in: 2, rows: 2 })
  await send('rows', [100], { key: 'v1', partition: 0 })
  await send('in', Array(200).fill(1), { key: 'cars/v1', partition: 1 })
  const streams = await run(JOINS.table)
  await close()
  expect(messages).toEqual([expect.stringMatching(/none of 200 records.*'cars\/v1'.*'v1'/)])
  expect(streams.recordCounts().at(-1)).toMatchObject({
    in: 200,
    out: 0,
    unmatched: { key: 'cars/v1', otherKey: 'v1' },
  })
})

test('the driver and an application skip and count the same records', async () => {
  const json = { ...text, value: Serdes.json() }
  const define = (b) =>
    b
      .stream('in', json)
      .filter((_key, value) => value > 1)
      .join(b.globalTable('rows', json), String, second)
      .to('out', text)
  const { send, run, values } = await virtualStage({ in: 1, rows: 1, out: 1 })
  const { driver, pipe, read } = drive(define, { unreadableRecords: 'skip' })
  for (const [topic, all] of Object.entries({ rows: ['100', '{', ''], in: ['1', '{', '2'] })) {
    await send(topic, all)
    for (const value of all) pipe(topic, 'k', value)
  }
  const streams = await run(define, { unreadableRecords: 'skip' })
  expect([read(), await values('out')]).toEqual([['100'], ['100']])
  expect([streams.recordCounts(), streams.dropped()]).toEqual([
    driver.recordCounts(),
    driver.dropped,
  ])
  const counts = driver.recordCounts().map((step) => `${step.topic ?? '-'} ${step.in} ${step.out}`)
  expect(counts).toEqual(['rows 3 1', 'in 3 2', '- 2 1', '- 1 1', 'out 1 1'])
})

test('the driver feeds output to a global table', () => {
  const { pipe, read } = drive((b) => {
    b.stream('changes', text).to('rows')
    JOINS.global(b).to('out', text)
  })
  pipe('changes', 'k', '100')
  pipe('in', 'k', '1')
  expect(read()).toEqual(['100'])
})

const changing = (change) => (stream) =>
  stream.process((context) => (record) => context.forward({ ...record, ...change }), text).to('out')

test.each([
  ['header', changing({ headers: [{ key: 'level', value: 'high' }] })],
  ['timestamp', changing({ timestamp: 1e18 })],
  ['changelog topic', (stream) => stream.groupByKey().count({ as: 'per car' })],
  ['output topic', (stream) => stream.to((key) => `cars/${key}`)],
])('the driver fails on an invalid %s', (what, define) => {
  const run = () => drive((builder) => define(builder.stream('in', text))).pipe('in', 'a', '1')
  expect(run).toThrow(`Invalid ${what}`)
})
