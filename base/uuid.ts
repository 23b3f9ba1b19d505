// Kafka's UUIDs in text form: 16 bytes as 22 characters of unpadded URL-safe base64. Samsa uses the
// string everywhere, because it works as a map key and is the form that users see.
import type { Random } from './random.ts'

export type Uuid = string

/** The all-zero UUID. It means "no id" on the wire, and MIGRATING as a directory id. */
export const ZERO_UUID: Uuid = 'AAAAAAAAAAAAAAAAAAAAAA'
/** The topic id of __cluster_metadata. As a directory id it means UNASSIGNED. */
export const ONE_UUID: Uuid = 'AAAAAAAAAAAAAAAAAAAAAQ'

/**
 * Returns a random version 4 UUID. It is never a reserved value, because those have zeros in their
 * top 64 bits. Like Kafka's generator, it avoids a leading dash, which a command line would take
 * for a flag.
 */
export function randomUuid(random: Random): Uuid {
  for (;;) {
    const bytes = Buffer.from(random.bytes(16))
    bytes[6] = (bytes[6]! & 0x0f) | 0x40
    bytes[8] = (bytes[8]! & 0x3f) | 0x80
    const text = bytes.toString('base64url')
    if (!text.startsWith('-')) return text
  }
}

/**
 * Returns the canonical form, or undefined if `text` is not 16 bytes in URL-safe base64. As in
 * Apache Kafka, padding is optional.
 */
export function parseUuid(text: string): Uuid | undefined {
  return /^[\w-]{22}(==)?$/.test(text) ? parseStoredUuid(text) : undefined
}

/**
 * Like `parseUuid`, but accepts both base64 alphabets and skips invalid characters, in a text of up
 * to 24 characters. Earlier releases accepted such IDs in data directories, which must still open.
 */
export function parseStoredUuid(text: string): Uuid | undefined {
  const bytes = Buffer.from(text, 'base64url')
  return bytes.length === 16 && text.length <= 24 ? bytes.toString('base64url') : undefined
}
