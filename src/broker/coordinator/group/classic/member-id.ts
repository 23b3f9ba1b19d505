// Generates the random UUID at the end of a member id, in Java's text form (version 4, 8-4-4-4-12
// hexadecimal digits).
import type { DecisionContext } from '../../../machine/machine.ts'

export function randomUUID(random: DecisionContext<unknown>['random']): string {
  const bytes = Buffer.from(random.bytes(16))
  bytes[6] = (bytes[6]! & 0x0f) | 0x40
  bytes[8] = (bytes[8]! & 0x3f) | 0x80
  const hex = bytes.toString('hex')
  const slice = (from: number, to: number): string => hex.slice(from, to)
  return [slice(0, 8), slice(8, 12), slice(12, 16), slice(16, 20), slice(20, 32)].join('-')
}
