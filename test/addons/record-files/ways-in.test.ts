// Seeds, `samsa produce` and the console's import read every file alike, however it is split.
import * as fc from 'fast-check'
import { beforeEach, expect, test } from 'vitest'
import { ConsoleHarness } from '../console/console-harness.ts'
import { lines } from '../seed/harness.ts'
import { readEveryWay } from './ways-in.ts'
import { sampledTest } from '../../support/full-test.ts'
import { sampleSize } from '../../support/sample.ts'

let harness: ConsoleHarness

beforeEach(async () => {
  harness = await ConsoleHarness.start()
})

async function read(content: string | Buffer, form = {}, chunkBytes = 7) {
  const { seed, produce, page } = await readEveryWay(
    harness,
    Buffer.from(content),
    form,
    chunkBytes,
  )
  expect({ produce, page }).toEqual({ produce: seed, page: seed })
  return seed
}

const csv = (rows) =>
  rows
    .map((row) => `${row.map((cell) => `"${`${cell}`.replaceAll('"', '""')}"`).join()}\r\n`)
    .join('')
const listed = (headers) => headers.map(([key, value]) => ({ key, value }))
const iso = (time) => new Date(time).toISOString()
const TOOLS = {
  samsa: (record) => ({ ...record, offset: 1 }),
  kcat: ({ partition, timestamp: ts, headers, key, value: payload }) => {
    return {
      topic: 't',
      partition,
      offset: 1,
      tstype: 'create',
      ts,
      headers: headers.flat(),
      key,
      payload,
    }
  },
  rpk: (record) => ({ ...record, topic: 't', offset: 1, headers: listed(record.headers) }),
  kaf: ({ value, ...rest }) => ({
    ...rest,
    offset: 1,
    payload: value,
    timestamp: iso(rest.timestamp),
  }),
  kafkaUi: ({ key: Key, value: Value, partition: Partition, timestamp, headers }) => {
    return {
      Key,
      Value,
      Partition,
      Offset: 1,
      Timestamp: iso(timestamp),
      Headers: Object.fromEntries(headers),
    }
  },
  cloud: (record) => ({ ...TOOLS.rpk(record), timestampType: 'CREATE_TIME', exceededFields: null }),
  akhq: (record) => ({
    ...TOOLS.rpk(record),
    topic: { name: 't' },
    timestamp: iso(record.timestamp),
    exceptions: [],
    truncated: false,
  }),
}
const WRITERS = [
  ...Object.values(TOOLS).flatMap((tool) => [
    (records) => lines(records.map(tool)),
    (records) => JSON.stringify(records.map(tool), null, 1),
  ]),
  ...[TOOLS.samsa, TOOLS.cloud].map((tool) => (records) => {
    const items = records
      .map(tool)
      .map((item) => ({ ...item, headers: JSON.stringify(item.headers) }))
    return csv([Object.keys(items[0]), ...items.map(Object.values)])
  }),
]
const text = fc
  .string({ unit: fc.constantFrom(...'a1 ,;"\\\n{]é€'.split(''), '😀'), maxLength: 6 })
  .map((each) => `x${each}`)
const record = fc.record({
  key: text,
  value: text,
  headers: fc.tuple(fc.tuple(text, text)),
  partition: fc.nat(8),
  timestamp: fc.integer({ min: 1.6e12, max: 1.65e12 }),
})
const dump = fc
  .tuple(
    fc.array(record, { minLength: 1, maxLength: 4 }),
    fc.constantFrom(...WRITERS),
    fc.constantFrom(
      ['', 'utf8'] as const,
      ['\uFEFF', 'utf8'] as const,
      ['\uFEFF', 'utf16le'] as const,
    ),
  )
  .map(([records, write, [mark, encoding]]) => {
    const encode = (all) => Buffer.from(mark + write(all), encoding)
    return { records, encode, bytes: encode(records) }
  })
const chunkBytes = fc.integer({ min: 3, max: 300 })
const RUNS = { seed: 1, numRuns: sampleSize(150) }
const [RECORD] = await fc.sample(record, { seed: 1, numRuns: 1 })

test('restores the records of every dump', async () => {
  await fc.assert(
    fc.property(dump, chunkBytes, async ({ records, bytes }, size) => {
      expect(await read(bytes, {}, size)).toMatchObject({ records })
    }),
    RUNS,
  )
})

test.each(['utf-16le', 'utf-16be'])(
  'reads %s without a mark only if it is declared',
  async (encoding) => {
    const bytes = Buffer.from('{"value":"é"}\n', 'utf16le')
    if (encoding === 'utf-16be') bytes.swap16()
    expect((await read(bytes, {}, 100)).error).toContain('UTF-16 without a byte order mark')
    expect(await read(bytes, { encoding }, 100)).toMatchObject({ records: [{ value: 'é' }] })
    const other = encoding === 'utf-16be' ? 'utf-16le' : 'utf-16be'
    expect((await read(bytes, { encoding: other }, 100)).error).toContain(`but is ${encoding}`)
  },
)

test('restores a dump that is longer than the sample from which its layout is detected', async () => {
  await fc.assert(
    fc.property(dump, chunkBytes, async ({ records, encode }, size) => {
      const long = [...records, { ...RECORD, value: '€'.repeat(33_000) }, ...records]
      expect(await read(encode(long), {}, 1000 + size * 250)).toMatchObject({ records: long })
    }),
    { ...RUNS, numRuns: sampleSize(20) },
  )
})

test('agrees on the records, notices or error of a damaged or misdeclared file', async () => {
  const format = fc.constantFrom('records', 'values', 'table', 'lines', 'kcat', 'rpk')
  await fc.assert(
    fc.property(dump, format, fc.nat(400), chunkBytes, async ({ bytes }, name, cut, size) => {
      await read(bytes.subarray(0, Math.max(4, bytes.length - cut)), { format: name }, size)
    }),
    RUNS,
  )
})

sampledTest(8).each(WRITERS)('warns if a dump is stored whole (%#)', async (write) => {
  const content = write([RECORD])
  for (const format of ['lines', content[0] === '"' ? 'table' : 'values']) {
    const { records, notices } = await read(content, { format })
    expect(records[0].key).toBeNull()
    expect(notices).toEqual([expect.stringContaining('looks like a dump')])
  }
})

test('names the extra fields of a download once, and rejects shortened or mistyped records', async () => {
  const item = TOOLS.cloud(RECORD)
  expect((await read(lines([item, item]))).notices).toEqual([
    'Line 1: Ignoring fields that are not part of a record: "timestampType", "exceededFields".',
  ])
  for (const mark of [{ truncated: true }, { exceededFields: ['value'] }]) {
    expect((await read(lines([item, { ...item, ...mark }]))).error).toMatch(/^Line 2.*only a part/)
  }
  expect((await read(lines([{ ...TOOLS.samsa(RECORD), kye: 1 }]))).error).toContain('Unknown field')
  expect((await read(lines([{ ...item, value: undefined, body: 1 }]))).error).toContain(
    'no "value"',
  )
})

test('reads joined CSV files like the separate files, in any order of columns', async () => {
  const columns = fc.shuffledSubarray(['key', 'value', 'partition'], { minLength: 3 })
  const files = fc.array(fc.tuple(fc.constantFrom('', '\uFEFF'), columns, record), { minLength: 2 })
  await fc.assert(
    fc.property(files, chunkBytes, async (parts, size) => {
      const content = parts
        .map(([mark, names, row]) => mark + csv([names, names.map((name) => row[name])]))
        .join('')
      const rows = parts.map(([, , { key, value }]) => ({ key, value }))
      expect((await read(content, {}, size)).records).toMatchObject(rows)
      const { records } = await read(content, { format: 'table', extraRows: 'skip' }, size)
      expect(records.map(({ value }) => JSON.parse(value))).toMatchObject(rows)
    }),
    { ...RUNS, numRuns: sampleSize(40) },
  )
})

test.each([
  ['id,name\n1,a\nName,ID\nb,2', /Line 3: This row may be the header/],
  ['id,name\n1,a\n\uFEFFName,ID\nb,2', /new header row.*"id":"2","name":"b"/],
  ['id,name\n1,a\n\uFEFFname,id\nb\n', /Line 4.*only 1 of 2 cells/],
  ['id,name\n1,a\n\uFEFFid,city\n2,b', /Line 3: Another file starts here/],
  ['id,name,age\n1,a,3\nid,name,city\n2,b,c', /Line 3: This row may be the header/],
  ['id\n1\nid\n2', /Line 3: This row may be the header/],
  ['id\n1\n\uFEFFid\n2', /^{"id":"1"},{"id":"2"}$/],
  ['name,type\nname,string', /^{"name":"name","type":"string"}$/],
])('never misreads a second header in silence: %j', async (content, expected) => {
  const { error, notices, records } = await read(content, { format: 'table' })
  expect(error ?? [...notices, ...records.map(({ value }) => value)].join()).toMatch(expected)
})

test.each([
  [
    '"headers":[{"key":"a","value":"1"},{"name":"a"}]',
    {
      headers: [
        ['a', '1'],
        ['a', null],
      ],
    },
  ],
  [
    '"headers":{"a":{"n":12345678901234567890}}',
    { headers: [['a', '{"n":12345678901234567890}']] },
  ],
  ['"partition":"2","headers":{"a":1.10}', { partition: 2, headers: [['a', '1.10']] }],
  ['"partition":"","headers":""', { partition: null, headers: [] }],
])('accepts %s in JSON, as in a CSV cell', async (members, expected) => {
  const { records } = await read(`{"key":{"base64":"aw=="},"value":[1.10],${members}}`)
  expect(records).toMatchObject([{ key: 'k', value: '[1.10]', ...expected }])
})

test.each([
  '"partition":"x"',
  '"partition":"2147483648"',
  '"headers":[{"key":"a","val":"1"}]',
  '"headers":[["a","1","2"]]',
  '"headers":[{"key":"a","value":{"base64":"%"}}]',
])('rejects %s', async (members) => {
  expect((await read(`{"value":1,${members}}`)).error).toMatch(/^Line 1: Invalid value/)
})

test.each([
  ['1609634600.123000000', 1_609_634_600_123],
  ['1609634600.000000000', 1_609_634_600_000],
  ['1609634600.1', 1_609_634_600_100],
  ['1609634600123', 1_609_634_600_123],
  ['-1.999000000', 0],
])("reads the timestamp %s in AKHQ's download of a topic", async (written, timestamp) => {
  const { records } = await read(
    `[{"partition":0,"offset":1,"timestamp":${written},"keySchemaId":null,"valueSchemaId":null,` +
      '"headers":[],"key":"k","value":"v"}]',
  )
  expect(records).toMatchObject([{ timestamp }])
})

test("keeps the header values of Confluent's downloads, in JSON and in CSV", async () => {
  const headers = [
    { key: 'a', stringValue: '1' },
    { key: 'b', stringValue: null },
    { key: 'c', value: '3' },
  ]
  const item = { ...TOOLS.cloud(RECORD), headers, exceededFields: '' }
  const row = Object.values({ ...item, headers: JSON.stringify(headers) })
  for (const content of [lines([item]), csv([Object.keys(item), row])]) {
    const { records } = await read(content)
    expect(Object.fromEntries(records[0].headers)).toEqual({ a: '1', b: null, c: '3' })
  }
})

test('rejects a header of a download whose value has an unknown name', async () => {
  const item = { ...TOOLS.cloud(RECORD), headers: [{ key: 'a', bytes: 'MQ==' }] }
  expect((await read(lines([item]))).error).toMatch(/^Line 1.*the header "a" has no "value"/)
})

test('warns once if a download has headers without names and values', async () => {
  const item = { ...TOOLS.akhq(RECORD), headers: [{}, {}] }
  const { records, notices } = await read(lines([item, item]))
  expect(records).toMatchObject([{ value: RECORD.value, headers: [] }, { headers: [] }])
  expect(notices.filter((notice) => notice.includes('headers are missing'))).toHaveLength(1)
})
