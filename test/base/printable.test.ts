// Tests the shortening of text for messages.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { shortened, startOf } from '../../base/printable.ts'

test('startOf returns the longest start that has only whole characters', async () => {
  const texts = fc.array(fc.constantFrom('a', '\u00e9', '\u{1F60D}', '\u{10FFFF}'))
  const property = fc.property(texts, fc.nat(12), (characters, maxLength) => {
    const starts = ['', ...characters.map((_, i) => characters.slice(0, i + 1).join(''))]
    const expected = starts.findLast((start) => start.length <= maxLength)
    expect(startOf(characters.join(''), maxLength)).toBe(expected)
  })
  await fc.assert(property, { seed: 1 })
})

test('shortened marks only a text that it has cut', () => {
  expect([shortened('abc', 3), shortened('abcd', 3), shortened('abcd', 3, '>')]).toEqual([
    'abc',
    'abc...',
    'abc>',
  ])
})
