// When a leader may change who votes (KIP-853), as pure functions over the quorum's state. Each set
// of voters differs from the last by one, and the last is committed: else two leaders could each
// find a majority that knows nothing of the other. A new leader first commits a record of its own
// epoch, because a set that its predecessor appended may be elsewhere and not here.
import type { Quorum } from './quorum.ts'
import { isVoter, type QuorumRules, type Replica } from './quorum-rules.ts'

/** A new voter had all of the log within this time: it cannot hold up what is committed for long.
 * */
const CAUGHT_UP_WITHIN_MS = 3_600_000

export type Obstacle = 'epoch not committed' | 'voters not committed'

/** Why the voters cannot change now; undefined where they can. */
export function obstacleTo(rules: QuorumRules, quorum: Quorum): Obstacle | undefined {
  const { role, highWatermark } = quorum
  if (role.name !== 'leader' || highWatermark <= role.startOffset) return 'epoch not committed'
  return highWatermark <= (rules.votersOffset ?? -1) ? 'voters not committed' : undefined
}

/** That node follows, has no vote, and had all of the log not long ago. */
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
