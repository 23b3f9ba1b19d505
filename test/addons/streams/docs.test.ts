// Runs the examples of docs/add-ons/streams.md verbatim.
import { expect, test } from 'vitest'
import * as streams from '../../../src/addons/streams/index.ts'
import { docExamples, runExample } from '../../support/doc-examples.ts'

const examples = docExamples('add-ons/streams.md')

/** Runs an example with the exports of samsa/streams and the values in `given` in scope. */
function run(code: string, result: string, given: object = {}): unknown {
  return runExample(code, result, { ...streams, ...given })
}

test('the word count example produces the output that the test driver example shows', () => {
  const first = examples.find((code) => code.includes("applicationId: 'word-count'"))!
  const topology = run(first.slice(0, first.indexOf('const streams =')), 'builder.build()')
  const last = examples.find((code) => code.includes('new TopologyTestDriver'))!
  const [, expected] = /readKeyValuesToList\(\) \/\/ (.*)/.exec(last)!
  const call = 'words.readKeyValuesToList()'
  const counted = run(last.replace(call, `const counted = ${call}`), 'counted', { topology })
  expect(counted).toEqual(run('', expected!))
})

test('the processor example drops records that it has seen within the last hour', () => {
  const builder = new streams.StreamsBuilder()
  const serdes = { key: streams.Serdes.string, value: streams.Serdes.string }
  const stream = builder.stream('in', serdes)
  const code = examples.find((each) => each.includes('stream.process('))!
  const fresh = run(code.replace('stream.process(', 'const fresh = stream.process('), 'fresh', {
    stream,
  }) as typeof stream
  fresh.to('out', serdes)
  const driver = new streams.TopologyTestDriver(builder.build())
  const input = driver.createInputTopic('in', serdes.key, serdes.value)
  const output = driver.createOutputTopic('out', serdes.key, serdes.value)
  input.pipeInput('a', '1')
  input.pipeInput('a', '2')
  driver.advanceWallClockTime(3_700_000)
  input.pipeInput('a', '3')
  expect(output.readKeyValuesToList()).toEqual([
    ['a', '1'],
    ['a', '3'],
  ])
})

test('the window example counts the clicks on a page per minute', () => {
  const builder = new streams.StreamsBuilder()
  const code = examples.find((each) => each.includes('clicks-per-minute'))!
  run(code, '', { builder })
  const { string, json } = streams.Serdes
  const driver = new streams.TopologyTestDriver(builder.build())
  const input = driver.createInputTopic('clicks', string, string)
  for (const time of [1000, 59_000, 61_000]) input.pipeInput('home', 'ann', time)
  const output = driver.createOutputTopic('clicks-per-minute', string, json())
  expect(output.readKeyValuesToList()).toEqual([
    ['home', { start: 0, count: 1 }],
    ['home', { start: 0, count: 2 }],
    ['home', { start: 60_000, count: 1 }],
  ])
})

test('the join examples match payments and customers', () => {
  const builder = new streams.StreamsBuilder()
  const json = { key: streams.Serdes.string, value: streams.Serdes.json() }
  const [orders, payments] = [builder.stream('orders', json), builder.stream('payments', json)]
  const code = examples.find((each) => each.includes('JoinWindows'))!
  const given = { orders, payments, customers: builder.table('customers', json) }
  const both = run(code, 'paid.merge(named.toStream())', given) as typeof orders
  both.to('out', json)
  const driver = new streams.TopologyTestDriver(builder.build())
  const send = (topic, key, value, time) =>
    driver.createInputTopic(topic, json.key, json.value).pipeInput(key, value, time)
  send('customers', 'ann', { name: 'Ann' }, 0)
  send('orders', '1', { customer: 'ann' }, 1000)
  send('orders', '2', {}, 1000)
  send('payments', '1', 5, 61_000)
  send('payments', '2', 7, 66_001)
  expect(driver.createOutputTopic('out', json.key, json.value).readKeyValuesToList()).toEqual([
    ['1', { customer: 'ann', name: 'Ann' }],
    ['1', { customer: 'ann', payment: 5 }],
    ['2', { payment: null }],
  ])
})

test('the async example saves each order with its price', async () => {
  const builder = new streams.StreamsBuilder()
  const json = { key: streams.Serdes.string, value: streams.Serdes.json() }
  const saved = new Map()
  const given = {
    orders: builder.stream('orders', json),
    priceOf: async () => 5,
    save: async (key, order) => saved.set(key, order),
  }
  run(
    examples.find((each) => each.includes('mapValuesAsync'))!,
    '',
    given,
  )
  const driver = new streams.TopologyTestDriver(builder.build())
  driver.createInputTopic('orders', json.key, json.value).pipeInput('1', { item: 'tea' })
  await driver.settled()
  expect([...saved]).toEqual([['1', { item: 'tea', price: 5 }]])
})

test('the timestamp extractor example takes the timestamp from the value', () => {
  const builder = new streams.StreamsBuilder()
  const json = { key: streams.Serdes.string, value: streams.Serdes.json() }
  run(
    examples.find((each) => each.includes('measuredAt'))!,
    "readings.to('out')",
    { builder },
  )
  const driver = new streams.TopologyTestDriver(builder.build())
  const input = driver.createInputTopic('readings', json.key, json.value)
  input.pipeInput('a', { measuredAt: 5 }, 100)
  input.pipeInput('a', null, 200)
  const records = driver.createOutputTopic('out', json.key, json.value).readRecordsToList()
  expect(records.map(({ timestamp }) => timestamp)).toEqual([5, 200])
})
