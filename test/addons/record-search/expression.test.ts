import { expect, test } from 'vitest'
import { compileExpression } from '../../../src/addons/record-search/expression.ts'
import { sampledTest } from '../../support/full-test.ts'

const SUBJECT = {
  key: 'customer-7',
  value: {
    amount: 120,
    items: [{ price: 3 }, { price: 9 }],
    note: null,
    'a b': 1,
    text: 'Ärger',
    id: 2n ** 60n + 1n,
  },
  headers: { trace: 'abc' },
  partition: 2,
  offset: 41,
  timestamp: 1_766_275_200_000,
  time: '2025-12-21T00:00:00.000Z',
}

test.each([
  ['value.amount > 100 && key.startsWith("customer")', true],
  ['value.amount > 100 && !key.includes("-7")', false],
  ['value.amount == "120"', true],
  ['value.items[1].price === 9', true],
  ['value.items.every(i => i.price > 3)', false],
  ['value.items.map(i => i.price).includes(9)', true],
  ['value.items.filter(i => i.price > partition).length == 2', true],
  ['value["a b"] + 1 === 2', true],
  ['value.note === null', true],
  ['value.missing === undefined', true],
  ['value.missing.deeper.still', false],
  ['value.missing?.deeper ?? value.amount', true],
  ['value.missing.startsWith("u")', false],
  ['key.includes(value.missing)', false],
  ['/^ä/i.test(value.text)', true],
  ['headers.trace == "abc"', true],
  ['time >= "2025-12-21" && time < "2025-12-22"', true],
  ['time > "2025-12-21 19:"', false],
  ['"2026-02-30" == "2026-03-02"', false],
  ['"2026-02-29" >= "2026-03-01"', false],
  ['"2100-02-29 12:00" > "2100-03-01"', false],
  ['"2028-02-29T23:00-02:00" == "2028-03-01T01:00Z"', true],
  ['time > "1h" || time < "Sun Aug 31"', false],
  ['offset % 2 == 1 && partition == 2', true],
  ['value.amount > 100 ? offset > 40 : false', true],
  ['`${key}!` == "customer-7!"', true],
  ['typeof value.amount == "number"', true],
  ['-value.amount < 0', true],
  ['(value.amount > 1) || (offset > 1)', true],
  ['(value.amount > 200)', false],
  ['value.id == 1152921504606846977', true],
  ['value.id === 1152921504606846977', true],
  ['value.id == "1152921504606846977"', true],
  ['value.id == 1152921504606846976', false],
  ['value.id > 1152921504606846976 && value.id < 1152921504606846978', true],
  ['-value.id == -1152921504606846977', true],
  ['value.id / 2 > value.amount && typeof value.id == "number"', true],
  ['`${value.id}` == "1152921504606846977" && /77$/.test(value.id)', true],
])('%s evaluates to %s', (text, expected) => {
  expect(compileExpression(text).matches(SUBJECT)).toBe(expected)
})

test.each([
  'value.constructor',
  'value.__proto__',
  'key.constructor',
  'value.items.constructor',
  'value["constructor"]',
  'value.toString',
])('%s does not match', (text) => {
  expect(compileExpression(text).matches(SUBJECT)).toBe(false)
})

test.each([
  ['', 'Invalid expression at the end: the expression is empty.'],
  ['value.amount >', 'Invalid expression at the end: syntax error.'],
  ['value.amount = 3', "Invalid expression at '= 3': use == to compare values."],
  ['amount > 3', /unknown name amount; try value\.amount \(available names: key, value, /],
  ['vaule.amount > 28', 'unknown name vaule; try value ('],
  ['header.source', 'unknown name header; try headers ('],
  ['type == 1', 'try value.type ('],
  ['value.state == TX', "unknown name TX; try 'TX' in quotes, or value.TX ("],
  ['value.a > 1 and value.b > 2', "at 'and value.b > 2': write && instead of and."],
  ['value.a > 1 OR value.b > 2', 'write || instead of OR.'],
  ['value.a value.b', "at 'value.b': syntax error"],
  ['fetch("http://x")', /only methods can be called/],
  ['key.repeat(1e9)', /unknown method repeat\(\)/],
  ['value.items.some(function (i) { return i })', /this syntax is not supported/],
  ['this', /this syntax is not supported/],
  ['() => { while (true); }', /only arrow functions such as/],
])('rejects the expression %s', (text, sentence) => {
  expect(() => compileExpression(text)).toThrow(sentence)
})

sampledTest(3).each([
  'value.a > 1',
  'value.a == "x"',
  'value.a + 1 > 1',
  '-value.a < 0',
  '+value.a > 0',
  'value[value.a]',
  'time > value.a',
  '`${value.a}` == "x"',
])('%s is false if the field cannot be converted, and other conditions still count', (text) => {
  const deep: unknown = JSON.parse('['.repeat(20_000) + ']'.repeat(20_000))
  for (const a of [{ toString: 1 }, deep]) {
    const subject = { ...SUBJECT, value: { a } }
    expect(compileExpression(text).matches(subject)).toBe(false)
    expect(compileExpression(`${text} || offset == 41`).matches(subject)).toBe(true)
  }
})
