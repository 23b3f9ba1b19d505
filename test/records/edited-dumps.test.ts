// Follows records that a user has edited, or that no schema accepts, and the advice about them.
import { afterEach, beforeEach, expect, test } from 'vitest'
import { idPrefix } from '../../src/addons/registry/serde/wire.ts'
import { readFile } from '../../storage/fs/whole-file.ts'
import { fullTest, sampledTest } from '../support/full-test.ts'
import { type Bench, startBench } from './bench.ts'
import { WAYS_IN } from './ways-in.ts'
import { WAYS_OUT } from './ways-out.ts'

let bench: Bench
let other: Bench | undefined
beforeEach(async () => {
  bench = await startBench()
})
afterEach(async () => {
  await bench.stop()
  await other?.stop()
  other = undefined
})

const POISON = { base64: 'AAAAAGP/' }
const hex = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString('hex')
const oneLine = (text = '') => text.replaceAll(/\s+/g, ' ')
const linesOf = (records: object[]) => records.map((one) => `${JSON.stringify(one)}\n`).join('')
const fileOf = (records: object[]) => ({ name: 'data.jsonl' as const, text: linesOf(records) })

async function produce(topic: string, records: object[]): Promise<void> {
  const { code, error } = await bench.samsa(['produce', topic, '--json'], {
    pipe: linesOf(records),
  })
  expect(code, error).toBe(0)
}

async function dumpOf(topic: string, ...options: string[]): Promise<Record<string, unknown>[]> {
  const { out } = await bench.samsa(['consume', topic, '--from-beginning', '--json', ...options])
  return out
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
}

sampledTest(3).each([
  ['value', 'id.avsc', { id: 7 }],
  ['value', 'maybe.avsc', 'ann'],
  ['key', 'id.avsc', { id: 7 }],
] as const)('a %s of %s that is set to null is null on every way in', async (part, file, data) => {
  const shape = { partitions: 1, [part]: file }
  const { topic } = await bench.create(shape)
  await produce(topic, [{ key: 'k', value: 'v', [part]: data }])
  const [dumped] = await dumpOf(topic)
  // The fixture's registry has no topic, whose ID the dump of another broker has.
  const line = { ...dumped, source: { ...(dumped['source'] as object), registry: 'id' } }
  expect(line).toHaveProperty(`${part}Schema`)
  for (const [name, way] of Object.entries(WAYS_IN)) {
    const target = await bench.create(shape)
    expect(
      await way.write(bench, target, fileOf([{ ...line, [part]: null }])),
      name,
    ).toBeUndefined()
    expect(await bench.records(target.topic), name).toMatchObject([{ [part]: null }])
  }
})

sampledTest(3).each(['consume --json', 'samsa export', "the console's decoded JSON Lines"])(
  'a null that its schema has encoded survives %s',
  async (wayOut) => {
    const shape = { partitions: 1, key: 'maybe.avsc', value: 'maybe.avsc' } as const
    const { topic } = await bench.create(shape)
    const bytes = Buffer.concat([idPrefix(await bench.register('m', 'maybe.avsc')), Buffer.of(0)])
    await bench.kafka.produce(topic, [{ key: bytes, value: bytes }])
    const file = await WAYS_OUT[wayOut].read(bench, topic)
    const target = await bench.create(shape)
    expect(await WAYS_IN['produce --json from a pipe'].write(bench, target, file)).toBeUndefined()
    const stored = (await bench.records(target.topic)).map(({ key, value }) => [key, value])
    expect(stored.flat().map(hex)).toEqual([hex(bytes), hex(bytes)])
  },
)

sampledTest(2).each([
  ['maybe.avsc', '00'],
  ['id.avsc', null],
] as const)('a null that names %s is encoded only if that accepts it', async (value, bytes) => {
  for (const [name, way] of Object.entries(WAYS_IN)) {
    if (/fixture|control port/.test(name)) continue
    const target = await bench.create({ partitions: 1, value })
    const file = fileOf([{ value: null, valueSchema: { subject: `${target.topic}-value` } }])
    expect(await way.write(bench, target, file), name).toBeUndefined()
    const stored = (await bench.records(target.topic)).map((record) => hex(record.value))
    expect(
      stored.map((one) => one && one.slice(-2)),
      name,
    ).toEqual([bytes])
  }
})

fullTest(
  "an export warns of keys that fit no hash, if their schema is another topic's",
  async () => {
    const source = await bench.create({ partitions: 3, key: 'text.avsc' })
    await produce(
      source.topic,
      Array.from({ length: 12 }, (_, i) => ({ key: `u${i}`, value: 'v' })),
    )
    const { topic } = await bench.create({ partitions: 3 })
    const dump = await dumpOf(source.topic)
    await produce(topic, dump)
    expect((await bench.samsa(['export', '/out', '-t', topic])).error).not.toMatch(/hashes/)

    await produce(
      topic,
      dump.map((line) => ({ ...line, key: `masked-${String(line['key'])}` })),
    )
    const { error, fs } = await bench.samsa(['export', '/out', '-t', topic])
    expect(oneLine(error)).toMatch(/None of the hashes.*set the topic's partitioner/)
    const paths = ['seed.yaml', `records/${topic}.jsonl`, `schemas/${source.topic}-key.v1.avsc`]
    const seed = Object.fromEntries(
      paths.map((path) => [path, Buffer.from(readFile(fs, `/out/${path}`)).toString()]),
    )
    seed['seed.yaml'] = seed['seed.yaml'].replace(`${topic}:`, '$&\n    partitioner: murmur2')
    other = await startBench()
    await other.register('first', 'flag.avsc')
    expect(await other.samsa(['seed', '/seed'], { seed })).toMatchObject({ code: 0 })
    expect(await other.records(topic)).toHaveLength(24)
  },
)

test.each([
  ['--json', '{"key":"ann","value":"v"}', 'give the record "keySchema": null.'],
  ['--format records', '{"key":"ann","value":"v"}', 'give the record "keySchema": null.'],
  ['-k :', 'ann:v', 'use --format lines.'],
  ['--key ann', 'v', 'use --format lines.'],
  ['--format table --key ann', 'id\n1', undefined],
  ['--format table --key-field id', 'id\nann', undefined],
  ['--format values --key-field id', '{"id":"ann"}', undefined],
])('produce %s names the key, and only its own remedies', async (options, pipe, remedy) => {
  const { topic } = await bench.create({ partitions: 1, key: 'long.avsc' })
  const error = oneLine(
    (await bench.samsa(['produce', topic, ...options.split(' ')], { pipe })).error,
  )
  expect(error).toContain('The key must be')
  expect(/To store it unchanged, (.*?\.)/.exec(error)?.[1]).toBe(remedy)
})

test.each([
  ["a seed's file", 'set keySchema: null for the topic.'],
  ["the console's import", undefined],
])('%s names the key of a CSV file, and only its own remedies', async (way, remedy) => {
  const target = await bench.create({ partitions: 1, key: 'long.avsc' })
  const file = { name: 'data.csv' as const, text: 'key,value\nann,v\n' }
  const error = oneLine(await WAYS_IN[way].write(bench, target, file))
  expect(error).toContain('The key must be')
  expect(/To store it unchanged, (.*?\.)/.exec(error)?.[1]).toBe(remedy)
})

test('a copy names a record with an unknown schema ID, and a way to keep its bytes', async () => {
  const shape = { partitions: 1, value: 'note.avsc' } as const
  const { topic } = await bench.create(shape)
  await produce(topic, [{ value: { note: null, price: 0 } }, { value: POISON }])
  const dump = await dumpOf(topic, '--raw', '--schema-registry', bench.kafka.schemaRegistryUrl)
  other = await startBench()
  await other.register('first', 'flag.avsc')
  const target = await other.create(shape)
  const { write } = WAYS_IN['produce --json from a file']
  const error = oneLine(await write(other, target, fileOf(dump)))
  expect(error).toContain('schema ID (99, at offset 1 of partition 0)')
  expect(error).toContain('give the record "valueSchema": null')

  const edited = fileOf([dump[0], { ...dump[1], valueSchema: null }])
  expect(await write(other, target, edited)).toBeUndefined()
  const values = (await other.records(target.topic)).map(({ value }) => hex(value))
  expect(values).toEqual([`0000000003${'00'.repeat(9)}`, '0000000063ff'])
})

test('an export names a record with an unknown schema ID, and a way to keep its bytes', async () => {
  const { topic } = await bench.create({ partitions: 1, value: 'id.avsc' })
  await produce(topic, [{ value: { id: 7 } }, { value: POISON }])
  const words = ['export', '/out', '--schema-registry', bench.kafka.schemaRegistryUrl]
  const error = oneLine((await bench.samsa(words)).error)
  expect(error).toContain('at offset 1 of partition 0, with schema ID 99')
  expect(error).toContain('samsa export with --raw.')
  expect(oneLine((await bench.samsa(['export', '/out'])).error)).toContain(
    'samsa export with --raw --schema-registry URL.',
  )
  const { fs } = await bench.samsa([...words, '--raw'])
  const text = Buffer.from(readFile(fs, `/out/records/${topic}.jsonl`)).toString()
  expect(text).toMatch(/"value":\{"id":7\}.*\n.*AAAAAGP/)
})
