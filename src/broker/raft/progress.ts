// What a leader of the metadata quorum knows of the other nodes' copies of the log, and what
// follows for a majority of the voters: up to where it has the log, and when it last fetched.
import type { Uuid } from '../../../base/uuid.ts'
import { isVoter, type QuorumRules, type Replica } from './quorum-rules.ts'

export interface Progress {
  readonly directoryId?: Uuid | undefined
  /** The offset after the last record that the node has synced; -1 before its first fetch. */
  readonly endOffset: number
  /** Monotonic time of its last fetch, -Infinity before the first. */
  readonly fetchedAt: number
  /** Monotonic time at which it last had everything that the leader had at that moment. */
  readonly caughtUpAt: number
  /** Monotonic time at which it last showed that it knows this leader. */
  readonly heardAt: number
}

/** All nodes that fetch, voters and observers; never the leader. */
export type Peers = ReadonlyMap<number, Progress>

export const SILENT: Progress = {
  endOffset: -1,
  fetchedAt: -Infinity,
  caughtUpAt: -Infinity,
  heardAt: -Infinity,
}

/** A node fetches: everything below `offset` is on its disk. The leader's log ends at `logEnd`. */
export function withFetch(
  peers: Peers,
  by: Replica & { readonly offset: number },
  { logEnd, now }: { readonly logEnd: number; readonly now: number },
): Peers {
  const known = peers.get(by.nodeId)
  const before = known === undefined || isReplaced(known, by) ? SILENT : known
  const isCaughtUp = by.offset >= logEnd
  return new Map(peers).set(by.nodeId, {
    directoryId: by.directoryId,
    endOffset: by.offset,
    fetchedAt: now,
    caughtUpAt: isCaughtUp ? now : before.caughtUpAt,
    heardAt: now,
  })
}

function isReplaced({ directoryId }: Progress, by: Replica): boolean {
  return directoryId !== undefined && directoryId !== by.directoryId
}

/** What is known of that voter: nothing, where the node fetches with another directory. */
export function progressOf({ directories }: QuorumRules, peers: Peers, voter: number): Progress {
  const progress = peers.get(voter) ?? SILENT
  const isOther = directories !== undefined && progress.directoryId !== directories.get(voter)
  return isOther ? SILENT : progress
}

/** The offset up to which (exclusive) a majority of the voters has the log on its disks. */
export function endOfMajority(rules: QuorumRules, peers: Peers, syncedOffset: number): number {
  const isOwn = isVoter(rules)
  const ends = rules.voters.map((id) =>
    id === rules.nodeId && isOwn ? syncedOffset : progressOf(rules, peers, id).endOffset,
  )
  ends.sort((a, b) => b - a)
  return ends[Math.floor(ends.length / 2)]!
}

/** Since when a majority, the leader included where it votes, has not fetched. */
export function lastFetchOfMajority(rules: QuorumRules, peers: Peers): number {
  const { voters, nodeId } = rules
  const ownVotes = isVoter(rules) ? 1 : 0
  const others = voters.filter((id) => id !== nodeId || ownVotes === 0)
  const latest = others.map((id) => progressOf(rules, peers, id).fetchedAt).sort((a, b) => b - a)
  // With this leader they are a majority.
  return latest[Math.floor(voters.length / 2) - ownVotes]!
}
