// Tests which occurrences of a known password are masked.
import { expect, test } from 'vitest'
import { PasswordMask } from '../../../src/testing/trace/password-mask.ts'

const mask = new PasswordMask(
  { alice: 'p@ss"(1', bob: 'test', chen: 'interrupted', dara: 'WORD' },
  {
    'ssl.key.password': 'key-pw',
    'sasl.jaas.config': 'M required user_e="emil-pw";',
    other: 'x-1',
  },
)

test.each([
  ['-p p@ss"(1.', '-p PASSWORD.'],
  [String.raw`{"p":"p@ss\"(1"}`, '{"p":"PASSWORD"}'],
  ['http://alice:p%40ss%22(1@host', 'http://alice:PASSWORD@host'],
  ['Basic Ym9iOnRlc3Q=', 'Basic PASSWORD'],
  ["npm test: password: 'test', bob:test", "npm test: password: 'PASSWORD', bob:PASSWORD"],
  ['"a emil-p..., not "b p@ss"(...', '"a PASSWORD..., not "b PASSWORD...'],
  ['inter... key-...', 'inter... key-...'],
  ['password testing', 'password testing'],
  ['key-pw emil-pw x-1', 'PASSWORD PASSWORD x-1'],
])('turns %s into %s', (text, masked) => {
  expect(mask.text(text)).toBe(masked)
})

test('keeps the fields that programs compare with fixed values', () => {
  const data = { outcome: 'interrupted', lines: ['interrupted'], count: 1 }
  expect(mask.data(data)).toEqual({ ...data, lines: ['PASSWORD'] })
})
