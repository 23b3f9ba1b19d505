// Tests the import of real-world files. Each is either parsed correctly or rejected with the line
// number and the reason.
import { beforeEach, expect, test } from 'vitest'
import { NoResponseError } from '../../../src/addons/console/page/no-response.ts'
import { recordsIn } from '../../../src/addons/console/page/produce/import-upload.ts'
import {
  initialProgress,
  runImport,
  summarizeFile,
  writtenIn,
} from '../../../src/addons/console/page/produce/import-run.ts'
import { MAX_IDLE_MS, MAX_UPLOADS } from '../../../src/addons/console/import-uploads.ts'
import { ConsoleHarness } from './console-harness.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

let harness: ConsoleHarness

beforeEach(async () => {
  harness = await ConsoleHarness.start()
})

const { signal } = new AbortController()

function fileOf(name: string, text: string, form = {}) {
  return harness.importSource(new File([text], name), form)
}

async function read(file: ReturnType<typeof fileOf>) {
  const found = []
  for await (const { draft } of recordsIn(file)) found.push(draft)
  return found
}

async function valuesOf(name: string, text: string, form = {}) {
  return (await read(fileOf(name, text, form))).map(({ value }) => value.text)
}

const VALUES = { format: 'values' }
const A = '{"key":"ä","value":"1,5","timestamp":7}'
const B = '{"key":"b","value":"2","timestamp":8}'
const TABLE = 'key,value,timestamp\nä,"1,5",7\nb,2,8\n'

sampledTest(3).each([
  ['one array', 'x.json', `[${A},${B}]`],
  ['one array over many lines', 'x.json', JSON.stringify(JSON.parse(`[${A},${B}]`), null, 2)],
  ['one array in a .jsonl file', 'x.jsonl', `[${A},${B}]\n`],
  [
    'objects as jq prints them',
    'x.json',
    [A, B].map((each) => JSON.stringify(JSON.parse(each), null, 2)).join('\n'),
  ],
  ['lines that end in CR', 'x.jsonl', `${A}\r${B}\r`],
  ['lines that end in commas', 'x.jsonl', `${A},\r\n${B},\r\n`],
  ['concatenated files with byte order marks', 'x.jsonl', `\uFEFF${A}\n\uFEFF${B}`],
  ['rows that end in CR', 'x.csv', TABLE.replaceAll('\n', '\r')],
  ['a line that names the separator', 'x.csv', 'sep=;\r\nkey;value;timestamp\r\nä;1,5;7\r\nb;2;8'],
  ['spaces after all commas', 'x.csv', 'key, value, timestamp\nä, "1,5", 7\nb , 2 , 8'],
  [
    'spaces after the commas of data rows only',
    'x.csv',
    'key,value,timestamp\nä, "1,5", 7\nb, 2, 8',
  ],
  ['a title and empty rows', 'x.csv', `Orders, May\n,,\n${TABLE},,\n \n`],
  ['concatenated tables', 'x.csv', TABLE.replace('b,', 'key,value,timestamp\nb,')],
  ['a table saved as text', 'x.txt', 'key\tvalue\ttimestamp\nä\t1,5\t7\nb\t2\t8'],
  ['pipes as separators', 'x.csv', 'key|value|timestamp\nä|1,5|7\nb|2|8'],
])('%s', async (_, name, text) => {
  for (const chunkBytes of [1, 1000]) {
    const drafts = await read({ ...fileOf(name, text), chunkBytes })
    expect(drafts.map(({ key, value, timestamp }) => [key.text, value.text, timestamp])).toEqual([
      ['ä', '1,5', 7],
      ['b', '2', 8],
    ])
  }
})

test('imports a line that is a JSON array as one value', async () => {
  expect(await valuesOf('x.json', '[1,2]\n[3]', VALUES)).toEqual(['[1,2]', '[3]'])
  expect(await valuesOf('x.jsonl', '[1,2]\n', VALUES)).toEqual(['[1,2]'])
  expect(await valuesOf('x.json', '[1, "]", [2], true]', VALUES)).toEqual([
    '1',
    '"]"',
    '[2]',
    'true',
  ])
})

test('preserves number formatting and whitespace in values', async () => {
  const value = '{"2":1.10,"1":[0.12345678901234567890,1e400],"value":"a, }"}'
  expect(await valuesOf('x.json', `{"key": {"value": 1}, "value": ${value}}`)).toEqual([value])
  expect(await valuesOf('x.csv', 'key,value,offset\na, b ,1')).toEqual([' b '])
})

test('rejects unknown fields, and suggests the format that keeps them in the record value', async () => {
  const json = '{"id":"1","value":"5","Unit":"kg"}'
  for (const [name, text] of [
    ['x.jsonl', json],
    ['x.csv', 'id,value,Unit\n1,5,kg'],
  ]) {
    const { message, fix } = await summarizeFile(fileOf(name, text), signal).catch((error) => error)
    expect(message).toMatch(/^Line 1: Unknown (field|column) "id"/)
    expect(await valuesOf(name, text, fix)).toEqual([json])
  }
})

test.each([
  ['2024-03-05T10:30:00Z', Date.UTC(2024, 2, 5, 10, 30)],
  ['2024/3/5 11:30 +01', Date.UTC(2024, 2, 5, 10, 30)],
  ['5.3.2024 10:30', Date.UTC(2024, 2, 5, 10, 30)],
  ['2024-03-05', Date.UTC(2024, 2, 5)],
  ['March 5, 2024', Date.UTC(2024, 2, 5)],
  ['Tue, 05 Mar 2024 10:30:00 GMT', Date.UTC(2024, 2, 5, 10, 30)],
  ['1,709,634,600,000', 1_709_634_600_000],
  ['1709634600000.0', 1_709_634_600_000],
  ['-1', null],
])('parses the timestamp %s', async (text, time) => {
  expect((await read(fileOf('x.csv', `value;timestamp\nv;${text}`)))[0].timestamp).toBe(time)
})

test.each([
  [
    'x.csv',
    'value,timestamp\nv,01/02/2024',
    'Line 2: Invalid record: 01/02/2024 is not a valid timestamp',
  ],
  ['x.csv', 'value,timestamp\nv,2024-02-30', 'not a valid timestamp'],
  ['x.csv', 'value,timestamp\nv,1.70963E+12', 'A spreadsheet seems to have rounded the number'],
  [
    'x.csv',
    'key,value\na,"1\n2"\nb,1,5',
    'Line 4: Invalid record: the row has 3 cells, but the header has 2',
  ],
  [
    'x.csv',
    'key,value\na,1\nTotal: 1',
    'Line 3: Invalid record: the row ends before the "value" column',
  ],
  ['x.csv', 'key,value\na,"1\nb,2', 'Line 2: Invalid record: a quoted cell has no closing quote'],
  ['x.csv', 'value\n"{"a":1}"', 'each inner quote doubled'],
  ['x.csv', 'value,Value\n1,2', 'two columns named value'],
  ['x.csv', 'value\nbase64:%%', 'is not valid base64'],
  ['x.json', `[${A},\n${B}`, 'no closing bracket'],
  ['x.jsonl', `${A}\n{"value":"a}\n${B}`, 'Line 2: The record is not valid JSON'],
  ['x.jsonl', '{"value":1,"headers":"a=b"}', 'in "headers": expected'],
])('rejects %s with the content %j', async (name, text, why) => {
  await expect(read(fileOf(name, text))).rejects.toThrow(why)
})

fullTest('an import that is resumed after repeated failures writes each record once', async () => {
  const values = Array.from({ length: 4500 }, (_, n) => `${n}`)
  const file = fileOf('x.jsonl', values.join('\n'), VALUES)
  const rejections = new Set(['1', '1999', '3500', '4499'])
  const topic: string[] = []
  let calls = 0
  const write = async (records) => {
    if (++calls === 2) throw new Error('refused as a whole')
    const texts = records.map(({ value }) => value.text)
    // Behaves like a topic with two partitions, where one fails and the other continues.
    const index = texts.findIndex((text) => rejections.delete(text))
    const left = [...texts.keys()].filter(
      (at) => index >= 0 && at >= index && (at - index) % 2 === 0,
    )
    const isLeft = new Set(left)
    topic.push(...texts.filter((_, at) => !isLeft.has(at)))
    const failure = index < 0 ? null : { index, error: 'No.', isOfRecord: true, unsure: 0 }
    return { written: [], left, failure }
  }
  let progress = initialProgress(await summarizeFile(file, signal))
  const keep = (now) => void (progress = now)
  const said: string[] = []
  while (writtenIn(progress) < values.length) {
    const how = { ...file, keepsPartitions: false, signal, write, keep }
    await runImport(how, progress).catch((error) => said.push(error.message))
    expect([writtenIn(progress), progress.unsure]).toEqual([topic.length, 0])
  }
  expect(topic.toSorted()).toEqual(values.toSorted())
  const rejected = [2000, 3501, 4500].map((number) => `Record ${number} was rejected. No.`)
  expect(said).toEqual(['Record 2 was rejected. No.', 'refused as a whole', ...rejected])
})

test('reports the oldest timestamp before the import, and can discard timestamps', async () => {
  const file = fileOf('x.csv', 'value,timestamp,offset\na,1766275200,0\nb,,1\nc,1766275200000,2')
  const found = await summarizeFile(file, signal)
  expect(found.oldest).toBe(1_766_275_200)
  const times = []
  const write = async (records) => {
    times.push(...records.map(({ timestamp }) => timestamp))
    return { written: [], left: [], failure: null }
  }
  const how = { ...file, keepsPartitions: false, signal, write, keep() {} }
  await runImport({ ...how, isRetimed: true }, initialProgress(found))
  expect(times).toEqual([null, null, null])
})

test('counts records whose response was lost as uncertain, not as written or rejected', async () => {
  const file = fileOf('x.jsonl', '1\n2', VALUES)
  let progress = initialProgress(await summarizeFile(file, signal))
  const write = () => Promise.reject(new NoResponseError())
  const keep = (now) => void (progress = now)
  const how = { ...file, keepsPartitions: false, signal, write, keep }
  await expect(runImport(how, progress)).rejects.toThrow('is not responding')
  expect(progress).toMatchObject({ left: [0, 1], unsure: 2 })
})

test.each([
  [1_700_000_000, /^Line 2: The timestamp 1700000000 looks like seconds/],
  [20_261_224, /^Line 2: The timestamp 20261224 looks like a date/],
  [1_700_000_000_000, /^none$/],
])('checks whether the timestamp %d was meant as milliseconds', async (timestamp, expected) => {
  const text = `{"value":1,"timestamp":0}\n{"value":1,"timestamp":${timestamp}}`
  const { timestampWarning } = await summarizeFile(fileOf('a.jsonl', text), signal)
  expect(timestampWarning ?? 'none').toMatch(expected)
})

test('recognizes a file with relative timestamps when the import is resumed later', async () => {
  const file = fileOf('x.jsonl', '{"value":1,"timestamp":"-1s"}')
  const first = await summarizeFile(file, signal)
  harness.broker.clock.advance(1000)
  const second = await summarizeFile(file, signal)
  expect([second.mark, second.oldest > first.oldest]).toEqual([first.mark, true])
})

test('rejects a chunk that is repeated, or whose upload was abandoned', async () => {
  const newFile = { topic: 't', name: '', form: {} }
  const send = async (file: typeof newFile | string = newFile) =>
    (await harness.sendRequest('parseImport', { file, base64: btoa('{'), isLast: false })).next
  const tokens = []
  for (let i = 0; i <= MAX_UPLOADS; i++) tokens.push(await send())
  await expect(send(tokens[0])).rejects.toThrow('expired')
  const next = await send(tokens[1])
  await expect(send(tokens[1])).rejects.toThrow('expired')
  harness.broker.clock.advance(MAX_IDLE_MS + 1)
  await expect(send(next)).rejects.toThrow('expired')
})

test.each([
  [[], null],
  [['samsa.record.age=timestamp'], 5000],
])('old timestamps matter only where retention goes by them: %j', async (set, expected) => {
  const harness = await ConsoleHarness.start(set)
  await harness.create('t', 1, { 'retention.ms': '5000' })
  expect(await harness.sendRequest('timestampRetention', { topic: 't' })).toBe(expected)
})
