// Checksums of a record's key and value, by which a copy of the record is recognized. Timestamps
// and headers are ignored, because clients set them again when they retry.
import { crc32c, type DecodedRecord } from '../../../protocol/records/index.ts'
import { maskVaryingParts } from './masking.ts'

type Content = Pick<DecodedRecord, 'key' | 'value'>

export function exactFingerprint({ key, value }: Content): string {
  return [key, value].map((bytes) => bytes && crc32c(bytes, 0, bytes.length)).join(':')
}

/** Ignores IDs and times, apart from those in `kept`. */
export function maskedFingerprint({ key, value }: Content, kept?: ReadonlySet<string>): string {
  const mask = (bytes: Uint8Array | null): Buffer | null =>
    bytes && Buffer.from(maskVaryingParts(latin1(bytes), kept), 'latin1')
  return exactFingerprint({ key: mask(key), value: mask(value) })
}

/** Latin-1 keeps every byte of a binary format. */
export function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
}
