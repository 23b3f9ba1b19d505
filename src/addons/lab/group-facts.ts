// What the tables say about a consumer group: its consumers, its coordinator, its lag, and what its
// applications have done with the records. For checks, the story and the picture alike.
import { partitionFor } from '../../broker/coordinator/partition-for.ts'
import type { ClientRow, LogRow, PartitionRow, View, WorkRow } from './tables.ts'

const OFFSETS_TOPIC = '__consumer_offsets'

export function isAlive({ state }: ClientRow): boolean {
  return state !== 'dead' && state !== 'left'
}

/** In the order in which they came. */
export function groupsIn(view: View): string[] {
  return [...new Set([...view.clients.values()].flatMap(({ group }) => group ?? []))]
}

/** Also those that have ended. */
export function consumersOf(view: View, group: string): ClientRow[] {
  return [...view.clients.values()].filter((client) => client.group === group)
}

/** The partition of Kafka's own in which the group is written down. Its leader coordinates. */
export function homeOf(view: View, group: string): PartitionRow | undefined {
  const count = [...view.partitions.values()].filter(({ topic }) => topic === OFFSETS_TOPIC).length
  if (count === 0) return undefined
  return view.partitions.get(`${OFFSETS_TOPIC}-${partitionFor(group, count)}`)
}

export function leadersLog(view: View, partition: string): LogRow | undefined {
  return view.logs.get(`${view.partitions.get(partition)?.leader}/${partition}`)
}

/** By partition. Where nothing is committed it counts from where a consumer stands, or else from
 * the oldest record. */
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

/** Numbers of records. */
export interface Outcome {
  readonly done: number
  readonly twice: number
  /** Committed, never done, and the consumer that had it is gone. */
  readonly missed: number
  readonly overtaken: number
  /** Done and not committed: a crash repeats them. */
  readonly ahead: number
  /** Committed and not done yet: a crash loses them. */
  readonly owed: number
}

export type Fate = 'missed' | 'owed' | 'ahead' | 'settled' | 'held'

/** `place`: a key of the table `work`. */
export function fateOfWork(view: View, place: string, { times, heldBy }: WorkRow): Fate {
  const cut = place.lastIndexOf('/')
  const isCommitted = Number(place.slice(cut + 1)) < (view.offsets.get(place.slice(0, cut)) ?? 0)
  if (times > 0) return isCommitted ? 'settled' : 'ahead'
  if (!isCommitted) return 'held'
  const isHeld = [...view.clients.values()].some((one) => one.name === heldBy && isAlive(one))
  return isHeld ? 'owed' : 'missed'
}

export function outcomeOf(view: View, group: string): Outcome {
  const counts = { done: 0, twice: 0, overtaken: 0, missed: 0, ahead: 0, owed: 0 }
  const prefix = `${group}/`
  for (const [place, row] of view.work) {
    if (!place.startsWith(prefix)) continue
    const fate = fateOfWork(view, place, row)
    if (fate !== 'settled' && fate !== 'held') counts[fate]++
    if (row.times > 0) counts.done++
    if (row.times > 1) counts.twice++
    if (row.isOvertaken) counts.overtaken++
  }
  return counts
}

/** By the names that Kafka's clients have for them. */
export function settingsOf({ settings }: ClientRow): Readonly<Record<string, string>> {
  if (settings === undefined) return {}
  return {
    'auto.offset.reset': settings.startsAt ?? 'earliest',
    'isolation.level': settings.onlyCommitted ? 'read_committed' : 'read_uncommitted',
    'max.poll.records': String(settings.pollRecords),
    'max.poll.interval.ms': String(settings.pollIntervalMs),
  }
}
