// Tests that leftovers of an interrupted segment change neither reappear nor block later
// operations.
import { expect, test } from 'vitest'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { LogKit, replayed, records } from './log-kit.ts'

const namesOf = (kit: LogKit) => kit.memory.readdir('/logs/t-0')

test('keeps the log start offset on reopen if the first batch is far beyond it', () => {
  const kit = new LogKit()
  // This offset is too far from the base of the first segment to fit in an index entry.
  const baseOffset = 2 ** 32
  const batch = records(1, { partitionLeaderEpoch: 0, baseOffset })
  kit.log.append(batch, 0, batch.length, 1)
  expect(kit.log.flushWrites()).toBeUndefined()
  kit.clock.settle()
  expect(kit.log.segmentCount).toBe(2)
  expect(kit.log.close()).toBeUndefined()
  expect(kit.open({ recoveryPoint: baseOffset + 1 }).logStartOffset).toBe(0)
  expect(replayed(kit.log)).toHaveLength(1)
})

test('a roll that is undone after a failure is removed durably, with its index files', () => {
  const kit = new LogKit()
  kit.append()
  expect(kit.log.roll()).toBeUndefined()
  kit.clock.settle()
  expect(kit.log.close()).toBeUndefined()
  expect(namesOf(kit)).toContain('00000000000000000001.index')
  kit.fs = new FaultyFileSystem(kit.memory, ({ kind, path }) =>
    kind === 'write' && path.endsWith('.log') ? { kind: 'fail', code: 'ENOSPC' } : undefined,
  )
  kit.open({ recoveryPoint: 1 })
  kit.append()
  expect(kit.log.flushWrites()?.message).toContain('ENOSPC')
  kit.clock.settle()
  expect(namesOf(kit).filter((name) => /1\.(log|index|timeindex)$/.test(name))).toEqual([])
  kit.log.abandon()
  kit.memory.kill()
  kit.fs = kit.memory
  kit.open({ cleanShutdown: false, recoveryPoint: 1 })
  kit.append()
  expect(kit.log.flushWrites()).toBeUndefined()
  // A power loss must not restore the segment, whose offsets were since written to the previous
  // one.
  kit.memory.crash((path) => (path.endsWith('.log') ? 'written' : 'synced'))
  kit.open({ cleanShutdown: false, recoveryPoint: 1 })
  expect(kit.log.logEndOffset).toBe(2)
  expect(replayed(kit.log).map(([base]) => base)).toEqual([0, 1])
})

test('a segment of a partially undone roll does not reappear over later records', () => {
  const kit = new LogKit()
  kit.append()
  expect(kit.log.roll()).toBeUndefined()
  expect(kit.log.sync()).toBeUndefined()
  kit.clock.settle()
  kit.log.abandon()
  // The process crashes between deleting the empty segment and syncing the directory.
  kit.fs = new FaultyFileSystem(kit.memory, ({ kind, path }) =>
    (kind === 'write' && path.endsWith('.log')) || kind === 'syncDirectory'
      ? { kind: 'fail', code: 'EIO' }
      : undefined,
  )
  kit.open({ cleanShutdown: false, recoveryPoint: 1 })
  kit.append()
  expect(kit.log.flushWrites()?.message).toContain('EIO')
  kit.clock.settle()
  kit.log.abandon()
  kit.memory.kill()
  expect(namesOf(kit)).not.toContain('00000000000000000001.log')
  kit.fs = kit.memory
  kit.open({ cleanShutdown: false, recoveryPoint: 1 })
  for (let i = 0; i < 3; i++) kit.append()
  expect(kit.log.flushWrites()).toBeUndefined()
  kit.memory.crash((path) => (path.endsWith('.log') ? 'written' : 'synced'))
  expect(namesOf(kit)).toContain('00000000000000000001.log')
  kit.open({ cleanShutdown: false, recoveryPoint: 1 })
  kit.append()
  expect(kit.log.flushWrites()).toBeUndefined()
  expect(replayed(kit.log).map(([base]) => base)).toEqual([0, 1, 2, 3, 4])
})

test('segments removed by an interrupted truncation do not reappear after later records', () => {
  const kit = new LogKit({ segmentBytes: 1 })
  for (let i = 0; i < 4; i++) kit.append()
  expect(kit.log.sync()).toBeUndefined()
  kit.clock.settle()
  kit.log.abandon()
  kit.fs = new FaultyFileSystem(kit.memory, ({ kind }) =>
    kind === 'syncDirectory' ? { kind: 'fail', code: 'EIO' } : undefined,
  )
  kit.open({ cleanShutdown: false, recoveryPoint: 1 })
  expect(kit.log.truncateTo(1)?.message).toContain('EIO')
  kit.log.abandon()
  kit.memory.kill()
  kit.fs = kit.memory
  kit.limits = { ...kit.limits, segmentBytes: 1e6 }
  kit.open({ cleanShutdown: false, recoveryPoint: 1 })
  expect(kit.log.logEndOffset).toBe(2)
  kit.append()
  expect(kit.log.flushWrites()).toBeUndefined()
  kit.memory.crash((path) => (path.endsWith('.log') ? 'written' : 'synced'))
  kit.open({ cleanShutdown: false, recoveryPoint: 2 })
  expect(replayed(kit.log).map(([base]) => base)).toEqual([0, 1, 2])
})

/**
 * Creates a log whose roll ran out of space for the producer snapshot and then resumed, so the
 * sealed segment still ends in preallocated zeros. The second record has the offset `next`.
 */
function fullAtRoll(next: number): LogKit {
  const kit = new LogKit({ preallocate: true, segmentBytes: 4096 })
  let isFull = false
  kit.log.abandon()
  kit.fs = new FaultyFileSystem(kit.memory, ({ kind, path }) =>
    isFull && kind === 'write' && path.endsWith('.snapshot')
      ? { kind: 'fail', code: 'ENOSPC' }
      : undefined,
  )
  kit.open({ cleanShutdown: false })
  kit.append(1, { text: 'x'.repeat(2000) })
  expect(kit.log.sync()).toBeUndefined()
  isFull = true
  const fields = { partitionLeaderEpoch: 0, baseOffset: next, text: 'x'.repeat(3000) }
  const batch = records(1, fields)
  kit.log.append(batch, 0, batch.length, 0)
  expect(kit.log.flushWrites()?.message).toContain('ENOSPC')
  kit.clock.settle()
  isFull = false
  expect(kit.log.resume()).toBeUndefined()
  return kit
}

test('a clean shutdown durably trims a segment that a failed roll left untrimmed', () => {
  const kit = fullAtRoll(1)
  // Nothing marks the sealed segment as needing another sync.
  expect(kit.log.sync()).toBeUndefined()
  expect(kit.log.close()).toBeUndefined()
  kit.memory.crash()
  kit.fs = kit.memory
  kit.open({ cleanShutdown: true, recoveryPoint: 2 })
  expect(replayed(kit.log).map(([base]) => base)).toEqual([0, 1])
})

test('a kill after a failed roll leaves no zeros that look like a torn write before a gap', () => {
  const kit = fullAtRoll(9)
  kit.memory.kill()
  kit.fs = kit.memory
  kit.open({ cleanShutdown: false, recoveryPoint: 0 })
  expect(replayed(kit.log).map(([base]) => base)).toEqual([0, 9])
})

test('opens a log that ends below its start offset and has no index files', () => {
  const kit = new LogKit()
  kit.append()
  expect(kit.log.close()).toBeUndefined()
  removeFile(kit.fs, '/logs/t-0/00000000000000000000.index')
  kit.open({ logStartOffset: 5 })
  expect([kit.log.logStartOffset, kit.log.logEndOffset]).toEqual([5, 5])
})

test('the next sync makes a new segment durable if all earlier ones were deleted meanwhile', () => {
  const kit = new LogKit({ segmentBytes: 1 })
  kit.append()
  expect(kit.log.sync()).toBeUndefined()
  kit.log.moveStartTo(1)
  expect(kit.log.sync()).toBeUndefined()
  // This append rolls the log. The first write creates the new file.
  kit.append()
  expect(kit.log.dropBelowStart(Infinity)).toBe('done')
  expect(kit.log.sync()).toBeUndefined()
  kit.memory.crash(() => 'synced')
  kit.open({ cleanShutdown: false, logStartOffset: 1, recoveryPoint: 2 })
  expect(replayed(kit.log)).toEqual([[1, 1]])
})
