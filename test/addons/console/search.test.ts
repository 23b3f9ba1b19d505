import { expect, test } from 'vitest'
import { Codecs } from '../../../protocol/records/index.ts'
import { ConsoleHarness, record } from './console-harness.ts'

async function found(bench: ConsoleHarness, wish) {
  const lines = await bench.lines('search', { topic: 't', partitions: null, ...wish })
  const last = lines.at(-1)
  expect(last).toMatchObject({ isDone: true, done: last.total })
  const rows = lines.flatMap((line) => line.rows)
  const sorted = rows.toSorted((one, other) => one.timestamp - other.timestamp)
  return { ...last, texts: sorted.map(({ value }) => value?.text ?? null) }
}

async function withRecords(records, options = {}) {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 2)
  const timed = records.map((each, i) => ({ timestamp: 1000 + i, ...each }))
  await bench.produce('t', timed, options)
  return bench
}

test.each([{}, { compression: 'lz4', codecs: new Codecs() }] as const)(
  'finds text in key, value and headers, ignoring case (%s)',
  async (options) => {
    const headers = [{ key: 'Trace', value: Buffer.from('x-42') }]
    const bench = await withRecords(
      [
        record('an ORDER-7 here'),
        record('nothing'),
        record('by key', { key: Buffer.from('order-7') }),
        record(null, { headers }),
        record('order-', { key: Buffer.from('7') }),
      ],
      options,
    )
    expect((await found(bench, { text: 'Order-7' })).texts).toEqual(['an ORDER-7 here', 'by key'])
    expect((await found(bench, { text: 'X-42' })).texts).toEqual([null])
    expect((await found(bench, { text: 'trace' })).found).toBe(1)
    expect(await found(bench, { text: 'order-8' })).toMatchObject({ found: 0, total: 5 })
  },
)

test('finds text in JSON regardless of escapes and spacing', async () => {
  const bench = await withRecords([
    record(String.raw`{"city":"M\u00fcnchen","at":"https:\/\/x.org"}`),
    record('{"city": "MÜNCHEN", "at": "https://x.org"}'),
    record('{"city":"Munich"}'),
    record('a+b [c] $1'),
  ])
  expect((await found(bench, { text: 'münchen' })).found).toBe(2)
  expect((await found(bench, { text: 'https://x.org' })).found).toBe(2)
  expect((await found(bench, { text: '"city": "m' })).found).toBe(3)
  expect((await found(bench, { text: 'a+b [c] $1' })).found).toBe(1)
  expect((await found(bench, { text: '.' })).found).toBe(2)
})

test('an expression finds matching records, and reports fields that no record has', async () => {
  const orders = Array.from({ length: 50 }, (_, n) => {
    return record(JSON.stringify({ n, tags: n % 2 ? ['odd'] : [] }), { key: Buffer.from(`k${n}`) })
  })
  const bench = await withRecords([...orders, record('no JSON'), record(null)])
  const expression = "value.n > 45 && key.startsWith('k') && value.tags.some(t => t == 'odd')"
  expect((await found(bench, { expression })).texts).toEqual([
    '{"n":47,"tags":["odd"]}',
    '{"n":49,"tags":["odd"]}',
  ])
  expect(await found(bench, { expression: 'value.amout > 1' })).toMatchObject({
    found: 0,
    unknown: ['value.amout'],
    doubts: ['1 record had a value that could not be parsed as a JSON object.'],
  })
  expect((await found(bench, { expression: 'value === null' })).found).toBe(1)
  await expect(found(bench, { expression: 'amount > 1' })).rejects.toThrow('try value.amount')
})

test('matches a 64-bit id exactly', async () => {
  const ids = ['9007199254740992', '9007199254740993', '9007199254740994']
  const bench = await withRecords(ids.map((id) => record(`{"id":${id}}`)))
  const { texts } = await found(bench, { expression: `value.id == ${ids[1]}` })
  expect(texts).toEqual([`{"id":${ids[1]}}`])
})

test('counts all matches of a common word, and keeps the newest', async () => {
  const bench = await withRecords(Array.from({ length: 2500 }, (_, n) => record(`word ${n}`)))
  const { found: count, texts } = await found(bench, { text: 'word' })
  expect(count).toBe(2500)
  expect(texts.slice(-1000)).toEqual(Array.from({ length: 1000 }, (_, n) => `word ${n + 1500}`))
})

test('limits a search by time and by partition', async () => {
  const bench = await withRecords(
    Array.from({ length: 10 }, (_, n) => record(`a ${n}`, { partition: n % 2 })),
  )
  expect((await found(bench, { text: 'a', since: 1007 })).texts).toEqual(['a 7', 'a 8', 'a 9'])
  expect((await found(bench, { text: 'a', until: 1002 })).texts).toEqual(['a 0', 'a 1'])
  expect((await found(bench, { text: 'a', partitions: [1], since: 1007 })).found).toBe(2)
})

test('times in an expression use the requested time zone unless they specify one', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 1, { 'message.timestamp.after.max.ms': `${2 ** 50}` })
  const times = ['2024-07-21T21:00Z', '2024-12-21T21:00Z', '2024-12-21T22:00Z']
  await bench.produce(
    't',
    times.map((time) => record(time, { timestamp: Date.parse(time) })),
  )
  const found = async (expression: string, zone?: string) => {
    const wish = { topic: 't', partitions: null, expression, ...(zone && { zone }) }
    const rows = (await bench.lines('search', wish)).flatMap((line) => line.rows)
    return rows.map(({ offset }) => offset).toSorted((one, other) => one - other)
  }
  const zone = 'America/New_York'
  expect(await found("time >= '2024-12-21T16:30'", zone)).toEqual([2])
  expect(await found("'2024-12-21 16:30' > time", zone)).toEqual([0, 1])
  expect(await found("time.includes('T17:00')", zone)).toEqual([0, 2])
  expect(await found("time >= '2024-12-21T21:30Z'", zone)).toEqual([2])
  expect(await found('time == value', zone)).toEqual([0, 1, 2])
  expect(await found("time == '2024-12-21 16:00:00'", zone)).toEqual([1])
  expect(await found("time < '2024-12-21T22:30+01:00'")).toEqual([0, 1])
  expect(await found("time >= '2024-12-21T16:30'")).toEqual([1, 2])
  expect(await found("time.endsWith('22:00:00.000Z')")).toEqual([2])
  await expect(found("time > '16:30'", zone)).rejects.toThrow('a time must start with the date')
  await expect(found('time', 'Nowhere')).rejects.toThrow("Unknown time zone 'Nowhere'")
})
