// Record files in other formats than Samsa's own, inline records, and other spellings of seed.yaml.
import { expect, test } from 'vitest'
import type { RecordForm } from '../../../src/addons/record-files/form.ts'
import { fileReader } from '../../../src/addons/record-files/record-file.ts'
import { AVRO_FILES } from './avro-files.ts'
import { avro, type Files, load, startTarget, text } from './harness.ts'

function seedOf(
  options: string,
  content: string | Buffer,
  more: Files = {},
  warnings: string[] = [],
) {
  const { 'seed.yaml': rest = '', ...files } = more
  const manifest = `topics:\n  t:\n    partitions: 3\n    records: { file: data, ${options} }\n${rest}`
  return load({ 'seed.yaml': manifest, data: content, ...files }, {}, warnings)
}

async function recordsOf(...given: Parameters<typeof seedOf>) {
  return (await seedOf(...given)).topics[0].data.records
}

async function pairsOf(...given: Parameters<typeof seedOf>) {
  return (await recordsOf(...given)).map(({ key, value }) => [text(key), text(value)])
}

test.each([
  '{"id":12345678901234567890,"price":1.10}\n\n{"id":"b","value":null}\n',
  '[\r\n {\r\n "id": 12345678901234567890,\r\n "price": 1.10 },\r\n {"id":"b","value":null}]',
])('reads JSON items as values and keeps their digits (%#)', async (content) => {
  expect(await pairsOf('format: values, keyField: id', content)).toEqual([
    ['12345678901234567890', '{"id":12345678901234567890,"price":1.10}'],
    ['b', '{"id":"b","value":null}'],
  ])
})

test('reads nested fields, and lines that are arrays', async () => {
  const options = 'format: values, keyField: a.id, timestampField: a.at, timestampUnit: s'
  const [record] = await recordsOf(options, '{"a": {"id": "k", "at": 1700000000.1239}}')
  expect([text(record.key), record.timestamp]).toEqual(['k', 1_700_000_000_123])
  expect(await pairsOf('format: values', '[1, 2]\n[3]\n')).toEqual([
    [null, '[1, 2]'],
    [null, '[3]'],
  ])
})

const TABLE = 'format: table, keyField: id, numbers: price, booleans: [ok]'

test.each([
  ['', 'id,name,price,ok\n007,"é, €",12.50,true\n8,,,0\n'],
  ['', 'id, name, price, ok\r007, "é, €", 12.50, yes\r8, , , no'],
  [
    '',
    Buffer.from('\uFEFFid\tname\tprice\tok\r\n007\té, €\t+012.50\tY\r\n8\t\t\tN\r\n', 'utf16le'),
  ],
  [
    'decimal: ","',
    'Sales, May;;;\r\n;;;\r\nid;name;price;ok;\r\n007;é, €;12,50;TRUE;\r\n;;;\r\n8;;;FALSE;',
  ],
  [
    'encoding: windows-1252',
    Buffer.from('sep=|\nid|name|price|ok\n007|\xe9, \x80|12.50|1\n8|||0', 'latin1'),
  ],
  ['columns: [id, name, price, ok]', '007,"é, €",12.50,true\n8,"","",false'],
  ['headerLine: 2', 'a,b\nid,name,price,ok\n007,"é, €",12.50,t\nid,name,price,ok\n8,,,f'],
])('reads the same table with "%s" (%#)', async (options, content) => {
  expect(await pairsOf(`${TABLE}, ${options}`, content)).toEqual([
    ['007', '{"id":"007","name":"é, €","price":12.50,"ok":true}'],
    ['8', '{"id":"8","name":"","price":null,"ok":false}'],
  ])
})

test.each([
  [
    's.avsc',
    avro('R', [
      { name: 'zip', type: 'string' },
      { name: 'n', type: 'long' },
      { name: 'ok', type: 'boolean' },
      { name: 'x', type: ['null', 'int'] },
    ]),
    '\x06007\x0a\x01\x00',
  ],
  [
    's.proto',
    'syntax = "proto3"; message R { string zip = 1; int64 n = 2; bool ok = 3; int32 x = 4; }',
    '\x00\x0a\x03007\x10\x05\x18\x01',
  ],
  [
    's.json',
    '{"properties":{"n":{"type":"integer"},"ok":{"type":"boolean"},"x":{"type":["null","number"]}}}',
    '{"zip":"007","n":5,"ok":true,"x":null}',
  ],
])('takes the types of the columns from %s', async (name, schema, encoded) => {
  const more = { 'seed.yaml': `schemas: {t-value: ${name}}`, [name]: schema }
  const pairs = await pairsOf('format: table', 'zip,n,ok,x\n007,5,true,', more)
  expect(pairs).toEqual([[null, `\0\0\0\0\0${encoded}`]])
})

test('reads lines with a key separator', async () => {
  expect(await pairsOf('format: lines, keySeparator: "|"', 'a|b|"c\r\n\r\n|d\re|')).toEqual([
    ['a', 'b|"c'],
    [null, 'd'],
    ['e', ''],
  ])
})

/** As kcat 1.7 prints it: bytes above 127 are not escaped, whether or not they are UTF-8. */
const KCAT = Buffer.from(
  '{"topic":"x","partition":2,"offset":0,"tstype":"create","ts":1700000000000,"broker":1,' +
    '"headers":["h","1","h",null],"key":"\xc3\xa9","payload":"\\u0000\xff\\n"}\n' +
    '{"topic":"x","partition":0,"offset":1,"tstype":"create","ts":1700000000001,"broker":1,' +
    '"key":"\\u00e9","payload":null}\n',
  'latin1',
)

test('recognizes the output of kcat -J and restores its bytes', async () => {
  const [key, headers] = [
    Buffer.from('é'),
    [
      { key: 'h', value: Buffer.from('1') },
      { key: 'h', value: null },
    ],
  ]
  expect(await recordsOf('', KCAT)).toMatchObject([
    { key, value: Buffer.of(0, 255, 10), headers, partition: 2, timestamp: 1_700_000_000_000 },
    { key, value: null, headers: [], partition: 0 },
  ])
  expect((await recordsOf('partition: auto', KCAT))[0].partition).toBeNull()
})

test.each(['', 'format: rpk'])('reads the output of rpk with "%s"', async (options) => {
  const place = { timestamp: 1_700_000_000_000, partition: 1, offset: 0 }
  const dump = [
    { topic: 'x', value: 'a', ...place },
    { topic: 'x', key: 'k', value: 'b?', headers: [{ key: 'h', value: 'v' }], ...place },
    { topic: 'x', key: 'k', ...place },
  ].map((record) => JSON.stringify(record, null, 2).replace('?', '\\ufffd'))
  const warnings: string[] = []
  expect(await recordsOf(options, dump.join('\n'), {}, warnings)).toMatchObject([
    { key: null, value: Buffer.from('a'), partition: 1, timestamp: place.timestamp },
    { headers: [{ key: 'h', value: Buffer.from('v') }] },
    { key: Buffer.from('k'), value: null },
  ])
  expect(warnings).toEqual([expect.stringContaining('data:8: The dump has lost binary data')])
})

const avroFile = (codec: keyof typeof AVRO_FILES) => Buffer.from(AVRO_FILES[codec], 'base64')

test.each(['null', 'deflate', 'snappy', 'zstandard'] as const)(
  'reads Avro with %s',
  async (codec) => {
    const more = { 'seed.yaml': '    valueSchema: null' }
    expect(await pairsOf('keyField: id', avroFile(codec), more)).toEqual([
      ['9007199254740993', '{"id":9007199254740993,"n":"é"}'],
      ['2', '{"id":2,"n":null}'],
    ])
  },
)

test('registers the schema of an Avro file and stores its values unchanged', async () => {
  const target = await startTarget({ schemaRegistry: true })
  const seed = await load({ 'seed.yaml': 'topics: {t: {records: [a, a]}}', a: avroFile('snappy') })
  expect(seed.schemas.map(({ subject }) => subject)).toEqual(['t-value'])
  await target.apply(seed)
  const values = (await target.records('t')).map(({ value }) => Buffer.from(value).toString('hex'))
  expect(values.slice(2)).toEqual(['000000000182808080808080200204c3a9', '00000000010400'])
})

test.each<[string, string | Buffer, string]>([
  ['', '{"id":1}', 'seed.yaml:\n    records:\n      - file: data\n        format: values'],
  ['', 'a|b', 'format: lines\n        keySeparator: "|"'],
  ['', '1::a::b', 'keySeparator: "::"'],
  ['', 'id,first name\n1,a', 'file: data\n        format: table'],
  ['format: values', '1|{"a":1}', 'format: lines\n        keySeparator: "|"'],
  ['format: table', 'a,b,c\n1,2\n3,4', 'headerLine: 1\n        columns: [a, b]'],
  ['format: lines, keySeparator: |', '', 'put quotes around text that starts with a special'],
  ['keyField: a', '', 'requires the format values, table or avro.'],
  [
    '',
    '{"value":1,"partition":3}',
    'the topic has 3 partitions. Set partitions: 4 or more in seed.yaml',
  ],
  ['', 'key,value,price\na,b,1', 'format: table'],
  ['format: table', 'a,b;c\nd,e;f', 'by "," or by ";".\nIf this describes'],
  ['format: table', '1,ann\n2,bob', 'format: table\n        headerLine: 0\nOr:'],
  ['format: table, columns: [a, a]', '1,2', 'Several columns are named'],
  ['format: table', 'a,b\n1,2\n1,2,3\n1,2', 'data:3: Invalid record: the row has 3 cells'],
  ['format: table', '{"a":1,"b":2}', 'format: values'],
  ['format: table, keyField: x', 'a,b\n1,2', 'has no column "x". It has "a", "b".'],
  ['format: table, numbers: b', 'a;b\n1;1,5', 'numbers: [b]\n        decimal: ","'],
  ['format: table, numbers: b', 'a;b\n1;1.234', 'depends on the decimal separator'],
  ['format: table, numbers: b', 'a,b\n1,few', '"few" in the column "b" is not a number'],
  ['format: table, timestampField: b', 'a,b\n1,1700000000', 'timestampUnit: s'],
  ['format: lines', Buffer.from('a\né', 'latin1'), 'data:2: The text is not valid UTF-8'],
  ['format: lines, encoding: latin1', 'é', 'declared as windows-1252, but is UTF-8'],
  ['format: lines, keySeparator: ":"', 'a:b\nc', 'data:2: Invalid record: the line has no key'],
  ['format: values, keyField: id', '{"no":1}', 'the field "id" is missing. The item has "no"'],
  ['format: values', '[\n1\n]\n2', 'data:4: Invalid record: text follows the JSON array'],
  ['format: values', '[\n1,', 'no closing bracket'],
  ['format: csv', '', 'expected table, which reads CSV'],
  ['numbers: a', '', 'numbers: This option requires the format table.'],
  ['', '{"topic":"x","partition":0,"offset":0,"timestamp":1,"headers":[]}', 'has no "value"'],
  ['format: kcat', '{"value":1}', 'expected an object with a "payload" field'],
  ['', '{"topic":"x","value_size":1,"timestamp":1,"partition":0,"offset":0}', '--meta-only'],
  ['', avroFile('bzip2'), 'compressed with bzip2'],
  ['', avroFile('null').subarray(0, -1), 'may be truncated'],
  ['', Buffer.concat([avroFile('null').subarray(0, -1), Buffer.of(0)]), 'is corrupt'],
])('names the cause with "%s" (%#)', async (options, content, message) => {
  await expect(seedOf(options, content)).rejects.toThrow(message)
})

test.each<[RecordForm, string | Buffer]>([
  [{ format: 'table' }, 'a,b\r\n "x""\r\n""é" ,""\r\n1,😀\r\n'],
  [{ format: 'lines' }, 'é\r\n\r\nb\rc'],
  [{ format: 'values' }, '{"a":"é\\""}\r\n{"b":[1]}'],
  [{ format: 'kcat' }, KCAT],
])('reads the same records wherever the input is cut (%j)', (form, content) => {
  const read = (bytes: Buffer, from: number) => {
    const push = fileReader({ name: '', form, maxCharacters: 1e6, warn() {} } as never)
    const single = Array.from(bytes.subarray(from), (byte) => Buffer.of(byte))
    const chunks = [bytes.subarray(0, from), ...single]
    return chunks.flatMap((chunk, i) => [...push(chunk, i === chunks.length - 1)])
  }
  // The layout of a table is detected from its first 64 KiB.
  const start = form.format === 'table' ? `a,b\n${'x'.repeat(70_000)},y\n` : ''
  const bytes = Buffer.concat([Buffer.from(start), Buffer.from(content)])
  const whole = read(bytes, bytes.length)
  expect(whole.filter((record) => 'value' in record).length).toBeGreaterThan(1)
  expect(JSON.stringify(read(bytes, start.length))).toBe(JSON.stringify(whole))
})

test('rejects a last row named Total that would be a tombstone, unless it is in an export', async () => {
  await expect(seedOf('', 'key,value\na,1\nTotal,\n')).rejects.toThrow(
    'data:3: The last row looks like a total',
  )
  expect(await pairsOf('', 'key,value\nTotal,\na,1\n')).toEqual([
    ['Total', null],
    ['a', '1'],
  ])
  expect(await pairsOf('', 'key,value,offset\nTotal,,0\n')).toEqual([['Total', null]])
})

test('reads seed.yml with merge keys, replicas, a partitioner and inline records', async () => {
  const { topics } = await load({
    'seed.yml': `
x-base: &base { partitions: 2, replicas: 3, partitioner: crc32 }
topics:
  t:
    <<: *base
    partitions: 4
    records:
      - key: 007
        value: { price: 1.10, id: 12345678901234567890, text: "1", ok: True, no: no, none: null }
        headers: { n: 1.50, s: 'a",1' }
      - { value: hello, timestamp: -1h }`,
  })
  expect(topics[0]).toMatchObject({ partitions: 4, replicationFactor: 3, partitioner: 'crc32' })
  const [first, second] = topics[0].data.records
  expect([first.key, first.value, ...first.headers.map(({ value }) => value)].map(text)).toEqual([
    '007',
    '{"price":1.10,"id":12345678901234567890,"text":"1","ok":true,"no":"no","none":null}',
    '1.50',
    'a",1',
  ])
  expect([text(second.value), second.timestamp]).toEqual(['hello', -3_600_000])
})

const LEVELS = Array.from(
  { length: 9 },
  (_, i) => `x-${i + 1}: &a${i + 1} [${`*a${i},`.repeat(10)}]`,
)

test.each([
  ['topics: {t: {records: [{vlaue: 1}]}}', 'seed.yaml:1: topics.t.records[0]: The record has no'],
  ['topics: {t: {records: [{value: &a [*a]}]}}', 'nested more than 100 levels'],
  ['topics: {t: {records: [{value: {a:1}}]}}', 'value.a:1: This field has no value. Put a space'],
  ['topics: {t: {records: [{value: {price: 12,50}}]}}', 'value.50: This field has no value'],
  ['topics: {t: {records: [hello]}}', 'For an inline record, write { value: "hello" }.'],
  ['topics: {t: {records: a.csv, format: table}}', 'records: { file: FILE, format: ... }'],
  ['topics: &a {<<: *a}', 'merged into itself'],
  [
    `x-0: &a0 ${'x'.repeat(999)}\n${LEVELS.join('\n')}\ntopics: {t: {records: [{value: *a9}]}}`,
    'limit of 4 MB',
  ],
  [`topics: ${'['.repeat(20_000)}${']'.repeat(20_000)}`, 'nested too deeply'],
])('rejects an invalid or endless seed.yaml (%#)', async (manifest, message) => {
  await expect(load({ 'seed.yaml': manifest })).rejects.toThrow(message)
})

test("partitions keys with the topic's partitioner", async () => {
  const target = await startTarget()
  const topic = 'partitions: 7, partitioner: crc32, records: [{key: "123456789", value: 1}]'
  await target.apply(await load({ 'seed.yaml': `topics: {t: {${topic}}}` }))
  // The standard check value of CRC-32.
  expect((await target.records('t'))[0].partition).toBe(0xcbf43926 % 7)
})

test('reads a table whose rows all omit the last column, once the columns are named', async () => {
  const options = 'format: table, headerLine: 1, columns: [a, b]'
  expect(await pairsOf(options, 'a,b,c\n1,2')).toEqual([[null, '{"a":"1","b":"2"}']])
})

test('reads an inline field with a colon and no value as null', async () => {
  const manifest = 'topics:\n  t:\n    records:\n      - value: {a: , b: }\n      - value:\n'
  const { records } = (await load({ 'seed.yaml': manifest })).topics[0].data
  expect(records.map(({ value }) => text(value))).toEqual(['{"a":null,"b":null}', null])
})

test('explains an unquoted | as a separator', async () => {
  const manifest = 'topics:\n  t:\n    records:\n      file: a\n      keySeparator: |\n'
  await expect(load({ 'seed.yaml': manifest, a: '' })).rejects.toThrow('as in keySeparator: "|"')
})

test("skips kcat's status lines in a dump, and warns about its errors", async () => {
  const record = '{"topic":"t","partition":0,"offset":9,"tstype":"create","ts":5,"payload":"% a"}'
  const dump = `% Auto-selecting Consumer mode\r\n${record}\r\n% ERROR: Local: Broker transport failure\r\n% Reached end of topic t [0] at offset 10`
  const warnings: string[] = []
  expect(await pairsOf('', dump, {}, warnings)).toEqual([[null, '% a']])
  expect(warnings).toEqual([expect.stringMatching(/data:3: .*may be incomplete.*Broker transport/)])
})

test('suggests JSON if the registry would reject the schema of an Avro file', async () => {
  const file = Buffer.from(
    avroFile('null').toString('latin1').replace(' "A", ', '"$.A",'),
    'latin1',
  )
  await expect(seedOf('', file)).rejects.toThrow('set valueSchema: null for the topic')
  expect(await pairsOf('', file, { 'seed.yaml': '    valueSchema: null' })).toHaveLength(2)
})

test.each(['"Heroes" live', ' "a ""b"""  c "d"', '""a""'])(
  'keeps the quotes of the TSV cell %s',
  async (cell) => {
    expect(await pairsOf('format: table', `id\ttitle\n1\t${cell}\n2\t"x\ty" \n`)).toEqual([
      [null, JSON.stringify({ id: '1', title: cell })],
      [null, '{"id":"2","title":"x\\ty"}'],
    ])
    expect(await pairsOf('', `key|value\n${cell}|v\n`)).toEqual([[cell, 'v']])
  },
)

test('does not join TSV rows at an unclosed quote', async () => {
  const content = 'id\ttitle\n1\t"Heroes\n2\t"Low" live\n'
  await expect(seedOf('format: table', content)).rejects.toThrow(/data:2: .*quotes/)
})

test.each([
  ['table, numbers: n', 'ID,N\na,1', '{"ID":"a","N":1}'],
  ['table', 'ID,id\nb,a', '{"ID":"b","id":"a"}'],
  ['values', '{"ID":"a"}', '{"ID":"a"}'],
])(
  'finds a field in another case, unless one matches exactly (%#)',
  async (format, content, value) => {
    expect(await pairsOf(`keyField: id, format: ${format}`, content)).toEqual([['a', value]])
  },
)

test('does not choose between columns that differ only in case', async () => {
  await expect(seedOf('format: table, keyField: id', 'ID,Id\na,b')).rejects.toThrow('no column')
})

test.each(['seed.YAML', 'Seed.yml'])('finds %s and its files as Windows would', async (name) => {
  const files = { [name]: 'topics: {t: {records: data/a.csv}}', 'Data/a.CSV': 'value\nx' }
  expect((await load(files)).topics[0].data.records).toHaveLength(1)
})

test.each([
  ['format: table, timestampField: t', 'id,t\na,1969-12-31T10:00:00Z'],
  ['format: values, timestampField: t, timestampUnit: s', '{"t": -86400.5}'],
  ['', 'value,timestamp\na,24.12.1950'],
])('says that a time before 1970 cannot be stored (%#)', async (options, content) => {
  await expect(seedOf(options, content)).rejects.toThrow('is before 1970')
})

test.each([
  ['format: values', 600_000, 'The record is \\d+ bytes'],
  ['format: values', 1_100_000, 'over 1100000 values'],
  ['', 1_100_000, 'over 1100000 values'],
])('names the inner array of an item that is too large (%#)', async (options, count, reason) => {
  const content = `{"tags":["["],"result":{"data":[${'1,'.repeat(count - 1)}1]}}`
  await expect(seedOf(options, content)).rejects.toThrow(
    new RegExp(`${reason}.*1048588 bytes.*inner array "result.data"`),
  )
})

test('names the limit on the length of a JSON value', () => {
  const form = { format: 'values' } as const
  const read = fileReader({
    name: '',
    form,
    maxCharacters: 9,
    formats: undefined,
    schemaTypes: undefined,
    warn() {},
  })
  expect(() => [...read(Buffer.from('{"a": "0123456789'), false)]).toThrow('limit of 9 characters')
})

test.each([
  ['"1","x|y"\n"2","y|z"', { a: '1', b: 'x|y' }],
  ['"1" x\ty', { a: '"1" x', b: 'y' }],
])('prefers the separator with which the quotes of %j are in place', async (content, first) => {
  expect((await pairsOf('format: table, columns: [a, b]', content))[0][1]).toBe(
    JSON.stringify(first),
  )
})
