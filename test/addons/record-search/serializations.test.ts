// Tests that a search finds the same records however they were serialized.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { recordMatcher } from '../../../src/addons/record-search/matcher.ts'
import { codecOfFile } from '../../../src/addons/registry/serde/index.ts'
import { sampleOf, sampleSize } from '../../support/sample.ts'

const CODECS = [
  codecOfFile({
    type: 'AVRO',
    bytes: Buffer.from(`{"type":"record","name":"R","fields":[{"name":"id","type":"long"},
      {"name":"at","type":{"type":"long","logicalType":"timestamp-micros"}},
      {"name":"s","type":"string"},{"name":"n","type":["null","int"]}]}`),
  }),
  codecOfFile({
    type: 'PROTOBUF',
    bytes: Buffer.from(`syntax = "proto3"; import "google/protobuf/timestamp.proto";
      message R { int64 id = 1; google.protobuf.Timestamp at = 2; string s = 3;
      optional int32 n = 4; }`),
  }),
]
const NOON = Date.UTC(2026, 0, 5, 12)
const HOUR_MS = 3_600_000
const iso = (ms: number) => new Date(ms).toISOString()
const hex = (char: string) => char.charCodeAt(0).toString(16).padStart(4, '0')
const recordOf = (value) => {
  const headers = [{ key: 'retry', value: Buffer.from('true') }]
  return { key: null, value: Buffer.from(value), headers, partition: 0, offset: 0, timestamp: NOON }
}

function serializations({ id, at, s }) {
  const plain = `{"id":${id},"at":"${iso(at)}","s":${JSON.stringify(s)}}`
  const escaped = s.replaceAll(/[^]/g, (char) => `\\u${hex(char).toUpperCase()}`)
  const ascii = JSON.stringify(s).replaceAll(/[^ -~]|&/g, (char) => `\\u${hex(char)}`)
  const local = iso(at + 2 * HOUR_MS)
    .replace('T', ' ')
    .replace(/(\.000)?Z/, '+02:00')
  const texts = [
    plain,
    `\uFEFF{"id": "${id}", "at": ${at}, "s": "${escaped}", "n": null}`,
    `{"id":${id},"at":"${local}","s":${ascii.replaceAll('/', '\\/')}}`,
  ]
  return [
    ...texts.map((text) => ({ record: recordOf(text), decode: undefined })),
    ...CODECS.map(({ encode, decode }) => ({
      record: recordOf(encode(plain)),
      decode: (part) =>
        part === 'key' ? undefined : { text: decode(encode(plain)), isJson: true },
    })),
  ]
}

test('a search agrees with the values in every serialization', async () => {
  const value = fc.record({
    id: fc
      .tuple(fc.constantFrom(0n, 2n ** 60n, -(2n ** 53n)), fc.bigInt(-2n, 2n))
      .map(([base, more]) => base + more),
    at: fc.constantFrom(-HOUR_MS, -1, 0, 1, 12 * HOUR_MS).map((ms) => NOON + ms),
    s: fc.constantFrom('R&D', '+1202', 'Évry', 'a/b', 'say "hi"', 'C:\\new', '😀'),
  })
  const agrees = fc.property(value, value, (one, other) => {
    const searches = [
      [{ text: other.s.toLowerCase() }, one.s === other.s],
      ...Object.entries({
        [`value.s == ${JSON.stringify(other.s)}`]: one.s === other.s,
        [`value.at == '${iso(other.at).replace('.000', '')}'`]: one.at === other.at,
        [`value.at > '${iso(other.at).replace('T', ' ').slice(0, -1)}'`]: one.at > other.at,
        [`value.at <= ${other.at}`]: one.at <= other.at,
        "value.at >= '2026-01-06' && timestamp < '2026-01-06'": one.at === NOON + 12 * HOUR_MS,
        'value.at < time': one.at < NOON,
        [`value.id > ${other.id}`]: one.id > other.id,
        [`value.id <= '${other.id}'`]: one.id <= other.id,
        [`value.id - 1 === ${other.id}`]: one.id - 1n === other.id,
        'value.id % 2 == 1': one.id % 2n === 1n,
        "value.id.endsWith('7')": String(one.id).endsWith('7'),
        'value.n < 5 || value.n + 1 < 5': false,
      }).map(([expression, expected]) => [{ expression }, expected] as const),
    ] as const
    for (const [criteria, expected] of searches) {
      const matcher = recordMatcher(criteria)
      const found = serializations(one).map(
        ({ record, decode }) =>
          (!!decode || matcher.mayHave(record.value)) && matcher.matches(record, decode),
      )
      // These two searches differ from JavaScript, so they may have a note that says how.
      const { expression = '' } = criteria as { expression?: string }
      const isExpected = (doubt: string) =>
        (expression.startsWith('value.n <') && doubt.includes('a null')) ||
        (expression.startsWith("value.id <= '") && doubt.includes('a string of digits'))
      expect([
        criteria,
        found,
        matcher.doubts?.().filter((doubt) => !isExpected(doubt)) ?? [],
      ]).toEqual([criteria, found.map(() => expected), []])
    }
  })
  await fc.assert(agrees, { seed: 1, numRuns: sampleSize(200) })
})

test.each([
  "value.includes('Sam')",
  '/Sam/.test(value)',
  'headers.retry == true',
  'value.name > 5',
  'value.name * 2',
  "value.name > '2026-01-05'",
  "value.seconds > '2026-01-05'",
])('counts the records whose type does not suit %s', (expression) => {
  const matcher = recordMatcher({ expression })
  for (let i = 0; i < 2; i++) matcher.matches(recordOf('{"name":"Sam","seconds":1767614400}'))
  expect(matcher.doubts!()).toEqual([
    expect.stringContaining(`2 records had another type than ${expression} needs.`),
  ])
})

test('counts the records that cannot be parsed, even if others match', () => {
  const matcher = recordMatcher({ expression: 'value.a > 0' })
  for (const text of ['{"a":1}', '{"a":1,"b":NaN}', '{}']) matcher.matches(recordOf(text))
  expect(matcher.doubts!()).toEqual([expect.stringMatching(/^1 record .* could not be parsed/)])
})

test('rejects a date without quotes', () => {
  expect(() => recordMatcher({ expression: 'time > 2099-11-11' })).toThrow('date in quotes')
})

test.each(sampleOf(['ab', '😀é', '", ', 'a.\n'], 3))(
  'finds a text of any length that repeats %j',
  (part) => {
    for (const count of [999, 1000, 2000, 2001, 30_000]) {
      const text = `${part.repeat(count)}end`
      const matcher = recordMatcher({ text })
      expect(matcher.matches(recordOf(part + text.toUpperCase().replaceAll(' ', '')))).toBe(true)
      if (count < 3000) expect(matcher.matches(recordOf(text.replace('end', '-end')))).toBe(false)
    }
  },
)

test.each([
  ['2026-03-01T10:00+01:00[Europe/Paris]', "value.x >= '2026-02-01'", true, /^$/],
  ['2026-03-01 10:00:00 UTC', "value.x < '2026-02-01'", false, /^$/],
  ['2026-03-01 10:00:00 UTC', "value.x > '2026-03-01 09:00'", true, /A date must be/],
  ['2026-03-11', "value.x > '2026-03-1'", true, /^$/],
  ['80331', "value.x < '82'", false, /For text order/],
  ['80331', "'#' + value.x < '#82'", true, /^$/],
  ['80331', "value.x < '82000'", true, /^$/],
  [null, 'value.x < 5', false, /To count null as 0/],
  [null, 'value.x > 5', false, /^$/],
  [null, '(value.x ?? 0) < 5', true, /^$/],
  [null, '200 + value.x > 100', false, /null in a calculation.*To count null as 0/],
  [null, '-value.x < 5', false, /To count null as 0/],
  [null, '200 + (value.x ?? 0) > 100', true, /^$/],
  [undefined, '200 + value.x > 100', false, /^$/],
  ['0000-00-00 00:00:00', "value.x < '2021-01-01'", true, /invalid date.*startsWith/],
  ['2020-02-30', "value.x < '2021-01-01'", true, /invalid date/],
  ['2020-02-30', "value.x > '2021-01-01'", false, /^$/],
  ['0000-00-00', "!value.x.startsWith('0000-00-00') && value.x < '2021-01-01'", false, /^$/],
])('for %j, %s is %s with the note %s', (x, expression, isMatch, note) => {
  const matcher = recordMatcher({ expression })
  expect(matcher.matches(recordOf(JSON.stringify({ x })))).toBe(isMatch)
  expect(matcher.doubts!().join()).toMatch(note)
})

test.each(["value.slots.some((time) => time > '18:00')", "value.at != ''"])(
  'a valid comparison has no error or doubt: %s',
  (expression) => {
    const matcher = recordMatcher({ expression })
    expect(matcher.matches(recordOf('{"slots":["19:00"],"at":"2026-12-24T18:00:00Z"}'))).toBe(true)
    expect(matcher.doubts!()).toEqual([])
  },
)
