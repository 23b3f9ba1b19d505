import { expect, test } from 'vitest'
import { metricsIn } from '../../../src/addons/console/otlp.ts'

/** Encodes a length-delimited protobuf field. */
function part(number: number, ...content: readonly (Buffer | string)[]): Buffer {
  const bytes = Buffer.concat(content.map((each) => Buffer.from(each)))
  const length =
    bytes.length < 128 ? [bytes.length] : [(bytes.length & 127) | 128, bytes.length >> 7]
  return Buffer.concat([Buffer.from([(number << 3) | 2, ...length]), bytes])
}

function eight(number: number, write: (bytes: Buffer) => void): Buffer {
  const bytes = Buffer.alloc(9)
  bytes[0] = (number << 3) | 1
  write(bytes.subarray(1))
  return bytes
}

const label = part(7, part(1, 'topic'), part(2, part(1, 'orders')))
const gauge = part(
  5,
  part(
    1,
    label,
    eight(4, (bytes) => bytes.writeDoubleLE(2.5)),
  ),
)
const sum = part(
  7,
  part(
    1,
    eight(6, (bytes) => bytes.writeBigInt64LE(-3n)),
  ),
)
const histogram = part(
  9,
  part(
    1,
    eight(4, (bytes) => bytes.writeDoubleLE(1)),
  ),
)
const metrics = [
  part(2, part(1, 'a.gauge'), part(2, 'described'), gauge),
  part(2, part(1, 'a.sum'), sum),
  part(2, part(1, 'a.histogram'), histogram),
]
const message = part(1, part(1, part(1, label)), part(2, part(1, 'scope'), ...metrics))

test('parses metric values with their names and labels', () => {
  expect(metricsIn(message)).toEqual([
    { name: 'a.gauge', labels: { topic: 'orders' }, value: 2.5 },
    { name: 'a.sum', labels: {}, value: -3 },
  ])
  expect(metricsIn(Buffer.alloc(0))).toEqual([])
})

test('parses a negative label, and skips values that have not been measured yet', () => {
  const minusOne = Buffer.from([3 << 3, 255, 255, 255, 255, 255, 255, 255, 255, 255, 1])
  const point = (value: number) =>
    part(
      1,
      part(7, part(1, 'node.id'), part(2, minusOne)),
      eight(4, (bytes) => bytes.writeDoubleLE(value)),
    )
  const latency = part(2, part(1, 'latency'), part(5, point(7), point(NaN)))
  expect(metricsIn(part(1, part(2, latency)))).toEqual([
    { name: 'latency', labels: { 'node.id': '-1' }, value: 7 },
  ])
})

test('rejects bytes that are not valid metrics', () => {
  expect(() => metricsIn(message.subarray(0, -3))).toThrow(RangeError)
  expect(() => metricsIn(Buffer.from('nothing of this kind'))).toThrow(RangeError)
})
