// Compares the built-in serdes, which work on binary strings, with Node's own encoders.
import { expect, test } from 'vitest'
import { binaryString, bytesOf } from '../../../protocol/records/binary.ts'
import { binarySerdeOf } from '../../../src/addons/streams/binary-serde.ts'
import { Serdes } from '../../../src/addons/streams/index.ts'
import { storedOf } from '../../../src/addons/streams/state/state-store.ts'
import { partitionOfKey } from '../../../src/client/index.ts'

/** The lengths cross every threshold between a loop and a native call. */
const LENGTHS = [...Array(70).keys(), 255, 256, 257, 5000]

test.each(['x', '\0', '\x80', 'é', '€', '😀', '\ufeff', '\ufffd'])(
  'text that ends in %j round-trips',
  (last) => {
    const serde = binarySerdeOf(Serdes.string)
    for (const length of LENGTHS) {
      const text = 'abc'.repeat(length).slice(0, length) + last
      const bytes = Buffer.from(text)
      expect(Buffer.compare(Serdes.string.serialize(text), bytes)).toBe(0)
      expect(
        serde.read(Buffer.concat([Buffer.of(255), bytes, Buffer.of(255)]), 1, 1 + bytes.length),
      ).toBe(text)
      expect(serde.decode(storedOf(serde.encode(text), 0)!.value)).toBe(text)
      expect(partitionOfKey(serde.encode(text), 1_000_003)).toBe(partitionOfKey(bytes, 1_000_003))
    }
  },
)

test('bytes that are not UTF-8 are kept exactly, and are rejected as text', () => {
  for (const length of LENGTHS) {
    const bytes = Uint8Array.from({ length: length + 1 }, (_, i) => (i === length ? 255 : i))
    expect(Buffer.compare(bytesOf(binaryString(bytes)), bytes)).toBe(0)
    expect(() => Serdes.string.deserialize(bytes)).toThrow(/not valid/)
  }
})

test.each([0, 1, -1, 2 ** 31, -(2 ** 31) - 1, 2 ** 32, 2 ** 53 - 1, 1 - 2 ** 53])(
  'the long %d is a big-endian 64-bit integer',
  (value) => {
    const bytes = Buffer.alloc(8)
    bytes.writeBigInt64BE(BigInt(value))
    expect([Serdes.long.serialize(value), Serdes.long.deserialize(bytes)]).toEqual([bytes, value])
  },
)

test('a long that JavaScript cannot represent exactly is rejected', () => {
  expect(() => Serdes.long.serialize(2 ** 53)).toThrow('is not a safe integer')
  expect(() => Serdes.long.deserialize(Buffer.from('0020000000000001', 'hex'))).toThrow(
    'is not a safe integer',
  )
})
