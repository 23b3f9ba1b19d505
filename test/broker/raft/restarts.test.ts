// Tests a quorum node that restarts with a snapshot or a vote from its previous process.
import { describe, expect, test } from 'vitest'
import { errors } from '../../../protocol/errors.ts'
import { controlBatch, leaderChangeRecord } from '../../../src/broker/raft/control-records.ts'
import { listSnapshots, snapshotBytes, snapshotFile } from '../../../src/broker/raft/snapshot.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { LIMITS } from '../../storage/log/log-kit.ts'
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

test("does not write a snapshot with another epoch than its last record's", () => {
  const { raft } = followerWith([4, 4, 4], 2)
  expect(() => raft.writeSnapshot({ epoch: 5, endOffset: 2 }, [].values(), 0)).toThrow(/epoch/)
})

// Release 3bb4d580 named a snapshot after the current epoch if it ended with a control record.
describe('an upgraded follower whose snapshot names too late an epoch', () => {
  const CORRECTED = { epoch: 3, endOffset: 2 }

  /** The snapshot ends with the LeaderChange of epoch 3, and one record follows for each epoch. */
  function released(epochs: number[], options = {}) {
    const node = following(scriptedNode({ options }))
    const place = { baseOffset: 1, epoch: 3, timestampMs: 0 }
    const change = controlBatch([leaderChangeRecord(2, [1, 2, 3])], place)
    const later = epochs.map((epoch, i) => recordAt(2 + i, epoch))
    for (const records of [recordAt(0, 2), change, ...later]) node.fetched({ records })
    putSnapshot(node, 5, 2)
    return node
  }

  test.each([[[]], [[3, 3]], [[4]], [[3, 5]]])(
    'keeps its later records of epochs %j across two restarts, and continues to fetch',
    (epochs: number[]) => {
      const { raft, fs, fetched } = following(restarted(restarted(released(epochs))))
      const end = { epoch: epochs.at(-1) ?? 3, offset: 2 + epochs.length }
      expect([raft.quorum.logEnd, listSnapshots(fs, DIRECTORY)]).toEqual([end, [CORRECTED]])
      fetched({ records: recordAt(end.offset, end.epoch), highWatermark: end.offset + 1 })
      expect(raft.highWatermark()).toBe(end.offset + 1)
    },
  )

  test('finds the epoch in the previous segment', () => {
    const node = released([4], { limits: { ...LIMITS, segmentBytes: 120 } })
    expect(node.fs.readdir(DIRECTORY)).toContain('00000000000000000002.log')
    expect(restarted(node).raft.log.newestSnapshot).toEqual(CORRECTED)
  })

  test('ignores an older snapshot that has the same mistake', () => {
    const node = released([3])
    putSnapshot(node, 5, 1)
    expect(restarted(node).raft.log.compare({ epoch: 3, offset: 2 }).kind).toBe('same')
  })

  test('accepts and keeps the records after such a snapshot from its leader', () => {
    const empty = following()
    empty.fetched({ records: recordAt(0, 2) })
    putSnapshot(empty, 5, 2)
    const node = following(restarted(empty))
    for (const offset of [2, 3]) node.fetched({ records: recordAt(offset, 3) })
    const { log } = restarted(node).raft
    expect([log.newestSnapshot, log.end]).toEqual([CORRECTED, { epoch: 3, offset: 4 }])
  })

  test("replaces the renamed snapshot with the leader's if its log had diverged after all", () => {
    const node = restarted(released([3]))
    putSnapshot(node, 5, 2)
    node.raft.log.installSnapshot({ epoch: 5, endOffset: 2 })
    expect(restarted(node).raft.log.compare({ epoch: 5, offset: 2 }).kind).toBe('same')
  })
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
