// Builds the requests of a single group member, with defaults for the fields that a test does not
// care about.
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { SyncGroup } from '../../../protocol/api/14-sync-group.ts'
import { joinGroup } from '../../../src/broker/handlers/11-join-group.ts'
import { syncGroup } from '../../../src/broker/handlers/14-sync-group.ts'
import { subscription } from '../coordinator/group/shard-script.ts'
import type { GroupHarness } from './group-harness.ts'

export function joinBody(memberId = '') {
  return {
    groupId: 'g',
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 10_000,
    memberId,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: subscription(['orders']) }],
  }
}

/** Creates group g in generation 1 with one member that owns 'p0', and returns the member ID. */
export function stableGroup(bench: GroupHarness): string {
  const { memberId } = bench.now(joinGroup, JoinGroup, 3, joinBody())
  const assignments = [{ memberId, assignment: Buffer.from('p0') }]
  const body = { groupId: 'g', generationId: 1, memberId, assignments }
  bench.now(syncGroup, SyncGroup, 3, body)
  return memberId
}
