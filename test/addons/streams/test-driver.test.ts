// Tests the lists of the test driver, and with them processValues and the store of a table join.
import { expect, test } from 'vitest'
import {
  keyValueStoreBuilder,
  Serdes,
  StreamsBuilder,
  TopologyTestDriver,
} from '../../../src/addons/streams/index.ts'
import { text } from './stage.ts'

function drive(define: (builder: StreamsBuilder) => unknown) {
  const builder = new StreamsBuilder()
  define(builder)
  const driver = new TopologyTestDriver(builder.build())
  const [input, other] = ['in', 'other'].map((name) =>
    driver.createInputTopic(name, text.key, text.value),
  )
  return {
    driver,
    input,
    other,
    out: driver.createOutputTopic('out', text.key, text.value),
    topology: builder.build(),
  }
}

test('processValues keeps the key serde, uses stores, and needs no repartition topic', () => {
  const seen = keyValueStoreBuilder('seen', text)
  const { input, out, topology } = drive((builder) =>
    builder
      .stream('in', text)
      .processValues(
        (context) =>
          ({ key, value }) => {
            if (context.getStateStore(seen).putIfAbsent(value, '') === null)
              context.forward({ key, value })
          },
        { stores: [seen], value: Serdes.string },
      )
      .groupByKey()
      .reduce((all, value) => all + value)
      .toStream()
      .to('out'),
  )
  input.pipeKeyValueList([
    ['k', 'a'],
    ['k', 'a'],
    ['k', 'b'],
  ])
  expect(out.readValuesToList()).toEqual(['a', 'ab'])
  expect(topology.describe()).toContain('KSTREAM-PROCESSVALUES-0000000001')
  expect(topology.describe()).not.toContain('repartition')
})

test('processValues rejects another key, except from a punctuator', () => {
  const { input, out, driver } = drive((builder) =>
    builder
      .stream('in', text)
      .processValues<string>((context) => {
        const emit = () => context.forward({ key: 'other', value: 'v' })
        context.schedule(10, 'wall-clock-time', emit)
        return emit
      })
      .to('out', text),
  )
  expect(() => input.pipeInput('k', 'a')).toThrow('processValues cannot change the key')
  driver.advanceWallClockTime(10)
  expect(out.readKeyValuesToList()).toEqual([['other', 'v']])
})

test.each(['join', 'leftJoin', 'outerJoin'] as const)(
  'a table %s with a store has the same results and generated names',
  (method) => {
    const [plain, stored] = [Serdes.string, { as: 'pairs', value: Serdes.string }].map((result) => {
      const { input, other, out, driver, topology } = drive((builder) => {
        const left = builder.table('in', text)
        const joined = left[method](
          builder.table('other', text),
          (one, two) => `${one}${two}`,
          result,
        )
        joined.toStream().to('out')
        joined.toStream().groupByKey().count()
      })
      input.pipeKeyValueList([
        ['a', '1'],
        ['b', '2'],
        ['c', '3'],
      ])
      other.pipeKeyValueList([
        ['a', 'x'],
        ['b', 'y'],
        ['d', 'z'],
        ['b', null],
      ])
      return {
        driver,
        rows: out.readKeyValuesToMap(),
        stores: topology.stores().map(({ name }) => name),
      }
    })
    expect(stored.rows).toEqual(plain.rows)
    expect(stored.stores.filter((name) => name !== 'pairs')).toEqual(plain.stores)
    const store = stored.driver.getKeyValueStore('pairs', text.key, text.value)
    expect(new Map(store.all())).toEqual(
      new Map([...plain.rows].filter(([, value]) => value !== null)),
    )
  },
)

test('the driver sends lists with their timestamps', () => {
  const { input, out } = drive((builder) => builder.stream('in', text).to('out'))
  input.pipeValueList(['a', 'b'], 100, 5)
  input.pipeRecordList([{ key: 'k', value: null, timestamp: 7 }, { value: 'c' }])
  expect(
    out.readRecordsToList().map(({ key, value, timestamp }) => `${key} ${value} ${timestamp}`),
  ).toEqual(['null a 100', 'null b 105', 'k null 7', 'null c 0'])
  expect(() => input.pipeKeyValueList(['ab'] as never)).toThrow('expects [key, value] pairs')
  expect(() => input.pipeRecordList([['a', 'b']] as never)).toThrow('expects records')
})

test('readKeyValuesToMap combines keys that are objects', () => {
  const { input, driver } = drive((builder) => builder.stream('in', text).to('out'))
  input.pipeKeyValueList([
    ['{"id":1}', 'a'],
    ['{"id":1}', 'b'],
  ])
  expect([
    ...driver.createOutputTopic('out', Serdes.json(), text.value).readKeyValuesToMap(),
  ]).toEqual([[{ id: 1 }, 'b']])
})

test('an extractor may return a Date or null', () => {
  const { input, out } = drive((builder) =>
    builder
      .stream('in', { ...text, timestamp: (_key, value) => (value ? new Date(value) : null) })
      .to('out'),
  )
  input.pipeValueList(['1970-01-01T00:00:01Z', ''], 5)
  expect(out.readRecordsToList().map(({ timestamp }) => timestamp)).toEqual([1000, 5])
})

test.each([
  (builder) => builder.stream('in', text).mapValues((value) => value.length),
  (builder) => builder.stream('in', { ...text, timestamp: (_key, value) => value.length }),
])('the error of a callback says that the record is a tombstone (%#)', (define) => {
  expect(() => drive(define).input.pipeInput('k', null)).toThrow(/offset 0 of in-0.*is a tombstone/)
})

test('`using` aborts the pending calls', async () => {
  const signals: AbortSignal[] = []
  const { driver, input } = drive((builder) =>
    builder.stream('in', text).mapValuesAsync((_value, _key, { signal }) => {
      signals.push(signal)
      return new Promise(() => undefined)
    }),
  )
  {
    using _ = driver
    input.pipeInput('a', 'b')
    expect(signals.map((one) => one.aborted)).toEqual([false])
  }
  expect(signals.map((one) => one.aborted)).toEqual([true])
  await expect(driver.settled()).rejects.toMatchObject({ code: 'CLOSED' })
})

test.each(['close', Symbol.dispose])('takes no input after %s, but keeps its results', (end) => {
  const { driver, input, out } = drive((builder) => builder.stream('in', text).to('out'))
  input.pipeInput('k', 'before')
  driver[end]()
  driver.close()
  expect(() => input.pipeInput('k', 'after')).toThrow('the test driver is closed')
  expect(() => driver.advanceWallClockTime(1)).toThrow('the test driver is closed')
  expect(out.readValuesToList()).toEqual(['before'])
})
