// Writes the zigzag varints used in records: an int32 takes at most 5 bytes, and an int64 at most
// 10. Reading is done by RecordCursor (record.ts).
import { assert } from '../../base/assert.ts'

/** Returns the encoded size of an int32. */
export function sizeOfVarint(value: number): number {
  const zigzag = ((value << 1) ^ (value >> 31)) >>> 0
  if (zigzag < 0x80) return 1
  if (zigzag < 0x4000) return 2
  if (zigzag < 0x20_0000) return 3
  return zigzag < 0x1000_0000 ? 4 : 5
}

/** Writes an int32 as a zigzag varint and returns the position after it. */
export function putVarint(bytes: Uint8Array, at: number, value: number): number {
  let rest = ((value << 1) ^ (value >> 31)) >>> 0
  let to = at
  while (rest >= 0x80) {
    bytes[to++] = (rest & 0x7f) | 0x80
    rest >>>= 7
  }
  bytes[to++] = rest
  return to
}

/** Returns the encoded size of a safe integer. */
export function sizeOfVarlong(value: number): number {
  if ((value | 0) === value) return sizeOfVarint(value)
  let size = 1
  for (let rest = halfZigzag(value); rest >= 0x40; size++) rest = Math.floor(rest / 0x80)
  return size
}

/** Writes a safe integer as an int64 and returns the position after it. */
export function putVarlong(bytes: Uint8Array, at: number, value: number): number {
  if ((value | 0) === value) return putVarint(bytes, at, value)
  const half = halfZigzag(value)
  let to = at
  // The lowest bit of the first byte is the sign, which leaves six bits for the magnitude.
  let low = (half % 0x40) * 2 + (value < 0 ? 1 : 0)
  let rest = Math.floor(half / 0x40)
  while (rest > 0) {
    bytes[to++] = low | 0x80
    low = rest % 0x80
    rest = Math.floor(rest / 0x80)
  }
  bytes[to++] = low
  return to
}

/**
 * Returns the zigzag encoding without its sign bit. The full encoding could exceed 2^53 and lose
 * precision.
 */
function halfZigzag(value: number): number {
  assert(Number.isSafeInteger(value), 'a varlong must be a safe integer')
  return value < 0 ? -value - 1 : value
}

export function skipVarint(bytes: Uint8Array, start: number): number {
  let at = start
  while (bytes[at]! >= 0x80) at++
  return at + 1
}
