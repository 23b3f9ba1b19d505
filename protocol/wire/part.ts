// The parts of an encoded message: bytes in memory and regions of files. The connection reads a
// file region only when its socket can accept more data, so that fetching old records does not fill
// up memory.

/** Bytes outside memory, such as a region of a segment file. */
export interface Region {
  readonly kind: 'region'
  readonly byteLength: number
}

export type Part = Uint8Array | Region

/** Pre-encoded items of an array. They must be encoded in the version of the enclosing message. */
export class EncodedItems {
  readonly count: number
  readonly parts: RecordParts

  constructor(count: number, bytes: Uint8Array) {
    this.count = count
    this.parts = { kind: 'parts', byteLength: bytes.byteLength, parts: [bytes] }
  }
}

/** The value of a `records` field as a list of parts, which are sent without being concatenated. */
export interface RecordParts {
  readonly kind: 'parts'
  readonly byteLength: number
  readonly parts: readonly Part[]
}
