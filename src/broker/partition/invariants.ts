// The invariants of a replica that leads or follows. A partition checks them at the end of each
// tick in which its log, role or ISR has changed, and is fenced if one fails.
//
//   log start <= last stable offset <= high watermark <= written end <= log end
import { assert } from '../../../base/assert.ts'
import type { Partition } from './partition.ts'

export function assertConsistent(partition: Partition): void {
  const { log, lastStableOffset, highWatermark, replicas } = partition
  assert(log.logStartOffset >= 0, 'a log starts at offset 0 or later')
  assert(
    log.logStartOffset <= lastStableOffset,
    'the log start offset never passes the last stable offset',
  )
  assert(
    lastStableOffset <= highWatermark,
    'the last stable offset never passes the high watermark',
  )
  assert(highWatermark <= log.writtenEndOffset, 'only written records are committed')
  assert(log.promisedEndOffset <= log.writtenEndOffset, 'only written records are acknowledged')
  assert(log.writtenEndOffset <= log.logEndOffset, 'only appended records are written')
  if (partition.state === 'follower') {
    assert(replicas === undefined, 'only a leader tracks followers')
    return
  }
  assert(partition.epochStartOffset <= log.logEndOffset, "a leader's epoch starts within its log")
  assert(
    partition.isReplicated === (replicas !== undefined),
    'a leader tracks followers exactly if it has some',
  )
  if (replicas === undefined) return
  assert(
    replicas.assignment.leaderEpoch === partition.leaderEpoch,
    "the followers' progress is from the current leader epoch",
  )
}
