// Checks that one failed result never causes another to be lost when `failedRecords` is 'skip' or a
// dead letter topic.
import { describe, expect, test, vi } from 'vitest'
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
} from '../../../src/addons/streams/index.ts'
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
  /** Sends records written as 'key=value' or 'key=value@timestamp'. 'null' is a tombstone. */
  const send = (topic: string, ...records: string[]) => {
    for (const [key, value, time = 0] of records.map((record) => record.split(/[=@]/))) {
      const input = driver.createInputTopic(topic, text.key, text.value)
      input.pipeInput(key, value === 'null' ? null : value, Number(time))
    }
  }
  const records = (topic: string) =>
    driver.createOutputTopic(topic, text.key, text.value).readRecordsToList()
  const read = (topic = 'out') => records(topic).map(({ key, value }) => `${key}=${value}`)
  /** The dead letters as 'key=value', each with its headers as text. */
  const letters = () =>
    driver
      .createOutputTopic('dead', text.key, Serdes.bytes)
      .readRecordsToList()
      .map(({ key, value, headers }) => ({
        record: `${key}=${textOf(value)}`,
        ...Object.fromEntries(headers.map((one) => [one.key, one.value && textOf(one.value)])),
      }))
  return { driver, send, read, records, letters }
}

const textOf = (bytes: Uint8Array) => Buffer.from(bytes).toString()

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

describe('a failed row leaves no stale result', () => {
  type Table = KTable<string, string>
  const toOther = (value: string) => check(value) && 'k'
  const strict = { ...text.value, serialize: (value) => Buffer.from(check(value)) }

  test.each<[string, (table: Table, other: Table) => Table]>([
    ['mapValues before a join', (table, other) => other.join(table.mapValues(check), slash)],
    ['a join before a join', (table, other) => other.join(table.join(other, check), slash)],
    ['the foreign key of an inner join', (table, other) => table.join(other, toOther, slash)],
    ['the foreign key of a left join', (table, other) => table.leftJoin(other, toOther, slash)],
    ['the joiner of a foreign-key join', (table, other) => table.join(other, () => 'k', check)],
    [
      'the serde before a foreign-key join',
      (table, other) => table.mapValues((value) => value, strict).join(other, () => 'k', slash),
    ],
  ])('if it fails in %s', (_where, join) => {
    const { driver, send, read } = drive((builder) =>
      join(builder.table('in', text), builder.table('other', text)).toStream().to('out', text),
    )
    send('other', 'k=partner')
    send('in', 'k=first')
    const joined = read().at(-1)
    send('in', 'k=bad')
    expect([read(), driver.dropped.failed]).toEqual([['k=null'], 1])
    send('in', 'k=first')
    expect([read().at(-1), driver.dropped.failed]).toEqual([joined, 1])
  })

  test('and does not hide the result of a left join from the next join', () => {
    const { send, read } = drive((builder) => {
      const [left, right, third] = ['in', 'other', 'third'].map((name) => builder.table(name, text))
      left.leftJoin(right.mapValues(check), slash).join(third, slash).toStream().to('out', text)
    })
    send('in', 'k=1')
    send('other', 'k=bad')
    send('third', 'k=3')
    expect(read()).toEqual(['k=1/null/3'])
  })

  test('but is not deleted from an output topic if no join uses the table', () => {
    const { send, read } = drive((builder) =>
      builder.table('in', text).mapValues(check).toStream().to('out', text),
    )
    send('in', 'k=first', 'k=bad')
    expect(read()).toEqual(['k=first'])
  })
})

describe('an aggregation of a table', () => {
  const listing = (checkAdded: typeof check) => (builder: StreamsBuilder) =>
    builder
      .table('in', text)
      .groupBy((_key, value) => ['all', value], text)
      .aggregate<string[]>(
        () => [],
        (_key, value, all) => (all.push(value), checkAdded(value), all),
        (_key, value, all) => (all.splice(all.indexOf(value), 1), check(value), all),
        { value: Serdes.json() },
      )
      .toStream()
      .mapValues(String, Serdes.string)
      .to('out')

  test('treats a row as missing if the adder and the subtractor reject its value', () => {
    const { send, read, letters } = drive(listing(check))
    send('in', 'j=other', 'k=first', 'k=bad', 'k=last')
    expect(read()).toEqual(['all=other', 'all=other,first', 'all=other', 'all=other,last'])
    expect(letters().map((one) => one['__streams.errors.message'])).toEqual([
      'rejected bad',
      'the subtractor failed for the previous value of a row: rejected bad',
    ])
  })

  test('reports a value that only the subtractor rejects, and adds the next one', () => {
    const { driver, send, read } = drive(listing((value) => value))
    send('in', 'k=bad', 'k=last')
    expect([read(), driver.dropped.failed]).toEqual([['all=bad', 'all=bad,last'], 1])
  })
})

describe('the dead letter of a healthy record says what failed', () => {
  const held = (key: string, timestamp: number) => ({
    '__samsa.errors.result.key': key,
    '__samsa.errors.result.timestamp': String(timestamp),
  })

  test('for an expired record of a left join, also after an asynchronous call', async () => {
    const { driver, send, letters } = drive((builder) =>
      builder
        .stream('in', text)
        .leftJoin(builder.stream('paid', text), slash, NEAR)
        .mapValuesAsync(async (value) => check(value)),
    )
    send('paid', 'c=bad@0')
    send('in', 'a=bad@1', 'b=2@100', 'c=3@5')
    await driver.settled()
    const [expired, own] = letters()
    expect(expired).toMatchObject({ record: 'b=2', ...held('a', 1) })
    expect(own.record).toBe('c=3')
    expect(own).not.toHaveProperty(['__samsa.errors.result.key'])
  })

  test('for a result that suppress held back', () => {
    const { send, letters } = drive((builder) =>
      checked(builder.table('in', text).suppress(Suppressed.untilTimeLimit(10)).toStream()),
    )
    send('in', 'a=bad@1', 'b=2@100')
    expect(letters()).toMatchObject([{ record: 'b=2', ...held('a', 1) }])
  })

  test('for a failed row that a stream looks up', () => {
    const { send, letters } = drive((builder) =>
      builder.stream('in', text).join(builder.table('other', text).mapValues(check), slash),
    )
    send('other', 'k=bad')
    send('in', 'k=1')
    expect(letters().map((one) => [one.record, one['__streams.errors.message']])).toEqual([
      ['k=bad', 'rejected bad'],
      ['k=1', 'the table row that this record joins with could not be computed: rejected bad'],
    ])
  })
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
    deserialize: (bytes) => String(Serdes.json().deserialize(bytes)),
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
  ])('is named in the error, to which failedRecords applies: %s', (_kind, build) => {
    const message = /the value serde of store my-store\S* cannot read/
    expect(() => drive(build, 'fail').send('in', 'k=a@0', 'k=b@50')).toThrow(
      expect.objectContaining({
        code: 'PROCESSING_FAILED',
        message: expect.stringMatching(message),
      }),
    )
    const { send, letters } = drive(build)
    send('in', 'k=a@0', 'k=b@50')
    expect(letters()).toMatchObject([
      { '__streams.errors.message': expect.stringMatching(message) },
    ])
  })

  test.each<[string, (builder: StreamsBuilder) => KStream<string, string>, string[], number]>([
    [
      'an aggregation',
      (builder) =>
        grouped(builder)
          .reduce((_, v) => v, { value })
          .toStream(),
      ['a=1@0'],
      1,
    ],
    [
      'suppress',
      (builder) =>
        builder
          .stream('in', text)
          .toTable()
          .mapValues((same) => same, value)
          .suppress(Suppressed.untilTimeLimit(10))
          .toStream(),
      [],
      1,
    ],
    [
      'a left join',
      (builder) =>
        builder
          .stream('in', text)
          .leftJoin(builder.stream('paid', text), (v) => v, NEAR, { value }),
      ['a=x@0'],
      2,
    ],
  ])('keeps the readable entries of %s', (_kind, build, more, failures) => {
    const { driver, send, read } = drive((builder) => build(builder).to('out', text))
    send('in', 'a=x@0', ...more, 'b=2@1', 'c=3@100')
    expect([read().includes('b=2'), driver.dropped.failed]).toEqual([true, failures])
  })

  test('keeps the readable partners of a stream join', () => {
    const { driver, send, read } = drive((builder) =>
      builder
        .stream('in', text)
        .leftJoin(builder.stream('paid', text), slash, NEAR, { value })
        .to('out', text),
    )
    send('in', 'k=x@0', 'k=2@1')
    send('paid', 'k=paid@2')
    expect([read(), driver.dropped.failed]).toEqual([['k=2/paid'], 1])
  })

  test('is not mistaken for a missing row in a join of tables', () => {
    const { send, read } = drive((builder) => {
      const other = builder.stream('other', text).toTable({ value })
      builder.table('in', text).leftJoin(other, slash).toStream().to('out', text)
    })
    send('other', 'k=x')
    send('in', 'k=1')
    expect([read(), read('dead')]).toEqual([[], ['k=1']])
  })

  test('fails only the lookups of that row if it is a global table', () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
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
    expect(warn).toHaveBeenCalledExactlyOnceWith(
      expect.stringContaining('offset 0 of world-0 cannot be read'),
      'SamsaWarning',
    )
  })
})
