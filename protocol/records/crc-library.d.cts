// The types of crc-library.cjs.
export interface CrcLibrary {
  /** Returns the checksum as a signed 32-bit number. */
  buf(bytes: Uint8Array): number
}

export function crc32Library(): CrcLibrary
export function crc32cLibrary(): CrcLibrary
