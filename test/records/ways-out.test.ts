// Sends a topic through every way out into every way in, and compares the copy with the original.
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type Random, seededRandom } from '../../base/random.ts'
import { idPrefix, SCHEMA_HEADERS } from '../../src/addons/registry/serde/wire.ts'
import { partitionOfKey } from '../../src/client/partitioner.ts'
import { fullTest } from '../support/full-test.ts'
import { sampleAt } from '../support/sample-at.ts'
import { seedsOf } from '../support/seeds.ts'
import { type Bench, startBench, type Target } from './bench.ts'
import { OTHER_SUBJECT, pick, type RecordFile, type SchemaFile, shapeOf } from './generator.ts'
import { WAYS_IN } from './ways-in.ts'
import { WAYS_OUT } from './ways-out.ts'

const hex = (digits: string) => Buffer.from(digits.replaceAll(' ', ''), 'hex')
const utf8 = (text: string) => Buffer.from(text)

/** The bytes after the schema ID. */
interface Payload {
  readonly bytes: Buffer
  /** The bytes that Samsa's encoders write for the same data, if they differ. */
  readonly sameAs?: Buffer
  /** Whether only the bytes can hold the data. */
  readonly isOdd?: boolean
}

const plain = (...all: Buffer[]): Payload[] => all.map((bytes) => ({ bytes }))
const odd = (...all: Buffer[]): Payload[] => all.map((bytes) => ({ bytes, isOdd: true }))
/** 9007199254740993 in Avro. */
const LARGE = '8280808080808020'

const PAYLOADS: Record<SchemaFile, Payload[]> = {
  'text.avsc': [
    ...plain(hex('06 616e6e'), hex('00'), hex('02 37'), hex('04 c29b')),
    ...odd(hex('04 61ff')),
  ],
  'long.avsc': [
    ...plain(hex('0e'), hex('01'), hex(LARGE)),
    { bytes: hex('8e00'), sameAs: hex('0e') },
  ],
  'flag.avsc': [...plain(hex('00'), hex('01')), ...odd(hex('0101'))],
  'maybe.avsc': [...plain(hex('02 06616e6e'), hex('02 0237')), ...odd(hex('00'), hex('04 0e'))],
  'id.avsc': [...plain(hex('0e'), hex(LARGE), hex('808001')), ...odd(hex('ff'))],
  'note.avsc': plain(hex('00 000000000000f83f'), hex('02 0261 000000000000f87f')),
  'list.avsc': [
    ...plain(hex('00')),
    { bytes: hex('03 08 0261 0262 00'), sameAs: hex('04 0261 0262 00') },
  ],
  'pay.proto': [
    ...plain(hex('00'), hex('00 08 8180808080808010')),
    { bytes: hex('00 1201ff 0807'), sameAs: hex('00 0807 1201ff') },
    ...odd(hex('00 0807 7a016e')),
  ],
  'any.json': [
    ...plain(utf8('{"id":7}'), utf8('{"id":9007199254740993}'), utf8('{"base64":"AAAA"}')),
    { bytes: utf8('{"id": 7, "s": "\\u00e9"}'), sameAs: utf8('{"id":7,"s":"é"}') },
    ...odd(utf8('[1]'), utf8('{')),
  ],
}
const WITHOUT_SCHEMA = [utf8('ann'), utf8(''), utf8('{"id": 9007199254740993}'), hex('ff0001')]

interface Stored {
  readonly bytes: Buffer | null
  readonly sameAs?: Buffer | undefined
  readonly header?: Buffer
  /** Whether the text of the data, with the topic's schema, would give other bytes. */
  readonly needsSchema?: boolean
  /** Whether it lacks a schema although the topic has one. */
  readonly isStray?: boolean
}
type Original = Readonly<Record<'key' | 'value', Stored>>

interface Difference {
  readonly reason: string
  /** Matches "WAY OUT into WAY IN". */
  readonly ways: RegExp
  readonly applies: (record: Original) => boolean
}

/** Every other difference between a copy and its original is a bug. */
const DIFFERENCES: Difference[] = [
  {
    reason: 'A seed assigns new schema IDs, which it puts at the start of the data.',
    ways: /samsa export|seed/,
    applies: ({ key, value }) => (key.header ?? value.header) !== undefined,
  },
  {
    reason:
      "A seed encodes a dump's text with the topic's schema, and its results must not change.",
    ways: /(consume|JSON Lines).* into .*seed/,
    applies: ({ key, value }) => Boolean(key.isStray ?? value.isStray),
  },
  {
    reason: 'Decoded CSV is for spreadsheets. It has only text, and names no schema.',
    ways: /decoded CSV/,
    applies: ({ key, value }) => Boolean(key.needsSchema || key.sameAs || value.needsSchema),
  },
]

let bench: Bench
beforeEach(async () => {
  bench = await startBench()
})
afterEach(() => bench.stop())

async function partOf(random: Random, ofTopic: SchemaFile | undefined): Promise<Stored> {
  const kind = pick(random, ['own', 'own', 'own', 'own', 'header', 'other', 'none', 'null'])
  if (kind === 'null') return { bytes: null }
  if (ofTopic === undefined) return { bytes: pick(random, WITHOUT_SCHEMA) }
  if (kind === 'none') return { bytes: pick(random, WITHOUT_SCHEMA), isStray: true }
  const file = kind === 'other' ? OTHER_SUBJECT.file : ofTopic
  const prefix = idPrefix(await bench.register(`way-${file}`, file))
  // Invalid data, and eight bytes that may be a long, prove no schema of another topic.
  const { bytes, sameAs, isOdd } = pick(
    random,
    PAYLOADS[file].slice(0, kind === 'other' ? 2 : undefined),
  )
  if (kind !== 'header') {
    const framed = (payload: Buffer) => Buffer.concat([prefix, payload])
    const needsSchema = kind === 'other' || isOdd
    return { bytes: framed(bytes), sameAs: sameAs && framed(sameAs), needsSchema }
  }
  const indexes = file.endsWith('.proto') ? 1 : 0
  const header = Buffer.concat([prefix, bytes.subarray(0, indexes)])
  return { bytes: bytes.subarray(indexes), header, needsSchema: true }
}

async function topicOf(shape: Omit<Target, 'topic'>, records: readonly Original[]) {
  const { topic } = await bench.create(shape)
  await bench.kafka.produce(
    topic,
    records.map((record, i) => {
      const { key, value } = record
      const ids = (['key', 'value'] as const).filter((part) => record[part].header)
      const headers = Object.fromEntries(
        ids.map((part) => [SCHEMA_HEADERS[part], record[part].header]),
      )
      return {
        key: key.bytes,
        keySchema: null,
        value: value.bytes,
        valueSchema: null,
        headers: { n: `${i}`, ...headers },
        partition: key.bytes === null ? 0 : partitionOfKey(key.bytes, shape.partitions, 'murmur2'),
      }
    }),
  )
  return topic
}

/** With `records`, a value that has an equivalent is replaced with it. */
async function contentOf(topic: string, records: readonly Original[] = []) {
  const digits = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString('hex')
  const same = new Map(records.map(({ value }) => [digits(value.bytes), value.sameAs]))
  return (await bench.records(topic)).map(({ key, value, headers, partition, timestamp }) => ({
    key: digits(key),
    value: digits(same.get(digits(value)) ?? value),
    headers: headers.map((header) => [header.key, digits(header.value)]),
    partition,
    timestamp,
  }))
}

async function copyEveryWay(shape: Omit<Target, 'topic'>, all: readonly Original[]) {
  for (const [out, { isExact, read }] of Object.entries(WAYS_OUT)) {
    let last: { reasons: string; source: string; file: RecordFile } | undefined
    for (const [into, { reads, write }] of Object.entries(WAYS_IN)) {
      const differences = DIFFERENCES.filter(({ ways }) => ways.test(`${out} into ${into}`))
      const records = all.filter((record) => !differences.some(({ applies }) => applies(record)))
      if (records.length === 0) continue
      const reasons = differences.map(({ reason }) => reason).join()
      if (last?.reasons !== reasons) {
        const topic = await topicOf(shape, records)
        last = { reasons, source: topic, file: await read(bench, topic) }
      }
      const { source, file } = last
      if (reads?.(file) === false) continue
      const equivalents = isExact ? [] : records
      const expected = await contentOf(source, equivalents)
      const target = await bench.create(shape)
      // An export is for a topic of the same name.
      const text = file.text.replaceAll(`"subject":"${source}-`, `"subject":"${target.topic}-`)
      const context = `${out} into ${into}\n${JSON.stringify(shape)}\n${text}`
      expect(await write(bench, target, { ...file, text }), context).toBeUndefined()
      expect(await contentOf(target.topic, equivalents), context).toEqual(expected)
    }
  }
}

fullTest.each(seedsOf(1, 16))('every way out and in copies the topic of seed %i', async (seed) => {
  const random = seededRandom(seed)
  const shape = { ...shapeOf(random), config: {} }
  const records = []
  for (let i = 0; i < 12; i++)
    records.push({ key: await partOf(random, shape.key), value: await partOf(random, shape.value) })
  await copyEveryWay(shape, records)
})

test.each(
  sampleAt([1], [
    ['an Avro string', 'text.avsc', hex('06 616e6e')],
    ['JSON with spaces', 'any.json', utf8('{"id": 7}')],
  ] as const),
)('a key that is %s keeps its bytes', async (_, file, payload) => {
  const bytes = Buffer.concat([idPrefix(await bench.register(`way-${file}`, file)), payload])
  const key = { bytes, needsSchema: file === 'any.json' }
  await copyEveryWay({ partitions: 3, key: file }, [{ key, value: { bytes: utf8('x') } }])
})
