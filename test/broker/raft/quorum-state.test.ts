import { expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { readQuorumState, writeQuorumState } from '../../../src/broker/raft/quorum-state.ts'
import type { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { memoryFiles } from '../../support/memory-files.ts'

function directory(content?: string): MemoryFileSystem {
  const clock = new VirtualClock()
  const fs = memoryFiles({ defer: (run) => clock.endOfTurn(run), now: () => clock.now() })
  fs.mkdir('/q')
  if (content !== undefined) writeFile(fs, '/q/quorum-state', Buffer.from(content))
  return fs
}

test('reads files written by Apache Kafka', () => {
  const fixed =
    '{"clusterId":"","leaderId":1,"leaderEpoch":2,"votedId":-1,"appliedOffset":0,' +
    '"currentVoters":[{"voterId":1}],"data_version":0}'
  expect(readQuorumState(directory(fixed), '/q')).toEqual({
    leaderId: 1,
    leaderEpoch: 2,
    votedId: -1,
    votedDirectoryId: 'AAAAAAAAAAAAAAAAAAAAAA',
    staticVoters: [1],
  })
  const dynamic =
    '{"leaderId":1,"leaderEpoch":1,"votedId":-1,' +
    '"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}'
  expect(readQuorumState(directory(dynamic), '/q')).toMatchObject({ leaderId: 1, leaderEpoch: 1 })
})

test.each(['', '{', '[]', '{"leaderId":1}', 'null'])('reports %j as corrupt', (content) => {
  expect(readQuorumState(directory(content), '/q')).toBe('garbled')
})

test('a missing file gives no state, and a written state reads back', () => {
  const fs = directory()
  expect(readQuorumState(fs, '/q')).toBeUndefined()
  const state = {
    leaderId: 3,
    leaderEpoch: 9,
    votedId: 3,
    votedDirectoryId: 'xtSHvXVP-7_CZqwgaj6yiA',
  }
  writeQuorumState(fs, '/q', state, undefined)
  expect(readQuorumState(fs, '/q')).toEqual(state)
})
