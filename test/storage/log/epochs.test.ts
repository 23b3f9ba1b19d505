import { expect, test } from 'vitest'
import { LeaderEpochs } from '../../../storage/log/epochs.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { LogKit } from './log-kit.ts'

function epochs(...entries: [number, number][]): LeaderEpochs {
  const made = new LeaderEpochs()
  for (const [epoch, startOffset] of entries) made.assign(epoch, startOffset)
  return made
}

const listed = (of: LeaderEpochs) =>
  of.entries().map(({ epoch, startOffset }) => [epoch, startOffset])

test('an epoch ends where the next one starts, the last one at the log end', () => {
  const known = epochs([2, 10], [4, 30], [7, 60])
  expect(known.endOffsetFor(7, 99)).toEqual({ epoch: 7, endOffset: 99 })
  expect(known.endOffsetFor(4, 99)).toEqual({ epoch: 4, endOffset: 60 })
  expect(known.endOffsetFor(3, 99)).toEqual({ epoch: 2, endOffset: 30 })
  expect(known.endOffsetFor(1, 99)).toEqual({ epoch: 1, endOffset: 10 })
  expect(known.endOffsetFor(8, 99)).toBeUndefined()
  expect(known.endOffsetFor(-1, 99)).toBeUndefined()
  expect(epochs().endOffsetFor(0, 0)).toBeUndefined()
})

test('a new epoch removes entries that contradict it', () => {
  expect(listed(epochs([1, 0], [2, 10], [2, 15]))).toEqual([
    [1, 0],
    [2, 10],
  ])
  expect(listed(epochs([1, 0], [2, 10], [3, 10]))).toEqual([
    [1, 0],
    [3, 10],
  ])
  expect(listed(epochs([1, 0], [2, 10], [3, 5]))).toEqual([
    [1, 0],
    [3, 5],
  ])
  expect(listed(epochs([1, 0], [5, 10], [3, 20]))).toEqual([
    [1, 0],
    [3, 20],
  ])
  expect(listed(epochs([1, 0], [2, 10], [2, 4]))).toEqual([
    [1, 0],
    [2, 4],
  ])
})

test('truncating the end removes epochs that start at or after that offset', () => {
  const known = epochs([1, 0], [2, 10], [3, 20])
  known.dirty = false
  known.truncateFromEnd(21)
  expect(known.dirty).toBe(false)
  known.truncateFromEnd(20)
  expect(listed(known)).toEqual([
    [1, 0],
    [2, 10],
  ])
  expect(known.dirty).toBe(true)
})

test('truncating the start keeps the epoch that contains the new start offset', () => {
  const cut = (startOffset: number) => {
    const known = epochs([1, 5], [2, 10], [3, 20])
    known.truncateFromStart(startOffset)
    return listed(known)
  }
  expect(cut(4)).toEqual([
    [1, 5],
    [2, 10],
    [3, 20],
  ])
  expect(cut(7)).toEqual([
    [1, 7],
    [2, 10],
    [3, 20],
  ])
  expect(cut(10)).toEqual([
    [2, 10],
    [3, 20],
  ])
  expect(cut(12)).toEqual([
    [2, 12],
    [3, 20],
  ])
  expect(cut(50)).toEqual([[3, 50]])
})

test('the epoch of an offset is the last one that starts at or before it', () => {
  const known = epochs([1, 5], [2, 10])
  expect([4, 5, 9, 10, 99].map((offset) => known.epochFor(offset))).toEqual([undefined, 1, 1, 2, 2])
})

test('a log that is empty from its start offset keeps no earlier epochs', () => {
  const kit = new LogKit()
  kit.append(10)
  kit.log.roll()
  kit.append(2, { partitionLeaderEpoch: 1 })
  kit.log.flushWrites()
  kit.log.deleteRecordsBefore(12)
  expect(kit.log.truncateTo(12)).toBeUndefined()
  expect(kit.log.leaderEpochs.entries()).toEqual([])
  kit.log.close()
  kit.open({ logStartOffset: 12, recoveryPoint: 12 })
  expect(kit.reports).toEqual([])
})

test('writes rebuilt epochs before a sync moves the recovery point past their batches', () => {
  const kit = new LogKit()
  kit.append(1)
  kit.append(1, { partitionLeaderEpoch: 6 })
  kit.log.close()
  writeFile(kit.memory, '/logs/t-0/leader-epoch-checkpoint', Buffer.from('0\n1\n4 0\n'))
  kit.open({ recoveryPoint: 2 })
  const known = kit.log.leaderEpochs.entries()
  kit.log.roll()
  kit.log.sync()
  kit.memory.crash(() => 'written')
  kit.open({ cleanShutdown: false, recoveryPoint: 2 })
  expect(kit.log.leaderEpochs.entries()).toEqual(known)
  expect(known.at(-1)).toEqual({ epoch: 6, startOffset: 1 })
})

test('syncs epochs that were left unsynced before a reopen together with the batches', () => {
  const kit = new LogKit()
  kit.append(1)
  kit.log.sync()
  kit.append(1, { partitionLeaderEpoch: 6 })
  kit.log.flushWrites()
  kit.log.abandon()
  kit.open({ cleanShutdown: false, recoveryPoint: 1 })
  const known = kit.log.leaderEpochs.entries()
  expect(known.at(-1)).toEqual({ epoch: 6, startOffset: 1 })
  kit.log.roll()
  kit.log.sync()
  kit.memory.crash(() => 'synced')
  kit.open({ cleanShutdown: false, recoveryPoint: 2 })
  expect(kit.log.leaderEpochs.entries()).toEqual(known)
})

test('ignores a stale epoch for the batch that spans the log start offset', () => {
  const kit = new LogKit()
  kit.append(3)
  kit.log.sync()
  kit.log.deleteRecordsBefore(1)
  kit.log.abandon()
  // Simulate the checkpoint of a log that restarted at offset 1 and whose segment was lost in a
  // power loss.
  writeFile(kit.memory, '/logs/t-0/leader-epoch-checkpoint', Buffer.from('0\n1\n5 1\n'))
  kit.open({ cleanShutdown: false, recoveryPoint: 1, logStartOffset: 1 })
  expect(listed(kit.log.leaderEpochs)).toEqual([[0, 1]])
})
