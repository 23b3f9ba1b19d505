import { expect, test } from 'vitest'
import { avro, type Files, lines, load, NOW, text } from './harness.ts'

const ORDER = avro('Order', [{ name: 'id', type: 'long' }])

async function recordsOf(name: string, content: string | Buffer) {
  const seed = await load({ 'seed.yaml': `topics:\n  t:\n    records: ${name}\n`, [name]: content })
  return seed.topics[0].data.records
}

test('reads the short and the long form of a topic, and keeps scalars as written', async () => {
  const { topics } = await load({
    'seed.yaml':
      '\uFEFFtopics:\r\n  007: 3\r\n  plain:\r\n  long:\r\n    config:\r\n' +
      '      retention.ms: 9223372036854775807\r\n      cleanup.policy: [compact, delete]\r\n',
  })
  expect(topics.map(({ name, partitions }) => [name, partitions])).toEqual([
    ['007', 3],
    ['plain', 1],
    ['long', 1],
  ])
  expect([...topics[2].config.values()]).toEqual(['9223372036854775807', 'compact,delete'])
})

test.each([
  ['a.jsonl', '{"key":"a","value":"é"}\n{"key":"b","value":null}\n'],
  ['a.jsonl', '\uFEFF{"key":"a","value":"é"}\r\n\r\n{"key":"b","value":null}'],
  ['a.json', '[\n  {"key": "a", "value": "é"},\n  {"key": "b", "value": null}\n]'],
  ['a.csv', 'key,value\na,é\nb,\n'],
  ['a.csv', '\uFEFFOrders of May;\r\n;\r\nKey;Value\r\na;é\r\n;\r\nb;\r\n'],
  ['a.tsv', Buffer.from('\uFEFFkey\tvalue\r\na\té\r\nb\t\r\n', 'utf16le')],
])('reads the same records from %s (%#)', async (name, content) => {
  const records = await recordsOf(name, content)
  expect(records.map(({ key, value }) => [text(key), text(value)])).toEqual([
    ['a', 'é'],
    ['b', null],
  ])
})

test.each([
  ['-2h', -7_200_000, true],
  ['-1d12h', -129_600_000, true],
  ['+30s', 30_000, true],
  ['now', 0, true],
  ['', 0, true],
  ['1700000000000', 1_700_000_000_000, false],
  ['2025-03-01 10:00', Date.UTC(2025, 2, 1, 10), false],
  ['2025-03-01T10:00:00.123456+02:00', Date.UTC(2025, 2, 1, 8, 0, 0, 123), false],
])('reads the timestamp "%s"', async (given, timestamp, isRelative) => {
  const expected = [
    { timestamp, isRelative },
    { timestamp: 5, isRelative: false },
  ]
  const json = lines([
    { value: 'x', timestamp: given },
    { value: 'y', timestamp: 5 },
  ])
  expect(await recordsOf('a.jsonl', json)).toMatchObject(expected)
  expect(await recordsOf('a.csv', `value,timestamp\nx,${given}\ny,5`)).toMatchObject(expected)
})

test('encodes values with the subject of the topic, except bytes and tombstones', async () => {
  const { topics } = await load({
    'seed.yaml': 'topics:\n  t:\n    records: [a.jsonl, b.csv]\nschemas:\n  t-value: o.avsc',
    'o.avsc': ORDER,
    'a.jsonl':
      '{"value":{"id":9007199254740993}}\n{"value":null}\n{"value":{"base64":"AQ=="}}\n' +
      '{"value":"a","valueSchema":null}\n' +
      '{"value":{"id":2},"valueSchema":{"id":77,"type":"AVRO","name":"Order"}}\n',
    'b.csv': 'value\n"{""id"": 1}"',
  })
  expect(
    topics[0].data.records.map(({ value }) => value && Buffer.from(value).toString('hex')),
  ).toEqual(['00000000008280808080808020', null, '01', '61', '000000000004', '000000000002'])
})

const WITH_RECORDS = 'topics:\n  t:\n    records: a.jsonl\n'
const WITH_CSV = 'topics:\n  t:\n    records: a.csv\n'

test.each<[string, Files, string]>([
  ['topic: {}', {}, 'seed.yaml:1: topic: Unknown field. Did you mean topics?'],
  ['topics:\n\ta: 1', {}, 'seed.yaml:2: Invalid YAML: Tabs are not allowed'],
  ['topics:\n  a: 1\n  a: 2', {}, 'seed.yaml:3: Invalid YAML: Map keys must be unique'],
  ['topics:\n  a:\n    partitions: 0', {}, "seed.yaml:3: topics.a.partitions: Invalid value '0'"],
  ['topics:\n  a b: 1', {}, 'seed.yaml:2: topics.a b: Invalid topic name'],
  [
    'topics:\n  a.b: 1\n  a_b: 1',
    {},
    'seed.yaml:3: topics.a_b: This topic name conflicts with the topic a.b',
  ],
  ['topics:\n  a:\n    config: {retention.m: 1}', {}, 'did you mean retention.ms?'],
  [WITH_RECORDS, {}, 'seed.yaml:3: topics.t.records: Cannot read /seed/a.jsonl: no such file.'],
  [WITH_RECORDS, { 'a.jsonl': '{"value":1}\n{"vlaue":1}' }, 'a.jsonl:2: The record has no "value"'],
  [
    WITH_RECORDS,
    { 'a.jsonl': '{"value":1,"partition":1}' },
    'a.jsonl:1: partition: Invalid partition',
  ],
  [
    WITH_RECORDS,
    { 'a.jsonl': '\n{"value":1,"timestamp":"2h"}' },
    'a.jsonl:2: Invalid record: 2h is',
  ],
  [WITH_RECORDS, { 'a.jsonl': '{"value":1,"timestamp":"+2h"}' }, 'a.jsonl:1: timestamp: The time'],
  [WITH_CSV, { 'a.csv': 'value,timestamp\n1,45718' }, 'a.csv:2: timestamp: 45718 looks like a'],
  [WITH_CSV, { 'a.csv': 'value,price\n1,2' }, 'a.csv:1: Unknown column "price".'],
  [WITH_CSV, { 'a.csv': 'value,timestamp\n1,01/02/2024' }, 'a.csv:2: Invalid record: 01/02/2024'],
  [
    WITH_CSV,
    { 'a.csv': Buffer.from('value\né', 'latin1') },
    'a.csv:2: The text is not valid UTF-8',
  ],
  [
    `${WITH_RECORDS}    config: {cleanup.policy: compact}`,
    { 'a.jsonl': '{"value":1}' },
    'a.jsonl:1: key: The record has no key, but the topic is compacted and requires one.',
  ],
  [
    `${WITH_RECORDS}    config: {max.message.bytes: 100}`,
    { 'a.jsonl': lines([{ value: 'x'.repeat(100) }]) },
    'a.jsonl:1: value: The record is 170 bytes, which exceeds the limit of 100 bytes.',
  ],
  [
    `${WITH_RECORDS}schemas:\n  t-value: o.avsc`,
    { 'a.jsonl': '{"value":{"id":true}}', 'o.avsc': ORDER },
    'a.jsonl:1: value: The value does not match the schema of t-value.',
  ],
  [
    'schemas:\n  s: o.avsc',
    { 'o.avsc': '{' },
    'seed.yaml:2: schemas.s: /seed/o.avsc is not a valid',
  ],
  [
    'schemas:\n  s:\n    - o.avsc\n    - p.avsc',
    { 'o.avsc': ORDER, 'p.avsc': '"int"' },
    'seed.yaml:4: schemas.s[1]: /seed/p.avsc is not BACKWARD compatible',
  ],
  [
    'schemas:\n  s:\n    file: o.avsc\n    references: [{name: s, subject: s}]',
    { 'o.avsc': ORDER },
    'seed.yaml:4: schemas.s.references[0]: The references of s form a cycle.',
  ],
  ['groups:\n  g:\n    offsets: {t: latest}', {}, 'groups.g.offsets.t: The seed has no topic t.'],
  ['topics: {t: 1}\ngroups: {g: {offsets: {t: {0: 1}}}}', {}, 'expected an integer from 0 to 0'],
  ['acls:\n  - {principal: a, topic: t}', {}, 'seed.yaml:2: acls[0].principal: Invalid value'],
  [
    'topics:\n  a:\n    config: {min.compaction.lag.ms: 9, max.compaction.lag.ms: 5}',
    {},
    'seed.yaml:3: topics.a.config: min.compaction.lag.ms (9) must not be greater',
  ],
  [
    'topics:\n  t:\n    records: sub/../../a.jsonl',
    {},
    "seed.yaml:3: topics.t.records: Invalid path 'sub/../../a.jsonl'",
  ],
  ['users:\n  alice: |secret', {}, 'Invalid YAML: unexpected text. Put quotes around values'],
  ['users:\n  alice: "\\xsecret"', {}, 'Invalid YAML: invalid escape sequence. Use single quotes'],
  ['users:\n  alice: !env PASSWORD', {}, 'seed.yaml:2: Invalid YAML: the file cannot contain tags'],
  ['users:\n  alice:', {}, 'seed.yaml:2: users.alice: The value is missing.'],
])('names the place of an error (%#)', async (manifest, files, message) => {
  await expect(load({ 'seed.yaml': manifest, ...files })).rejects.toThrow(message)
})

test("rejects a timestamp that is older than the broker's configuration allows", async () => {
  const files = { 'seed.yaml': WITH_RECORDS, 'a.jsonl': '{"value":1,"timestamp":"-2h"}' }
  await expect(load(files, { 'log.message.timestamp.before.max.ms': '1000' })).rejects.toThrow(
    'a.jsonl:1: timestamp: The timestamp is more than 1000 ms in the past.',
  )
})

test('accepts an invalid Avro default if the registry of samsa.like does', async () => {
  const files = {
    'seed.yaml': 'schemas: { a: a.avsc }',
    'a.avsc': avro('A', [{ name: 'a', type: 'string', default: null }]),
  }
  await expect(load(files)).rejects.toThrow('default')
  expect((await load(files, { 'samsa.like': '3.9' })).schemas).toHaveLength(1)
})

test.each(['a.jsonl', '{ generate: 5000 }'])(
  'lets a broker serve its clients, or stop, while it reads %s',
  async (records) => {
    const files = {
      'seed.yaml': `schemas: { t-value: a.avsc }\ntopics: { t: { records: ${records} } }`,
      'a.avsc': ORDER,
      'a.jsonl': '{"value":{"id":1}}\n'.repeat(5000),
    }
    // The first load imports modules, which also takes ticks.
    await load(files)
    let ticks = 0
    let next = setImmediate(function count() {
      ticks++
      next = setImmediate(count)
    })
    await load(files)
    clearImmediate(next)
    expect(ticks).toBeGreaterThanOrEqual(5)
    await expect(load(files, {}, [], NOW, AbortSignal.abort('stopped'))).rejects.toBe('stopped')
  },
)
