import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ExactDecimal, Serdes } from '../../../src/addons/streams/index.ts'

const serde = Serdes.json()
const read = (text: string) => serde.deserialize(Buffer.from(text))
const write = (value: unknown) => Buffer.from(serde.serialize(value)).toString()

test('an integer of any size is written back with its digits', async () => {
  await fc.assert(
    fc.property(fc.bigInt(-(10n ** 30n), 10n ** 30n), fc.nat(25), (integer, shift) => {
      const digits = String(integer / 10n ** BigInt(shift))
      const text = `{"id":${digits},"text":"${digits}","list":[${digits},1.5]}`
      expect(write(read(text))).toBe(text)
    }),
    { seed: 1 },
  )
})

test('a number that was stored is a number again, however large', async () => {
  await fc.assert(
    fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (sum) => {
      expect(read(write({ sum }))).toEqual({ sum: sum + 0 })
    }),
    { seed: 1, examples: [[4e18], [2 ** 53], [2 ** 63], [1e21]] },
  )
  expect(read('1234567890123456789')).toBe(1_234_567_890_123_456_789n)
})

test.each([
  [{ sum: NaN }, "the number NaN in the member 'sum'"],
  [[[-Infinity]], "the number -Infinity in the member '0'"],
  [{ a: { seen: new Set([1]) } }, "Set in the member 'seen'"],
  [{ at: new Date(0), by: new Map() }, "Map in the member 'by'"],
  [{ a: { toJSON: () => NaN } }, "the number NaN in the member 'a'"],
])('a value that JSON would lose fails at any depth (%#)', (value, what) => {
  expect(() => write(value)).toThrow(`${what} cannot be serialized as JSON`)
})

test('undefined, toJSON and instances are converted as by JSON.stringify', () => {
  class Point {
    x = 1
  }
  const tags = Object.assign(new Set(['a']), { toJSON: () => ['a'] })
  const value = { a: undefined, b: [undefined, null], at: new Date(0), tags, p: new Point(), o: {} }
  expect(write(value)).toBe(JSON.stringify(value))
})

test('a circular value fails', () => {
  const value = { next: {} }
  value.next = value
  expect(() => write(value)).toThrow('circular')
})

test('a precise decimal is written as a number with all its digits', () => {
  const amount = new ExactDecimal('-1.333333333333333333e-2')
  expect(write({ amount, text: String(amount) })).toBe(
    '{"amount":-1.333333333333333333e-2,"text":"-1.333333333333333333e-2"}',
  )
  expect(() => new ExactDecimal('1,"admin":true')).toThrow('expects a number in a string')
})
