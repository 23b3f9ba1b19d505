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
    '{"amount":-1.333333333333333333E-000002,"text":"-1.333333333333333333e-2"}',
  )
  expect(write([new ExactDecimal('0.33333333333333333')])).toBe('[0.33333333333333333E00000]')
  expect(read(write({ price: { toJSON: () => amount } }))).toEqual({ price: amount })
  expect(() => new ExactDecimal('1,"admin":true')).toThrow('expects a number in a string')
})

test('a precise decimal that was stored is the same decimal again', async () => {
  const decimals = fc.stringMatching(/^-?(0|[1-9]\d{0,24})(\.\d{1,30})?(e-?[1-9]\d{0,3})?$/)
  await fc.assert(
    fc.property(decimals, fc.bigInt(), fc.double({ noNaN: true }), (text, id, double) => {
      const amount = new ExactDecimal(text)
      const sum = Number.isFinite(double) ? double + 0 : 0
      const others = { id, sum, note: `${write(amount)},` }
      const stored = write({ amount, list: [amount], others })
      expect(read(stored)).toEqual({ amount, list: [amount], others: read(write(others)) })
      expect(read(write(amount))).toEqual(amount)
      expect(JSON.parse(stored).amount).toBe(Number(text))
    }),
    { seed: 1, numRuns: 500 },
  )
})

test.each([
  ['C', '0.10000000000000001'],
  ['C with an exponent', '1.0000000000000001E-01'],
  ['C with leading zeros', '0.000012345678901234568'],
  ['Java', '2.2345678901234567E10'],
  ['XML Schema', '1.2345678901234567E0'],
  ['Pascal', '1.23456789012345E-0001'],
  ['.NET', '1.2345678901234567E-005'],
  ['a column with a fixed scale', '33.500000000000000000'],
])('a long decimal from %s is a number', (_, text) => {
  expect(read(text)).toBe(Number(text))
  expect(read(`[${text},1.5E00000]`)).toEqual([Number(text), new ExactDecimal('1.5')])
})

test('a decimal of more than 17 significant digits is written back with its digits', async () => {
  const digits = fc.stringMatching(/^[1-9]\d{16,30}[1-9]0{0,3}$/)
  const exponent = fc.constantFrom('', 'e7', 'E-12', 'E+03')
  await fc.assert(
    fc.property(digits, fc.nat(17), exponent, (all, point, suffix) => {
      const number = `${all.slice(0, point) || '-0'}.${all.slice(point)}${suffix}`
      const text = `{"eth":${number},"id":9007199254740993,"note":"${number}","rate":0.1}`
      expect(read(number)).toEqual(new ExactDecimal(number))
      expect(write(read(text)).replace(/E-?00000\d*/, suffix)).toBe(text)
      expect(JSON.parse(write(read(text)))).toEqual(JSON.parse(text))
    }),
    { seed: 1, numRuns: 500 },
  )
})

test('a key with a long decimal has the bytes that 0.11.0 stored', () => {
  const stored = '{"rate":1.234567890123456789E00000}'
  expect(write({ rate: new ExactDecimal('1.234567890123456789') })).toBe(stored)
  expect(write(read(stored))).toBe(stored)
})
