import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { PARTITIONERS, partitionOfKey } from '../../../src/client/partitioner.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { TxnProducer } from '../../support/txn-producer.ts'
import { integerText } from '../../../src/addons/console/binary-content.ts'
import { previewOf } from '../../../src/addons/console/previews.ts'
import { ConsoleHarness, record } from './console-harness.ts'
import { exportRecords } from '../../../src/addons/console/export.ts'
import { streamLiveRecords } from '../../../src/addons/console/records.ts'

const NEWEST = { partitions: null, place: { at: 'newest' } } as const

function textsOf(rows) {
  return rows.map(({ value }) => value.text)
}

/** Reads pages of `count` records until there are no more. */
async function allPages(bench: ConsoleHarness, wish, count: number) {
  const rows = []
  for (let next = {}; ;) {
    const page = await bench.sendRequest('records', { ...wish, ...next, count })
    rows.push(...page.rows)
    next = { next: page.next }
    if (page.isAll) return rows
    expect(page.rows.length).toBeGreaterThan(0)
  }
}

/**
 * Reference merge, which repeatedly takes the oldest (or newest) of the partitions' next records.
 */
function merged(partitions, isNewest: boolean) {
  const lanes = partitions.map((records) => (isNewest ? records.toReversed() : [...records]))
  const result = []
  for (;;) {
    const heads = lanes.flatMap((lane, partition) => (lane.length > 0 ? [{ lane, partition }] : []))
    if (heads.length === 0) return result
    const sign = isNewest ? -1 : 1
    heads.sort((one, other) => {
      const byTime = sign * (one.lane[0].timestamp - other.lane[0].timestamp)
      return byTime || one.partition - other.partition
    })
    result.push(heads[0].lane.shift())
  }
}

fullTest(
  'pages of any size return every record once, merged by time, for any batch layout',
  async () => {
    const bench = await ConsoleHarness.start()
    await bench.create('t', 3)
    const random = seededRandom(7)
    const below = (limit: number) => Math.floor(random.float() * limit)
    const partitions = [[], [], []]
    for (let n = 0; n < 40; n++) {
      const partition = below(3)
      // Producer clocks differ, so timestamps can go backwards within a partition.
      const lot = Array.from({ length: 1 + below(9) }, (_, i) => {
        const timestamp = 1_000_000 + n * 100 + below(400)
        return { ...record(`${partition} ${n} ${i}`, { partition }), timestamp }
      })
      await bench.produce('t', lot, below(2) === 0 ? {} : gzip())
      partitions[partition].push(...lot)
    }
    for (const [at, count] of [
      ['newest', 7],
      ['newest', 1000],
      ['oldest', 13],
    ] as const) {
      const rows = await allPages(bench, { topic: 't', partitions: null, place: { at } }, count)
      const expected = merged(partitions, at === 'newest').map(({ value }) => value.toString())
      expect(textsOf(rows)).toEqual(expected)
    }
  },
)

function gzip() {
  return { compression: 'gzip', codecs: new Codecs() } as const
}

test('lists records from an offset or a timestamp, optionally in one partition', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 2)
  const all = Array.from({ length: 20 }, (_, n) => {
    return record(`${n}`, { partition: n % 2, timestamp: 1000 * (n + 1) })
  })
  await bench.produce('t', all)
  const send = (place, partitions = null) => {
    return bench.sendRequest('records', { topic: 't', partitions, place, count: 3 })
  }
  expect(textsOf((await send({ at: 'offset', offset: 4 })).rows)).toEqual(['8', '9', '10'])
  expect(textsOf((await send({ at: 'offset', offset: 4 }, [1])).rows)).toEqual(['9', '11', '13'])
  expect(textsOf((await send({ at: 'time', time: 9500 })).rows)).toEqual(['9', '10', '11'])
  expect((await send({ at: 'time', time: 1e9 })).rows).toEqual([])
  expect((await send({ at: 'offset', offset: 1e9 })).isAll).toBe(true)
  await expect(send({ at: 'newest' }, [2])).rejects.toThrow(
    't has no partition 2: expected 0 to 1.',
  )
})

test('shows the transaction outcome of each transactional record', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 1)
  const link = bench.broker.link()
  const [one, other, late] = ['one', 'other', 'late'].map((id) => new TxnProducer(link, id))
  one.findCoordinator()
  for (const producer of [one, other, late]) expect(producer.init()).toBe('NONE')
  const write = (producer: TxnProducer, value: string) => {
    producer.add('t')
    expect(producer.produce('t', [value])).toBe('NONE')
  }
  write(one, 'committed')
  one.end(true)
  write(one, 'aborted')
  one.end(false)
  await bench.run(bench.around.client())
  write(other, 'open')
  write(late, 'waiting')
  late.end(true)
  await bench.produce('t', [record('plain')])
  const { rows } = await bench.sendRequest('records', { topic: 't', ...NEWEST, count: 10 })
  expect(rows.map((row) => [row.value.text, row.transaction])).toEqual([
    ['plain', 'waiting'],
    ['waiting', 'waiting'],
    ['open', 'open'],
    ['aborted', 'aborted'],
    ['committed', 'committed'],
  ])
  const all = { topic: 't', partitions: null }
  const lines = await bench.lines('search', { ...all, expression: 'offset >= 0' })
  expect(lines.flatMap((line) => line.rows).toReversed()).toEqual(rows)
  const live = streamLiveRecords(
    bench.around,
    { topic: 't', from: { 0: 0 } },
    new AbortController().signal,
  )
  await bench.run(live.next())
  expect((await bench.run(live.next())).value.rows.toReversed()).toEqual(rows)
  await bench.run(live.return(undefined))
  const file = exportRecords(bench.around, { ...all, format: 'jsonl' })
  expect(JSON.parse((await bench.run(file.next())).value).value).toBe('committed')
  expect((await bench.run(file.next())).done).toBe(true)
  other.end(false)
  const offsets = rows.map(({ offset }) => offset).slice(1, 3)
  const settled = await bench.sendRequest('outcomes', { topic: 't', partition: 0, offsets })
  expect(settled.map(({ transaction }) => transaction)).toEqual(['aborted', 'committed'])
})

test('truncates a large record in the list, and returns it in full on request', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 1)
  const text = `${'é'.repeat(400_000)}end`
  const bytes = Buffer.from([0xff, 0x00, 0x80])
  await bench.produce('t', [record(text), { key: bytes, value: bytes }, record(null)])
  const { rows } = await bench.sendRequest('records', { topic: 't', ...NEWEST, count: 10 })
  expect(rows.map(({ value }) => value)).toEqual([
    null,
    { text: 'ff0080', bytes: 3, isBinary: true },
    { text: 'é'.repeat(512), bytes: 800_003, isCut: true },
  ])
  const place = { topic: 't', partition: 0 }
  expect((await bench.sendRequest('record', { ...place, offset: 0 })).value).toEqual({ text })
  expect((await bench.sendRequest('record', { ...place, offset: 1 })).key).toEqual({
    base64: '/wCA',
  })
  await expect(bench.sendRequest('record', { ...place, offset: 3 })).rejects.toThrow(
    'There is no record',
  )
})

test('deleted records are not shown and cause no error', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 2)
  await bench.produce('t', [record('old', { partition: 0 }), record('old', { partition: 1 })])
  const first = await bench.sendRequest('records', { topic: 't', ...NEWEST, count: 1 })
  await bench.sendRequest('emptyTopic', { topic: 't' })
  expect((await bench.sendRequest('records', { topic: 't', ...NEWEST, count: 9 })).rows).toEqual([])
  const rest = await bench.sendRequest('records', {
    topic: 't',
    ...NEWEST,
    next: first.next,
    count: 9,
  })
  expect(rest).toMatchObject({ rows: [], isAll: true })
  await bench.produce('t', [record('new', { partition: 0 })])
  const rows = await allPages(bench, { topic: 't', ...NEWEST }, 2)
  expect(rows).toMatchObject([{ offset: 1, value: { text: 'new' } }])
})

/** Partition 0 gets records with these timestamps, and partition 1 gets records from yesterday. */
async function withWrongClock(times: (now: number) => number[]) {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 2, { 'message.timestamp.after.max.ms': `${2 ** 50}` })
  const now = bench.broker.clock.now()
  for (const [partition, all] of [times(now), run(now - 86_400_000, 20)].entries()) {
    await bench.produce(
      't',
      all.map((timestamp) => record(`${partition}`, { partition, timestamp })),
    )
  }
  return bench
}

function run(from: number, length: number): number[] {
  return Array.from({ length }, (_, n) => from - length + n)
}

sampledTest(3).each([
  ['one record from 1970 after the new ones', (now) => [...run(now, 50), 5]],
  ['one record from 1970 among the new ones', (now) => [...run(now - 50, 25), 5, ...run(now, 25)]],
  ['many records from 1970 after the new ones', (now) => [...run(now, 50), ...run(500, 200)]],
])('newest-first order lists every record despite %s', async (_, times) => {
  const bench = await withWrongClock(times)
  for (const count of [7, 1000]) {
    const rows = await allPages(bench, { topic: 't', ...NEWEST }, count)
    expect(textsOf(rows).join('')).toBe('0'.repeat(times(0).length) + '1'.repeat(20))
  }
})

test('a record with a future timestamp does not disturb the order of the others', async () => {
  const [old, future] = [(now) => run(now - 2 * 86_400_000, 10), 4_000_000_000_000]
  const bench = await withWrongClock((now) => [...old(now), future, ...old(now + 10)])
  const [zeros, ones] = ['0'.repeat(21), '1'.repeat(20)]
  for (const [at, order] of [
    ['oldest', zeros + ones],
    ['newest', ones + zeros],
  ]) {
    const rows = await allPages(bench, { topic: 't', partitions: null, place: { at } }, 7)
    expect(textsOf(rows).join('')).toBe(order)
  }
})

test.each([
  ['0000000000000005', true],
  ['00000041', true],
  ['0805', true],
  ['610962', false],
  ['383d4649582e342e320133353d4401', false],
])('whether the bytes %s are shown as hex: %s', (hex, isHex) => {
  const bytes = Buffer.from(hex, 'hex')
  expect(previewOf(bytes).text).toBe(isHex ? hex : bytes.toString())
})

test.each([
  ['0000000000000371', 'int64 881'],
  ['7fffffffffffffff', 'int64 9223372036854775807'],
  ['ffffffff', 'int32 -1'],
  ['000001', undefined],
])('the binary content %s is read as %s', (hex, text) => {
  expect(integerText(Buffer.from(hex, 'hex'))).toBe(text)
})

test('a copy hashes keys again only if the partition count differs', async () => {
  const bench = await ConsoleHarness.start()
  const keyed = ['anna', 'ben', 'clara', 'dan'].map((key) => record('v', { key: Buffer.from(key) }))
  const placesIn = async (topic) => {
    const { rows } = await bench.sendRequest('records', { topic, ...NEWEST, count: 10 })
    return Object.fromEntries(rows.map(({ key, partition }) => [key!.text, partition]))
  }
  for (const [topic, count] of Object.entries({ t: 2, same: 2, wide: 6, direct: 6 }))
    await bench.create(topic, count)
  await bench.produce(
    't',
    keyed.map((one) => ({ ...one, partition: 1 })),
  )
  await bench.produce('direct', keyed)
  for (const to of ['same', 'wide'])
    await bench.lines('copyRecords', { from: 't', to, partitioner: 'murmur2' })
  expect(await placesIn('same')).toEqual({ anna: 1, ben: 1, clara: 1, dan: 1 })
  expect(await placesIn('wide')).toEqual(await placesIn('direct'))
})

test.each(PARTITIONERS)('a copy into more partitions keeps the hash %s', async (hash) => {
  const bench = await ConsoleHarness.start()
  const keys = Array.from({ length: 30 }, (_, n) => `customer-${n}`)
  const placeOf = (key, count) => partitionOfKey(Buffer.from(key), count, hash)
  await bench.create('t', 3)
  await bench.create('wide', 7)
  await bench.produce(
    't',
    keys.map((key) => record('v', { key: Buffer.from(key), partition: placeOf(key, 3) })),
  )
  await bench.lines('copyRecords', { from: 't', to: 'wide' })
  const { rows } = await bench.sendRequest('records', { topic: 'wide', ...NEWEST, count: 50 })
  expect(new Map(rows.map(({ key, partition }) => [key!.text, partition]))).toEqual(
    new Map(keys.map((key) => [key, placeOf(key, 7)])),
  )
})

test.each([
  ['rising', (n: number) => n],
  ['equal', () => 0],
  ['falling', (n: number) => -n],
])('a live burst with %s timestamps keeps the end of each partition', async (_, timeOf) => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 3)
  const now = bench.broker.clock.now()
  const burst = Array.from({ length: 3600 }, (__, n) =>
    record(`${n}`, { partition: n % 3, timestamp: now + timeOf(n < 3 ? 0 : n) }),
  )
  await bench.produce('t', burst)
  const request = { topic: 't', from: { 0: 0, 1: 0, 2: 0 } }
  const live = streamLiveRecords(bench.around, request, new AbortController().signal)
  await bench.run(live.next())
  const { rows, skipped, next } = (await bench.run(live.next())).value
  await bench.run(live.return(undefined))
  expect([rows.length, skipped, next]).toEqual([2000, 1600, { 0: 1200, 1: 1200, 2: 1200 }])
  expect(Math.min(...rows.map(({ offset }) => offset))).toBe(533)
})

test('an export and a search start at an offset, which may be outside the log', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 1)
  await bench.produce('t', [record('a0'), record('a1'), record('a2')])
  for (const [fromOffset, expected] of [
    [1, ['a1', 'a2']],
    [9, []],
  ] as const) {
    const request = { topic: 't', partitions: [0], fromOffset }
    const file = exportRecords(bench.around, { ...request, format: 'jsonl' })
    expect(((await bench.run(file.next())).value ?? '').match(/a\d/g) ?? []).toEqual(expected)
    await bench.run(file.return(undefined))
    const lines = await bench.lines('search', { ...request, text: 'a' })
    expect(textsOf(lines.flatMap(({ rows }) => rows)).sort()).toEqual(expected)
  }
})
