// The invariants of one node's quorum state. The Raft client checks them at every transition,
// before it persists or announces the new state. Messages from other nodes are validated first, in
// server.ts and fetch-checks.ts, so a failure here is a bug in this node.
import { assert } from '../../../base/assert.ts'
import type { Quorum } from './quorum.ts'

/** `before` is undefined for the first state of a process. */
export function assertTransition(nodeId: number, before: Quorum | undefined, after: Quorum): void {
  assertOffsets(after)
  assertRole(nodeId, after)
  if (before === undefined) return
  assert(after.epoch >= before.epoch, 'a quorum epoch never decreases')
  assert(after.highWatermark >= before.highWatermark, 'the metadata high watermark never decreases')
  assert(before.isNew || !after.isNew, 'a voter that has caught up never becomes new again')
  if (after.epoch === before.epoch) assertWithinEpoch(before, after)
  if (after.role.name === 'leader' && after.highWatermark > before.highWatermark) {
    assert(
      after.highWatermark > after.role.startOffset,
      'a leader commits only together with a record of its own epoch',
    )
  }
}

/** The high watermark may pass the synced offset, because the followers can form a majority. */
function assertOffsets({ epoch, logEnd, syncedOffset, highWatermark }: Quorum): void {
  assert(highWatermark <= logEnd.offset, 'the local log has all metadata below its high watermark')
  assert(syncedOffset <= logEnd.offset, 'only appended metadata is synced')
  assert(logEnd.epoch <= epoch, 'the metadata log has no record from a future epoch')
}

function assertRole(nodeId: number, { role, leaderId, votedId }: Quorum): void {
  const hasLed = role.name === 'leader' || role.name === 'resigned'
  assert(
    hasLed === (leaderId === nodeId),
    'a node names itself as the leader only if it was elected',
  )
  if (hasLed || role.name === 'candidate')
    assert(votedId === nodeId, 'a candidate or leader has voted for itself')
  if (role.name === 'follower') assert(leaderId >= 0, 'a follower knows its leader')
  if (role.name === 'candidate' || role.name === 'unattached')
    assert(leaderId < 0, 'a candidate or an unattached node has no leader')
}

function assertWithinEpoch(before: Quorum, after: Quorum): void {
  assert(before.votedId < 0 || after.votedId === before.votedId, 'a node votes once in each epoch')
  if (before.leaderId >= 0 && after.leaderId >= 0)
    assert(after.leaderId === before.leaderId, 'an epoch has only one leader')
  const was = before.role.name
  if (after.role.name === 'candidate') assert(was === 'candidate', 'an election starts a new epoch')
  if (after.role.name === 'leader')
    assert(was === 'candidate' || was === 'leader', 'only a candidate becomes the leader')
}
