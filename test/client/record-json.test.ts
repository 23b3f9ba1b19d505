import { isUtf8 } from 'node:buffer'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Writer } from '../../protocol/wire/writer.ts'
import { parseRecordJson, writeRecordJson } from '../../src/client/records/record-json.ts'

/** The small slab makes the writer grow in the middle of a field. */
function formatRecordJson(record): string {
  const out = new Writer(8)
  writeRecordJson(out, record)
  const text = out.takeBytes().toString()
  expect(text.at(-1)).toBe('\n')
  return text.slice(0, -1)
}

const CONTENTS = [
  null,
  Buffer.alloc(0),
  Buffer.from([0xff, 0, 0xfe]),
  Buffer.from([0xed, 0xa0, 0x80]),
  ...['\uFEFFa', 'null', '{ "a": 1.10 }', '{"base64":"AA=="}', 'a\r\n\0\u2028😀'].map((text) =>
    Buffer.from(text),
  ),
]

test.each(CONTENTS)('keeps every byte of %j', (bytes) => {
  const headers = [
    { key: 'a', value: bytes },
    { key: '', value: null },
    { key: 'a', value: Buffer.from('again') },
  ]
  const record = { topic: 't', partition: 2, offset: 7, timestamp: -1, headers }
  const line = formatRecordJson({ ...record, key: bytes, value: bytes })
  expect(line).not.toContain('\n')
  const parsed = parseRecordJson(line)
  expect([parsed.key.bytes, parsed.value.bytes, parsed.headers]).toEqual([bytes, bytes, headers])
  expect([parsed.partition, parsed.timestamp]).toEqual([2, -1])
})

test('writes the same text as JSON.stringify', async () => {
  const text = fc.oneof(
    fc.string({ unit: 'binary-ascii' }),
    fc.string({ unit: 'binary' }),
    fc.constant('\uFFFD'),
  )
  const bytes = fc.option(fc.oneof(fc.uint8Array(), text.map(Buffer.from.bind(Buffer))))
  const anyRecord = fc.record({
    topic: text,
    partition: fc.nat(),
    offset: fc.maxSafeNat(),
    timestamp: fc.oneof(fc.maxSafeInteger(), fc.constant(Infinity)),
    key: bytes,
    value: bytes,
    headers: fc.array(fc.record({ key: text, value: bytes })),
  })
  const shown = (one) =>
    one && (isUtf8(one) ? `${Buffer.from(one)}` : { base64: Buffer.from(one).toString('base64') })
  await fc.assert(
    fc.property(anyRecord, (record) => {
      const headers = record.headers.map(({ key, value }) => [key, shown(value)])
      const expected = { ...record, key: shown(record.key), value: shown(record.value), headers }
      expect(formatRecordJson(record)).toBe(JSON.stringify(expected))
    }),
  )
})

test('omits the fields that are undefined', () => {
  expect(formatRecordJson({ key: null, value: Buffer.from([0xff]), headers: [] })).toBe(
    '{"key":null,"value":{"base64":"/w=="},"headers":[]}',
  )
})

test('keeps the digits of a JSON value', () => {
  const { key, value } = parseRecordJson(
    '{"key": 7, "value": { "id": 9007199254740993, "p": 1.10 }}',
  )
  expect([key.json, value.json]).toEqual(['7', '{"id":9007199254740993,"p":1.10}'])
  expect(value.bytes).toEqual(Buffer.from('{"id":9007199254740993,"p":1.10}'))
})

test('treats base64 as data if it was decoded', () => {
  const json = '{"base64":"AA=="}'
  const { value } = parseRecordJson(`{"value":${json},"valueSchema":{"id":1}}`)
  expect(value).toMatchObject({ json, isDecoded: true })
  expect(parseRecordJson(`{"value":${json}}`).value.json).toBeUndefined()
})

test.each([
  ['{"value":', 'not valid JSON'],
  ['[1]', 'Expected an object'],
  ['{"id":1}', 'no "value" field'],
  ['{"value":1,"header":[]}', 'Unknown field "header"'],
  ['{"value":{"base64":"a b!"}}', 'expected valid base64'],
  ['{"value":"\\ud800"}', 'lone surrogates'],
  ['{"value":1,"partition":-1}', 'Invalid value -1 in "partition"'],
  ['{"value":1,"timestamp":1.5}', 'Invalid value 1.5 in "timestamp"'],
  ['{"value":1,"headers":["a"]}', 'Invalid value "a" in "headers"'],
  ['{"value":1,"headers":{"a":[1]}}', 'Invalid value [1] in "headers"'],
])('rejects %s', (line, message) => {
  expect(() => parseRecordJson(line)).toThrow(message)
})

test.each(['key', 'value'])('refuses the %s of a dump if jq added members to its bytes', (part) => {
  const edited = { value: null, [part]: { base64: 'AA==', email: 'x' } }
  const source = { cluster: 'c', partitions: 1 }
  const parse = (more: object) => parseRecordJson(JSON.stringify({ ...edited, ...more }))
  expect(() => parse({ source })).toThrow(`The ${part} has "base64" and other members`)
  for (const healthy of [{}, { source, [`${part}Schema`]: { id: 1 } }])
    expect(parse(healthy)[part].json).toBe('{"base64":"AA==","email":"x"}')
})
