// Read-only access to a store by name, with serdes that the caller supplies. Used for interactive
// queries and in tests.
import { StreamsError } from '../errors.ts'
import { KeyValueStore, type ReadOnlyKeyValueStore } from './key-value-store.ts'
import { type ReadOnlySessionStore, SessionStore } from './session-store.ts'
import type { StateStore, StoreSerdes } from './state-store.ts'
import { type ReadOnlyWindowStore, WindowStore } from './window-store.ts'

export function keyValueReader<K, V>(
  store: StateStore | undefined,
  serdes: StoreSerdes<K, V>,
): ReadOnlyKeyValueStore<K, V> {
  if (store instanceof KeyValueStore) return store.reader(serdes)
  throw noSuchStoreError('key-value', store)
}

export function windowReader<K, V>(
  store: StateStore | undefined,
  serdes: StoreSerdes<K, V>,
): ReadOnlyWindowStore<K, V> {
  if (store instanceof WindowStore) return store.reader(serdes)
  throw noSuchStoreError('window', store)
}

export function sessionReader<K, V>(
  store: StateStore | undefined,
  serdes: StoreSerdes<K, V>,
): ReadOnlySessionStore<K, V> {
  if (store instanceof SessionStore) return store.reader(serdes)
  throw noSuchStoreError('session', store)
}

/** Returns the partitions of a store that the instance currently has. */
type Parts = () => readonly StateStore[]

/** Reads several partitions of a store as one. */
export function mergedKeyValueReader<K, V>(
  stores: Parts,
  serdes: StoreSerdes<K, V>,
): ReadOnlyKeyValueStore<K, V> {
  const { parts, first, each } = mergeReaders(stores, (store) => keyValueReader(store, serdes))
  return {
    get: (key) => first((part) => part.get(key)),
    range: (from, to) => each((part) => part.range(from, to)),
    all: () => each((part) => part.all()),
    get size() {
      return parts().reduce((sum, { size }) => sum + size, 0)
    },
  }
}

export function mergedWindowReader<K, V>(
  stores: Parts,
  serdes: StoreSerdes<K, V>,
): ReadOnlyWindowStore<K, V> {
  const { first, each } = mergeReaders(stores, (store) => windowReader(store, serdes))
  return {
    fetch: (key, start) => first((part) => part.fetch(key, start)),
    fetchRange: (key, from, to) => each((part) => part.fetchRange(key, from, to)),
    fetchAll: (from, to) => each((part) => part.fetchAll(from, to)),
    all: () => each((part) => part.all()),
  }
}

export function mergedSessionReader<K, V>(
  stores: Parts,
  serdes: StoreSerdes<K, V>,
): ReadOnlySessionStore<K, V> {
  const { each } = mergeReaders(stores, (store) => sessionReader(store, serdes))
  return {
    fetch: (key) => each((part) => part.fetch(key)),
    findSessions: (key, end, start) => each((part) => part.findSessions(key, end, start)),
    all: () => each((part) => part.all()),
  }
}

function mergeReaders<Reader>(stores: Parts, readerOf: (store: StateStore) => Reader) {
  const parts = () => stores().map(readerOf)
  // Create the readers once now, so that a store of the wrong kind is rejected immediately.
  parts()
  const first = <T>(read: (part: Reader) => T | null): T | null =>
    parts()
      .map(read)
      .find((value) => value !== null) ?? null
  function* each<T>(read: (part: Reader) => Iterable<T>): IterableIterator<T> {
    for (const part of parts()) yield* read(part)
  }
  return { parts, first, each }
}

function noSuchStoreError(kind: string, store: StateStore | undefined): StreamsError {
  const what =
    store === undefined
      ? 'there is no store with that name'
      : `${store.name} is a different kind of store`
  return new StreamsError('INVALID_TOPOLOGY', `cannot read the ${kind} store: ${what}`)
}
