// Reads changelogs into stores, and keeps the tables that every instance has whole.
import { isError } from '../../../../base/built-in-types.ts'
import type { Codecs } from '../../../../protocol/records/index.ts'
import { type Client, consume, EARLIEST, LAST_STABLE, listOffsets } from '../../../client/index.ts'
import { StreamsError } from '../errors.ts'
import type { Serialized, StateStore } from '../state/state-store.ts'
import type { Prepare } from './preparation.ts'
import type { Replica } from './replicas.ts'

const RETRY_MS = 500
const PREPARED_ENTRIES = 1000

export interface Changelog {
  readonly topic: string
  readonly partition: number
}

/** A store, and where its entries are. */
export interface Kept {
  readonly store: StateStore
  readonly replica: Replica
}

/** Applies the changelog to the store, from where its replica is to the end. Returns the end. */
export async function restore(
  { client, codecs, prepare }: { client: Client; codecs: Codecs; prepare: Prepare },
  { topic, partition }: Changelog,
  kept: Kept,
): Promise<number> {
  const { store, replica } = kept
  await prepareKept(prepare, store)
  let end = await endOf(client, { topic, partition })
  const from = replica.offsets.has(partition) ? new Map(replica.offsets) : 'earliest'
  const reset = () => 'earliest' as const
  const options = { codecs, partitions: [partition], committed: true, from, reset } as const
  for await (const records of consume(client, topic, options)) {
    await prepare(store.serdes, records)
    if (records.length === 0) continue
    const next = records.at(-1)!.offset + 1
    end = Math.max(end, next)
    await apply(kept, records, partition, next)
  }
  replica.advance(partition, Math.max(end, replica.offsets.get(partition) ?? 0))
  return end
}

/** Applies the records before `next` at once. Resolves when the disk can take more. */
export function apply(
  { store, replica }: Kept,
  records: readonly (Serialized & { readonly timestamp: number })[],
  partition: number,
  next: number,
): Promise<void> {
  try {
    for (const { key, value, timestamp } of records) {
      if (key !== null) store.restore(key, value, timestamp)
    }
  } catch (error) {
    if (!isError(error, RangeError)) throw error
    const what = `the changelog of ${store.name} has a record that does not fit: ${error.message}`
    const hint = 'a store that has changed its kind needs another name'
    throw new StreamsError('CHANGELOG', `${what}; ${hint}`, error)
  }
  replica.advance(partition, next)
  return replica.drained()
}

/** Serdes that fetch schemas have not seen the entries that were on disk or in a standby. */
async function prepareKept(prepare: Prepare, store: StateStore): Promise<void> {
  if (store.serdes?.key.prepare === undefined && store.serdes?.value.prepare === undefined) return
  const entries: Serialized[] = []
  for (const entry of store.serialized?.() ?? []) {
    if (entries.push(entry) === PREPARED_ENTRIES) await prepare(store.serdes, entries.splice(0))
  }
  await prepare(store.serdes, entries)
}

export async function endOf(client: Client, { topic, partition }: Changelog): Promise<number> {
  return (await listOffsets(client, topic, [partition], LAST_STABLE)).get(partition) ?? 0
}

export interface GlobalUpdates {
  readonly codecs: Codecs
  readonly signal: AbortSignal
  /** New partitions are found within this time. */
  readonly metadataMaxAgeMs: number
  readonly kept: Kept
  readonly prepare: Prepare
  /** Told of a failure of the state, which ends the following. */
  fail(error: unknown): void
  warn(error: unknown): void
}

/** Applies the whole topic, then what follows, until aborted. Resolves when the first part is done.
 * */
export async function follow(client: Client, topic: string, to: GlobalUpdates): Promise<void> {
  const { store, replica } = to.kept
  const positions = new Map(replica.offsets)
  await prepareKept(to.prepare, store)
  const read = async (follow: boolean, signal: AbortSignal) => {
    const from = new Map(positions)
    const reset = () => 'earliest' as const
    const options = { codecs: to.codecs, signal, follow, from, reset, committed: true }
    for await (const records of consume(client, topic, options)) {
      await to.prepare(store.serdes, records)
      for (const partition of new Set(records.map((record) => record.partition))) {
        if (to.signal.aborted) return
        const own = records.filter((record) => record.partition === partition)
        positions.set(partition, own.at(-1)!.offset + 1)
        await apply(to.kept, own, partition, positions.get(partition)!)
      }
    }
  }
  await addNew(client, topic, positions)
  await read(false, to.signal)
  const forever = async () => {
    while (!to.signal.aborted) {
      const round = new AbortController()
      const end = () => round.abort()
      const alarm = client.clock.at(client.clock.monotonic() + to.metadataMaxAgeMs, end)
      to.signal.addEventListener('abort', end)
      try {
        await read(true, round.signal)
        await addNew(client, topic, positions)
      } catch (error) {
        if (to.signal.aborted) return
        if (error instanceof StreamsError) return to.fail(error)
        to.warn(error)
        await client.sleep(RETRY_MS)
      } finally {
        alarm.cancel()
        to.signal.removeEventListener('abort', end)
      }
    }
  }
  void forever()
}

/** Adds partitions that have no position yet. */
async function addNew(
  client: Client,
  topic: string,
  positions: Map<number, number>,
): Promise<void> {
  client.forget(topic)
  const { partitions } = await client.topic(topic)
  const fresh = partitions
    .map(({ partitionIndex }) => partitionIndex)
    .filter((partition) => !positions.has(partition))
  if (fresh.length === 0) return
  for (const [partition, start] of await listOffsets(client, topic, fresh, EARLIEST)) {
    positions.set(partition, start)
  }
}
