// A hash of bytes, which is written to topics and files: it never changes. It does not hold against
// somebody who looks for collisions.

/** 32 bits, unsigned. `key` is bytes as text. Each seed gives another function. */
export function keyHash(key: string, seed: number): number {
  let hash = Math.imul(seed + 1, 0x9e3779b1) ^ key.length
  for (let i = 0; i < key.length; i++) {
    hash = Math.imul(hash ^ key.charCodeAt(i), 0x85ebca6b)
    hash ^= hash >>> 15
  }
  hash = Math.imul(hash, 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}
