import * as fc from 'fast-check'
import { beforeEach, expect, test } from 'vitest'
import { recordsIn } from '../../../src/addons/console/page/produce/import-upload.ts'
import { bytesOf } from '../../../src/addons/console/previews.ts'
import { CSV_HEAD, csvLineOf } from '../../../src/addons/console/transfer.ts'
import { writeRecordJson } from '../../../src/client/records/record-json.ts'
import { Writer } from '../../../protocol/wire/writer.ts'
import { ConsoleHarness } from './console-harness.ts'
import { sampleSize } from '../../support/sample.ts'

let harness: ConsoleHarness

beforeEach(async () => {
  harness = await ConsoleHarness.start()
})

async function read(name: string, text: string | Uint8Array) {
  const found = []
  for await (const { draft } of recordsIn(
    harness.importSource(new File([Buffer.from(text)], name)),
  ))
    found.push(draft)
  return found
}

const text = fc.oneof(
  fc.string({ unit: 'grapheme' }),
  fc.constantFrom('', '=1+1', "'=1", '-5', '-x', '@a', 'base64:AA==', 'a,"b"\n\r\nc', '\t', '+1'),
)
const content = fc.oneof(
  fc.constant(null),
  text.map((each) => ({ text: each })),
  fc.uint8Array({ minLength: 1, maxLength: 9 }).map((bytes) => {
    return { base64: Buffer.from(bytes).toString('base64') }
  }),
)
const whole = fc.record({
  partition: fc.nat(9),
  offset: fc.nat(),
  timestamp: fc.nat(),
  key: content,
  value: content,
  headers: fc.array(fc.tuple(text, content), { maxLength: 3 }),
})

/** Normalizes to bytes, because text and base64 can represent the same content. */
function bytesIn(drafts) {
  return drafts.map(({ key, value, headers, partition, timestamp }) => {
    const texts = headers.map(([name, each]) => [name, bytesOf(each)])
    return { partition, timestamp, key: bytesOf(key), value: bytesOf(value), headers: texts }
  })
}

test('exported records are imported with the same bytes', async () => {
  await fc.assert(
    fc.property(fc.array(whole, { maxLength: 5 }), async (records) => {
      const drafts = bytesIn(records)
      const out = new Writer(1024)
      for (const { headers, ...draft } of drafts)
        writeRecordJson(out, { ...draft, headers: headers.map(([key, value]) => ({ key, value })) })
      const json = out.takeBytes()
      expect(bytesIn(await read('x.jsonl', json))).toEqual(drafts)
      const csv = records.map((record) => `${csvLineOf(record)}\n`).join('')
      expect(bytesIn(await read('x.csv', `${CSV_HEAD}\n${csv}`))).toEqual(drafts)
    }),
    { seed: 1, numRuns: sampleSize(300) },
  )
})

test('escapes CSV cells that a spreadsheet would treat as formulas', () => {
  const record = { partition: 0, offset: 1, timestamp: 2, headers: [] }
  const cells = (value: string) => {
    return csvLineOf({ ...record, key: null, value: { text: value } })
  }
  expect(cells('=HYPERLINK("x")')).toBe(`0,1,2,,"'=HYPERLINK(""x"")",`)
  expect(cells('-12.5')).toBe('0,1,2,,"-12.5",')
  for (const start of ['=', '+', '-', '@', '\t', '\r']) {
    expect(cells(`${start}cmd`)).toContain(`"'${start}cmd"`)
  }
})

test('imports lines that are not in the export format', async () => {
  const text =
    '{"value":"a","headers":{"h":"1"}}\n\n{"value":{"n":1},"partition":2}\n{"value":"plain"}\n{"value":7}'
  const drafts = await read('x.jsonl', text)
  expect(drafts.map(({ value }) => value)).toEqual(
    ['a', '{"n":1}', 'plain', '7'].map((each) => ({ text: each })),
  )
  const long = await read(
    'x.jsonl',
    '{"value":{"id":1234567890123456789}}\n{"value":1234567890123456789}',
  )
  expect(long.map(({ value }) => value)).toEqual([
    { text: '{"id":1234567890123456789}' },
    { text: '1234567890123456789' },
  ])
  expect(drafts[0].headers).toEqual([['h', { text: '1' }]])
  const csv = await read('x.csv', 'key,value\r\n1,one\r\n2,"two\r\nlines"')
  expect(csv.map(({ value }) => value)).toEqual([{ text: 'one' }, { text: 'two\r\nlines' }])
})

test('reads the CSV variants that spreadsheets save', async () => {
  const rows = ['key;value', 'ü;"a;b"', '2;1,5', ''].join('\r\n')
  const values = [{ text: 'a;b' }, { text: '1,5' }]
  const wide = Buffer.from(rows.replaceAll('key;', 'Key;').replaceAll(/;(?!b)/g, '\t'), 'utf16le')
  const forms = {
    'semicolons.csv': rows,
    'marked.csv': `\uFEFF${rows}`,
    'unicode.tsv': Buffer.concat([Buffer.from([0xff, 0xfe]), wide]),
    'high-first.tsv': Buffer.concat([Buffer.from([0xfe, 0xff]), Buffer.from(wide).swap16()]),
  }
  for (const [name, bytes] of Object.entries(forms)) {
    const drafts = await read(name, bytes)
    expect([name, drafts.map(({ value }) => value)]).toEqual([name, values])
    expect(drafts[0].key).toEqual({ text: 'ü' })
  }
  expect((await read('one.csv', 'value\na,b'))[0].value).toEqual({ text: 'a,b' })
})

test('rejects a file in Latin-1', async () => {
  const text = Buffer.from('value\nplain\nMüller\n', 'latin1')
  await expect(read('x.csv', text)).rejects.toThrow('not valid UTF-8')
  await expect(read('x.jsonl', Buffer.from('{"value":"Müller"}', 'latin1'))).rejects.toThrow(
    'not valid UTF-8',
  )
})

test('rejects invalid input and reports where the problem is', async () => {
  await expect(read('x.jsonl', '{"value":1}\n{')).rejects.toThrow(
    'Line 2: The record is not valid JSON',
  )
  await expect(read('x.csv', 'a,b\n1,2')).rejects.toThrow('a column named "value"')
  await expect(read('x.jsonl', '{"value":1,"partition":-1}')).rejects.toThrow(
    'Invalid value -1 in "partition"',
  )
})
