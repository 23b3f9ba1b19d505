import { expect, test } from 'vitest'
import { kindOf, mayBeExpression } from '../../../src/addons/record-search/search-kind.ts'

test.each([
  'value.amount > 100',
  '/^paid/i.test(value.status)',
  '/a b|c/.test(key)',
  '5 < value.amount',
  '-5 < value.amount * 2',
  "'a b' == key",
  "['a', 'b'].includes(key)",
  '[1, 2].some(n => n == partition)',
  "typeof value.id == 'string'",
  'offset % 2 == 0',
  'null != value.note',
  "value.a = 'b'",
  'value.amount >',
  "headers['trace-id']",
])('treats %s as an expression', (text) => {
  expect(kindOf(text)).toBe('expression')
})

test.each([
  'value',
  'time out',
  'key=value',
  'key-7',
  'value/5',
  '"value": 5',
  '{"key":"a"}',
  '<value>5</value>',
  '<key>',
  'response time > 5',
  'example.value.org',
  '/var/log/value.txt',
  '5 < 7',
  "'value' == 5",
  '(time)',
])('treats %s as text', (text) => {
  expect(kindOf(text)).toBe('text')
})

test('flags text that contains a comparison as a possible expression', () => {
  const texts = ['amount > 100', "status == 'a'", "name.startsWith('a')", 'paid', 'a.b']
  expect(["key = 'a'", "'a' in value", 'has(record.value.a)'].every(mayBeExpression)).toBe(true)
  expect(texts.map(mayBeExpression)).toEqual([true, true, true, false, false])
})
