// Tests that a job stops exactly if the partitioners of its inputs would make its results wrong.
import { describe, expect, test } from 'vitest'
import { JoinWindows, Serdes, Suppressed, TimeWindows } from '../../../src/addons/streams/index.ts'
import { partitionOfKey, produce } from '../../../src/client/index.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { sampleOf } from '../../support/sample.ts'
import { text } from './stage.ts'
import { virtualStage } from './virtual-stage.ts'

const KEYS = Array.from({ length: 40 }, (_, i) => `${i}`)
const HASHES = ['murmur2', 'crc32', 'custom']
const rows = (builder) => builder.table('rows', { ...text, timestamp: () => 0 })
const JOINS = {
  'primary key': (builder, table) => builder.stream('in', text).join(table, String),
  'new key': (builder, table) =>
    builder
      .stream('in', text)
      .map((key, value) => [key, value], text)
      .join(table, String),
  'foreign key': (builder, table) =>
    builder.table('in', text).join(table, String, String).toStream(),
}

async function setUp(inHash, rowHash, inKeys = KEYS, rowKeys = KEYS) {
  const stage = await virtualStage({ in: 3, rows: 3 })
  const write = async (topic, hash, keys = KEYS) => {
    const records = keys.map((one) => {
      const key = Buffer.from(one)
      return {
        key,
        value: key,
        partition: hash === 'custom' ? Number(one) % 3 : partitionOfKey(key, 3, hash),
      }
    })
    stage.admin.invalidateTopic(topic)
    await stage.pass(produce(stage.admin, topic, records))
    await stage.cluster.pass(10)
  }
  await write('rows', rowHash, rowKeys)
  await write('in', inHash, inKeys)
  const joined = async (join, table = rows, applicationId = 'app') => {
    const results = new Set()
    const collect = (key, value) => {
      if (value !== null) results.add(key)
    }
    await stage.run((builder) => JOINS[join](builder, table(builder)).foreach(collect), {
      applicationId,
    })
    await stage.close()
    return results.size
  }
  return { ...stage, write, joined }
}

const CASES = Object.keys(JOINS).flatMap((join) =>
  HASHES.flatMap((one) => HASHES.map((other) => [join, one, other])),
)

test.each(sampleOf(CASES, 4))(
  'a join by %s of %s with %s stops if it would lose results',
  async (join, one, other) => {
    const { joined, messages } = await setUp(one, other)
    const isComplete = (await joined(join)) === KEYS.length
    expect(isComplete).toBe(other === (join === 'primary key' ? one : 'murmur2'))
    expect(messages.length === 0).toBe(isComplete)
    for (const message of messages) {
      const blamed = /producer of (\w+) .*repartition\(\).*partitioner=murmur2_random/.exec(
        message,
      )![1]
      expect(blamed === 'in' ? one : other).not.toBe('murmur2')
    }
  },
)

test('continues with two hashes while no key is in both topics', async () => {
  const { joined, messages } = await setUp(
    'murmur2',
    'crc32',
    KEYS.map((key) => `other ${key}`),
  )
  await joined('primary key')
  expect(messages).toEqual([])
})

test.each([
  ['murmur2', 'crc32'],
  ['crc32', 'murmur2'],
  ['crc32', 'crc32'],
])(
  'a few records of %s with a large table of %s stop if results would be lost',
  async (one, other) => {
    const rowKeys = Array.from({ length: 1000 }, (_, i) => `${i}`)
    const { joined, messages } = await setUp(one, other, rowKeys.slice(500, 505), rowKeys)
    expect((await joined('primary key')) === 5).toBe(one === other)
    expect(messages).toHaveLength(one === other ? 0 : 1)
  },
)

test.each(['primary key', 'new key'])(
  'a join by %s stays quiet if every partition has a copy of each row',
  async (join) => {
    const { joined, messages, write, admin, pass } = await setUp('crc32', 'crc32', [], [])
    const keys = KEYS.slice(0, 5)
    const copies = keys.flatMap((one) =>
      [0, 1, 2].map((partition) => ({ key: Buffer.from(one), value: Buffer.from(one), partition })),
    )
    await pass(produce(admin, 'rows', copies))
    await write('in', 'crc32', keys)
    expect([await joined(join), messages]).toEqual([keys.length, []])
  },
)

test('stays quiet for windowed keys, which are partitioned without their window', async () => {
  const { run, close, create, messages } = await setUp('murmur2', 'murmur2')
  await create('counts', 3)
  const windowed = { key: Serdes.timeWindowed(text.key, 1000), value: text.value }
  const counts = (builder) =>
    builder
      .stream('in', text)
      .map((key, value) => [key, value], text)
      .groupByKey()
      .windowedBy(TimeWindows.ofSizeWithNoGrace(1000))
      .count()
      .toStream()
  await run((builder) => counts(builder).mapValues(String).to('counts', windowed))
  await close()
  const results = new Set()
  const join = (builder) =>
    counts(builder)
      .join(builder.table('counts', { ...windowed, timestamp: () => 0 }), String)
      .foreach(({ key }) => void results.add(key))
  await run(join, { applicationId: 'second' })
  expect([results.size, messages]).toEqual([KEYS.length, []])
})

fullTest('a join continues if the copies of a row arrive one by one', async () => {
  const { run, send, cluster, messages } = await virtualStage({ in: 3, rows: 3 })
  const streams = await run((builder) => JOINS['new key'](builder, rows(builder)))
  for (const key of KEYS.slice(0, 8)) {
    await send('in', [key], { key })
    await cluster.pass(100)
    for (const partition of [0, 1, 2]) {
      await send('rows', [key], { key, partition })
      await cluster.pass(partition === 0 ? 5000 : 100)
    }
  }
  await cluster.pass(5000)
  expect([streams.state, messages]).toEqual(['RUNNING', []])
})

describe('an aggregation', () => {
  const counting =
    (change = (stream) => stream) =>
    (builder) =>
      change(builder.stream('in', text))
        .groupByKey()
        .count({ as: 'n' })
        .toStream()
        .mapValues(String, text.value)
        .to('out')
  const windowed = (builder) =>
    builder
      .stream('in', text)
      .groupByKey()
      .windowedBy(TimeWindows.ofSizeAndGrace(60_000, 60_000))
      .count()
  const totals = async ({ records }) => [
    ...new Map((await records('out')).map(({ key, value }) => [`${key}`, `${value}`])).values(),
  ]
  const STOPPED = [expect.stringMatching(/aggregation.* is in in-\d and in in-\d.*repartition\(\)/)]

  describe.each(sampleAt([1], ['one run', 'two runs', 'two instances']))('in %s', (how) => {
    sampledTest(2).each([
      ['murmur2', 'crc32'],
      ['crc32', 'murmur2'],
      ['crc32', 'crc32'],
      ['custom', 'custom'],
    ])('of keys from %s and %s is right or stops', async (one, other) => {
      const stage = await setUp(one, one)
      await stage.create('out', 1)
      if (how !== 'one run') await stage.run(counting())
      if (how === 'two runs') await stage.close()
      if (how === 'two instances') await stage.run(counting())
      await stage.write('in', other)
      await (how === 'two instances' ? stage.cluster.pass(10_000) : stage.run(counting()))
      if (one === other)
        return expect([await totals(stage), stage.messages]).toEqual([KEYS.map(() => '2'), []])
      expect(stage.messages.splice(0).slice(0, 1)).toEqual(STOPPED)
      await stage.close()
      // Two instances may have committed the split, which then counts at the next record of a key.
      if (how === 'two instances') await stage.write('in', other)
      await stage.run(counting())
      expect(stage.messages.splice(0)).toEqual(STOPPED)
      const repartitioned = counting((stream) => stream.repartition())
      await stage.reset(repartitioned)
      await stage.run(repartitioned)
      const total = how === 'two instances' ? '3' : '2'
      expect([await totals(stage), stage.messages]).toEqual([KEYS.map(() => total), []])
    })
  })

  test('stops for one record among many', async () => {
    const { send, run, messages } = await virtualStage({ in: 3, out: 1 })
    const [key, other] = [
      'a',
      KEYS.find((one) => partitionOfKey(one, 3) !== partitionOfKey('a', 3))!,
    ]
    await send('in', ['x'], { key })
    await send('in', Array(100).fill('x'), { key: other })
    await send('in', ['x'], { key, partition: partitionOfKey(other, 3) })
    await run(counting())
    expect(messages).toEqual(STOPPED)
  })

  test('that starts at the end ignores the partitioner of earlier records', async () => {
    const stage = await setUp('crc32', 'crc32')
    await stage.run((builder) =>
      builder
        .stream('in', { ...text, reset: 'latest' })
        .groupByKey()
        .count(),
    )
    await stage.write('in', 'murmur2')
    await stage.cluster.pass(10_000)
    expect(stage.messages).toEqual([])
  })

  test('of different keys from two partitioners is right', async () => {
    const stage = await setUp('murmur2', 'murmur2', KEYS.slice(0, 20))
    await stage.create('out', 1)
    await stage.write('in', 'crc32', KEYS.slice(20))
    await stage.run(counting())
    expect([await totals(stage), stage.messages]).toEqual([KEYS.map(() => '1'), []])
  })

  test('in windows stops for two partitioners', async () => {
    const { write, run, messages } = await setUp('murmur2', 'murmur2')
    await write('in', 'crc32')
    await run(windowed)
    expect(messages).toEqual(STOPPED)
  })

  fullTest('in windows continues if the partitioner has changed between them', async () => {
    const { write, run, messages, cluster } = await setUp('murmur2', 'murmur2')
    await cluster.pass(130_000)
    await write('in', 'crc32')
    await run(windowed)
    expect(messages).toEqual([])
  })

  test.each([
    ['a filter', counting((stream) => stream.filter(() => true))],
    ['windows', windowed],
  ])('with %s stops for a key that is in every partition', async (_, define) => {
    const { send, run, messages, values } = await virtualStage({ in: 3, out: 1 })
    for (const partition of [0, 1, 2]) await send('in', ['x'], { partition, timestamp: 1000 })
    await run(define)
    expect([messages, await values('out')]).toEqual([STOPPED, []])
  })

  test('ignores the keys that a filter drops, also after a restart', async () => {
    const stage = await setUp('crc32', 'crc32')
    await stage.create('out', 1)
    for (let i = 0; i < 2; i++) {
      for (const partition of [0, 1]) await stage.send('in', ['x'], { key: '', partition })
      await stage.run(counting((stream) => stream.filter((key) => key !== '')))
      await stage.close()
    }
    expect([await totals(stage), stage.messages]).toEqual([KEYS.map(() => '1'), []])
  })

  fullTest('finds one stray among more keys than it remembers', async () => {
    const { admin, pass, run, send, cluster, messages } = await virtualStage({ in: 3 })
    const keys = Array.from({ length: 12_000 }, (_, i) => Buffer.from(`${i}`))
    await pass(
      produce(
        admin,
        'in',
        keys.map((key) => ({ key, value: key })),
      ),
    )
    await run((builder) => builder.stream('in', text).groupByKey().count())
    await send('in', ['x'], { key: '11999', partition: (partitionOfKey('11999', 3) + 1) % 3 })
    await cluster.pass(15_000)
    expect(messages).toEqual(STOPPED)
  })

  // 0.11.0 allowed a key in every partition, and compaction or retention can remove some copies.
  sampledTest(2).each([
    ['every partition', [1, 2]],
    ['some partitions', [1]],
  ])('with a stored key in %s stops only at its next record', async (_, copies) => {
    const { run, close, send, records, admin, pass, messages } = await virtualStage({
      in: 3,
      out: 1,
    })
    await send('in', ['x'], { key: 'tick', partition: 0 })
    await run(counting())
    await close()
    const [{ key, value }] = await records('app-n-changelog')
    await pass(
      produce(
        admin,
        'app-n-changelog',
        copies.map((partition) => ({ key, value, partition })),
      ),
    )
    await send('in', ['x'], { key: 'other' })
    await run(counting())
    await close()
    expect(messages).toEqual([])
    await send('in', ['x'], { key: 'tick', partition: 0 })
    await run(counting())
    expect(messages).toEqual(STOPPED)
  })
})

describe.each(sampleOf([0, 5000], 2))('dummy records as in the guide, %i ms apart,', (pauseMs) => {
  sampledTest(2).each(['directly', 'after a repartition'])(
    'close all windows %s',
    async (route) => {
      const { send, run, cluster, messages, now } = await virtualStage({ in: 3 })
      const closed: string[] = []
      await run((builder) => {
        const input = builder.stream('in', text)
        const grouped =
          route === 'directly' ? input.groupByKey() : input.groupBy((key) => `${key}!`, text)
        grouped
          .windowedBy(TimeWindows.ofSizeWithNoGrace(1000))
          .count()
          .suppress(Suppressed.untilWindowCloses())
          .toStream()
          .filter(({ key }) => !key.startsWith('tick-'))
          .foreach(({ key }) => void closed.push(key))
      })
      for (const round of [1, 2]) {
        const timestamp = now()
        for (const key of KEYS) await send('in', ['x'], { key, timestamp })
        await cluster.pass(2000)
        for (let i = 0; i < 20 * 3; i++) {
          await send('in', ['x'], { key: `tick-${i}` })
          if (pauseMs > 0) await cluster.pass(pauseMs)
        }
        await cluster.pass(2000)
        expect([closed.length, messages]).toEqual([round * KEYS.length, []])
      }
    },
  )
})

sampledTest(2).each([undefined, 'named'])(
  'the advised filter keeps the state of a job that dummy records have stopped (store: %s)',
  async (as) => {
    const { send, run, close, cluster, values, messages, now } = await virtualStage({
      in: 2,
      out: 1,
    })
    const counting = (change) => (builder) =>
      change(builder.stream('in', text))
        .groupByKey()
        .windowedBy(TimeWindows.ofSizeWithNoGrace(1000))
        .count({ as })
        .suppress(Suppressed.untilWindowCloses())
        .toStream()
        .map(({ key }, count) => [key, `${key}=${count}`], text)
        .filter((key) => key === 'k')
        .to('out')
    const runOnce = (change = (stream) => stream) => run(counting(change)).then(close)
    const timestamp = now()
    await send('in', ['x', 'x'], { timestamp })
    await runOnce()
    await send('in', ['x'], { timestamp })
    for (const partition of [0, 1]) await send('in', ['x'], { key: 'dummy', partition })
    await runOnce()
    expect(messages.splice(0)).toEqual([
      expect.stringMatching(/dummy records.*filter\(predicate, \{ keepNames: true \}\)/),
    ])
    await cluster.pass(5000)
    for (let i = 0; i < 40; i++) await send('in', ['x'], { key: `tick-${i}` })
    await runOnce((stream) => stream.filter((key) => key !== 'dummy', { keepNames: true }))
    expect([await values('out'), messages]).toEqual([['k=3'], []])
  },
)

describe('a table whose rows two partitioners have written', () => {
  const json = { key: text.key, value: Serdes.json() }
  const looking = (table) => (builder) =>
    builder
      .stream('in', text)
      .join(...table(builder), (_event, row) => JSON.stringify(row))
      .to('out', text)
  const local = looking((builder) => [builder.table('rows', json)])
  const global = looking((builder) => [builder.globalTable('rows', json), String])

  /** The old row is in the partition of murmur2. */
  async function setUpRows(old: string, current: string) {
    const stage = await virtualStage({ in: 3, rows: 3, out: 1 })
    const partition = (partitionOfKey('k', 3) + 1) % 3
    await stage.send('rows', [old])
    await stage.cluster.pass(10)
    await stage.send('rows', [current], { partition })
    await stage.cluster.pass(10)
    return { ...stage, partition }
  }

  test('stops a lookup of the old row before any output, and the advice gives the new row', async () => {
    const { send, run, close, reset, values, messages } = await setUpRows('1', '2')
    await send('in', ['x'])
    await run(local).then(close)
    expect([messages.splice(0), await values('out')]).toEqual([
      [expect.stringMatching(/'k' in rows-\d, although rows-\d .*globalTable\('rows'\).*reset/)],
      [],
    ])
    await reset(global)
    await run(global)
    expect([messages, await values('out')]).toEqual([[], ['2']])
  })

  test('stops a foreign-key join that uses the old row', async () => {
    const { send, run, messages } = await setUpRows('1', '2')
    await send('in', ['k'], { key: 'order' })
    await run((builder) => JOINS['foreign key'](builder, builder.table('rows', text)))
    expect(messages).toEqual([expect.stringContaining('has a newer one')])
  })

  test('continues if only the encoding of the value differs', async () => {
    const { send, run, values, messages } = await setUpRows('{"a":1,"b":2}', '{ "b": 2, "a": 1 }')
    await send('in', ['x'])
    await run(local)
    expect([messages, await values('out')]).toEqual([[], ['{"a":1,"b":2}']])
  })

  test('continues if the events have moved with the rows', async () => {
    const { send, run, values, messages, partition } = await setUpRows('1', '2')
    await send('in', ['x'], { partition })
    await run(local)
    expect([messages, await values('out')]).toEqual([[], ['2']])
  })

  test('continues if the newer row is valid only after the event', async () => {
    const { send, run, values, messages, partition, now } = await setUpRows('0', '5000')
    const start = now()
    const dated = { ...text, timestamp: (_key, value) => start + Number(value) }
    await send('in', ['1000'])
    await send('in', ['6000'], { partition })
    await run((builder) =>
      builder
        .stream('in', dated)
        .join(builder.table('rows', dated), (event, row) => `${event}:${row}`)
        .to('out', text),
    )
    expect([messages, (await values('out')).sort()]).toEqual([[], ['1000:0', '6000:5000']])
  })

  // Each record is written as key, value, partition and timestamp. A dash is a tombstone.
  sampledTest(3).each([
    ['equal timestamps', 'k 1 2 10, k 2 0 10', '1'],
    ['a move to a lower partition within a millisecond', 'k 1 2 5, k - 2 10, k 2 0 10', '2'],
    ['a move to a higher partition within a millisecond', 'k 1 0 5, k 2 2 10, k - 0 10', '2'],
    ['a later timestamp of another key', 'other 0 0 100, k 1 0 10, k 2 1 50', '2'],
    ['timestamps that go back', 'k 1 0 100, k 2 0 10, k 3 1 50', '2'],
    ['one partition', 'k 1 0 100, k - 0 100, k 2 0 5', '2'],
  ])('gives the same global row live and after a load, with %s', async (_, history, row) => {
    const { send, run, close, cluster, values, now } = await virtualStage({
      in: 1,
      rows: 3,
      out: 1,
    })
    const start = now()
    await run(global)
    for (const [key, value, partition, ms] of history.split(', ').map((one) => one.split(' '))) {
      const place = { key, partition: Number(partition), timestamp: start + Number(ms) }
      await send('rows', [value === '-' ? null : value], place)
      await cluster.pass(1000)
    }
    await send('in', ['live'])
    await cluster.pass(1000)
    await close()
    await send('in', ['loaded'])
    await run(global)
    expect(await values('out')).toEqual([row, row])
  })

  test('keeps the order of one partition in a global table, whatever its timestamps', async () => {
    const { send, run, cluster, values, partition, now } = await setUpRows('1', '2')
    await run(global)
    await send('rows', ['0'], { key: 'other', partition: (partition + 1) % 3 })
    await send('rows', ['3'], { partition, timestamp: now() - 60_000 })
    await cluster.pass(1000)
    await send('in', ['x'])
    await cluster.pass(1000)
    expect(await values('out')).toEqual(['3'])
  })
})

test('a join with a table stops for a stream whose keys go round-robin', async () => {
  const { joined, send, messages } = await setUp('murmur2', 'murmur2', [])
  for (const partition of [0, 1, 2]) await send('in', ['x'], { key: '1', partition })
  await joined('primary key')
  expect(messages).toEqual([
    expect.stringMatching(/'1' is in in-\d and in rows-\d.*producer of in/),
  ])
})

describe.each([
  ['keeps its keys', (stream) => stream, ['murmur2', 'crc32']],
  ['is repartitioned', (stream) => stream.repartition(), ['murmur2']],
])('a stream that %s and looks up a foreign-key join', (_, route, healthy) => {
  sampledTest(2).each(['murmur2', 'crc32'])(
    'of rows from %s is complete or stops',
    async (hash) => {
      const { create, write, run, cluster, messages } = await setUp(hash, 'murmur2')
      await create('events', 3)
      let matches = 0
      await run((builder) => {
        const joined = builder
          .table('in', text)
          .join(rows(builder), String, String, { value: text.value })
        route(builder.stream('events', text))
          .join(joined, String)
          .foreach(() => matches++)
      })
      await write('events', hash)
      await cluster.pass(10_000)
      if (healthy.includes(hash)) expect([matches, messages]).toEqual([KEYS.length, []])
      else expect(messages).toEqual([expect.stringMatching(/producer of in .*stream\('in'\)/)])
    },
  )
})

describe('a table', () => {
  const regroup = (table) => table.groupBy((_key, value) => [value, value], text).count()

  sampledTest(4).each([
    ['has a named store', (builder) => builder.table('rows', { ...text, as: 'rows' }), 1],
    ['is regrouped', (builder) => regroup(rows(builder)), 1],
    ['drops it first', (builder) => regroup(rows(builder).filter((key) => key !== 'k')), 0],
    ['is only forwarded', (builder) => rows(builder).toStream().foreach(String), 0],
  ])('with a row in every partition that %s', async (_, define, stops) => {
    const { send, run, failures } = await virtualStage({ rows: 3 })
    for (const partition of [0, 1, 2]) await send('rows', ['x'], { partition })
    await run(define)
    expect(failures).toMatchObject(Array(stops).fill({ code: 'NOT_COPARTITIONED' }))
  })

  fullTest('with a row in every partition stops a table join, but not two lookups', async () => {
    const { send, run, failures } = await virtualStage({ in: 3, rows: 3, other: 3 })
    for (const topic of ['rows', 'other'])
      for (const partition of [0, 1, 2]) await send(topic, ['x'], { partition })
    await send('in', ['x'])
    let matches = 0
    const other = (builder) => builder.table('other', { ...text, timestamp: () => 0 })
    await run((builder) =>
      builder.stream('in', text).join(rows(builder).join(other(builder), String), String),
    )
    expect(failures.splice(0)).toMatchObject([{ code: 'NOT_COPARTITIONED' }])
    const lookups = (builder) =>
      builder
        .stream('in', text)
        .join(rows(builder), String)
        .join(other(builder), String)
        .foreach(() => matches++)
    await run(lookups, { applicationId: 'second' })
    expect([matches, failures]).toEqual([1, []])
  })

  fullTest('continues if a row was deleted before it moved, far back in a backlog', async () => {
    const { send, run, messages } = await virtualStage({ rows: 2 })
    await send('rows', ['x'], { partition: 0 })
    await send('rows', Array(3000).fill('x'), { key: 'other', partition: 0 })
    await send('rows', [null], { partition: 0 })
    await send('rows', ['y'], { partition: 1 })
    await run((builder) => builder.table('rows', { ...text, as: 'rows' }))
    expect(messages).toEqual([])
  })
})

fullTest(
  'a self-join with one repartitioned side is rejected, and its remedy is complete',
  async () => {
    const { admin, pass, now, run, snapshot, messages } = await virtualStage({ in: 3 })
    const start = now() - 86_400_000
    const transfers = Array.from({ length: 2000 }, (_, i) =>
      [`a${i} b${i}`, `b${i} c${i}`].map((pair, step) => {
        const [key, value] = pair.split(' ').map((one) => Buffer.from(one))
        return { key, value, timestamp: start + i * 10_000 + step * 1000 }
      }),
    )
    await pass(produce(admin, 'in', transfers.flat()))
    let matches = 0
    const selfJoin = (right) => (builder) => {
      const all = builder.stream('in', text)
      all
        .selectKey((_key, receiver) => receiver, text.key)
        .join(right(all), String, JoinWindows.ofTimeDifferenceAndGrace(60_000, 5000))
        .foreach(() => matches++)
    }
    const before = await snapshot()
    await run(selfJoin((all) => all))
    expect(messages.splice(0)).toEqual([
      expect.stringMatching(/read in before.*right\.repartition/),
    ])
    expect(await snapshot()).toEqual(before)
    await run(selfJoin((all) => all.repartition({ keepNames: true })))
    expect([matches, messages]).toEqual([transfers.length, []])
  },
)

fullTest('a join that repartition() cannot separate is complete in two applications', async () => {
  const { admin, pass, now, run, messages } = await virtualStage({ a: 3, b: 3, rows: 3, keyed: 3 })
  const records = Array.from({ length: 1000 }, (_, i) => {
    const key = Buffer.from(`${i}`)
    return { key, value: key, timestamp: now() - 86_400_000 + i * 10_000 }
  })
  for (const topic of ['a', 'b']) await pass(produce(admin, topic, records))
  let matches = 0
  const rekeyed = (builder, table) =>
    builder
      .stream('a', text)
      .leftJoin(table, String)
      .map((key, value) => [key, value], text)
  const join = (left, right, table) =>
    left
      .join(right, String, JoinWindows.ofTimeDifferenceAndGrace(60_000, 5000))
      .leftJoin(table, String)
      .foreach(() => matches++)
  await run((builder) => {
    const table = rows(builder)
    join(rekeyed(builder, table), builder.stream('b', text).repartition(), table)
  })
  expect(messages.splice(0)).toEqual([expect.stringContaining('second application')])
  await run((builder) => rekeyed(builder, rows(builder)).to('keyed'))
  await run(
    (builder) => join(builder.stream('keyed', text), builder.stream('b', text), rows(builder)),
    { applicationId: 'second' },
  )
  expect([matches, messages]).toEqual([records.length, []])
})

describe('a join after a foreign-key join', () => {
  const WINDOWS = JoinWindows.ofTimeDifferenceAndGrace(60_000, 5000)
  const COUNT = 1000
  const results = (builder, topic = 'a', table = rows(builder)) =>
    builder
      .table(topic, text)
      .join(table, () => 'k', String, { value: text.value })
      .toStream()

  async function setUpBacklog() {
    const stage = await virtualStage({ a: 3, b: 3, rows: 3, other: 3, keyed: 3 })
    for (const topic of ['rows', 'other']) await stage.send(topic, ['x'], { key: 'k' })
    const records = Array.from({ length: COUNT }, (_, i) => {
      const key = Buffer.from(`${i}`)
      return { key, value: key, timestamp: stage.now() - 86_400_000 + i * 10_000 }
    })
    for (const topic of ['a', 'b']) await stage.pass(produce(stage.admin, topic, records))
    const matchesOf = async (sides, applicationId = 'app') => {
      let matches = 0
      const define = (builder) => {
        const [left, right = builder.stream('b', text)] = sides(builder)
        left.join(right, String, WINDOWS).foreach(() => matches++)
      }
      await stage.run(define, { applicationId })
      return matches
    }
    return { ...stage, matchesOf }
  }

  sampledTest(4).each([
    ['no topic', (builder) => [results(builder)]],
    ['a repartition topic', (builder) => [results(builder).repartition()]],
    ['two repartition topics', (builder) => [results(builder).repartition().repartition()]],
    [
      'an output topic',
      (builder) => {
        results(builder).to('keyed')
        return [builder.stream('keyed', text)]
      },
    ],
  ])('and %s is rejected, and is complete in two applications', async (_, sides) => {
    const { matchesOf, run, messages } = await setUpBacklog()
    expect([await matchesOf(sides), messages.splice(0)]).toEqual([
      0,
      [expect.stringMatching(/backlog.*read b before.*second application/)],
    ])
    await run((builder) => results(builder).to('keyed'))
    const matches = await matchesOf((builder) => [builder.stream('keyed', text)], 'second')
    expect([matches, messages]).toEqual([COUNT, []])
  })

  fullTest('is complete if both sides are its results', async () => {
    const { matchesOf, messages } = await setUpBacklog()
    const matches = await matchesOf((builder) => {
      const all = results(builder)
      return [all.repartition(), all.repartition()]
    })
    expect([matches, messages]).toEqual([COUNT, []])
  })

  fullTest('is complete if a side only looks up the same table', async () => {
    const { matchesOf, messages } = await setUpBacklog()
    const matches = await matchesOf((builder) => {
      const table = rows(builder)
      results(builder, 'other', table)
      return [builder.stream('a', text).leftJoin(table, String).repartition(text)]
    })
    expect([matches, messages]).toEqual([COUNT, []])
  })

  test('is rejected if the other side has passed another foreign-key join', async () => {
    const { matchesOf, messages } = await setUpBacklog()
    await matchesOf((builder) => [
      results(builder).repartition(),
      results(builder, 'b', builder.table('other', text)).repartition(),
    ])
    expect(messages).toEqual([expect.stringMatching(/backlog.*second application/)])
  })
})

sampledTest(3).each(Object.keys(JOINS))('both remedies complete a join by %s', async (join) => {
  const { joined, messages, remove, create, write } = await setUp('murmur2', 'crc32')
  expect(await joined(join)).toBeLessThan(KEYS.length)
  const [, topic] = /stream\('(\w+)'\)\.repartition\(\)/.exec(messages.pop()!)!
  const repartitioned = (builder) => builder.stream(topic, text).repartition().toTable()
  expect(await joined(join, repartitioned, 'second')).toBe(KEYS.length)
  await remove(topic!)
  await create(topic!, 3)
  await write(topic, 'murmur2')
  expect([await joined(join, rows, 'third'), messages]).toEqual([KEYS.length, []])
})
