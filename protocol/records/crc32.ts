// CRC-32 (IEEE 802.3), for legacy message sets and for librdkafka's hash of a key.
import { crc32Library, type CrcLibrary } from './crc-library.cjs'

let sums: CrcLibrary | undefined

/** Returns the checksum of bytes[start, end) as an unsigned 32-bit number. */
export function crc32(bytes: Uint8Array, start: number, end: number): number {
  return (sums ??= crc32Library()).buf(bytes.subarray(start, end)) >>> 0
}
