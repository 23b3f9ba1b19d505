// A table gives the records of its clean form, or an error whose advice gives them, in a seed, in
// `samsa produce` and in the console's import.
import { beforeEach, expect, test } from 'vitest'
import { ImportFormatError } from '../../../src/addons/record-files/fields.ts'
import { type RecordForm, withFix } from '../../../src/addons/record-files/form.ts'
import { fileReader } from '../../../src/addons/record-files/record-file.ts'
import { ConsoleHarness } from '../console/console-harness.ts'
import { avro, load, text } from '../seed/harness.ts'
import { sampledTest } from '../../support/full-test.ts'
import { readEveryWay } from './ways-in.ts'

let harness: ConsoleHarness

beforeEach(async () => {
  harness = await ConsoleHarness.start()
})

async function read(content: string | Buffer, form: RecordForm = {}) {
  const ways = await readEveryWay(harness, Buffer.from(content), { format: 'table', ...form }, 11)
  expect(ways).toEqual({ seed: ways.seed, produce: ways.seed, page: ways.seed })
  return ways.seed
}

async function valuesOf(content: string | Buffer, form: RecordForm = {}) {
  const { error, records } = await read(content, form)
  return error ?? records.map(({ value }) => value).join(' ')
}

/** Returns the values with each of the options that the table's error offers. */
async function valuesByAdvice(content: string | Buffer, given: RecordForm = {}) {
  const form = { format: 'table', ...given } as const
  let error: unknown
  try {
    const reader = fileReader({ name: '', form, maxCharacters: 1e6, warn() {} } as never)
    error = [...reader(Buffer.from(content), true)].find((each) => each instanceof Error)
  } catch (thrown) {
    error = thrown
  }
  expect(error).toBeInstanceOf(ImportFormatError)
  const { fix, otherFix } = error as ImportFormatError
  const results: string[] = []
  for (const each of [fix, otherFix])
    if (each) results.push(await valuesOf(content, withFix(form, each)))
  return results
}

const ROWS = [
  ['id', 'name', 'price', 'at'],
  ['007', 'René', '12.5', '2020-03-25 14:30'],
  ['8', 'Zoë €', '4', '2020-04-01 09:00'],
]
const SURROUNDINGS = [
  [[], []],
  [
    ['Sales in spring', ''],
    ['', ''],
  ],
  [
    ['Sales|||', '|||'],
    ['|||', 'Total||16.5|', 'Made by our shop|||'],
  ],
  [Array.from({ length: 70 }, (_, i) => `# Note ${i}, with a "quote`), ['', 'Source: our shop']],
]
const ENCODINGS: [RecordForm, (table: string) => Buffer][] = [
  [{}, (table) => Buffer.from(table)],
  [{}, (table) => Buffer.from(`\uFEFF${table}`)],
  [{}, (table) => Buffer.from(`\uFEFF${table}`, 'utf16le')],
  [{ encoding: 'windows-1252' }, (table) => Buffer.from(table.replace('€', '\x80'), 'latin1')],
]

sampledTest(4).each([',', ';', '\t', '|'])(
  'reads one table with the separator %j, in any encoding and among titles and empty rows',
  async (separator) => {
    const form = {
      keyField: 'id',
      numbers: ['price'],
      timestampField: 'at',
      extraRows: 'skip',
    } as const
    for (const [above, below] of SURROUNDINGS) {
      for (const [i, [declared, encode]] of ENCODINGS.entries()) {
        const [header, first, second] = ROWS.map((row) => row.join('|'))
        const lines = [...above, header, first, ...(i % 2 ? ['', '|||'] : []), second, ...below]
        const table = lines.join(['\n', '\r\n', '\r'][i % 3]).replaceAll('|', separator)
        const { records, error } = await read(encode(table), { ...form, ...declared })
        expect(error ?? records).toMatchObject([
          {
            key: '007',
            value: '{"id":"007","name":"René","price":12.5,"at":"2020-03-25 14:30"}',
            timestamp: 1_585_146_600_000,
          },
          {
            key: '8',
            value: '{"id":"8","name":"Zoë €","price":4,"at":"2020-04-01 09:00"}',
            timestamp: 1_585_731_600_000,
          },
        ])
      }
    }
  },
)

const CLEAN = '{"a":"x","b":"1"} {"a":"y","b":"2"}'

test.each<[string, RecordForm?]>([
  ['# one\n# two\n# three\n# four\na,b\nx,1\ny,2'],
  ['# by Ann, Bob\na,b\nx,1\ny,2'],
  ['a,b\n-,---\nx,1\n\na,b\ny,2'],
  ['A,B\nx,1\ny,2', { columns: ['a', 'b'] }],
  ['Title\n#\nx,1\ny,2', { columns: ['a', 'b'] }],
])('reads %j as its clean form', async (content, form) => {
  expect(await valuesOf(content, form)).toBe(CLEAN)
})

sampledTest(4).each<[string, RecordForm?]>([
  ['a,b\nx,1\n# later\ny,2'],
  ['# a,b\nx,1\ny,2', { columns: ['a', 'b'] }],
  ['a,b\nx,1\ny,2\n(2 rows)'],
  ['a;b\nx;1\ny;2\nSumme;3,00'],
  ['a,b\nx,1\ny,2\nAccount Total,$3.00'],
  ['a,b\nx,1\ny,2\nTotal,3\nSource: us,'],
  ['a,b\nx,1\ny,2\n\nAll numbers are estimates,'],
  ['a,b\nx,1\nb,a\n2,y'],
  ['Report,2024\na,b\nx,1\ny,2'],
  ['a,b\n,kg\nx,1\ny,2'],
  ['a,b\n,$\nx,1\ny,2'],
  ['Site,Height,Zone\nNorth,12,UTC\na,b\nx,1\ny,2\n'],
  ['Name,Count\nx,1\ny,2', { columns: ['a', 'b'] }],
  ['a b\nx 1\ny 2'],
  ['"a" "b"\n"x" 1\n"y" 2'],
  [`${'A line of text\n'.repeat(3)}More text\na,b\nx,1\ny,2`],
])('rejects %j, and its first advice gives the clean form', async (content, form) => {
  expect((await valuesByAdvice(content, form))[0]).toBe(CLEAN)
})

sampledTest(4).each<[string, RecordForm, string[]]>([
  [
    'w,k,n\n1,a,4\n1,Total,4',
    {},
    ['{"w":"1","k":"a","n":"4"} {"w":"1","k":"Total","n":"4"}', '{"w":"1","k":"a","n":"4"}'],
  ],
  [
    'land,2020\nDE,5',
    {},
    [
      '{"land":"DE","2020":"5"}',
      '{"column1":"land","column2":"2020"} {"column1":"DE","column2":"5"}',
    ],
  ],
  [
    'a,true\nb,false',
    {},
    [
      '{"column1":"a","column2":"true"} {"column1":"b","column2":"false"}',
      '{"a":"b","true":"false"}',
    ],
  ],
  [
    'T,,North\na,b,c\nx,y,z',
    {},
    [
      '{"a":"x","b":"y","c":"z"}',
      '{"T":"a","column2":"b","North":"c"} {"T":"x","column2":"y","North":"z"}',
    ],
  ],
  ['a;lat\nx;52.520', { numbers: ['lat'] }, ['{"a":"x","lat":52.520}', '{"a":"x","lat":52520}']],
  ['a\tn\nx\t1.250\ny\t12,5', { numbers: ['n'] }, ['{"a":"x","n":1250} {"a":"y","n":12.5}']],
  [
    't,1,2\ns,V,V\n0,5,6',
    {},
    ['{"s":"0","V":"5","V3":"6"}', '{"t":"s","1":"V","2":"V"} {"t":"0","1":"5","2":"6"}'],
  ],
  [
    '# a,b\nx,NA\ny,3\nz,4',
    {},
    [
      '{"# a":"x","b":"NA"} {"# a":"y","b":"3"} {"# a":"z","b":"4"}',
      '{"x":"y","NA":"3"} {"x":"z","NA":"4"}',
    ],
  ],
  [
    '# a,b\nx,\ny,3',
    {},
    [
      '{"# a":"x","b":""} {"# a":"y","b":"3"}',
      '{"column1":"x","column2":""} {"column1":"y","column2":"3"}',
    ],
  ],
  ['# of orders\n1', {}, ['{"# of orders":"1"}', '{"column1":"1"}']],
  [
    'k,v\nhost,here\nport,80',
    {},
    ['{"k":"host","v":"here"} {"k":"port","v":"80"}', '{"k":"port","v":"80"}'],
  ],
  ['word\nword\nword2', {}, ['{"word":"word"} {"word":"word2"}']],
])('offers each reading of %j', async (content, form, expected) => {
  expect(await valuesByAdvice(content, form)).toEqual(expected)
})

sampledTest(4).each([
  ['name,land,n\nBP,UK,7\nTotal,France,7', 2],
  ['product,qty\nFloss,1\nMouthwash,1\nToothpaste Total Care,2\n', 3],
  ['test,value,flag\nHDL,52,normal\nLDL,131,high\nTotal cholesterol,212,\n', 3],
  ['id,refund\n1,partial\n2,total', 2],
  ['week,age,n\n1,old,4\n1,Total,4\n2,old,6\n2,Total,6\n', 4],
  ['""\nann\nbob\n', 2],
  ['kind\tWhy, or why not?\tn\n"Academic, private"\tNo time\t51\nMedia\tToo costly\t52\n', 2],
  ['country,2022,2023\nNorway,5.4,5.5\nItaly,59.0,58.9\n', 2],
  ['name,city,age\nAnn,Oslo,unknown\nBob,Rome,31\nCy,Bern,45\nDee,Graz,28\n', 4],
  ['Account,123,,\n,,,\nday,text,n,m\n2020-01-01,a,1,2\n2020-01-02,b,3,4', 2],
  ['id\ttext\n1\t"two\nlines"\n2\tone', 2],
  ['film,n\nUp,0\nHeat,0\nTotal Recall,0', 3],
  ['version,name,end\n4.10,Warty\n6.06 LTS,Dapper,2011', 2],
  ['film,n\nUp,3\nTotal Recall,3', 2],
  ['age,n\n1,3\n2,4\nTotal,7\n1,5\n2,5', 5],
  ['name,mail\nAnn,a@x.de\nSuma,', 2],
  ['word,meaning\ncat,Katze\nsum,\ndog,', 3],
  ['created at\n2024-03-05 10:00\n2024-03-06 11:00', 2],
  ['name,n\nBP,3\nTotal,3\nEni,4', 3],
  ['name,n\nBP,3\nEni,', 2],
  ['name,n\n\nBP,3\n\nEni,', 2],
  [',a,b\n0,1,2\n1,3,4', 2],
  ['#id,name\nDE,Germany\nFR,France', 2],
  ['color,name\n#f00,red\n#0f0,green', 2],
  ['# x,y\n1,2\n3,4', 2],
  ['a,b\nx,NA\ny,1\nz,2\nw,3', 4],
  ['a,b,c\n1,b,c', 1],
  ['name\nAnn Lee\nBob Roe', 2],
])('keeps every row of %j', async (content, count) => {
  expect((await read(content)).records).toHaveLength(count)
})

sampledTest(4).each([
  'Staff list,Berlin,\n\nname,team,city\nAnn,Sales,Rome\nBob,Legal,Oslo\n',
  'Staff list,Berlin,\n\nname,team,n\nAnn,Sales,1\nBob,Legal,2\n',
  'name,city,\nAnn,Oslo,vip\nBob,Rome,new\nCy,Bern,old\n',
  'name,city,\nAnn,Oslo,1\nBob,Rome,2\nCy,Bern,3\n',
  'Sales report\n\nid,name,n\n1,Ann,10\n2,Bob,20\n',
  '# x,y\n1,2\n3,4\n',
  'name,city,\nAnn,Oslo,vip\nBob,Rome,7\nCy,Bern,8\n',
])('reads %j alike with doubled line ends, and with "" as its empty line', async (content) => {
  const withoutLines = async (form: string) => (await valuesOf(form)).replaceAll(/\d+/g, 'N')
  const expected = await withoutLines(content)
  expect(await withoutLines(content.replaceAll('\n', '\r\r\n'))).toBe(expected)
  expect(await withoutLines(content.replaceAll('\n', '\n\n'))).toBe(expected)
  expect(await withoutLines(content.replace('\n\n', '\n""\n'))).toBe(expected)
})

sampledTest(4).each<[string, RecordForm, string]>([
  ['k,n\na,1\nTotal,1\nc,4\nTotal,5\n', {}, 'looks like a row of totals'],
  ['week,age,n\n1,old,4\n1,Total,4\n', {}, 'The row with "Total" looks like'],
  ['week,age,n\n1,old,4\n1,Total,4\n2,old,6\n,Total,10\n', {}, 'looks like a row of totals'],
  ['Ann,2001,2002\nBob,1990,1995', {}, 'may be data'],
  ['id,name,n\n1,x,1\n2,y', {}, 'may be truncated. If it is complete, add a line break'],
  ['id,name,n\n1,x,1\n2,5\n', {}, 'the row has 2 cells'],
  ['id,name,n\n1,x,1\n2\n', {}, 'the row has 1 cell'],
  ['id,name,n\n1,x,1\nA remark,\n2,y,2', {}, 'the row has 2 cells'],
  ['a,b,c\nx,y,z\nMade by Us, Inc.\n', {}, 'the row has 2 cells'],
  ['name,n,text,k\nx,1,hi,1\ny,2,one\ntwo,2\n', {}, 'the row has 2 cells'],
  ['name,n,text,k,m\nx,1,hi,1,1\ny,2,one\ntwo,2,\n', {}, 'If it continues line 3'],
  ['year,n\n1850,1', { timestampField: 'year' }, 'only a year'],
  ['id,n\n4.00012E+15,a', { keyField: 'id' }, 'a spreadsheet has rounded'],
  ['id,at\na,', { timestampField: 'at' }, 'has no value'],
  ['id,at\na,NULL', { timestampField: 'at' }, 'has no value'],
  ['id,at\na,5/6/2006', { timestampField: 'at' }, 'can start with the day or the month'],
  ['id,at\na,5/19/06', { timestampField: 'at' }, 'year with four digits'],
  ['id,at\na,19/5/2006\nb,5/19/2006', { timestampField: 'at' }, 'other dates start with the day'],
  ['id,at\na,202003051430\nb,202013051430', { timestampField: 'at' }, 'not a valid timestamp'],
  ['a  b\n1  2\n3  4', {}, 'aligned with spaces'],
  ['value,timestamp\na,1709649000', { format: 'records' }, 'not look like epoch milliseconds'],
])('names the cause for %j', async (content, form, cause) => {
  expect((await read(content, form)).error).toContain(cause)
})

test.each([
  'day,text,sum\n11/20/2020,a,$2.11\n11/21/2020,b,-$5\nTransactions Total,"",$0.00',
  'year,text,sum\n2020,a,2\n2021,b,5\nTotal,,EUR 9\n',
  'id;text;sum\n1;a;2\n2;b;5\nLegende: FT = Folgetag; GZ = Zeit\n',
  'outcome,n\nerrors,2\nsuccesses,8\ntotal,10',
  'id,name,n\nA,x,1\nB,y,2\nAccount Total,--,$9',
  'id,mail\nann,a@x.de\nbo,b@x.de\n\ncy,',
  'name\nAnn\n# x\nBob',
])('rejects %j, and offers to skip one row or to load it', async (content) => {
  const results = await valuesByAdvice(content)
  expect(results.map((values) => values.split('} {').length)).toEqual([2, 3])
})

test.each([
  ['id\ttext\n1\t"Wait, he said\n2\tshe said "no" twice\n', ['"Wait, he said|she said "no" twice']],
  ['id\ttext\n1\t"Wait\n2\tok\n3\t27"\n', ['"Wait|ok|27"', 'Wait\n2\tok\n3\t27']],
])('offers to read %j without quoting', async (content, expected) => {
  const texts = (values: string) =>
    JSON.parse(`[${values.replaceAll('} {', '},{')}]`)
      .map(({ text }) => text)
      .join('|')
  expect((await valuesByAdvice(content)).map(texts)).toEqual(expected)
})

test.each([
  ['name,city,\n\nAnn,Oslo,vip\nBob,Rome,new\nCy,Bern,old\n', 1],
  ['name,age,size\nAnn,secret,tall\nBob,31,180\nCy,45,170\n', 0],
])('never takes the first record of %j for the header unasked', async (content, offer) => {
  expect((await valuesByAdvice(content))[offer]).toMatch(/^\{"name":"Ann"/)
})

test.each([
  'Report,May,\n\nname,n,city\nAnn,x,',
  'Report,May,\nname,city,tag\nAnn,Oslo,vip\nBob,Rome,new\nCy,Bern,old\n',
  'Report,May,\n\nname,2021,2022\nAnn,1,2\nBob,3,4',
])('does not take the title of %j for the header', async (content) => {
  expect(await valuesByAdvice(content)).toContainEqual(expect.stringMatching(/^\{"name":"Ann"/))
})

test('does not offer a wide comment between records as the header', async () => {
  const content = 'a,b\nx,1\ny,2\n# a,b,c\nz,3'
  expect(await valuesByAdvice(content)).toEqual([await valuesOf('a,b\nx,1\ny,2\nz,3')])
})

test('reads a table that starts with JSON if its separator is declared', async () => {
  const form = { separator: '\t', columns: ['a', 'b'] }
  expect(await valuesOf('{"n":1}\tx', form)).toBe(JSON.stringify({ a: '{"n":1}', b: 'x' }))
})

test('numbers repeated titles, with a notice', async () => {
  const { records, notices } = await read('a,a,a_2,a\nw,x,y,z')
  expect(records[0].value).toBe('{"a":"w","a_3":"x","a_2":"y","a_4":"z"}')
  expect(notices).toEqual([expect.stringContaining('"a_3"'), expect.stringContaining('"a_4"')])
})

test('keeps the empty cells of an untitled column', async () => {
  expect(await valuesOf('a,,c\n1,2,3\n4,,6')).toContain('{"a":"4","column2":"","c":"6"}')
})

test('reads the cells that rows lack at their end as empty', async () => {
  const content = 'id,text,n\n1,a,5\n2,b\n3,c\n,more\n4,d,6'
  expect(await valuesOf(content, { numbers: ['n'] })).toBe(
    '{"id":"1","text":"a","n":5} {"id":"2","text":"b","n":null} {"id":"3","text":"c","n":null} ' +
      '{"id":"","text":"more","n":null} {"id":"4","text":"d","n":6}',
  )
})

test('offers no header row first if no row names every column', async () => {
  const content = 'a;z;;\nb;c;d;\ne;f;g;h\ni;j;k;\nl;m;n;\n'
  const [values] = await valuesByAdvice(content)
  expect(values).toMatch(/^\{"column1":"a","column2":"z",.*"column4":"h"/)
})

test('accepts the name of an untitled column in options, and trims an unquoted key', async () => {
  const form = { keyField: 'column1', numbers: ['column1'], timestampField: 'column3' }
  const { error, records } = await read(',a,\n  7\t,x,2020-03-05', form)
  expect(error ?? records).toMatchObject([
    {
      key: '7',
      value: '{"column1":7,"a":"x","column3":"2020-03-05"}',
      timestamp: Date.parse('2020-03-05'),
    },
  ])
})

test.each([
  ['Ren\xe9', '"René" in windows-1252. ', ['René']],
  [
    'N\xe1zev \xc8\xe1stka',
    '"Èástka" in windows-1252, or "Částka" in windows-1250',
    ['Název Èástka', 'Název Částka'],
  ],
  ['\xbd\xbb\xd2\xd7', '"交易" in gbk', []],
  ['\xc4\xe0\xf2\xe0', '"Дата" in windows-1251', []],
])('shows how other encodings read %j', async (bytes, shown, offered) => {
  const content = Buffer.from(`a,b\n${bytes},1`, 'latin1')
  expect((await read(content)).error).toContain(shown)
  expect(await valuesByAdvice(content)).toEqual(offered.map((a) => `{"a":"${a}","b":"1"}`))
})

test('reports a wrong encoding before a doubt about the header', async () => {
  const { error } = await read(Buffer.from('Report,2024\na,\xe9\nx,1\ny,2', 'latin1'))
  expect(error).toContain('not valid UTF-8')
})

test('keeps records that start with # in a table without a header', async () => {
  const { records } = await read('#general,1\n# random,2\nx,4', { columns: ['a', 'b'] })
  expect(records).toHaveLength(3)
})

test('reads null markers, and exponents that are not rounded IDs', async () => {
  const content = 'id,n\n1E+10,NA\nNA,NULL\n1e+15,\\N\n4,4.00012E+15'
  expect(await valuesOf(content, { keyField: 'id', numbers: ['n'] })).toBe(
    '{"id":"1E+10","n":null} {"id":"NA","n":null} {"id":"1e+15","n":null} {"id":"4","n":4.00012E+15}',
  )
})

test.each<[string, string, RecordForm?]>([
  ['202003051430', '2020-03-05T14:30Z'],
  ['2020030514', '2020-03-05T14:00Z'],
  ['20200305', '2020-03-05T00:00Z'],
  ['202003051430', '1976-05-26T23:57:31.430Z', { timestampUnit: 'ms' }],
  ['5/6/2006 12:05 AM\nb,5/19/2006', '2006-05-06T00:05Z'],
  ['5/6/2006 1:05:09 pm\nb,19/5/2006', '2006-06-05T13:05:09Z'],
  ['5/6/2006', '2006-06-05T00:00Z', { dateOrder: 'dmy' }],
  ['01.02.2020', '2020-01-02T00:00Z', { dateOrder: 'mdy' }],
  ['Sun Dec 04 04:47:44 2005', '2005-12-04T04:47:44Z'],
  ['Sun Dec  4 04:47:44 UTC 2005', '2005-12-04T04:47:44Z'],
  ['10/Oct/2000:13:55:36 -0700', '2000-10-10T20:55:36Z'],
])('reads the timestamp %j', async (cells, expected, form) => {
  const { records, error } = await read(`id,at\na,${cells}`, { timestampField: 'at', ...form })
  expect(error ?? records[0].timestamp).toBe(Date.parse(expected))
})

const SCHEMAS = {
  's.avsc': avro('R', [
    { name: 'id', type: 'long' },
    { name: 'at', type: ['null', { type: 'long', logicalType: 'timestamp-millis' }] },
  ]),
  's.proto': `syntax = "proto3"; import "google/protobuf/timestamp.proto";
    message R { int64 id = 1; google.protobuf.Timestamp at = 2; }`,
  's.json': JSON.stringify({
    definitions: { id: { type: 'integer' } },
    properties: {
      id: { $ref: '#/definitions/id' },
      at: { type: ['string', 'null'], format: 'date-time' },
    },
  }),
}

sampledTest(3).each(Object.entries(SCHEMAS))(
  'reads cells for the fields of %s as the options do',
  async (name, schema) => {
    const encoded = async (content: string, options = '') => {
      const manifest = `schemas: {t-value: ${name}}\ntopics: {t: {records: {file: data, format: table, ${options}}}}`
      const { topics } = await load({ 'seed.yaml': manifest, [name]: schema, data: content })
      return Buffer.from(topics[0].data.records[0].value)
    }
    const clean = await encoded('id,at\n1,2024-09-16T00:00:00Z')
    if (name === 's.json')
      expect(text(clean.subarray(5))).toBe('{"id":1,"at":"2024-09-16T00:00:00Z"}')
    const spellings = [
      '2024-09-16 00:00:00+00',
      '2024-09-16 00:00:00 UTC',
      '2024-09-16',
      '9/16/2024',
      '202409160000',
      '1726444800000',
    ]
    for (const time of spellings) {
      const value = await encoded(`ID,AT\n1,${time}`)
      expect(value.toString('latin1').replace('+00:00', 'Z')).toBe(clean.toString('latin1'))
    }
    expect(await encoded('id,at\n1,NA')).toEqual(await encoded('id,at\n1,'))
    await expect(encoded('id,at\n1,1726444800')).rejects.toThrow('timestampUnit: s')
    expect(await encoded('id,at\n1,1726444800', 'timestampUnit: s')).toEqual(clean)
    expect(await encoded('id,at\n1,20240916', 'timestampUnit: s')).toEqual(clean)
    if (name !== 's.json') await expect(encoded('id,at\nNaN,')).rejects.toThrow('cannot be null')
    await expect(encoded('id,at\n4.00012E+15,')).rejects.toThrow('a spreadsheet has rounded')
  },
)

test.each([[{ type: 'integer' }], [{ type: 'string', format: 'date' }]])(
  'keeps a time as text if its JSON Schema field can also be %j',
  async (other) => {
    const at = { anyOf: [other, { type: 'string', format: 'date-time' }] }
    const { topics } = await load({
      'seed.yaml':
        'schemas: {t-value: s.json}\ntopics: {t: {records: {file: data, format: table}}}',
      's.json': JSON.stringify({ properties: { at } }),
      data: 'id,at\na,2024-03-05T10:00:00Z',
    })
    expect(text(topics[0].data.records[0].value.subarray(5))).toContain('"2024-03-05T10:00:00Z"')
  },
)
