// Reads changelogs into stores, and keeps the tables that every instance has whole.
import type { Codecs } from '../../../protocol/records/index.ts'
import { type Client, consume, EARLIEST, LAST_STABLE, listOffsets } from '../../client/index.ts'
import type { Serialized, StateStore } from '../state/state-store.ts'
import type { Prepare } from './preparation.ts'

const RETRY_MS = 500

export interface Changelog {
  readonly topic: string
  readonly partition: number
}

/** Applies the changelog to the store, from its beginning to its end. Returns the end. */
export async function restore(
  { client, codecs, prepare }: { client: Client; codecs: Codecs; prepare: Prepare },
  { topic, partition }: Changelog,
  store: StateStore,
): Promise<number> {
  let end = await endOf(client, { topic, partition })
  const options = { codecs, partitions: [partition], committed: true }
  for await (const records of consume(client, topic, options)) {
    await prepare(store.serdes, records)
    for (const { key, value, timestamp, offset } of records) {
      if (key !== null) store.restore(key, value, timestamp)
      end = Math.max(end, offset + 1)
    }
  }
  return end
}

export async function endOf(client: Client, { topic, partition }: Changelog): Promise<number> {
  return (await listOffsets(client, topic, [partition], LAST_STABLE)).get(partition) ?? 0
}

export interface GlobalUpdates {
  readonly codecs: Codecs
  readonly signal: AbortSignal
  /** New partitions are found within this time. */
  readonly metadataMaxAgeMs: number
  prepare(records: readonly Serialized[]): Promise<void> | undefined
  apply(key: Uint8Array | null, value: Uint8Array | null, timestamp: number): void
  warn(error: unknown): void
}

/** Applies the whole topic, then what follows, until aborted. Resolves when the first part is done.
 * */
export async function follow(client: Client, topic: string, to: GlobalUpdates): Promise<void> {
  const positions = new Map<number, number>()
  const read = async (follow: boolean, signal: AbortSignal) => {
    const from = new Map(positions)
    const reset = () => 'earliest' as const
    const options = { codecs: to.codecs, signal, follow, from, reset, committed: true }
    for await (const records of consume(client, topic, options)) {
      await to.prepare(records)
      for (const { key, value, timestamp, partition, offset } of records) {
        to.apply(key, value, timestamp)
        positions.set(partition, offset + 1)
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
