// No row of a table is dropped by a guess, and each cell keeps its text, however the file is split.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ImportFormatError } from '../../../src/addons/record-files/fields.ts'
import type { RecordForm } from '../../../src/addons/record-files/form.ts'
import { fileReader } from '../../../src/addons/record-files/record-file.ts'
import { TableReader } from '../../../src/addons/record-files/table.ts'
import { sampledTest } from '../../support/full-test.ts'
import { sampleSize } from '../../support/sample.ts'

const OPTIONS = {
  name: '',
  formats: undefined,
  schemaTypes: undefined,
  maxCharacters: 1e6,
  warn() {},
}
const TITLES = ['name', 'kind', 'count', 'city']

/** Returns the cells of each record, or the first error. */
function load(content: string | Buffer, form: RecordForm): string[][] | ImportFormatError {
  const rows: string[][] = []
  try {
    const read = fileReader({ ...OPTIONS, form: { format: 'table', ...form } })
    for (const record of read(Buffer.from(content), true)) {
      if (record instanceof ImportFormatError) return record
      rows.push(Object.values(JSON.parse(record.value.json)))
    }
  } catch (error) {
    if (error instanceof ImportFormatError) return error
    throw error
  }
  return rows
}

/** Returns every result that following the offered options leads to. */
function resultsOf(content: string, form: RecordForm, depth = 0): string[][][] {
  const result = load(content, form)
  if (!(result instanceof ImportFormatError)) return [result]
  const fixes = depth < 4 ? [result.fix, result.otherFix].filter(Boolean) : []
  return fixes.flatMap((fix) => resultsOf(content, { ...form, ...fix }, depth + 1))
}

function written(rows: string[][], separator: string, lineEnd: string): string {
  const quoted = (text: string) =>
    /["\r\n]/.test(text) || text.includes(separator) ? `"${text.replaceAll('"', '""')}"` : text
  return rows.map((row) => row.map(quoted).join(separator) + lineEnd).join('')
}

const lineEnd = fc.constantFrom('\n', '\r\n', '\r')
const LABELS = ['Total', 'Account Total', 'Summe', 'Total Recall']
const REMARKS = ['# x', '#', 'Note:', 'Source: us', '---', '(2 rows)', '* a']
const VALUES = ['', '', '', '1', '2', '3', '10', '2024', 'Ann', 'é', 'a\nb', '"']
const cell = fc.constantFrom(...LABELS, ...REMARKS, ...VALUES, ...TITLES)
const table = fc.integer({ min: 1, max: 4 }).chain((width) =>
  fc.array(fc.array(cell, { minLength: width, maxLength: width }), { minLength: 1, maxLength: 8 }),
)

test('gives the rows of any table, or rejects it and offers options that give them', async () => {
  await fc.assert(
    fc.property(table, fc.constantFrom(',', ';', '\t', '|'), lineEnd, (rows, separator, end) => {
      const titles = TITLES.slice(0, rows[0].length)
      const content = written([titles, ...rows], separator, end)
      const expected = rows
        .filter((row) => row.some((text) => text !== ''))
        .filter((row, i) => i > 0 || !/^(---)+$/.test(row.join('')))
        .filter((row) => titles.length === 1 || row.join() !== titles.join())
      expect(resultsOf(content, {})).toContainEqual(expected)
      expect(
        load(content, { separator, headerLine: 1, quoting: 'csv', extraRows: 'load' }),
      ).toEqual(expected)
    }),
    { seed: 1, numRuns: sampleSize(3000, 100) },
  )
})

function strictReader(separator: string, form: RecordForm = {}): TableReader {
  const layout = { separator, names: ['a', 'b'], titles: undefined, line: 1, isPadded: false }
  return new TableReader(
    { ...layout, quoting: form.quoting, profiles: () => [], dateOrderOf: () => undefined },
    { ...OPTIONS, form },
  )
}

test('writes each cell as JSON.stringify does, and keeps lines, in chunks of any size', async () => {
  const text = fc.string({
    unit: fc.constantFrom(...'a ,\t§¨"\\\n\r\0\x7fé\u00A0\u2028'.split(''), '😀'),
  })
  const long = fc
    .tuple(text, fc.constantFrom(1, 1, 1, 1, 1, 1, 1, 3000))
    .map(([each, n]) => each.repeat(n))
  const rows = fc.array(
    fc.tuple(
      text.map((each) => `x${each}`),
      long,
    ),
  )
  const separators = fc.constantFrom(',', '\t', ' ', '§')
  await fc.assert(
    fc.property(
      rows,
      separators,
      lineEnd,
      fc.integer({ min: 1, max: 40 }),
      (all, separator, end, size) => {
        const reader = strictReader(separator, { quoting: 'csv', extraRows: 'load', keyField: 'a' })
        const characters = Array.from(written(all, separator, end))
        const records = []
        for (let at = 0; at < characters.length; at += size)
          records.push(...reader.read(Buffer.from(characters.slice(at, at + size).join('')), false))
        records.push(...reader.read(Buffer.alloc(0), true))
        expect(
          records.map(({ line, key, value }) => [line, key.bytes.toString(), value.json]),
        ).toEqual(
          all.map(([a, b], i) => [
            written(all.slice(0, i), separator, end).split(/\r\n?|\n/).length,
            written([[a]], separator, '') === a ? a.trim() : a,
            JSON.stringify({ a, b }),
          ]),
        )
      },
    ),
    { seed: 1, numRuns: sampleSize(200) },
  )
})

test('reads a number alike with and without a space after it', async () => {
  const number = fc.string({
    unit: fc.constantFrom(...'-.0012e'.split('')),
    minLength: 1,
    maxLength: 6,
  })
  const decimal = fc.constantFrom(undefined, '.' as const, ',' as const)
  await fc.assert(
    fc.property(number, decimal, fc.constantFrom(';', ','), (text, mark, separator) => {
      const reader = strictReader(separator, { numbers: ['b'], decimal: mark })
      const content = written(
        [
          ['x', text],
          ['x', `${text} `],
        ],
        separator,
        '\n',
      )
      const [plain, spaced] = Array.from(reader.read(Buffer.from(content), true), (result) =>
        result instanceof ImportFormatError ? result.withoutLine : result.value.json,
      )
      expect(plain).toBe(spaced)
    }),
    { seed: 1, numRuns: sampleSize(2000) },
  )
})

test('reports each bad row with a code and its line, and continues', () => {
  const content = 'x,1\nx,y\nx,1,2\n# later\nx,2\nTotal,3\nSource: us\n'
  const results = strictReader(',', { numbers: ['b'] }).read(Buffer.from(content), true)
  expect(
    Array.from(results, (each) => `${each.line} ${each instanceof Error ? each.code : 'record'}`),
  ).toEqual(['1 record', '2 cell', '3 row-width', '4 comment', '5 record', '6 totals', '7 note'])
})

test('reports the first repeat of the header that it skips', () => {
  const notices: string[] = []
  const warn = (message: string, line: number) => notices.push(`${line}: ${message}`)
  const content = 'ham\tOk\nspam\tFree\nham\tOk\nham\tNo\nham\tOk\n'
  const read = fileReader({ ...OPTIONS, warn, form: { format: 'table' } })
  expect(Array.from(read(Buffer.from(content), true))).toHaveLength(2)
  expect(notices).toEqual([expect.stringMatching(/^3: Skipping this repeat .* header line to 0/)])
  expect(load(content, { headerLine: 0 })).toHaveLength(5)
})

test.each(['"Posted"', 'Posted; all of them'])(
  'detects the separator below the header line %s if the columns are named',
  (title) => {
    const content = `a,b,c\n${title}\n"1","x","y"\n"2","x","z"\n`
    expect(load(content, { headerLine: 2, columns: ['a', 'b', 'c'] })).toEqual([
      ['1', 'x', 'y'],
      ['2', 'x', 'z'],
    ])
  },
)

test('treats a line of stars and numbered footnotes as notes', () => {
  const content = 'a;b;c\nx;1;2\ny;3;4\nz;5;6\n\n*****\nNotes\n\n"1.";"Only the western states."\n'
  expect(load(content, { headerLine: 1 })).toMatchObject({ code: 'note', line: 6 })
  expect(load(content, { headerLine: 1, extraRows: 'skip' })).toHaveLength(3)
})

sampledTest(3).each([100, 101, 150, 1000, 1001, 2500])(
  'never guesses about %i rows of totals',
  (count) => {
    const content = `a,b\nx,1\n${'Total,1\n'.repeat(count)}`
    expect(load(content, {})).toMatchObject({ code: 'totals', line: 3 })
    expect(load(content, { extraRows: 'load' })).toHaveLength(count + 1)
    expect(load(content, { extraRows: 'skip' })).toEqual([['x', '1']])
  },
)

test('recognizes totals and comments below a header in another order', () => {
  const content = 'a,b\nx,1\n\uFEFFb,a\n2,y\n# later,\nTotal,3\n'
  expect(load(content, { headerLine: 1, extraRows: 'skip' })).toEqual([
    ['x', '1'],
    ['y', '2'],
  ])
})

test('offers a Latin code page for English words with damaged punctuation', () => {
  const content = Buffer.from('a,b\nGeorge\x89\xDB\xAAs,end.\x89\xDB\x9D \n', 'latin1')
  expect(load(content, {})).toMatchObject({ fix: { encoding: 'windows-1252' } })
})

test('does not show a reading in an encoding that fails on the same text', () => {
  const content = Buffer.from('a,b\n\xC4\xE0\xF2\xE0\xEC,1\n', 'latin1')
  expect(load(content, { encoding: 'gbk' })).toBeInstanceOf(ImportFormatError)
  expect(load(content, {})).toMatchObject({ message: expect.not.stringContaining('gbk') })
})
