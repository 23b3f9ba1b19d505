// Decides without a registry whether a topic's records carry schema IDs. A copy of such records
// needs their schemas, because another registry gives the same IDs to other schemas.

type Part = 'key' | 'value'

/** The topic in which a registry keeps its data by default. */
export const SCHEMAS_TOPIC = '_schemas'

const PREFIX_BYTES = 5
const INT_BYTES = 4
const LONG_BYTES = 8
/** Kafka Streams appends a time to a key, and then nothing, a sequence number or another time. */
const WINDOWED_LONG_BYTES = [16, 20, 24]
/**
 * The changelog of the unmatched records of a left or outer join, as Kafka Streams and Samsa name
 * it. Its keys start with a time and its values with a side, which both resemble a schema ID.
 */
const UNMATCHED_CHANGELOG = /-(KSTREAM-OUTERSHARED-\d+|(left|outer)-shared-join)-store-changelog$/

export class SchemaEvidence {
  /** Other binary data can start like an ID, so the fields that start with a zero byte vote. */
  readonly #votes = { key: 0, value: 0 }
  readonly #isExempt: boolean

  constructor(topic: string) {
    this.#isExempt = UNMATCHED_CHANGELOG.test(topic)
  }

  /** Returns the part of the records that has schema IDs, if the records so far show one. */
  get part(): Part | undefined {
    return (['value', 'key'] as const).find((part) => this.has(part))
  }

  has(part: Part): boolean {
    return !this.#isExempt && this.#votes[part] > 0
  }

  /**
   * `header` is the record's schema ID header for that part. Eight bytes are more likely a long, and
   * vote only if the caller knows of a schema that claims them.
   */
  add(
    part: Part,
    bytes: Uint8Array | null,
    header: Uint8Array | undefined,
    isClaimed = false,
  ): void {
    if (header !== undefined) this.#votes[part]++
    else if (bytes?.length !== LONG_BYTES || isClaimed) this.#votes[part] += voteOf(bytes)
  }
}

function voteOf(bytes: Uint8Array | null): -1 | 0 | 1 {
  if (bytes?.[0] !== 0 || bytes.length <= PREFIX_BYTES) return 0
  // A 32-bit integer also starts with zeros, as the length of the rest or before a 64-bit time.
  const isLength = bytes[1] === 0 && bytes.length - INT_BYTES === bytes[2]! * 256 + bytes[3]!
  const hasTime =
    bytes.length >= INT_BYTES + LONG_BYTES && bytes[4] === 0 && bytes[5] === 0 && bytes[6]! <= 1
  const isWindowedLong =
    WINDOWED_LONG_BYTES.includes(bytes.length) &&
    bytes[8] === 0 &&
    bytes[9] === 0 &&
    bytes[10] === 1
  if (isLength || hasTime || isWindowedLong) return -1
  // No registry has an ID of 0, or of 2^24 and more.
  return bytes[1] === 0 && (bytes[2]! | bytes[3]! | bytes[4]!) !== 0 ? 1 : -1
}
