// A non-cryptographic hash function. Its results are written to topics and files, so it must never
// change. It does not resist deliberate collisions.

/**
 * Returns an unsigned 32-bit hash. `key` is a binary string. Each seed selects a
 * different hash function.
 */
export function keyHash(key: string, seed: number): number {
  let hash = Math.imul(seed + 1, 0x9e3779b1) ^ key.length
  for (let i = 0; i < key.length; i++) {
    hash = Math.imul(hash ^ key.charCodeAt(i), 0x85ebca6b)
    hash ^= hash >>> 15
  }
  hash = Math.imul(hash, 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}

/** Returns the same hash as `keyHash`, for a key in bytes[start, end). */
export function keyHashIn(bytes: Uint8Array, start: number, end: number, seed: number): number {
  let hash = Math.imul(seed + 1, 0x9e3779b1) ^ (end - start)
  for (let at = start; at < end; at++) {
    hash = Math.imul(hash ^ bytes[at]!, 0x85ebca6b)
    hash ^= hash >>> 15
  }
  hash = Math.imul(hash, 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}
