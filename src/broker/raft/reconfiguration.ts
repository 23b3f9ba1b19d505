// Decides when a leader may change the voter set (KIP-853). Each change adds or removes one voter,
// and the previous change must be committed. Otherwise two leaders could find disjoint majorities.
// A new leader must first commit a record in its own epoch, because other nodes may hold a voter
// change from its predecessor that it does not have.
import type { Quorum } from './quorum.ts'
import { isVoter, type QuorumRules, type Replica } from './quorum-rules.ts'

/**
 * A new voter must have caught up once and have fetched within this time, so that it does not delay
 * commits for long.
 */
const CAUGHT_UP_WITHIN_MS = 3_600_000

export type VoterChangeBlocker = 'epoch not committed' | 'voters not committed'

/** Returns the reason that the voters cannot change now, or undefined if they can. */
export function voterChangeBlocker(
  rules: QuorumRules,
  quorum: Quorum,
): VoterChangeBlocker | undefined {
  const { role, highWatermark } = quorum
  if (role.name !== 'leader' || highWatermark <= role.startOffset) return 'epoch not committed'
  return highWatermark <= (rules.votersOffset ?? -1) ? 'voters not committed' : undefined
}

/** Whether the replica is an observer that has caught up with the log and has fetched recently. */
export function isCaughtUp(
  rules: QuorumRules,
  { role }: Quorum,
  replica: Replica,
  now: number,
): boolean {
  if (role.name !== 'leader' || isVoter(rules, replica)) return false
  const progress = role.peers.get(replica.nodeId)
  if (progress === undefined || progress.directoryId !== replica.directoryId) return false
  return progress.caughtUpAt > -Infinity && progress.fetchedAt > now - CAUGHT_UP_WITHIN_MS
}
