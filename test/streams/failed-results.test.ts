// With `failedRecords` set to skip or a dead letter topic, one failed result never costs another.
import { describe, expect, test } from 'vitest'
import {
  type ErrorPolicy,
  JoinWindows,
  keyValueStoreBuilder,
  type KGroupedTable,
  type KStream,
  type KTable,
  type PunctuationType,
  Serdes,
  SessionWindows,
  SlidingWindows,
  StreamsBuilder,
  Suppressed,
  TimeWindows,
  TopologyTestDriver,
  type Windowed,
} from '../../src/streams/index.ts'
import { text } from './stage.ts'

const DEAD = { deadLetterTopic: 'dead' }
const NEAR = JoinWindows.ofTimeDifferenceWithNoGrace(10)
const slash = (one, other) => `${one}/${other}`

function check<T>(value: T): T {
  if (String(value).includes('bad')) throw new Error(`rejected ${String(value)}`)
  return value
}

function drive(build: (builder: StreamsBuilder) => unknown, failedRecords: ErrorPolicy = DEAD) {
  const builder = new StreamsBuilder()
  build(builder)
  const driver = new TopologyTestDriver(builder.build(), { failedRecords })
  /** Sends records written as 'key=value' or 'key=value@timestamp'. */
  const send = (topic: string, ...records: string[]) => {
    for (const [key, value, time = 0] of records.map((record) => record.split(/[=@]/))) {
      driver.createInputTopic(topic, text.key, text.value).pipeInput(key, value, Number(time))
    }
  }
  const records = (topic: string) =>
    driver.createOutputTopic(topic, text.key, text.value).readRecordsToList()
  const read = (topic = 'out') => records(topic).map(({ key, value }) => `${key}=${value}`)
  return { driver, send, read, records }
}

function checked(stream: KStream<string, string>): void {
  stream.mapValues(check, Serdes.string).to('out', text)
}

function byWindow(table: KTable<Windowed<string>, string>): KStream<string, string> {
  return table.toStream().selectKey(({ key, window }) => `${key}${window.start}`, Serdes.string)
}

describe.each<ErrorPolicy>(['skip', DEAD])('a downstream failure with %j', (policy) => {
  test('keeps the other expired records of a left join, and the record that expired them', () => {
    const { driver, send, read } = drive(
      (builder) =>
        checked(builder.stream('in', text).leftJoin(builder.stream('paid', text), slash, NEAR)),
      policy,
    )
    send('in', 'a=bad@0', 'b=2@1', 'c=3@100', 'd=4@200', 'e=5@300')
    expect([read(), driver.dropped.failed]).toEqual([['b=2/null', 'c=3/null', 'd=4/null'], 1])
  })

  test('keeps the other results of flatMapValues, and counts each failure', () => {
    const { driver, send, read } = drive(
      (builder) => checked(builder.stream('in', text).flatMapValues((line) => line.split(' '))),
      policy,
    )
    send('in', 'k=a bad c bad')
    expect([read(), driver.dropped.failed]).toEqual([['k=a', 'k=c'], 2])
    expect(read('dead')).toEqual(policy === 'skip' ? [] : ['k=a bad c bad', 'k=a bad c bad'])
  })
})

test('a failed branch or sink does not affect its siblings or a second source of the topic', () => {
  const { send, read } = drive((builder) => {
    const stream = builder.stream('in', text)
    checked(stream)
    stream.to((_key, value) => check(value))
    stream.to('sibling')
    builder.stream('in', text).to('second')
  })
  send('in', 'k=bad')
  expect([read('sibling'), read('second')]).toEqual([['k=bad'], ['k=bad']])
})

test('suppress emits all closed windows when one of them fails downstream', () => {
  const { send, read } = drive((builder) => {
    const windows = TimeWindows.ofSizeWithNoGrace(10)
    const table = builder.stream('in', text).groupByKey().windowedBy(windows).reduce(slash)
    checked(byWindow(table.suppress(Suppressed.untilWindowCloses())))
  })
  send('in', 'a=bad@0', 'b=2@1', 'c=3@100')
  expect(read()).toEqual(['b0=2'])
})

test('a rejected call or a failure after it keeps the other calls of the same record', async () => {
  const { driver, send, read } = drive((builder) => {
    const words = builder.stream('in', text).flatMapValues((line) => line.split(' '))
    checked(words.mapValuesAsync(async (word) => check(word).replace('later', 'bad')))
    words.to('sibling', text)
  })
  send('in', 'k=a bad later c')
  await driver.settled()
  expect([read(), read('sibling').length, driver.dropped.failed]).toEqual([['k=a', 'k=c'], 4, 2])
})

describe('a function that fails for one of several results', () => {
  const join = (builder: StreamsBuilder) =>
    builder
      .stream('in', text)
      .leftJoin(builder.stream('paid', text), (one, other) => check(slash(one, other)), NEAR)
      .to('out', text)

  test('keeps the other partners of a stream join', () => {
    const { driver, send, read } = drive(join)
    send('paid', 'k=1@0', 'k=bad@1', 'k=3@2')
    send('in', 'k=x@3')
    expect([read(), driver.dropped.failed]).toEqual([['k=x/1', 'k=x/3'], 1])
  })

  test('keeps the other expired records of a stream join', () => {
    const { driver, send, read } = drive(join)
    send('in', 'a=bad@0', 'a=1@0', 'b=2@1', 'c=3@100', 'd=4@200')
    expect([read(), driver.dropped.failed]).toEqual([['a=1/null', 'b=2/null', 'c=3/null'], 1])
  })

  const upToTwo = (sum: string, value: string) => {
    if (sum.length >= 2) throw new Error('full')
    return check(sum + value)
  }
  const reducing =
    (windows, reducer = upToTwo) =>
    (builder: StreamsBuilder) =>
      byWindow(builder.stream('in', text).groupByKey().windowedBy(windows).reduce(reducer)).to(
        'out',
      )

  test('keeps the other hopping windows, and reports a record once', () => {
    const { send, read } = drive(reducing(TimeWindows.ofSizeWithNoGrace(10).advanceBy(5)))
    send('in', 'k=a@11', 'k=b@16', 'k=bad@16')
    read()
    send('in', 'k=c@17')
    expect([read(), read('dead')]).toEqual([['k15=bc'], ['k=bad', 'k=c']])
  })

  test('keeps the other sliding windows', () => {
    const windows = SlidingWindows.ofTimeDifferenceAndGrace(10, 0)
    const { send, read } = drive(
      reducing(windows, (sum, value) => (sum === 'b' ? check('bad') : sum + value)),
    )
    send('in', 'k=a@20', 'k=b@21')
    read()
    send('in', 'k=c@22')
    expect([read(), read('dead')]).toEqual([['k22=c', 'k12=abc'], ['k=c']])
  })

  test('with the default policy stops at the first failure', () => {
    const { send, read } = drive(join, 'fail')
    send('paid', 'k=bad@1', 'k=3@2')
    expect(() => send('in', 'k=x@3')).toThrow(
      /^the record at offset 0 of in-0 could not be processed: rejected x\/bad$/,
    )
    send('paid', 'other=1@3')
    expect(read()).toEqual([])
  })
})

test.each([
  ['the reducer', (sum, value) => check(sum + value), Serdes.string],
  [
    'the serde',
    (sum, value) => sum + value,
    { ...text.value, serialize: (v) => Buffer.from(check(v)) },
  ],
])('a session survives a record for which %s fails', (_what, reducer, value) => {
  const { send, read } = drive((builder) => {
    const sessions = SessionWindows.ofInactivityGapWithNoGrace(10)
    const grouped = builder.stream('in', text).groupByKey()
    byWindow(grouped.windowedBy(sessions).reduce(reducer, { value })).to('out', text)
  })
  send('in', 'k=a@0', 'k=bad@1', 'k=c@2')
  expect([read(), read('dead')]).toEqual([['k0=a', 'k0=null', 'k0=ac'], ['k=bad']])
})

test('an aggregator that changes its aggregate does not change the old value of a session', () => {
  const { driver, send } = drive((builder) =>
    builder
      .stream('in', text)
      .mapValues((value) => [value], Serdes.json<string[]>())
      .groupByKey()
      .windowedBy(SessionWindows.ofInactivityGapWithNoGrace(10))
      .reduce((all, more) => Object.assign(all, all.concat(more)))
      .groupBy((_session, all) => ['all', all.length], { key: Serdes.string, value: Serdes.long })
      .reduce(
        (sum, length) => sum + length,
        (sum, length) => sum - length,
        { as: 'total' },
      ),
  )
  send('in', 'k=a@0', 'k=b@1', 'k=c@2')
  expect(driver.getKeyValueStore('total', Serdes.string, Serdes.long).get('all')).toBe(3)
})

describe('a table row that failed does not block its next update', () => {
  const byValue = (table: KTable<string, string>) => table.groupBy((key, v) => [v, key], text)
  test.each<
    [
      string,
      (
        table: KTable<string, string>,
        other: KTable<string, string>,
      ) => KGroupedTable<string, string>,
    ]
  >([
    ['mapValues', (table) => byValue(table.mapValues(check, Serdes.string))],
    ['filter', (table) => byValue(table.filter((_key, value) => check(value) !== ''))],
    ['groupBy', (table) => table.groupBy((key, value) => [check(value), key], text)],
    ['join', (table, other) => byValue(table.join(other, check, Serdes.string))],
    [
      'the foreign key of a join',
      (table, other) =>
        byValue(
          table.join(
            other,
            (v) => check(v) && 'k',
            (v) => v,
            text,
          ),
        ),
    ],
  ])('in %s', (_operator, group) => {
    const { driver, send, read } = drive((builder) =>
      group(builder.table('in', text), builder.table('other', text)).count({ as: 'counts' }),
    )
    send('other', 'k=partner')
    send('in', 'k=first', 'k=bad', 'k=last')
    const counts = driver.getKeyValueStore('counts', Serdes.string, Serdes.long)
    expect(Object.fromEntries(counts.all())).toEqual({ first: 0, last: 1 })
    expect(read('dead')).toEqual(['k=bad'])
  })
})

test('a failed row counts as missing in joins of tables', () => {
  const { send, read } = drive((builder) => {
    const [left, right] = [builder.table('in', text), builder.table('other', text)]
    const failing = right.mapValues(check, Serdes.string)
    left.leftJoin(failing, slash).toStream().to('out', text)
    failing
      .join(left, () => 'k', slash)
      .toStream()
      .to('by-key', text)
  })
  send('other', 'k=good')
  send('in', 'k=1')
  send('other', 'k=bad')
  send('in', 'k=2')
  expect(read()).toEqual(['k=1/good', 'k=1/null', 'k=2/null'])
  expect([read('by-key'), read('dead')]).toEqual([['k=good/1', 'k=null'], ['k=bad']])
})

describe.each<PunctuationType>(['stream-time', 'wall-clock-time'])('a %s punctuator', (type) => {
  function punctuating(policy: ErrorPolicy, ...punctuators: ((emit) => void)[]) {
    const driven = drive((builder) => {
      const stream = builder.stream('in', text).process<string, string>((context) => {
        for (const punctuate of punctuators) {
          context.schedule(10, type, (timestamp) =>
            punctuate((value) => context.forward({ key: 'k', value, timestamp, headers: [] })),
          )
        }
        return () => undefined
      })
      checked(stream)
    }, policy)
    let now = 0
    const tick = (ms = 10) =>
      type === 'stream-time'
        ? driven.send('in', `k=tick@${(now += ms)}`)
        : driven.driver.advanceWallClockTime(ms)
    return { ...driven, tick }
  }

  test('keeps its other results, and the dead letter names no input record', () => {
    const { tick, read, records } = punctuating(DEAD, (emit) => ['a', 'bad', 'c'].forEach(emit))
    tick()
    expect(read()).toEqual(['k=a', 'k=c'])
    const [{ headers, ...letter }, ...others] = records('dead')
    expect([letter, others]).toEqual([{ key: null, value: null, timestamp: 10 }, []])
    const decoded = headers.map(({ key, value }) => [key, value && Buffer.from(value).toString()])
    expect(Object.fromEntries(decoded)).toMatchObject({
      '__streams.errors.message': 'rejected bad',
      '__streams.errors.topic': null,
      '__streams.errors.partition': '-1',
      '__streams.errors.offset': '-1',
    })
  })

  test('that throws keeps its schedule and does not stop other punctuators', () => {
    const { driver, tick, read } = punctuating(
      'skip',
      () => check('bad'),
      (emit) => emit('ok'),
    )
    for (const ms of [10, 1, 9]) tick(ms)
    expect([read(), driver.dropped.failed]).toEqual([['k=ok', 'k=ok'], 2])
  })

  test('stops the application with PROCESSING_FAILED by default', () => {
    const { tick } = punctuating('fail', (emit) => emit('bad'))
    expect(tick).toThrow(
      expect.objectContaining({
        code: 'PROCESSING_FAILED',
        message: 'a punctuator of task 0_0, or an operator after it, failed: rejected bad',
      }),
    )
  })
})

describe('a store whose serde cannot read its entries', () => {
  /** Writes text and reads JSON, like a store whose serde was changed between two runs. */
  const value = {
    ...Serdes.string,
    deserialize: (bytes) => Serdes.json<string>().deserialize(bytes),
  }
  const grouped = (builder: StreamsBuilder) => builder.stream('in', text).groupByKey()
  const reduced = (windows) => (builder: StreamsBuilder) =>
    grouped(builder).windowedBy(windows).reduce(slash, { as: 'my-store', value })
  const own = keyValueStoreBuilder('my-store', { key: Serdes.string, value })

  test.each<[string, (builder: StreamsBuilder) => unknown]>([
    ['key-value', (builder) => grouped(builder).reduce(slash, { as: 'my-store', value })],
    ['tumbling window', reduced(TimeWindows.ofSizeWithNoGrace(100))],
    ['sliding window', reduced(SlidingWindows.ofTimeDifferenceAndGrace(100, 0))],
    ['session', reduced(SessionWindows.ofInactivityGapWithNoGrace(100))],
    [
      'suppress',
      (builder) =>
        builder
          .stream('in', text)
          .groupBy((_key, word) => word, text)
          .reduce(slash, { value })
          .suppress(Suppressed.untilTimeLimit(20, { name: 'my' })),
    ],
    [
      'join',
      (builder) =>
        builder
          .stream('in', text)
          .leftJoin(builder.stream('paid', text), slash, NEAR, { name: 'my-store', value }),
    ],
    [
      'processor',
      (builder) =>
        builder.stream('in', text).process(
          (context) => (record) => {
            const store = context.getStateStore(own)
            store.put(`${[...store.all()].length}`, record.value)
          },
          { stores: [own] },
        ),
    ],
  ])('stops the application, names the store and blames no record: %s', (_kind, build) => {
    const { send, read } = drive(build)
    expect(() => send('in', 'k=a@0', 'k=b@50')).toThrow(
      expect.objectContaining({
        code: 'STATE',
        message: expect.stringMatching(/^the value serde of store my-store\S* cannot read/),
      }),
    )
    expect(read('dead')).toEqual([])
  })

  test('fails only the lookups of that row if it is a global table', () => {
    const { send, read, records } = drive((builder) => {
      const world = builder.globalTable('world', { ...text, value })
      builder
        .stream('in', text)
        .join(world, (key) => key, slash)
        .to('out', text)
    })
    send('world', 'a=no JSON', 'b=1')
    send('in', 'a=x', 'b=y')
    expect(read()).toEqual(['b=y/1'])
    const message = records('dead')[0].headers.find(({ key }) => key.endsWith('.message')).value
    expect(Buffer.from(message).toString()).toContain('global table of topic world')
  })
})
