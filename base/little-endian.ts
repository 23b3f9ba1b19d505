// Reads little-endian integers, which compression formats and hash functions use. Kafka's own
// formats are big-endian (protocol/records/int.ts).

/** Reads a signed 32-bit integer. It is meant for hot loops, so the caller must check bounds. */
export function int32LeAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)
}

/** Reads an unsigned 32-bit integer. Returns undefined if it extends past the end. */
export function uint32LeAt(bytes: Uint8Array, at: number): number | undefined {
  return at + 4 > bytes.length ? undefined : int32LeAt(bytes, at) >>> 0
}

/** Reads an unsigned integer of `count` bytes. Returns undefined if it extends past the end. */
export function uintLeAt(bytes: Uint8Array, at: number, count: number): number | undefined {
  if (at + count > bytes.length) return undefined
  let value = 0
  for (let i = count - 1; i >= 0; i--) value = value * 256 + bytes[at + i]!
  return value
}
