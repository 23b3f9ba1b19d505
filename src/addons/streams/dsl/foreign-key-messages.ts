// What the two tables of a join by a foreign key tell each other, and its bytes. Keys and values
// inside stay bytes where the receiver has no use for them.
import { packed, preparedInParts, type Serde, Serdes, unpacked } from '../serdes.ts'
import { keyHash } from '../state/key-hash.ts'
import { keyOf } from '../state/state-store.ts'

/** Instructions for the task that owns the foreign key. The index is sent, so add new ones at the
 * end. A release that does not know an instruction treats it as 'answer'. */
export const WISHES = [
  'leave',
  'leave-and-answer',
  'answer',
  'answer-if-found',
  /** Asks for a tombstone if the partner is missing. The stored subscription does not change. */
  'answer-if-missing',
] as const

/** Sent under the foreign key. */
export interface Subscription {
  readonly wish: (typeof WISHES)[number]
  /** The key of the row that subscribes. */
  readonly rowKey: Uint8Array
  /** Where that row is: its producer may have had any partitioner. */
  readonly partition: number
  /** Of the row's value; null if it was deleted. */
  readonly hash: Uint8Array | null
}

/** Sent under the key of the row that has subscribed. */
export interface Answer<VO> {
  /** Of the subscription. The row may have changed since. */
  readonly hash: Uint8Array | null
  readonly other: VO | null
}

export function hashOf(value: Uint8Array): Uint8Array {
  const text = keyOf(value)
  const hash = Buffer.allocUnsafe(8)
  hash.writeUInt32BE(keyHash(text, 0), 0)
  hash.writeUInt32BE(keyHash(text, 1), 4)
  return hash
}

export const subscriptionSerde: Serde<Subscription> = {
  serialize: ({ wish, rowKey, partition, hash }) =>
    packed([Buffer.of(WISHES.indexOf(wish)), rowKey, Serdes.integer.serialize(partition), hash]),
  deserialize(bytes) {
    const [wish, rowKey, partition, hash = null] = unpacked(bytes)
    const number = Serdes.integer.deserialize(partition!)
    return { wish: WISHES[wish![0]!]!, rowKey: rowKey!, partition: number, hash }
  },
}

export function answerSerde<VO>(value: Serde<VO>): Serde<Answer<VO>> {
  return {
    ...preparedInParts([value], (bytes) => [[value, unpacked(bytes)[1] ?? null]]),
    serialize: ({ hash, other }) => packed([hash, other === null ? null : value.serialize(other)]),
    deserialize(bytes) {
      const [hash = null, other = null] = unpacked(bytes)
      return { hash, other: other === null ? null : value.deserialize(other) }
    },
  }
}
