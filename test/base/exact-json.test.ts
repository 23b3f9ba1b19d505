import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { indentJson, membersOf, parseExact, textOfExact } from '../../base/exact-json.ts'

test.each([
  ['9007199254740993', 9007199254740993n],
  ['-9007199254740993', -9007199254740993n],
  ['9007199254740991', 9007199254740991],
  ['[1234567890123456789,1]', [1234567890123456789n, 1]],
  ['{"a\\"9":1234567890123456789}', { 'a"9': 1234567890123456789n }],
  ['{"a":"1234567890123456789"}', { a: '1234567890123456789' }],
  ['{"a":"x\\\\","b":1234567890123456789}', { a: 'x\\', b: 1234567890123456789n }],
  ['{"1234567890123456789":1}', { '1234567890123456789': 1 }],
  ['0.1234567890123456789', Number('0.1234567890123456789')],
  ['1234567890123456789.5', Number('1234567890123456789.5')],
  ['1234567890123456789e3', Number('1234567890123456789e3')],
])('parses %s without loss', (text, expected) => {
  expect(parseExact(text)).toEqual(expected)
})

test('rejects invalid JSON that contains long integers', () => {
  expect(() => parseExact('{"a":1234567890123456789')).toThrow(SyntaxError)
  expect(() => parseExact('1234567890123456789 1234567890123456789')).toThrow(SyntaxError)
  expect(() => parseExact('"1234567890123456789')).toThrow(SyntaxError)
  expect(() => parseExact('[012345678901234567890]')).toThrow(SyntaxError)
  expect(() => parseExact('{12345678901234567890:1}')).toThrow(SyntaxError)
})

test('any JSON round-trips to the same text', async () => {
  const long = fc.bigInt({ min: 10n ** 16n, max: 2n ** 64n })
  const tree = fc.letrec((tie) => ({
    node: fc.oneof(
      { maxDepth: 4 },
      long,
      fc.string(),
      fc.integer(),
      fc.array(tie('node')),
      fc.dictionary(fc.string(), tie('node')),
    ),
  })).node
  await fc.assert(
    fc.property(tree, (value) => {
      const text = textOfExact(value)!
      expect(textOfExact(parseExact(text))).toBe(text)
    }),
    { seed: 23 },
  )
})

test.each(['\udfffx', '\udfff1', '\udfff0:1', 'a"\udfff0:1'])(
  'keeps the string %j, which resembles a marked integer',
  (string) => {
    const quoted = JSON.stringify(string)
    const text = `{${quoted}:[${quoted},"\\udfff1:2",12345678901234567890]}`
    const value = { [string]: [string, '\udfff1:2', 12345678901234567890n] }
    expect(parseExact(text)).toEqual(value)
    expect(parseExact(text.replaceAll('\\udfff0', '\\uDFFF\\u0030'))).toEqual(value)
    expect(textOfExact(value)).toBe(text)
  },
)

test('lists members as they are written', () => {
  const json = '{ "2": 40.0, "1": [1e400, {"a": "]"}], "r": 0.1234567890123456789, "r": "\\"," }'
  expect(membersOf(json)).toEqual([
    { name: '2', text: '40.0' },
    { name: '1', text: '[1e400, {"a": "]"}]' },
    { name: 'r', text: '0.1234567890123456789' },
    { name: 'r', text: '"\\","' },
  ])
  expect(membersOf('[ 12.50 ,[ ]]').map(({ text }) => text)).toEqual(['12.50', '[ ]'])
  expect([membersOf('[ ]'), membersOf('{}')]).toEqual([[], []])
})

test('indents like JSON.stringify, but keeps the digits', () => {
  const value = { a: [1, { b: '{' }, []], c: {}, d: null }
  expect(indentJson(JSON.stringify(value))).toBe(JSON.stringify(value, null, 2))
  expect(indentJson('[12.50]')).toBe('[\n  12.50\n]')
})
