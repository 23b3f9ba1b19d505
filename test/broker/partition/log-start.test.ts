// Tests the high watermark and the waiting readers of a partition whose log start offset has moved.
import { expect, test } from 'vitest'
import { errorName } from '../../../protocol/errors.ts'
import { LogKit } from '../../storage/log/log-kit.ts'
import { partitionOn, roleOf } from './partition-kit.ts'

function withThreeRecords(kit = new LogKit()): LogKit {
  for (let i = 0; i < 3; i++) kit.append()
  kit.log.flushWrites()
  return kit
}

/** `seen` has the result of a read at the high watermark for each time that the reader is woken. */
function followerWithReader() {
  const { log } = withThreeRecords()
  const partition = partitionOn(log, { role: roleOf('follower', 5), highWatermark: 1 })
  const seen: string[] = []
  const read = () =>
    partition.read({ offset: 1, maxBytes: 1, minOneMessage: true, isolation: 'read_uncommitted' })
  partition.awaitRecords({
    readable: () => seen.push(errorName(partition.check(-1, 'any replica') || read().errorCode)),
  })
  return { partition, seen }
}

test("a follower wakes its readers once when it adopts the leader's log start offset", () => {
  const { partition, seen } = followerWithReader()
  for (let i = 0; i < 2; i++) {
    partition.appendAsFollower(Buffer.alloc(0), { highWatermark: 3, logStartOffset: 3 })
    partition.settle()
  }
  expect([seen, partition.highWatermark]).toEqual([['OFFSET_OUT_OF_RANGE'], 3])
})

test("a follower wakes its readers when its log restarts at the leader's log start offset", () => {
  const { partition, seen } = followerWithReader()
  partition.beginTruncation()
  partition.log.truncateFullyAndStartAt(9)
  partition.endTruncation()
  partition.settle()
  expect([seen, partition.highWatermark]).toEqual([['OFFSET_OUT_OF_RANGE'], 9])
})

test.each(['restarted', 'reopened'])(
  'with flush.messages=1, a partition that is %s after DeleteRecords serves before its first fsync',
  (how) => {
    const kit = withThreeRecords(new LogKit({ flushMessages: 1 }))
    kit.clock.settle()
    let partition = partitionOn(kit.log)
    partition.deleteRecordsBefore(2)
    const recoveryPoint = kit.log.checkpointableRecoveryPoint()
    partition.fence()
    kit.log.abandon()
    const log = kit.open({ cleanShutdown: false, recoveryPoint, logStartOffset: 2 })
    if (how === 'restarted') partition = partitionOn(log)
    else partition.reopened(log)
    partition.settle()
    expect(partition).toMatchObject({ state: 'leader', highWatermark: 2, lastStableOffset: 2 })
    kit.clock.settle()
    partition.settle()
    expect(partition.highWatermark).toBe(3)
  },
)
