// The subscription and response messages of a foreign-key join, and their serdes. Embedded keys and
// values stay serialized if the receiver does not need to read them.
import { binaryString } from '../../../../protocol/records/binary.ts'
import { packFields, compositePrepare, type Serde, Serdes, unpackFields } from '../serdes.ts'
import { keyHash } from '../state/key-hash.ts'

/**
 * Instructions for the task that owns the foreign key. They are serialized as their index in this
 * array, so add new ones at the end. A release that does not know an instruction treats it as
 * 'answer'.
 */
const INSTRUCTIONS = [
  'leave',
  'leave-and-answer',
  'answer',
  'answer-if-found',
  /**
   * Asks for a tombstone if the foreign table has no row for the key. The stored subscription does
   * not change.
   */
  'answer-if-missing',
] as const

/** A subscription message. Its record key is the foreign key. */
export interface Subscription {
  readonly instruction: (typeof INSTRUCTIONS)[number]
  /** The key of the row that subscribes. */
  readonly rowKey: Uint8Array
  /**
   * The partition of the subscribing row. It cannot be derived from the key, because the row's
   * producer may have used any partitioner.
   */
  readonly partition: number
  /** The hash of the row's value, or null if the row was deleted. */
  readonly hash: Uint8Array | null
}

/** A response message. Its record key is the key of the subscribing row. */
export interface SubscriptionResponse<VO> {
  /** The hash from the subscription. It reveals whether the row has changed since. */
  readonly hash: Uint8Array | null
  readonly other: VO | null
}

export function hashOf(value: Uint8Array): Uint8Array {
  const text = binaryString(value)
  const hash = Buffer.allocUnsafe(8)
  hash.writeUInt32BE(keyHash(text, 0), 0)
  hash.writeUInt32BE(keyHash(text, 1), 4)
  return hash
}

export const subscriptionSerde: Serde<Subscription> = {
  serialize: ({ instruction, rowKey, partition, hash }) =>
    packFields([
      Buffer.of(INSTRUCTIONS.indexOf(instruction)),
      rowKey,
      Serdes.integer.serialize(partition),
      hash,
    ]),
  deserialize(bytes) {
    const [instruction, rowKey, partition, hash = null] = unpackFields(bytes)
    const number = Serdes.integer.deserialize(partition!)
    return {
      instruction: INSTRUCTIONS[instruction![0]!]!,
      rowKey: rowKey!,
      partition: number,
      hash,
    }
  },
}

export function responseSerde<VO>(value: Serde<VO>): Serde<SubscriptionResponse<VO>> {
  return {
    ...compositePrepare([value], (bytes) => [[value, unpackFields(bytes)[1] ?? null]]),
    serialize: ({ hash, other }) =>
      packFields([hash, other === null ? null : value.serialize(other)]),
    deserialize(bytes) {
      const [hash = null, other = null] = unpackFields(bytes)
      return { hash, other: other === null ? null : value.deserialize(other) }
    },
  }
}
