// Tests a quorum node that restarts with a snapshot or a vote from its previous process.
import { expect, test } from 'vitest'
import { errors } from '../../../protocol/errors.ts'
import { snapshotBytes, snapshotFile } from '../../../src/broker/raft/snapshot.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import {
  about,
  DIRECTORY,
  diskOf,
  following,
  recordAt,
  type ScriptedNode,
  scriptedNode,
  voter,
} from './scripted-node.ts'

const infoOf = (epoch: number, endOffset: number) => ({
  id: { epoch, endOffset },
  lastContainedLogTimestamp: 0,
  voters: undefined,
})

/** Returns a follower in epoch 5 that has one committed record for each of `epochs`. */
function followerWith(epochs: number[], highWatermark = epochs.length) {
  const node = following()
  const records = Buffer.concat(epochs.map((epoch, offset) => recordAt(offset, epoch)))
  node.fetched({ records, highWatermark })
  return node
}

function putSnapshot({ fs }: ScriptedNode, epoch: number, endOffset: number): void {
  const info = infoOf(epoch, endOffset)
  writeFile(fs, `${DIRECTORY}/${snapshotFile(info.id)}`, snapshotBytes(info, [], 0))
}

function restarted({ raft, kit }: ScriptedNode, options = {}): ScriptedNode {
  raft.close()
  const node = scriptedNode({ kit, ...options })
  node.clock.settle()
  return node
}

test('ignores a leftover snapshot that ends before the log starts', () => {
  const node = followerWith([4, 4])
  // The process exits after a download has replaced its log, before it deletes its old snapshot.
  putSnapshot(node, 4, 7)
  node.raft.log.installSnapshot({ epoch: 4, endOffset: 7 })
  node.raft.log.append(recordAt(7, 4), 4)
  putSnapshot(node, 4, 2)
  const { log } = restarted(node).raft
  expect(log.compare({ epoch: 4, offset: 5 })).toEqual({
    kind: 'snapshot',
    id: { epoch: 4, endOffset: 7 },
  })
})

test.each([3, 5])(
  'discards a diverged log of %i records if a downloaded snapshot has not replaced it yet',
  (length) => {
    const node = followerWith(Array(length).fill(2), 1)
    putSnapshot(node, 4, 3)
    const { log } = restarted(node).raft
    expect([log.startOffset, log.end]).toEqual([3, { epoch: 4, offset: 3 }])
    expect(log.compare({ epoch: 4, offset: 3 }).kind).toBe('same')
  },
)

test('keeps the records after a snapshot of its own log', () => {
  const node = followerWith([2, 4, 4, 4, 5])
  putSnapshot(node, 4, 3)
  expect(restarted(node).raft.log.end).toEqual({ epoch: 5, offset: 5 })
})

test("names a snapshot after its last record's epoch, not after the current epoch", () => {
  const node = followerWith([4, 4, 4], 2)
  node.raft.writeSnapshot({ epoch: 5, endOffset: 2 }, [].values(), 0)
  node.clock.settle()
  const { log } = restarted(node).raft
  expect([log.newestSnapshot, log.end]).toEqual([
    { epoch: 4, endOffset: 2 },
    { epoch: 4, offset: 3 },
  ])
})

function restartedWithSnapshot() {
  const node = followerWith([4, 4, 4, 4, 4])
  putSnapshot(node, 4, 4)
  return following(restarted(node))
}

test('does not truncate into its snapshot before it learns the high watermark', () => {
  const { fetched, events, raft } = restartedWithSnapshot()
  fetched({ divergingEpoch: { epoch: 4, endOffset: 2 } })
  expect([events, raft.logEndOffset()]).toEqual([['failed to truncate'], 5])
})

test('does not download a snapshot that is older than its own', () => {
  const { fetched, events, pending } = restartedWithSnapshot()
  fetched({ snapshotId: { epoch: 4, endOffset: 2 } })
  expect([events, pending('FetchSnapshot')]).toEqual([[expect.stringMatching(/ignoring/)], []])
})

function isVoteGranted({ server }: ScriptedNode, replicaId: number): boolean {
  const candidate = { replicaId, replicaDirectoryId: diskOf(replicaId), replicaEpoch: 5 }
  const ends = { lastOffset: 9, lastOffsetEpoch: 4, voterDirectoryId: diskOf(1), preVote: false }
  const request = { clusterId: 'c', voterId: 1, ...about({ ...candidate, ...ends }) }
  const [response] = server.vote(request as never).topics[0].partitions
  expect(response.errorCode).toBe(errors.NONE)
  return response.voteGranted
}

test('a new voter that still sees itself as an observer does not vote twice in an epoch', () => {
  const voters = [2, 3].map(voter)
  const node = scriptedNode({ voters })
  expect(isVoteGranted(node, 2)).toBe(true)
  node.raft.observeLeader({ leaderId: 2, leaderEpoch: 5 })
  const again = restarted(node, { voters })
  // An observer forgets a leader that does not respond.
  again.clock.advance(3000)
  expect(isVoteGranted(again, 3)).toBe(false)
})
