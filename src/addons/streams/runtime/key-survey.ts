// Reads the facts for the check of split keys: the keys that other instances and earlier runs have
// stored, and the rows in the topic of a table.
import { binaryString } from '../../../../protocol/records/binary.ts'
import { Codecs } from '../../../../protocol/records/index.ts'
import {
  type Client,
  consume,
  type ConsumedRecord,
  LAST_STABLE,
  listOffsets,
} from '../../../client/index.ts'
import type { KeyPlaces } from '../checks/key-places.ts'
import type { RowEvidence } from '../checks/outdated-rows.ts'
import type { RowHistory } from '../checks/split-keys.ts'
import type { EntryTime } from '../meetings.ts'
import { splitTime } from '../serdes.ts'
import { SEQUENCE_BYTES } from '../state/window-store.ts'
import { findRecord } from './evidence.ts'

/** A survey reads about this many of a changelog's latest records. */
const SURVEY_RECORDS = 20_000
/** Small responses keep a survey in the background from delaying the tasks. */
export const SURVEY_FETCH_BYTES = 128 * 1024

export interface SurveyedChangelog {
  readonly topic: string
  readonly side: number
  readonly time: EntryTime
  /** For each partition, the offset up to which it has been surveyed. */
  readonly offsets: Map<number, number>
}

/** Adds the new entries of these partitions to `places`. */
export async function surveyChangelog(
  client: Client,
  changelog: SurveyedChangelog,
  partitions: readonly number[],
  { places, signal }: { readonly places: KeyPlaces; readonly signal: AbortSignal },
): Promise<void> {
  const { topic, offsets } = changelog
  const share = Math.ceil(SURVEY_RECORDS / partitions.length)
  const ends = await listOffsets(client, topic, partitions, LAST_STABLE)
  const from = new Map<number, number>()
  for (const [partition, end] of ends) {
    const next = offsets.get(partition) ?? 0
    if (next < end) from.set(partition, Math.max(next, end - share))
  }
  if (from.size === 0) return
  const reset = () => 'earliest' as const
  const fetching = { partitionMaxBytes: SURVEY_FETCH_BYTES }
  const options = { codecs: new Codecs(), committed: true, from, reset, fetching }
  for await (const records of consume(client, topic, options)) {
    signal.throwIfAborted()
    for (const record of records) addEntry(places, changelog, record)
  }
  signal.throwIfAborted()
  for (const [partition, end] of ends) offsets.set(partition, end)
}

function addEntry(places: KeyPlaces, changelog: SurveyedChangelog, record: ConsumedRecord): void {
  const { key, value, partition, timestamp } = record
  if (key === null) return
  const at = { partition, side: changelog.side, isStored: true }
  if (changelog.time === 'timestamp') {
    if (value === null) return places.remove(binaryString(key), at)
    return places.add(binaryString(key), timestamp, at)
  }
  // The tombstone of a window says only that it has expired or was merged.
  if (value === null) return
  if (changelog.time === 'session-bounds') {
    const [withEnd, start] = splitTime(key)
    const [id, end] = splitTime(withEnd)
    for (const time of [start, end]) places.add(binaryString(id), time, at)
    return
  }
  const [id, start] = splitTime(key.subarray(0, -SEQUENCE_BYTES))
  places.add(binaryString(id), changelog.time === 'window-start' ? start : timestamp, at)
}

/** Passes each record of a table's topic to the evidence for its key. */
export async function readVersions(
  client: Client,
  topic: string,
  evidence: readonly RowEvidence[],
): Promise<void> {
  const byKey = Map.groupBy(evidence, ({ use }) => use.id)
  await findRecord(client, topic, ({ key, value, partition, timestamp }) => {
    const all = key && byKey.get(binaryString(key))
    if (!all) return false
    // A view would keep its whole response in memory.
    const copies = { key: Buffer.from(key), value: value && Buffer.from(value) }
    const version = { ...copies, partition, timestamp }
    for (const one of all) one.add(version)
    return false
  })
}

/** Returns what one partition of a table's topics has for each of these keys. */
export async function readRows(
  client: Client,
  topics: readonly string[],
  partition: number,
  ids: ReadonlySet<string>,
): Promise<Map<string, RowHistory>> {
  const rows = new Map<string, RowHistory>()
  const note = ({ key, value, timestamp }: ConsumedRecord): boolean => {
    const id = key && binaryString(key)
    if (id !== null && ids.has(id))
      rows.set(id, { since: rows.get(id)?.since ?? timestamp, isDeleted: value === null })
    return false
  }
  for (const topic of topics) await findRecord(client, topic, note, new Map([[partition, 0]]))
  return rows
}
