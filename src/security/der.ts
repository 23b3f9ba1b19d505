// Encodes the few DER types (X.690) that a certificate needs.
import { dateOf } from '../../base/clock.ts'

/** Encodes a value with the given tag and content. */
export function encodeTagged(tag: number, ...content: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(content)
  return Buffer.concat([Buffer.of(tag, ...lengthOf(body.length)), body])
}

function lengthOf(length: number): number[] {
  if (length < 0x80) return [length]
  if (length < 0x100) return [0x81, length]
  return [0x82, length >> 8, length & 0xff]
}

export function sequence(...parts: readonly Uint8Array[]): Buffer {
  return encodeTagged(0x30, ...parts)
}

export function explicit(number: number, part: Uint8Array): Buffer {
  return encodeTagged(0xa0 + number, part)
}

/** Encodes a non-negative integer from its big-endian bytes. */
export function unsignedInteger(number: Uint8Array): Buffer {
  const from = number.findIndex((byte) => byte !== 0)
  const digits = from === -1 ? Buffer.of(0) : number.subarray(from)
  return encodeTagged(0x02, ...(digits[0]! >= 0x80 ? [Buffer.of(0)] : []), digits)
}

export function booleanValue(value: boolean): Buffer {
  return encodeTagged(0x01, Buffer.of(value ? 0xff : 0))
}

export function text(value: string): Buffer {
  return encodeTagged(0x0c, Buffer.from(value))
}

export function bytes(value: Uint8Array): Buffer {
  return encodeTagged(0x04, value)
}

/** Encodes a bit string whose last `unused` bits are padding. */
export function bits(value: Uint8Array, unused = 0): Buffer {
  return encodeTagged(0x03, Buffer.of(unused), value)
}

export function oid(dotted: string): Buffer {
  const [first, second, ...others] = dotted.split('.').map(Number)
  return encodeTagged(0x06, Buffer.from([40 * first! + second!, ...others.flatMap(encodeBase128)]))
}

function encodeBase128(number: number): number[] {
  const groups = [number & 0x7f]
  for (let left = number >>> 7; left > 0; left >>>= 7) groups.unshift((left & 0x7f) | 0x80)
  return groups
}

/**
 * Encodes a wall-clock time given in milliseconds. As RFC 5280 requires, the year has two digits
 * until 2049 and four digits after that.
 */
export function time(milliseconds: number): Buffer {
  const date = dateOf(milliseconds)
  const digits = date.toISOString().replaceAll(/[-:T]|\.\d+/g, '')
  const isShort = date.getUTCFullYear() >= 1950 && date.getUTCFullYear() < 2050
  return isShort
    ? encodeTagged(0x17, Buffer.from(digits.slice(2)))
    : encodeTagged(0x18, Buffer.from(digits))
}
