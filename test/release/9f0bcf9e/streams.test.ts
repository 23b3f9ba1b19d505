// An application written against samsa/streams of 9f0bcf9e: windows, joins, processors, error
// policies and asynchronous operators. Do not change it: it must keep computing the same results.
import { expect, test } from 'vitest'
import {
  JoinWindows,
  keyValueStoreBuilder,
  type KStream,
  Serdes,
  SessionWindows,
  SlidingWindows,
  StreamsBuilder,
  Suppressed,
  TimeWindows,
  TopologyTestDriver,
  type TopologyTestDriverOptions,
  type Windowed,
} from 'samsa/streams'

const text = { key: Serdes.string, value: Serdes.string }

function drive(builder: StreamsBuilder, options: TopologyTestDriverOptions = {}) {
  const driver = new TopologyTestDriver(builder.build(), options)
  const send = (topic: string, key: string, value: string | null, timestamp = 0): void =>
    driver.createInputTopic(topic, text.key, text.value).pipeInput(key, value, timestamp)
  const read = (topic: string): string[] =>
    driver
      .createOutputTopic(topic, text.key, text.value)
      .readKeyValuesToList()
      .map(([key, value]) => `${key}=${value}`)
  return { driver, send, read }
}

function printWindows(stream: KStream<Windowed<string>, number | null>, topic: string): void {
  stream
    .map(({ key, window }, count) => [`${key}@${window.start}-${window.end}`, `${count}`], text)
    .to(topic)
}

function rejectBad(value: string): string {
  if (value === 'bad') throw new Error('bad value')
  return value
}

test('counts in hopping, sliding and session windows', () => {
  const builder = new StreamsBuilder()
  const grouped = builder.stream('in', text).groupByKey()
  const hopping = grouped.windowedBy(TimeWindows.ofSizeWithNoGrace(10).advanceBy(5)).count()
  printWindows(hopping.suppress(Suppressed.untilWindowCloses()).toStream(), 'final')
  const sliding = grouped.windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(10, 0)).count()
  printWindows(sliding.toStream(), 'sliding')
  const sessions = grouped.windowedBy(SessionWindows.ofInactivityGapAndGrace(10, 0)).count()
  printWindows(sessions.toStream(), 'sessions')
  const { send, read } = drive(builder)
  for (const timestamp of [21, 26, 100]) send('in', 'a', '', timestamp)
  expect(read('final')).toEqual(['a@15-25=1', 'a@20-30=2', 'a@25-35=1'])
  expect(read('sliding')).toEqual(['a@11-21=1', 'a@22-32=1', 'a@16-26=2', 'a@90-100=1'])
  expect(read('sessions')).toEqual(['a@21-21=1', 'a@21-21=null', 'a@21-26=2', 'a@100-100=1'])
})

test('joins two streams', () => {
  const builder = new StreamsBuilder()
  const [orders, payments] = [builder.stream('orders', text), builder.stream('payments', text)]
  const windows = JoinWindows.ofTimeDifferenceWithNoGrace(10)
  orders.join(payments, (order, payment) => `${order}/${payment}`, windows).to('inner', text)
  orders.leftJoin(payments, (order, payment) => `${order}/${payment}`, windows).to('left', text)
  orders
    .outerJoin(payments, (order, payment) => `${order}/${payment}`, windows, { name: 'all' })
    .to('outer', text)
  const { send, read } = drive(builder)
  send('orders', 'a', 'tea', 0)
  send('orders', 'b', 'rye', 1)
  send('payments', 'a', '5', 2)
  send('payments', 'c', '7', 3)
  send('orders', 'd', 'ale', 100)
  expect(read('inner')).toEqual(['a=tea/5'])
  expect(read('left')).toEqual(['a=tea/5', 'b=rye/null'])
  expect(read('outer')).toEqual(['a=tea/5', 'b=rye/null', 'c=null/7'])
})

test('joins tables by a foreign key, with the same store and topic names', () => {
  const builder = new StreamsBuilder()
  const joined = builder.table('orders', text).join(
    builder.table('customers', text),
    (customer) => customer,
    (_customer, name) => name,
    { value: Serdes.string },
  )
  joined.toStream().to('out')
  joined.groupBy((key, name) => [name, key], text).count()
  const topology = builder.build()
  expect(topology.stores().map(({ name }) => name)).toEqual([
    'customers-STATE-STORE-0000000003',
    'orders-STATE-STORE-0000000000',
    'KTABLE-FK-JOIN-SUBSCRIPTION-STATE-STORE-0000000010',
    'KTABLE-FK-JOIN-OUTPUT-STATE-STORE-0000000019',
    'KTABLE-AGGREGATE-STATE-STORE-0000000023',
  ])
  expect([...topology.repartitionTopics.keys()]).toEqual([
    'KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic',
    'KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic',
    'KTABLE-AGGREGATE-STATE-STORE-0000000023-repartition',
  ])
  const { send, read } = drive(builder)
  send('orders', '1', 'ann')
  send('customers', 'ann', 'Ann')
  send('orders', '2', 'ann')
  send('orders', '1', 'bob')
  send('customers', 'ann', null)
  expect(read('out')).toEqual(['1=Ann', '2=Ann', '1=null', '2=null'])
})

test('a processor keeps state, punctuates and catches a downstream error', () => {
  const counts = keyValueStoreBuilder('counts', { key: Serdes.string, value: Serdes.long })
  const builder = new StreamsBuilder()
  builder
    .stream('in', text)
    .process(
      (context) => {
        const store = context.getStateStore(counts)
        context.schedule(1000, 'wall-clock-time', (timestamp) => {
          for (const [key, count] of store.all()) {
            context.forward({ key, value: `${count}`, timestamp, headers: [] })
          }
        })
        return (record) => {
          store.put(record.key, (store.get(record.key) ?? 0) + 1)
          try {
            context.forward(record)
          } catch (error) {
            context.forward({ ...record, value: (error as Error).message })
          }
        }
      },
      { ...text, stores: [counts] },
    )
    .mapValues(rejectBad, Serdes.string)
    .to('out')
  const { driver, send, read } = drive(builder)
  send('in', 'a', 'good')
  send('in', 'a', 'bad')
  driver.advanceWallClockTime(1000)
  expect(read('out')).toEqual(['a=good', 'a=bad value', 'a=2'])
})

test('failedRecords stops, skips or writes a dead letter', () => {
  const builder = new StreamsBuilder()
  builder.stream('in', text).mapValues(rejectBad, Serdes.string).to('out')
  expect(() => drive(builder).send('in', 'a', 'bad')).toThrow(
    expect.objectContaining({ code: 'PROCESSING_FAILED', cause: new Error('bad value') }),
  )
  const skipping = drive(builder, { failedRecords: 'skip' })
  for (const value of ['bad', 'good']) skipping.send('in', 'a', value)
  expect([skipping.read('out'), skipping.driver.dropped.failed]).toEqual([['a=good'], 1])
  const { driver, send } = drive(builder, { failedRecords: { deadLetterTopic: 'dead' } })
  send('in', 'a', 'bad', 7)
  const { headers, ...letter } = driver.createOutputTopic('dead', text.key, text.value).readRecord()
  expect(letter).toEqual({ key: 'a', value: 'bad', timestamp: 7 })
  const decoded = headers.map(({ key, value }) => [key, Buffer.from(value!).toString()])
  expect(Object.fromEntries(decoded)).toMatchObject({
    '__streams.errors.exception': 'Error',
    '__streams.errors.message': 'bad value',
    '__streams.errors.topic': 'in',
    '__streams.errors.partition': '0',
    '__streams.errors.offset': '0',
  })
})

test('asynchronous operators keep the order, and a rejection is a failed record', async () => {
  const saved: string[] = []
  const builder = new StreamsBuilder()
  const mapped = builder
    .stream('in', text)
    .mapValuesAsync(async (value) => rejectBad(await Promise.resolve(value)).toUpperCase(), {
      value: Serdes.string,
      concurrency: 2,
      timeoutMs: 1000,
    })
  mapped.to('out')
  mapped.foreachAsync((key, value) => Promise.resolve(saved.push(key + value)))
  const { driver, send, read } = drive(builder, { failedRecords: { deadLetterTopic: 'dead' } })
  send('in', 'a', 'x')
  send('in', 'b', 'bad')
  send('in', 'c', 'y')
  await driver.settled()
  expect([read('out'), read('dead'), saved]).toEqual([['a=X', 'c=Y'], ['b=bad'], ['aX', 'cY']])
})
