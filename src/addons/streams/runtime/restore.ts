// Restores stores from their changelogs, and keeps global tables up to date.
//
// A store on disk is rebuilt, with a warning, if its changelog was recreated, emptied or truncated,
// or if it is corrupt at startup. It is also rebuilt if it is more than a day behind, because
// compaction may have removed tombstones. If its serde uses a schema registry, the startup is
// slower, because the whole store is scanned for schema IDs.
import { isError } from '../../../../base/built-in-types.ts'
import { retry, type RetryOptions } from '../../../../base/retry.ts'
import type { Codecs } from '../../../../protocol/records/index.ts'
import { type Client, consume, EARLIEST, LAST_STABLE, listOffsets } from '../../../client/index.ts'
import { StreamsError } from '../errors.ts'
import type { InputRecord } from '../record-queue.ts'
import type { Serialized, StateStore } from '../state/state-store.ts'
import { NewestRows } from './newest-rows.ts'
import type { Prepare } from './preparation.ts'
import type { Replica } from './replicas.ts'

const RETRIES: RetryOptions = {
  initialMs: 500,
  maxMs: 500,
  isRetriable: (error) => !(error instanceof StreamsError),
}
const PREPARED_ENTRIES = 1000

export interface Changelog {
  readonly topic: string
  readonly partition: number
}

/** A store together with its local state. */
export interface LocalStore {
  readonly store: StateStore
  readonly replica: Replica
}

/**
 * Applies a changelog to a store, from the position of its local state to the end. Returns the end
 * offset.
 */
export async function restore(
  { client, codecs, prepare }: { client: Client; codecs: Codecs; prepare: Prepare },
  { topic, partition }: Changelog,
  kept: LocalStore,
): Promise<number> {
  const { store, replica } = kept
  await prepareExistingEntries(prepare, store, topic)
  let end = await endOf(client, { topic, partition })
  const from = replica.offsets.has(partition) ? new Map(replica.offsets) : 'earliest'
  const reset = () => 'earliest' as const
  const options = { codecs, partitions: [partition], committed: true, from, reset } as const
  for await (const records of consume(client, topic, options)) {
    await prepare(store.serdes, records, topic)
    if (records.length === 0) continue
    const next = records.at(-1)!.offset + 1
    end = Math.max(end, next)
    await apply(kept, records, partition, next)
  }
  replica.advance(partition, Math.max(end, replica.offsets.get(partition) ?? 0))
  return end
}

/**
 * Synchronously applies changelog records to the store, and advances the replica's position to the
 * offset `next`. Resolves when the on-disk store can accept more writes.
 */
export function apply(
  { store, replica }: LocalStore,
  records: readonly InputRecord[],
  partition: number,
  next: number,
): Promise<void> {
  try {
    for (const { key, value, timestamp } of records) {
      if (key !== null) store.restore(key, value, timestamp)
    }
  } catch (error) {
    if (!isError(error, RangeError)) throw error
    const what =
      `the changelog of store ${store.name} has a record in an unexpected format: ` + error.message
    const hint = 'if you changed the kind of the store, give it another name'
    throw new StreamsError('CHANGELOG', `${what}; ${hint}`, error)
  }
  replica.advance(partition, next, records.at(-1))
  return replica.drained()
}

/**
 * Prepares the serdes for entries that came from disk or from a standby. Serdes that fetch schemas
 * have not seen those yet.
 */
async function prepareExistingEntries(
  prepare: Prepare,
  store: StateStore,
  topic: string,
): Promise<void> {
  if (store.serdes?.key.prepare === undefined && store.serdes?.value.prepare === undefined) return
  const entries: Serialized[] = []
  for (const entry of store.serialized?.() ?? []) {
    if (entries.push(entry) === PREPARED_ENTRIES)
      await prepare(store.serdes, entries.splice(0), topic)
  }
  await prepare(store.serdes, entries, topic)
}

export async function endOf(client: Client, { topic, partition }: Changelog): Promise<number> {
  return (await listOffsets(client, topic, [partition], LAST_STABLE)).get(partition) ?? 0
}

export interface GlobalUpdates {
  readonly codecs: Codecs
  readonly signal: AbortSignal
  /** The maximum time until new partitions are discovered. */
  readonly metadataMaxAgeMs: number
  readonly kept: LocalStore
  /** Selects the records to store. */
  readonly accepts: (record: InputRecord) => boolean
  readonly prepare: Prepare
  /** Delays the processing of further input until `reload` has settled. */
  pauseDuring(reload: Promise<void>): Promise<void>
  warn(message: string): void
  /** Stops the application and aborts `signal`. Does nothing if it has already stopped. */
  fail(error: unknown): void
  /** Called with the error when reading stalls, and with null when it resumes. */
  onRetriableError(error: unknown): void
}

/**
 * Loads a global table from its topic, then keeps applying new records until aborted. Resolves when
 * the initial load is complete.
 */
export async function follow(client: Client, topic: string, to: GlobalUpdates): Promise<void> {
  const { codecs } = to
  const { store, replica } = to.kept
  const rows = new NewestRows(store, replica, to.accepts)
  const positions = new Map(replica.offsets)
  await prepareExistingEntries(to.prepare, store, topic)
  let isStalled = false
  const onRetriableError = (error: unknown) => {
    isStalled = error !== null
    to.onRetriableError(error)
  }
  let isOutOfRange = false
  let round: AbortController | undefined
  const reset = () => {
    isOutOfRange = true
    round?.abort()
    return 'earliest' as const
  }
  const read = async (follow: boolean, signal: AbortSignal) => {
    const from = new Map(positions)
    const options = { codecs, signal, follow, from, reset, committed: true, byTime: true }
    for await (const records of consume(
      client,
      topic,
      follow ? { ...options, onRetriableError } : options,
    )) {
      await to.prepare(store.serdes, records, topic)
      if (to.signal.aborted) return
      for (const { partition, offset } of records) positions.set(partition, offset + 1)
      await rows.apply(records)
    }
  }
  const reload = async () => {
    if (!(await replica.verify({ client, codecs }, topic))) {
      to.warn(`Reloading global table ${store.name}, because ${topic} was emptied or truncated`)
      replica.clear()
    }
    rows.rewind()
    positions.clear()
    await addNew(client, topic, positions)
    isOutOfRange = false
    await read(false, to.signal)
  }
  const update = async () => {
    if (isOutOfRange) return
    round = new AbortController()
    const end = () => round!.abort()
    const alarm = client.clock.at(client.clock.monotonic() + to.metadataMaxAgeMs, end)
    to.signal.addEventListener('abort', end)
    try {
      if (isStalled) await read(false, to.signal).then(() => onRetriableError(null))
      await read(true, round.signal)
      if (!isOutOfRange) await addNew(client, topic, positions)
    } finally {
      alarm.cancel()
      to.signal.removeEventListener('abort', end)
    }
  }
  const retrying = { ...RETRIES, signal: to.signal, onRetry: onRetriableError }
  const run = (step: () => Promise<void>) =>
    retry(client.clock, step, retrying).catch((error: unknown) => to.fail(error))
  await addNew(client, topic, positions)
  await read(false, to.signal)
  const forever = async () => {
    // The pause covers all attempts, because a failed reload leaves the table incomplete.
    while (!to.signal.aborted) await (isOutOfRange ? to.pauseDuring(run(reload)) : run(update))
  }
  void forever()
}

/** Adds partitions that have no position yet. */
async function addNew(
  client: Client,
  topic: string,
  positions: Map<number, number>,
): Promise<void> {
  client.invalidateTopic(topic)
  const { partitions } = await client.topic(topic)
  const fresh = partitions
    .map(({ partitionIndex }) => partitionIndex)
    .filter((partition) => !positions.has(partition))
  if (fresh.length === 0) return
  for (const [partition, start] of await listOffsets(client, topic, fresh, EARLIEST)) {
    positions.set(partition, start)
  }
}
