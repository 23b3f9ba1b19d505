// Sends each record through every way in, and compares the result with that of a seed's file.
import { afterAll, beforeAll, expect, test } from 'vitest'
import { sampledTest } from '../support/full-test.ts'
import { sampleAt } from '../support/sample-at.ts'
import { seedsOf } from '../support/seeds.ts'
import { type Bench, startBench } from './bench.ts'
import { type Case, caseOf, type TopicShape } from './generator.ts'
import { TEST_WAYS_IN, type WayIn, WAYS_IN } from './ways-in.ts'

const ALL_WAYS = { ...WAYS_IN, ...TEST_WAYS_IN }

interface Difference {
  readonly reason: string
  readonly ways: RegExp
  readonly applies: (record: Record<string, unknown>, shape: TopicShape) => boolean
}

/** Every other difference between two ways is a bug. */
const DIFFERENCES: Difference[] = [
  {
    reason: 'Tests write poison records, so a string value is encoded only if it names a schema.',
    ways: /fixture|control port/,
    applies: ({ value, valueSchema }, shape) =>
      typeof value === 'string' && valueSchema === undefined && shape.value !== undefined,
  },
  {
    reason: "A file of 0.12.0 has an encoded null as null with its schema. A test's null is null.",
    ways: /fixture|control port/,
    applies: (record) =>
      ['key', 'value'].some((part) => record[part] === null && record[`${part}Schema`]),
  },
  {
    reason:
      'Text with a schema ID is from a dump. A seed encodes it, and its bytes must not change.',
    ways: /seed/,
    applies: ({ key }) => String(key).startsWith('\0'),
  },
  {
    reason: 'A copy keeps a timestamp of -1, which means none. Elsewhere it means the present.',
    ways: /produce --json/,
    applies: ({ timestamp }) => timestamp === -1,
  },
]

let bench: Bench
beforeAll(async () => {
  bench = await startBench()
})
afterAll(() => bench.stop())

const hex = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString('hex')

async function outcomeOf(way: WayIn, { shape, file }: Case) {
  const target = await bench.create(shape)
  const refusal = await way.write(bench, target, file)
  const stored = (await bench.records(target.topic)).map((record) => ({
    key: hex(record.key),
    value: hex(record.value),
    headers: record.headers.map(({ key, value }) => [key, hex(value)]),
    partition:
      record.key === null && !/"partition"|,0\n$/.test(file.text) ? 'any' : record.partition,
    time: /"timestamp":(?:\d|"\d\d)/.test(file.text)
      ? record.timestamp
      : `in ${Math.round((record.timestamp - Date.now()) / 3_600_000)} hours`,
  }))
  return { refusal, result: { isRefused: refusal !== undefined, stored } }
}

/** Resolves with the outcome of each way that must agree. */
async function compare(given: Case) {
  const { shape, file } = given
  const record = file.name === 'data.jsonl' ? JSON.parse(file.text) : {}
  const outcomes = []
  for (const [name, way] of Object.entries(ALL_WAYS)) {
    if (way.reads?.(file) === false) continue
    if (DIFFERENCES.some(({ ways, applies }) => ways.test(name) && applies(record, shape))) continue
    const outcome = await outcomeOf(way, given)
    outcomes.push(outcome)
    const [first] = outcomes
    const context = [name, JSON.stringify(shape), file.text, outcome.refusal ?? first.refusal]
    expect(outcome.result, context.join('\n')).toEqual(first.result)
  }
  return outcomes
}

test.each(seedsOf(1, 120, 2))('every way in agrees on the record of seed %i', async (seed) => {
  expect((await compare(caseOf(seed))).length).toBeGreaterThan(3)
})

const fileOf = (text: string): Case['file'] => ({
  name: text.startsWith('{') ? 'data.jsonl' : 'data.csv',
  text: `${text}\n`,
})

test.each(
  sampleAt([4], [
    ['key', 'text.avsc', '{"key":"ann","value":null}', '06616e6e'],
    ['key', 'long.avsc', '{"key":7,"value":null}', '0e'],
    ['key', 'long.avsc', '{"key":"7","value":null}', '0e'],
    ['value', 'flag.avsc', '{"value":true}', '01'],
    ['value', 'text.avsc', '{"value":"ann"}', '06616e6e'],
    ['value', 'id.avsc', '{"value":"{\\"id\\":7}"}', '0e'],
    ['value', 'id.avsc', 'key,value\nann,"{""id"":7}"', '0e'],
  ] as const),
)("the %s's subject with %s encodes %j", async (part, schema, text, payload) => {
  const [{ result }] = await compare({
    shape: { partitions: 3, [part]: schema },
    file: fileOf(text),
  })
  const id = await bench.register(schema, schema)
  expect(result.stored.map((record) => record[part])).toEqual([
    id.toString(16).padStart(10, '0') + payload,
  ])
})

sampledTest(4).each([
  ['{"value":{"id":7},"valueSchema":"refund"}', '00000000010e'],
  ['{"value":{"base64":"Dg=="},"valueSchema":{"subject":"refund","encoded":true}}', '00000000010e'],
  ['{"value":"bad","valueSchema":null}', '626164'],
  ['{"value":{},"valueSchema":null}', '7b7d'],
])("%s overrides the topic's subject", async (text, value) => {
  const shape = { partitions: 1, value: 'note.avsc' } as const
  const [{ result }] = await compare({ shape, file: fileOf(text) })
  expect(result.stored).toMatchObject([{ value }])
})

test.each(
  sampleAt(
    [2],
    [
      ['{"value":{"id":7},"valueSchema":{"subjet":"refund"}}', /subjet.*Did you mean subject\?/s],
      ['{"value":{"id":7},"valueSchema":7}', /valueSchema/],
      ['{"value":"poison"}', /valueSchema\\?": null/],
      ['{"key":"ann","value":null}', /keySchema\\?"?: null/],
    ],
  ),
)('%s is refused, with advice', async (text, advice) => {
  const shape = { partitions: 1, key: 'id.avsc', value: 'id.avsc' } as const
  for (const { refusal, result } of await compare({ shape, file: fileOf(text) })) {
    expect(refusal?.replaceAll(/\s+/g, ' ')).toMatch(advice)
    expect(result.stored).toEqual([])
  }
})

test('text that starts with a schema ID is not encoded again', async () => {
  const file = fileOf(JSON.stringify({ key: '\0\0\0\0\x02\x06ann', value: null }))
  const [{ result }] = await compare({ shape: { partitions: 3, key: 'text.avsc' }, file })
  expect(result.stored).toMatchObject([{ key: '000000000206616e6e' }])
})

sampledTest(3).each([
  ['text.avsc', 'ann', '06616e6e'],
  ['text.avsc', '7', '0237'],
  ['text.avsc', '[eu]', '085b65755d'],
  ['long.avsc', '7', '0e'],
  ['flag.avsc', 'true', '01'],
  ['id.avsc', '{"id":9007199254740993}', '8280808080808020'],
  ['pay.proto', '{"cents":500,"code":"/wA="}', '0008f4031202ff00'],
] as const)('the subjects with %s encode the plain line %s', async (schema, text, payload) => {
  const { topic } = await bench.create({ partitions: 1, key: schema, value: schema })
  const registry = ['--schema-registry', bench.kafka.schemaRegistryUrl]
  await bench.samsa(['produce', topic, '-k', '|'], { pipe: `${text}|${text}` })
  await bench.samsa(['produce', topic, '--key', text], { pipe: text })
  await bench.samsa(['produce', topic, '--key', text, ...registry], { pipe: text })
  const bytes = (await bench.register(schema, schema)).toString(16).padStart(10, '0') + payload
  const stored = (await bench.records(topic)).flatMap(({ key, value }) => [hex(key), hex(value)])
  expect(stored).toEqual(Array(6).fill(bytes))
})

test.each(['"Hi"', '"Hi" she said', '[2026-01-01] INFO', '{"a":1}', 'null'])(
  'a string subject keeps the plain line %s, as in a seed',
  async (text) => {
    const { topic } = await bench.create({ partitions: 1, key: 'text.avsc', value: 'text.avsc' })
    await bench.samsa(['produce', topic, '-k', '|'], { pipe: `${text}|${text}` })
    await bench.samsa(['produce', topic, '--key', text], { pipe: text })
    const stored = await bench.kafka.records(topic)
    expect(stored.flatMap((one) => [one.decodedKey(), one.decoded()])).toEqual(Array(4).fill(text))
  },
)

test('with a schema option, a plain line is JSON if it can be, and null is a tombstone', async () => {
  const { topic } = await bench.create({ partitions: 1, key: 'text.avsc', value: 'text.avsc' })
  const options = ['--schema-registry', bench.kafka.schemaRegistryUrl, '--key-schema', 'latest']
  const pipe = '"ann"|"Hi"\nnull|[2026] INFO\nbob|null\n'
  await bench.samsa(['produce', topic, '-k', '|', ...options], { pipe })
  expect((await bench.kafka.records(topic)).map((one) => [one.key, one.decoded()])).toEqual([
    ['ann', 'Hi'],
    [null, '[2026] INFO'],
    ['bob', null],
  ])
})

test.each(['caf\xe9|v', 'k|caf\xe9'])('a schema rejects the Latin-1 line %s', async (line) => {
  const { topic } = await bench.create({ partitions: 1, key: 'text.avsc', value: 'text.avsc' })
  const pipe = Buffer.from(line, 'latin1')
  const { error } = await bench.samsa(['produce', topic, '-k', '|'], { pipe })
  expect(error).toMatch(/not\s+valid\s+UTF-8/)
  expect(await bench.records(topic)).toEqual([])
})

test.each([
  ['id.avsc', '{"id": 7}', '{"id": 8}'],
  ['long.avsc', ' 7', ' 8'],
  ['text.avsc', 'ann', '"ann"'],
] as const)(
  "the control port's wait finds a key of %s as it was written",
  async (schema, key, other) => {
    const { topic } = await bench.create({ partitions: 1, key: schema })
    await bench.kafka.produce(topic, { key: other, value: 'other' }, { key, value: 'mine' })
    const response = await fetch(`${bench.controlUrl}/topics/${topic}/wait`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ key, timeoutMs: 2000 }),
    })
    expect(await response.json()).toMatchObject({ value: 'mine' })
  },
)

test("a seed's error for a decoded dump names --raw", async () => {
  const { topic } = await bench.create({ partitions: 1, value: 'id.avsc' })
  await bench.kafka.produce(topic, { value: { id: 7 } })
  const { out } = await bench.samsa(['consume', topic, '--from-beginning', '--json'])
  const seed = { 'seed.yaml': 'topics:\n  copy:\n    records: d.jsonl\n', 'd.jsonl': out }
  const { error } = await bench.samsa(['seed', '/seed', '--dry-run'], { seed })
  expect(error).toMatch(/valueSchema:\s+null.*--raw.*consume\s+--json/s)
  const raw = await bench.samsa(['consume', topic, '--from-beginning', '--json', '--raw'])
  const advised = { 'seed.yaml': `${seed['seed.yaml']}    valueSchema: null\n`, 'd.jsonl': raw.out }
  expect(await bench.samsa(['seed', '/seed', '--dry-run'], { seed: advised })).toMatchObject({
    code: 0,
  })
})

test('the refusal of a plain line names --format lines, which stores it', async () => {
  const { topic } = await bench.create({ partitions: 1, key: 'id.avsc', value: 'id.avsc' })
  const refused = await bench.samsa(['produce', topic, '-k', ':'], { pipe: 'a:poison' })
  expect([refused.code, refused.error]).toEqual([1, expect.stringMatching(/--format\s+lines/)])
  await bench.samsa(['produce', topic, '-k', ':', '--format', 'lines'], { pipe: 'a:poison' })
  const stored = (await bench.records(topic)).map(({ key, value }) => [hex(key), hex(value)])
  expect(stored).toEqual([['61', '706f69736f6e']])
})

test('encoded data is refused if its schema ID is not that of this registry', async () => {
  const { topic } = await bench.create({ partitions: 1, value: 'note.avsc' })
  const valueSchema = { id: 999, type: 'AVRO', name: 'Id', encoded: true }
  const pipe = JSON.stringify({ value: { base64: 'Dg==' }, valueSchema })
  expect((await bench.samsa(['produce', topic, '--json'], { pipe })).error).toMatch(/schema\s+999/)
  expect(await bench.records(topic)).toEqual([])
})

test('outside a seed, encoded data needs its ID if the subject has several versions', async () => {
  const { topic } = await bench.create({ partitions: 1, value: 'id.avsc' })
  const subject = `${topic}-value`
  const headers = { 'content-type': 'application/json' }
  const url = bench.kafka.schemaRegistryUrl
  await fetch(`${url}/config/${subject}`, {
    method: 'PUT',
    headers,
    body: '{"compatibility":"NONE"}',
  })
  const id = await bench.register(subject, 'long.avsc')
  const send = (schema: object) =>
    bench.samsa(['produce', topic, '--json'], {
      pipe: JSON.stringify({
        value: { base64: 'Dg==' },
        valueSchema: { ...schema, encoded: true },
      }),
    })
  for (const schema of [{}, { version: 2 }, { subject, version: 2 }, { subject, id: 999 }])
    expect((await send(schema)).error).toMatch(/several\s+versions.*samsa\s+seed/s)
  expect(await bench.records(topic)).toEqual([])
  for (const schema of [{ id }, { subject, version: 2, id }])
    expect((await send(schema)).code).toBe(0)
  const bytes = `${id.toString(16).padStart(10, '0')}0e`
  expect((await bench.records(topic)).map(({ value }) => hex(value))).toEqual([bytes, bytes])
})

test("--generate encodes the key field with the topic's subject", async () => {
  const { topic } = await bench.create({ partitions: 1, key: 'long.avsc', value: 'id.avsc' })
  await bench.samsa(['produce', topic, '--generate', '1', '--key-field', 'id', '--set', 'id=7'])
  const id = (await bench.register('long.avsc', 'long.avsc')).toString(16).padStart(10, '0')
  expect((await bench.records(topic)).map(({ key }) => hex(key))).toEqual([`${id}0e`])
})
