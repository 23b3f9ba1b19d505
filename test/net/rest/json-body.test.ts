import { expect, test } from 'vitest'
import { checkedSizeOf, parsedLimit, parseJsonBody } from '../../../src/net/rest/json-body.ts'
import { sampleAt } from '../../support/sample-at.ts'

const MB = 2 ** 20
const SMALL = parsedLimit(352 * MB)
const sizeOf = (text, limit = SMALL) => checkedSizeOf(Buffer.from(text), limit)

test.each(
  sampleAt(
    [0, 1, 2, 3, 4],
    [
      ['objects', '{},'.repeat(400_000)],
      ['arrays', '[],'.repeat(400_000)],
      ['numbers', '1,'.repeat(MB)],
      ['members', '"a":1,'.repeat(MB)],
      ['brackets', '['.repeat(MB)],
      ['text', `"${'x'.repeat(60 * MB)}"`],
      ['text with two bytes for each character', `"${'x'.repeat(30 * MB)}€"`],
    ],
  ),
)('a small heap refuses too much of %s, and a large one does not', (_, items) => {
  expect(() => sizeOf(`[${items}]`)).toThrow(expect.objectContaining({ errorCode: 413 }))
  expect(sizeOf(`[${items}]`, parsedLimit(4096 * MB))).toBeGreaterThan(SMALL)
})

test('ignores the punctuation in strings, also after an escaped quote', () => {
  expect(sizeOf(JSON.stringify([`"${'{},'.repeat(MB)}`]))).toBeLessThan(7 * MB)
})

test('refuses a body that would not fit before it parses it', () => {
  const body = Buffer.alloc(Math.ceil(parsedLimit() / 300), '[')
  expect(() => parseJsonBody(body)).toThrow('too many values')
})

test.each([
  ['{"a":', 'not valid JSON'],
  ['['.repeat(1001), 'nested more than'],
  [Buffer.from('"\xe9"', 'latin1'), 'utf-8'],
])('names the cause of an invalid body (%#)', (body, cause) => {
  const refusal = { errorCode: 400, message: expect.stringContaining(cause) }
  expect(() => parseJsonBody(Buffer.from(body))).toThrow(expect.objectContaining(refusal))
})
