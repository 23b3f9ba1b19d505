// Tests that a job stops exactly if the partitioners of its inputs would make its results wrong.
import { describe, expect, test } from 'vitest'
import { Serdes, TimeWindows } from '../../../src/addons/streams/index.ts'
import { partitionOfKey, produce } from '../../../src/client/index.ts'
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

test('recognizes two hashes although the sampled keys differ', async () => {
  const { joined, messages } = await setUp(
    'murmur2',
    'crc32',
    KEYS.map((key) => `other ${key}`),
  )
  await joined('primary key')
  expect(messages).toEqual([expect.stringMatching(/fit .*crc32.*producer of rows/)])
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

test('a join continues if the copies of a row arrive one by one', async () => {
  const { run, send, cluster, messages } = await virtualStage({ in: 3, rows: 3 })
  const streams = await run((builder) => JOINS['new key'](builder, rows(builder)))
  for (const key of KEYS.slice(0, 8)) {
    for (const partition of [0, 1, 2]) {
      await send('rows', [key], { key, partition })
      await cluster.pass(100)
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

  describe.each(['one run', 'two runs', 'two instances'])('in %s', (how) => {
    test.each([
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
      await stage.run(counting())
      expect(stage.messages.splice(0)).toEqual(STOPPED)
      const repartitioned = counting((stream) => stream.repartition())
      await stage.reset(repartitioned)
      await stage.run(repartitioned)
      expect([await totals(stage), stage.messages]).toEqual([KEYS.map(() => '2'), []])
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

  test('in windows continues if the partitioner has changed between them', async () => {
    const { write, run, messages, cluster } = await setUp('murmur2', 'murmur2')
    await cluster.pass(130_000)
    await write('in', 'crc32')
    await run(windowed)
    expect(messages).toEqual([])
  })

  test.each([2, 3])('continues after a dummy record in each of %i partitions', async (count) => {
    const { send, run, cluster, messages } = await virtualStage({ in: count })
    const streams = await run(windowed)
    for (let i = 0; i < 5 * count; i++) {
      await send('in', ['x'], { key: 'tick', partition: i % count })
      await cluster.pass(100)
    }
    await cluster.pass(5000)
    expect([streams.state, messages]).toEqual(['RUNNING', []])
  })
})

test.each(Object.keys(JOINS))('both remedies complete a join by %s', async (join) => {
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
