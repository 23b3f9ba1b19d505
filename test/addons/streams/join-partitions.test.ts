// Tests that a join warns exactly if the partitioners of its inputs make it lose results.
import { expect, test } from 'vitest'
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
  'a join by %s of %s with %s warns if it loses results',
  async (join, one, other) => {
    const { joined, messages } = await setUp(one, other)
    const isComplete = (await joined(join)) === KEYS.length
    expect(isComplete).toBe(other === (join === 'primary key' ? one : 'murmur2'))
    expect(messages.length === 0).toBe(isComplete)
    for (const message of messages) {
      const blamed = /producer of (\w+) .*partitioner=murmur2_random/.exec(message)![1]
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
])('a few records of %s with a large table of %s warn if results are lost', async (one, other) => {
  const rowKeys = Array.from({ length: 1000 }, (_, i) => `${i}`)
  const { joined, messages } = await setUp(one, other, rowKeys.slice(500, 505), rowKeys)
  expect((await joined('primary key')) === 5).toBe(one === other)
  expect(messages).toHaveLength(one === other ? 0 : 1)
})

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
