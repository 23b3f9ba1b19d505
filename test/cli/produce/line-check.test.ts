import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { LineCheck } from '../../../src/cli/produce/line-check.ts'
import { Terminal } from '../terminal.ts'

const OWN =
  '{"topic":"x","partition":0,"offset":0,"timestamp":1,"key":"k","value":"v","headers":[]}'
const KCAT =
  '{"topic":"x","partition":0,"offset":0,"tstype":"create","ts":1,"key":null,"payload":"v"}'

test.each([
  ['indented JSON', '', '{\n  "id": 1\n}\n', '--format values'],
  ['an array', '', '[{"id": 1},\n{"id": 2}]\n', '--format values'],
  ['an array of records', '--json', '[\n{"value": 1},\n{"value": 2}\n]\n', '--format records'],
  ["Samsa's dump", '', `${OWN}\n`, 'pass --json'],
  ["kcat's dump", '-k :', KCAT, '--format records'],
  ['the output of consume for an Avro topic', '', '\0\0\0\0\x01\x02\n\x04\n', '--json to both'],
  ['a gzip file', '', gzipSync('a\nb\n'), 'Decompress it first'],
])('%s is rejected before the first record', async (_, options, input, advice) => {
  const terminal = await Terminal.open()
  const { code, error } = await terminal.run(`produce a ${options}`, input)
  expect([code, error]).toEqual([2, expect.stringContaining(advice)])
  expect((await terminal.run('topics')).out).toBe('')
})

test.each([
  ['', '{"id":1}\n{"id":2}\n'],
  ['', '{"id":1,\n'],
  ['', '{\nbroken\n'],
  ['', '[INFO] started,\n  and more\n'],
  ['', '{"topic":"x","partition":0,"offset":3,"value":"v","reason":"late"}\n'],
  ['--key-separator word', 'no separator\n'],
  ['--format lines', '{\n  "id": 1\n}\n'],
  ['--format lines', `${OWN}\n`],
])('produce %s sends %j as lines', async (options, input) => {
  const terminal = await Terminal.open()
  expect((await terminal.run(`produce a ${options}`, input)).code).toBe(0)
  expect((await terminal.run('consume a --from-beginning')).out).toBe(input)
})

test('an opening line waits for the next chunk, and other lines do not', () => {
  const check = new LineCheck(false)
  expect(check.take([Buffer.from('{')], false)).toEqual([])
  expect(() => check.take([Buffer.from('  "id": 1')], false)).toThrow('spans several lines')
  expect(new LineCheck(false).take([Buffer.from('{}')], false)).toHaveLength(1)
})
