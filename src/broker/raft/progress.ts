// Tracks how far each replica has fetched the metadata log, as seen by the leader. From this it
// computes the offset that a majority of voters has reached, and when a majority last fetched.
import type { Uuid } from '../../../base/uuid.ts'
import { isVoter, type QuorumRules, type Replica } from './quorum-rules.ts'

export interface Progress {
  readonly directoryId?: Uuid | undefined
  /**
   * The replica's last fetch offset, or -1 before its first fetch. A voter has synced all records
   * below it.
   */
  readonly endOffset: number
  /** The monotonic time of the replica's last fetch, or -Infinity before the first. */
  readonly fetchedAt: number
  /** The monotonic time at which the replica was last caught up with the leader. */
  readonly caughtUpAt: number
  /** The monotonic time at which the replica last acknowledged this leader. */
  readonly lastAcknowledgedAt: number
}

/** The progress of all voters and observers by node ID, excluding the leader. */
export type Peers = ReadonlyMap<number, Progress>

export const NO_PROGRESS: Progress = {
  endOffset: -1,
  fetchedAt: -Infinity,
  caughtUpAt: -Infinity,
  lastAcknowledgedAt: -Infinity,
}

/**
 * Records a fetch, which acknowledges everything below `offset`. `logEnd` is the leader's log end
 * offset.
 */
export function withFetch(
  peers: Peers,
  by: Replica & { readonly offset: number },
  { logEnd, now }: { readonly logEnd: number; readonly now: number },
): Peers {
  const known = peers.get(by.nodeId)
  const before = known === undefined || isReplaced(known, by) ? NO_PROGRESS : known
  const isCaughtUp = by.offset >= logEnd
  return new Map(peers).set(by.nodeId, {
    directoryId: by.directoryId,
    endOffset: by.offset,
    fetchedAt: now,
    caughtUpAt: isCaughtUp ? now : before.caughtUpAt,
    lastAcknowledgedAt: now,
  })
}

function isReplaced({ directoryId }: Progress, by: Replica): boolean {
  return directoryId !== undefined && directoryId !== by.directoryId
}

/**
 * Returns a voter's progress. Fetches from the same node with a different directory ID do not
 * count.
 */
export function progressOf({ directories }: QuorumRules, peers: Peers, voter: number): Progress {
  const progress = peers.get(voter) ?? NO_PROGRESS
  const isOther = directories !== undefined && progress.directoryId !== directories.get(voter)
  return isOther ? NO_PROGRESS : progress
}

/** Returns the highest offset below which a majority of voters has synced the log. */
export function endOfMajority(rules: QuorumRules, peers: Peers, syncedOffset: number): number {
  const isOwn = isVoter(rules)
  const ends = rules.voters.map((id) =>
    id === rules.nodeId && isOwn ? syncedOffset : progressOf(rules, peers, id).endOffset,
  )
  ends.sort((a, b) => b - a)
  return ends[Math.floor(ends.length / 2)]!
}

/**
 * Returns the latest time since which a majority of voters has fetched. The leader counts toward
 * the majority if it is a voter.
 */
export function lastFetchOfMajority(rules: QuorumRules, peers: Peers): number {
  const { voters, nodeId } = rules
  const ownVotes = isVoter(rules) ? 1 : 0
  const others = voters.filter((id) => id !== nodeId || ownVotes === 0)
  const latest = others.map((id) => progressOf(rules, peers, id).fetchedAt).sort((a, b) => b - a)
  // Pick the oldest fetch among the most recent ones that form a majority, counting the leader's
  // own vote.
  return latest[Math.floor(voters.length / 2) - ownVotes]!
}
