// Reports whether one client has received and committed a record.
import type { RecordPlace, RecordReader } from '../../../telemetry/flow.ts'
import type { Pool } from '../../consumers/attribution.ts'
import { mayBeSameClient } from '../../consumers/peer.ts'
import type { Reader } from '../../consumers/reader.ts'
import type { Client } from './clients.ts'
import { readersIn, SHARED_ID_NOTE, type SumBounds } from './reader-sums.ts'

const FORGOTTEN_DELIVERIES_NOTE = 'Some deliveries of this record are no longer known.'

/** A record, with what the broker knows about the readers of its partition. */
export interface TrackedRecord extends RecordPlace {
  /** The pools of the partition's readers. */
  readonly pools: ReadonlySet<Pool>
  /** The readers without a group that have received the record. */
  readonly strays: readonly Reader[]
  readonly deliveries: SumBounds
  /** Whether the broker has watched all consumers since the record was written. */
  readonly isWatched: boolean
}

export function describeReader(
  client: Client,
  record: TrackedRecord,
): { reader: RecordReader; notes: string[] } {
  const pools = client.reads.get(record.topic)!.filter((pool) => record.pools.has(pool))
  const connections = readersIn(pools)
  const { min, max } = record.deliveries(pools)
  const isUndecided = min < max || (pools.length === 0 && mayOwnStray(client, record))
  const hasForgotten = connections.some(({ deliveries }) => record.offset < deliveries.exactFrom)
  const reader: RecordReader = {
    id: client.id,
    name: client.name,
    group: client.groupId,
    deliveries: min,
    isExact: record.isWatched && !isUndecided && !hasForgotten,
    ...commitOf(client, record, pools),
  }

  const notes: string[] = []
  if (isUndecided) notes.push(SHARED_ID_NOTE)
  if (hasForgotten) notes.push(FORGOTTEN_DELIVERIES_NOTE)
  const lateStart = max === 0 ? lateStartNote(reader, connections, record) : undefined
  if (lateStart !== undefined) notes.push(lateStart)
  return { reader, notes }
}

/** A member that was fetching before it rejoined looks like a reader without a group. */
function mayOwnStray({ group, identities }: Client, { strays }: TrackedRecord): boolean {
  if (group === undefined || group.isShare) return false
  return strays.some(({ peer }) => [...identities].some((own) => mayBeSameClient(own, peer)))
}

function commitOf(
  { group }: Client,
  { topic, partition, offset }: RecordPlace,
  pools: readonly Pool[],
): Pick<RecordReader, 'isCommitted' | 'committedOffset'> {
  const doesNotCommit = { isCommitted: null, committedOffset: null }
  if (group === undefined || group.isShare) return doesNotCommit

  const position = group.positions.find((one) => one.topic === topic && one.partition === partition)
  if (position !== undefined)
    return { isCommitted: position.offset > offset, committedOffset: position.offset }

  // A streams application reads its changelogs and global tables outside its group.
  const readsOutsideGroup = pools.length > 0 && pools.every(({ claims }) => claims.size === 0)
  return readsOutsideGroup ? doesNotCommit : { isCommitted: false, committedOffset: null }
}

/** Says that a client without a delivery has started after the record, if that is certain. */
function lateStartNote(
  { name, isExact, isCommitted }: RecordReader,
  connections: readonly Reader[],
  { offset }: RecordPlace,
): string | undefined {
  const [first] = connections.toSorted((a, b) => a.lowestStart - b.lowestStart)
  if (first === undefined || first.lowestStart <= offset) return undefined
  // The group may have received the record unobserved, and resumed at its committed offset.
  if (!isExact && !first.hadNoOffset) return undefined

  let note = `Reader ${name} started this partition at offset ${first.lowestStart}, after this record.`
  if (first.hadNoOffset) note += ' Its group had no committed offset (see auto.offset.reset).'
  if (isCommitted) note += ' A commit covers all earlier offsets, even skipped ones.'
  return note
}
