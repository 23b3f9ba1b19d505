// Generates records as users write them, with a topic that may or may not accept them.
import { type Random, randomBelow, seededRandom } from '../../base/random.ts'

const avro = (name: string, fields: Record<string, unknown>) =>
  JSON.stringify({
    type: 'record',
    name,
    fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
  })

/** Schema files, each with JSON that fits it. */
export const SCHEMAS = {
  'text.avsc': { text: '"string"', fits: ['"ann"', '"Zoë"', '""', '"7"', '"a,\\"b\\"\\nc"'] },
  'long.avsc': { text: '"long"', fits: ['7', '-1', '9007199254740993'] },
  'flag.avsc': { text: '"boolean"', fits: ['true', 'false'] },
  'maybe.avsc': { text: '["null","string","int"]', fits: ['"ann"', '7', '"7"'] },
  'id.avsc': { text: avro('Id', { id: 'long' }), fits: ['{"id":7}', '{"id":9007199254740993}'] },
  'note.avsc': {
    text: avro('Note', { note: ['null', 'string'], price: 'double' }),
    fits: ['{"note":"Zoë","price":1.5}', '{"note":null,"price":40}'],
  },
  'list.avsc': { text: '{"type":"array","items":"string"}', fits: ['[]', '["a","b"]'] },
  'pay.proto': {
    text: 'syntax = "proto3"; message Pay { int64 cents = 1; bytes code = 2; }',
    fits: ['{"cents":500,"code":"/wA="}', '{"cents":9007199254740993}', '{}'],
  },
  'any.json': {
    text: '{"type":"object"}',
    fits: ['{"b":[1,true],"a":null}', '{"id":7}', '{"id":9007199254740993}'],
  },
} as const
export type SchemaFile = keyof typeof SCHEMAS

/** The subject that every topic's registry has besides the topic's own, and its schema. */
export const OTHER_SUBJECT = { name: 'refund', file: 'id.avsc' } as const

export interface TopicShape {
  readonly partitions: number
  readonly config?: Readonly<Record<string, string>>
  /** The schemas of the subjects TOPIC-key and TOPIC-value. */
  readonly key?: SchemaFile | undefined
  readonly value?: SchemaFile | undefined
}

export interface RecordFile {
  readonly name: 'data.jsonl' | 'data.csv'
  readonly text: string
}

export interface Case {
  readonly shape: TopicShape
  /** It has one record. */
  readonly file: RecordFile
}

const FILES = Object.keys(SCHEMAS) as SchemaFile[]
const ANY_JSON = [...FILES.flatMap((file) => SCHEMAS[file].fits), JSON.stringify('x'.repeat(400))]
const BYTES = '{"base64":"/wAB"}'
const SELECTORS = [
  'null',
  '"refund"',
  '{"subject":"refund"}',
  '{"subject":"refund","version":1}',
  '{"version":1}',
  '{"subject":"refund","version":2}',
  '{"subjet":"refund"}',
  '"missing"',
  '7',
]
const HEADERS = ['{"a":"b"}', '[["a","1"],["a",null]]', '{"n":7}', '[{"key":"a","value":"b"}]']
const TIMESTAMPS = ['1767225600000', '"2026-01-01T00:00:00Z"', '"24.12.2025 18:00"', '"-2h"']
const ODD_TIMESTAMPS = ['"now"', '"2h"', '"+1w"', '"soon"', '-1']
const CONFIGS = [{}, {}, {}, { 'cleanup.policy': 'compact' }, { 'max.message.bytes': '300' }]

export function caseOf(seed: number): Case {
  const random = seededRandom(seed)
  const shape = shapeOf(random)
  return { shape, file: random.float() < 0.2 ? csvOf(random, shape) : jsonOf(random, shape) }
}

export function shapeOf(random: Random): TopicShape {
  return {
    partitions: pick(random, [1, 3, 7]),
    config: pick(random, CONFIGS),
    key: pick(random, [undefined, 'text.avsc', pick(random, FILES)]),
    value: pick(random, [undefined, pick(random, FILES), pick(random, FILES)]),
  }
}

function jsonOf(random: Random, shape: TopicShape): RecordFile {
  const members: Record<string, string> = {}
  const maybe = (chance: number, name: string, choices: readonly string[]) => {
    if (random.float() < chance) members[name] = pick(random, choices)
  }
  for (const part of ['key', 'value'] as const) {
    if (part === 'key' && random.float() < 0.1) continue
    maybe(0.15, `${part}Schema`, SELECTORS)
    const isOther = members[`${part}Schema`]?.includes(OTHER_SUBJECT.name)
    members[part] = contentOf(random, isOther ? OTHER_SUBJECT.file : shape[part])
    if (random.float() >= 0.04) continue
    members[part] = '{"base64":"Dg=="}'
    members[`${part}Schema`] = '{"subject":"refund","version":1,"encoded":true}'
  }
  maybe(0.3, 'headers', HEADERS)
  maybe(0.2, 'partition', ['0', '0', '2', '"0"', '9'])
  maybe(0.3, 'timestamp', pick(random, [TIMESTAMPS, TIMESTAMPS, ODD_TIMESTAMPS]))
  const text = Object.entries(members).map(([name, json]) => `"${name}":${json}`)
  return { name: 'data.jsonl', text: `{${text.join()}}\n` }
}

function csvOf(random: Random, shape: TopicShape): RecordFile {
  const cells = [shape.key, shape.value].map((file) => {
    const json = contentOf(random, file)
    if (json === 'null') return ''
    if (json === BYTES) return 'base64:/wAB'
    return `"${(json.startsWith('"') ? JSON.parse(json) : json).replaceAll('"', '""')}"`
  })
  return {
    name: 'data.csv',
    text: `key,value,partition\n${cells.join()},${pick(random, ['0', ''])}\n`,
  }
}

function contentOf(random: Random, file: SchemaFile | undefined): string {
  const fitting = pick(random, file === undefined ? ANY_JSON : SCHEMAS[file].fits)
  if (random.float() < 0.7) return fitting
  return pick(random, ['null', BYTES, JSON.stringify(fitting), pick(random, ANY_JSON)])
}

export function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[randomBelow(random, items.length)]
}
