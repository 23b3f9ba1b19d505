// Compares secrets in constant time, so that timing does not reveal how much of a guess is right.
import { createHash, timingSafeEqual } from 'node:crypto'

/**
 * Compares the SHA-256 digests of the two strings in constant time, so the timing does not reveal
 * where they differ, and they need not have the same length.
 */
export function isSameSecret(text: string, other: string): boolean {
  const digest = (value: string): Buffer => createHash('sha256').update(value).digest()
  return timingSafeEqual(digest(text), digest(other))
}
