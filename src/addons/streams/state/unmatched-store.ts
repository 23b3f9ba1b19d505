// Stores the records of a left or outer stream-stream join that have no match yet, ordered by
// timestamp.
import { packFields, compositePrepare, type Serde, Serdes, unpackFields } from '../serdes.ts'
import { KeyValueStore } from './key-value-store.ts'
import {
  markResumable,
  type Serialized,
  type StateStore,
  type StoreBuilder,
  StoreCodec,
  type StoreContext,
} from './state-store.ts'

export interface Sides<T> {
  readonly left: T
  readonly right: T
}

type Side = keyof Sides<unknown>

export interface UnmatchedKey<K> {
  readonly timestamp: number
  readonly side: Side
  readonly key: K
}

const SIDES = ['right', 'left'] as const
/**
 * The position of the record key in a store key, which consists of the timestamp, the side and the
 * record key.
 */
const KEY_AT = 9

export class UnmatchedStore<K> implements StateStore {
  readonly name: string
  readonly serdes: NonNullable<StateStore['serdes']>
  /**
   * A record timestamp that schedules the next scan for closed windows. The scan is due when that
   * record's window closes. Like Kafka Streams, the store uses the last record that the previous
   * scan examined, or an earlier record that was added since. This choice affects the join results.
   */
  lookedTo = -Infinity
  readonly #values: Sides<Serde<unknown>>
  /** Each value consists of the side, followed by all packed record values for the key. */
  readonly #records: KeyValueStore<UnmatchedKey<K>, Uint8Array>

  constructor(name: string, key: Serde<K>, values: Sides<Serde<unknown>>, context: StoreContext) {
    this.name = name
    this.#values = values
    const serdes = { key: unmatchedKeySerde(key), value: Serdes.bytes }
    this.#records = new KeyValueStore(name, serdes, context)
    const value = compositePrepare([values.left, values.right], (bytes) =>
      unpackFields(bytes.subarray(1)).map((part) => [values[SIDES[bytes[0]!]!], part]),
    )
    this.serdes = { key: serdes.key, value }
  }

  add(place: UnmatchedKey<K>, value: unknown): void {
    const { side, timestamp } = place
    const earlier = this.#records.get(place) ?? Buffer.of(SIDES.indexOf(side))
    this.#records.put(
      place,
      Buffer.concat([earlier, packFields([this.#values[side].serialize(value)])]),
    )
    this.lookedTo = this.lookedTo === -Infinity ? timestamp : Math.min(this.lookedTo, timestamp)
  }

  /** Deletes the values of a key. Returns a reader for each, so that an unreadable value does not
   * affect the others. */
  take(place: UnmatchedKey<K>): (() => unknown)[] {
    const found = this.#records.delete(place)
    if (found === null) return []
    const codec = new StoreCodec(this.name, { key: Serdes.bytes, value: this.#values[place.side] })
    return unpackFields(found.subarray(1)).map((part) => () => codec.value(part!))
  }

  /** Yields the keys whose window has closed, earliest first. */
  *closed(isClosed: (side: Side, timestamp: number) => boolean): IterableIterator<UnmatchedKey<K>> {
    this.lookedTo = -Infinity
    const open = new Set<Side>()
    for (const [place, values] of this.#records.all()) {
      this.lookedTo = place.timestamp
      if (open.size === SIDES.length) return
      if (isClosed(place.side, place.timestamp)) yield place
      else open.add(place.side)
      // Once it has seen an open window on both sides, Kafka Streams stops its scan at the next
      // value. If that value belongs to this key, stop here so that `lookedTo` is the same as in
      // Kafka Streams.
      if (open.size === SIDES.length && unpackFields(values.subarray(1)).length > 1) return
    }
  }

  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void {
    this.#records.restore(key, value, timestamp)
  }

  serialized(): Iterable<Serialized> {
    return this.#records.serialized()
  }
}

function unmatchedKeySerde<K>(key: Serde<K>): Serde<UnmatchedKey<K>> {
  return {
    ...compositePrepare([key], (bytes) => [[key, bytes.subarray(KEY_AT)]]),
    serialize: (place) =>
      Buffer.concat([
        Serdes.long.serialize(place.timestamp),
        Buffer.of(SIDES.indexOf(place.side)),
        key.serialize(place.key),
      ]),
    deserialize: (bytes) => ({
      timestamp: Serdes.long.deserialize(bytes.subarray(0, KEY_AT - 1)),
      side: SIDES[bytes[KEY_AT - 1]!]!,
      key: key.deserialize(bytes.subarray(KEY_AT)),
    }),
  }
}

export function unmatchedStoreBuilder<K>(
  name: string,
  key: Serde<K>,
  values: Sides<Serde<unknown>>,
): StoreBuilder<UnmatchedStore<K>> {
  const build = (context: StoreContext) => new UnmatchedStore(name, key, values, context)
  return markResumable('outer-join', { name, retentionMs: null, build })
}
