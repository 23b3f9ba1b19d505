// Finds the members of a group that have records to process, but make no progress.
//
// A consumer that never commits is reported only if it does not get past its first Fetch response.
import type { Problem } from '../../../telemetry/problem.ts'
import { type Backlog, backlogOf } from './backlog.ts'
import { listIn } from './clients.ts'
import { joinNames } from './names.ts'
import type { Member } from './groups.ts'
import { positionText, type PartitionPosition } from './group-positions.ts'
import type { Survey } from './survey.ts'

const NOT_FETCHING_MS = 60_000
/** Twice the default commit interval of Kafka Connect, which is the longest common one. */
const NOT_COMMITTING_MS = 120_000
/** The consumer of a retry topic pauses until the next record is due. */
const RETRY_TOPIC = /[._-]retry([._-]|$)/i

const NOT_FETCHING_FIX =
  "Check the consumer's log. It may fail to deserialize or process this record or a later one, " +
  'or it may be paused or very slow.'
const NOT_COMMITTING_FIX =
  "Check the consumer's log. It may hang or retry on this record or a later one, or it may " +
  'commit rarely, or one offset too low.'

interface PositionWithBacklog extends PartitionPosition {
  readonly backlog: Backlog
}

export function stallOf(
  survey: Survey,
  group: string,
  all: readonly PartitionPosition[],
): Problem | undefined {
  const now = survey.tracker.clock.monotonic()
  const byMember = new Map<Member, PartitionPosition[]>()
  for (const one of all) if (one.member && one.claim) listIn(byMember, one.member).push(one)
  for (const [{ clientId }, own] of byMember) {
    // A member that advances in one partition may be working through them in turn.
    const committedAt = latest(own.map(({ claim }) => Math.max(claim!.at, claim!.committedAt)))
    const activeAt = Math.max(committedAt, latest(own.map(servedAt)))
    const waiting = own
      .flatMap((one) => withBacklog(one, now))
      .sort((one, other) => servedAt(one) - servedAt(other))
    const unfetched = waiting.filter(
      (one) => now - activeAt >= NOT_FETCHING_MS && hasStoppedFetching(one, now),
    )
    const sinceOf = (one: PositionWithBacklog): number =>
      Math.max(committedAt, uncommittedSince(one, now))
    const isFetching = unfetched.length === 0
    const stalled = isFetching
      ? waiting.filter((one) => one.isCommitting && now - sinceOf(one) >= NOT_COMMITTING_MS)
      : unfetched
    const [first] = stalled
    if (first === undefined) continue
    const places = joinNames(stalled.map(positionText))
    // Without a commit, any record of the last response may be the cause.
    const what = first.isCommitting ? places : `the records from ${places} on`
    return {
      kind: 'stalled-group',
      severity: 'warning',
      message: isFetching
        ? `Group ${group} has received records from ${places} on, but has not committed them ` +
          'for over two minutes.'
        : `Group ${group} has not got past ${what} for over a minute. Its member is connected, ` +
          'but neither fetches nor commits the records that are waiting.',
      fix: isFetching ? NOT_COMMITTING_FIX : NOT_FETCHING_FIX,
      clientId,
      group,
      topic: first.topic,
      partition: first.partition.index,
      offset: first.offset!,
      timestamp: Math.round(survey.now - now + (isFetching ? sinceOf(first) : activeAt)),
    }
  }
  return undefined
}

function withBacklog(standing: PartitionPosition, now: number): PositionWithBacklog[] {
  if (standing.claim!.pool.isCrowded || RETRY_TOPIC.test(standing.topic)) return []
  const backlog = backlogOf(standing, now)
  return backlog === undefined ? [] : [{ ...standing, backlog }]
}

function hasStoppedFetching(standing: PositionWithBacklog, now: number): boolean {
  const { partition, readers, isCommitting, backlog } = standing
  if (now - backlog.since < NOT_FETCHING_MS) return false
  return readers.every(({ fetchOffset, firstServedFrom }) => {
    if (fetchOffset >= partition.lastStableOffset) return false
    // A consumer that never commits may be working through the records that it has prefetched.
    return isCommitting || firstServedFrom < 0 || fetchOffset <= firstServedFrom
  })
}

function uncommittedSince(standing: PositionWithBacklog, now: number): number {
  const { backlog, offset, readers } = standing
  if (readers.some(({ reached }) => reached <= offset!)) return now
  // The last response may have had only a transaction marker at this offset.
  return (backlog.receivedAt ??= Math.max(backlog.since, servedAt(standing)))
}

function servedAt({ readers }: PartitionPosition): number {
  return latest(readers.map((one) => one.servedAt))
}

function latest(times: readonly number[]): number {
  return times.reduce((last, time) => Math.max(last, time), 0)
}
