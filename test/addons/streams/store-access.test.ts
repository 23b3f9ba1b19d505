// Tests how processors write to each kind of store, and how the test driver reads stores and topics.
import { expect, test } from 'vitest'
import {
  keyValueStoreBuilder,
  Serdes,
  sessionStoreBuilder,
  SessionWindows,
  StreamsBuilder,
  TimeWindows,
  TopologyTestDriver,
  windowStoreBuilder,
} from '../../../src/addons/streams/index.ts'

const { string, integer, long, double } = Serdes
const numbers = { key: string, value: integer }

test('the driver reads the stores of windows and sessions', () => {
  const builder = new StreamsBuilder()
  const byKey = builder.stream('in', numbers).groupByKey()
  byKey
    .windowedBy(TimeWindows.ofSizeAndGrace(1000, 500).advanceBy(500))
    .count({ as: 'hops', retentionMs: 10_000 })
  byKey
    .windowedBy(SessionWindows.ofInactivityGapAndGrace(1000, 0))
    .count({ as: 'sessions', retentionMs: 10_000 })
  const driver = new TopologyTestDriver(builder.build())
  const input = driver.createInputTopic('in', string, integer)
  for (const time of [0, 600, 5000]) input.pipeInput('a', 1, time)

  const hops = driver.getWindowStore('hops', string, long)
  expect(hops.fetch('a', 0)).toBe(2)
  expect([...hops.fetchRange('a', 0, 600)]).toEqual([
    [0, 2],
    [500, 1],
  ])
  expect([...driver.getSessionStore('sessions', string, long).fetch('a')]).toEqual([
    [{ key: 'a', window: { start: 0, end: 600 } }, 2],
    [{ key: 'a', window: { start: 5000, end: 5000 } }, 1],
  ])
})

test('a processor writes to each kind of store, and knows where its record comes from', () => {
  const values = keyValueStoreBuilder('values', numbers)
  const windows = windowStoreBuilder('windows', numbers, { windowSizeMs: 10, retentionMs: 100 })
  const sessions = sessionStoreBuilder('sessions', numbers, 100)
  const origins: unknown[] = []
  const builder = new StreamsBuilder()
  builder.stream('in', numbers).process(
    (context) =>
      ({ key, value, timestamp }) => {
        context.getStateStore(values).putIfAbsent(key, value)
        context.getStateStore(windows).put(key, value, timestamp)
        const window = { start: timestamp, end: timestamp }
        context.getStateStore(sessions).put({ key, window }, value)
        origins.push(context.recordMetadata())
      },
    { stores: [values, windows, sessions] },
  )
  const driver = new TopologyTestDriver(builder.build())
  const input = driver.createInputTopic('in', string, integer)
  for (const [i, key] of ['a', 'a', 'b', 'c'].entries()) input.pipeInput(key, i + 1, 7)

  const range = driver.getKeyValueStore('values', string, integer).range('a', 'b')
  expect([...range]).toEqual([
    ['a', 1],
    ['b', 3],
  ])
  expect(driver.getWindowStore('windows', string, integer).fetch('a', 7)).toBe(2)
  expect([...driver.getSessionStore('sessions', string, integer).fetch('a')]).toEqual([
    [{ key: 'a', window: { start: 7, end: 7 } }, 2],
  ])
  expect(origins).toMatchObject([0, 1, 2, 3].map((offset) => ({ topic: 'in', offset })))
})

test('the driver reads an output topic one record at a time', () => {
  const builder = new StreamsBuilder()
  builder.stream('in', numbers).to('out')
  const driver = new TopologyTestDriver(builder.build())
  const output = driver.createOutputTopic('out', string, integer)
  driver.createInputTopic('in', string, integer).pipeInput('a', 1, 7)
  expect(output.isEmpty()).toBe(false)
  expect(output.readRecord()).toMatchObject({ key: 'a', value: 1, timestamp: 7 })
  expect(output.isEmpty()).toBe(true)
  expect(() => output.readRecord()).toThrow('no more records')
})

test('processValues forwards a record without a key', () => {
  const builder = new StreamsBuilder()
  builder
    .stream('in', numbers)
    .processValues((context) => (record) => context.forward(record), { value: integer })
    .to('out')
  const driver = new TopologyTestDriver(builder.build())
  driver.createInputTopic('in', string, integer).pipeValueList([1, 2])
  expect(driver.createOutputTopic('out', string, integer).readValuesToList()).toEqual([1, 2])
})

test('a double has the bytes that Java writes', () => {
  expect(Buffer.from(double.serialize(0.5)).toString('hex')).toBe('3fe0000000000000')
})
