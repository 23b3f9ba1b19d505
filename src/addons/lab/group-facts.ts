// Derives the state of a consumer group from the tables of a View: its consumers, coordinator, lag
// and processed records. Lesson checks, narration and the page all use these functions.
import { partitionFor } from '../../broker/coordinator/partition-for.ts'
import type { ClientRow, LogRow, PartitionRow, View, WorkRow } from './tables.ts'

const OFFSETS_TOPIC = '__consumer_offsets'

export function isAlive({ state }: ClientRow): boolean {
  return state !== 'dead' && state !== 'left'
}

/** Returns the group names in the order of their first consumers. */
export function groupsIn(view: View): string[] {
  return [...new Set([...view.clients.values()].flatMap(({ group }) => group ?? []))]
}

/** Returns the consumers of a group, including those that have crashed or left. */
export function consumersOf(view: View, group: string): ClientRow[] {
  return [...view.clients.values()].filter((client) => client.group === group)
}

/** Returns the group's partition of __consumer_offsets, whose leader is the coordinator. */
export function offsetsPartitionOf(view: View, group: string): PartitionRow | undefined {
  const count = [...view.partitions.values()].filter(({ topic }) => topic === OFFSETS_TOPIC).length
  if (count === 0) return undefined
  return view.partitions.get(`${OFFSETS_TOPIC}-${partitionFor(group, count)}`)
}

export function leadersLog(view: View, partition: string): LogRow | undefined {
  return view.logs.get(`${view.partitions.get(partition)?.leader}/${partition}`)
}

/**
 * Returns the lag of each partition. Without a committed offset, it counts from the position of a
 * consumer with auto.offset.reset=latest, or else from the log start offset.
 */
export function lagsOf(view: View, group: string): Map<string, number> {
  const consumers = consumersOf(view, group)
  const lags = new Map<string, number>()
  for (const [name, { topic }] of view.partitions) {
    const committed = view.offsets.get(`${group}/${name}`)
    const readers = consumers.filter(({ settings }) => settings?.topic === topic)
    const log = leadersLog(view, name)
    if (log === undefined || (committed === undefined && readers.length === 0)) continue
    const late = readers.find((one) => one.settings?.startsAt === 'latest' && name in one.reads)
    const from = Math.max(log.start, committed ?? late?.reads[name] ?? 0)
    lags.set(name, Math.max(0, log.highWatermark - from))
  }
  return lags
}

export function lagOf(view: View, group: string): number {
  return [...lagsOf(view, group).values()].reduce((sum, lag) => sum + lag, 0)
}

/** Counts of the records of a group by processing outcome. */
export interface Outcome {
  readonly done: number
  /** A record that was processed three times counts as two duplicates. */
  readonly duplicates: number
  /** Records that were committed but never processed, and whose consumer is gone. */
  readonly missed: number
  readonly overtaken: number
  /** Records that are processed but not committed. A crash would cause duplicates. */
  readonly ahead: number
  /** Records that are committed but not yet processed. A crash would skip them. */
  readonly owed: number
}

export type ProcessingStatus = 'missed' | 'owed' | 'ahead' | 'settled' | 'held'

/** Returns the processing status of a record. `place` is a key of the `work` table. */
export function processingStatusOf(
  view: View,
  place: string,
  { times, heldBy }: WorkRow,
): ProcessingStatus {
  const slashAt = place.lastIndexOf('/')
  const isCommitted =
    Number(place.slice(slashAt + 1)) < (view.offsets.get(place.slice(0, slashAt)) ?? 0)
  if (times > 0) return isCommitted ? 'settled' : 'ahead'
  if (!isCommitted) return 'held'
  const isHeld = [...view.clients.values()].some((one) => one.name === heldBy && isAlive(one))
  return isHeld ? 'owed' : 'missed'
}

export function outcomeOf(view: View, group: string): Outcome {
  const counts = { done: 0, duplicates: 0, overtaken: 0, missed: 0, ahead: 0, owed: 0 }
  const prefix = `${group}/`
  for (const [place, row] of view.work) {
    if (!place.startsWith(prefix)) continue
    const fate = processingStatusOf(view, place, row)
    if (fate !== 'settled' && fate !== 'held') counts[fate]++
    if (row.times > 0) counts.done++
    if (row.times > 1) counts.duplicates += row.times - 1
    if (row.isOvertaken) counts.overtaken++
  }
  return counts
}

/** Returns a consumer's settings under their Kafka configuration keys. */
export function settingsOf({ settings }: ClientRow): Readonly<Record<string, string>> {
  if (settings === undefined) return {}
  return {
    'auto.offset.reset': settings.startsAt ?? 'earliest',
    'isolation.level': settings.onlyCommitted ? 'read_committed' : 'read_uncommitted',
    'max.poll.records': String(settings.pollRecords),
    'max.poll.interval.ms': String(settings.pollIntervalMs),
  }
}
