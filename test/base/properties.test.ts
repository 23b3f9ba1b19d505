import { expect, test } from 'vitest'
import { propertyValue, parseProperties } from '../../base/properties.ts'

function pairs(text: string): [string, string][] {
  return parseProperties(text).map(({ name, value }) => [name, value])
}

test.each([
  ['key=value', 'key', 'value'],
  ['key:value', 'key', 'value'],
  ['key value', 'key', 'value'],
  ['  key \t=  value ', 'key', 'value '],
  ['key', 'key', ''],
  ['key==value', 'key', '=value'],
  ['a\\=b=c', 'a=b', 'c'],
  ['a\\ b=c', 'a b', 'c'],
  ['key=a\\\\b', 'key', 'a\\b'],
  ['key=\\u00e9\\t\\n', 'key', 'é\t\n'],
  ['key=\\q', 'key', 'q'],
])('parses %j as one entry', (text, name, value) => {
  expect(pairs(text)).toEqual([[name, value]])
})

test('skips comments and blank lines with any line ending', () => {
  expect(pairs('# one\r\n! two\r\r  # three\n\na=1\rb=2')).toEqual([
    ['a', '1'],
    ['b', '2'],
  ])
})

test('an odd number of trailing backslashes continues a line, except in a comment', () => {
  expect(pairs('a=1,\\\n   2\nb=1\\\\\n# note\\\nc=3')).toEqual([
    ['a', '1,2'],
    ['b', '1\\'],
    ['c', '3'],
  ])
})

test('ignores a backslash at the end of the file', () => {
  expect(pairs('a=1\\')).toEqual([['a', '1']])
})

test('records the line number of each entry', () => {
  expect(parseProperties('\na=1\\\n 2\nb=3').map(({ line }) => line)).toEqual([2, 4])
})

test.each([
  ['C:\\data', 'C:\\\\data'],
  ['a\nb\rc', 'a\\nb\\u000dc'],
  ['  a b ', '\\  a b '],
  ['größe 😀', 'gr\\u00f6\\u00dfe \\ud83d\\ude00'],
])('escapes the value %j so that Java reads it unchanged', (value, escaped) => {
  expect(propertyValue(value)).toBe(escaped)
  expect(parseProperties(`key=${escaped}`)).toEqual([{ name: 'key', value, line: 1 }])
})
